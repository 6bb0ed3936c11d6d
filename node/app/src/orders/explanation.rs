//! Explains an order's price in sentences. They come only from what the order has stored, so later rules do not change them.

use shop::Money;
use shop::advice::AdviceResult;
use shop::bill::Balance;
use shop::ids::OrderId;
use shop::order::{Line, Order, queries};
use shop::pricing::promotion::{PromotionResult, PromotionStatus};
use shop::pricing::tax::{TaxLine, TaxReason, VatResult};
use shop::pricing::{Breakdown, PricedLine};
use shopnode_api_types::order::{ExplainedPart, PriceExplanation};
use shopnode_gateway::{Call, Problem, ReadResult};
use shopnode_languages::{Language, Texts};

use super::order_not_found;

/// Formats the English or the German text.
macro_rules! say {
    ($writer:expr, $english:literal, $german:literal) => {
        match $writer.texts.language == Language::GERMAN {
            false => std::fmt::format(format_args!($english)),
            true => std::fmt::format(format_args!($german)),
        }
    };
}

/// Explains the price of an order in the request's language.
///
/// # Errors
/// `not_found`, and as [`Call::read`].
pub async fn explain_price(call: &Call, id: OrderId) -> Result<ReadResult<PriceExplanation>, Problem> {
    let texts = &Texts::built_in(call.staff_language());
    call.read_records(|view| {
        let order = queries::get(view, id)?.ok_or_else(order_not_found)?;
        let plain = Breakdown::default();
        let writer = Writer { order: &order, pricing: order.pricing.as_deref().unwrap_or(&plain), texts };
        Ok(PriceExplanation {
            lines: (0..=u16::MAX)
                .zip(&order.lines)
                .map(|(position, line)| writer.line(position, line))
                .collect(),
            shipping: writer.shipping(),
            total: writer.total(),
            promotions: writer.pricing.promotions.iter().map(|result| writer.promotion(result)).collect(),
        })
    })
    .await
}

struct Writer<'a> {
    order: &'a Order,
    pricing: &'a Breakdown,
    texts: &'a Texts,
}

impl Writer<'_> {
    fn money(&self, minor: i64) -> String {
        self.texts.money(Money::new(minor, self.order.currency))
    }

    fn part(&self, title: String, amount: i64, sentences: Vec<String>) -> ExplainedPart {
        ExplainedPart { title, amount: Money::new(amount, self.order.currency), sentences }
    }

    fn line(&self, position: u16, line: &Line) -> ExplainedPart {
        let ordered = line.unit_price * i64::from(line.quantity);
        let plain = PricedLine { subtotal: ordered, total: ordered, ..PricedLine::default() };
        let priced = self.pricing.lines.get(usize::from(position)).unwrap_or(&plain);
        let quantity = line.quantity;
        let price = self.money(line.unit_price);
        let subtotal = self.money(ordered);
        let mut sentences = Vec::new();
        if self.order.edits.iter().any(|edit| edit.added.contains(&position)) {
            sentences.push(say!(
                self,
                "This item was added later, at the price and the tax rate of that time.",
                "Dieser Artikel wurde später hinzugefügt, zum damaligen Preis und Steuersatz."
            ));
        }
        sentences.push(match &priced.price_list {
            Some(list) => say!(
                self,
                "One unit costs {price} in the price list or sale “{list}”.",
                "Ein Stück kostet {price} laut Preisliste oder Aktion „{list}“."
            ),
            None => say!(self, "One unit costs {price}.", "Ein Stück kostet {price}."),
        });
        if priced.surcharge > 0 {
            let amount = self.money(priced.surcharge);
            sentences.push(say!(
                self,
                "This includes {amount} for personalisation.",
                "Darin sind {amount} für die Personalisierung enthalten."
            ));
        }
        if quantity > 1 {
            sentences.push(say!(
                self,
                "{quantity} units make {subtotal}.",
                "{quantity} Stück ergeben {subtotal}."
            ));
        }
        for share in &priced.discounts {
            let Some(result) = self.pricing.promotions.get(usize::from(share.promotion)) else { continue };
            let name = self.name(result);
            let amount = self.money(share.amount);
            sentences.push(say!(
                self,
                "{name} takes {amount} off this line.",
                "{name} zieht hier {amount} ab."
            ));
        }
        self.tax(priced, &mut sentences);
        let canceled = quantity - self.order.priced_units(line).min(quantity);
        if canceled > 0 {
            let amount = self.money(priced.total - line.total);
            sentences.push(say!(
                self,
                "Canceling {canceled} of {quantity} took {amount} off the order.",
                "Die Stornierung von {canceled} von {quantity} Stück hat die Bestellung um {amount} verringert."
            ));
        }
        let title = if line.options.is_empty() {
            line.title.clone()
        } else {
            format!("{}, {}", line.title, line.options)
        };
        self.part(title, line.total, sentences)
    }

    fn tax(&self, line: &PricedLine, sentences: &mut Vec<String>) {
        let is_included = line.tax_in_prices > 0 && line.tax_in_prices == line.tax;
        if line.tax_in_prices != 0 && !self.pricing.prices_include_tax {
            sentences.push(self.rate_change(line.tax_in_prices));
        } else if line.tax_in_prices > 0 && !is_included {
            let amount = self.money(line.tax_in_prices);
            sentences.push(say!(
                self,
                "The price includes {amount} of your home tax, which this buyer does not owe. It is taken off.",
                "Der Preis enthält {amount} heimische Steuer, die hier nicht anfällt. Sie wird abgezogen."
            ));
        }
        let shares = line.taxes.iter().filter_map(|share| {
            Some((self.rate(self.pricing.taxes.get(usize::from(share.tax))?), share.amount))
        });
        let outside =
            (line.taxes.is_empty() && line.tax > 0).then(|| (say!(self, "tax", "Steuer"), line.tax));
        for (rate, amount) in shares.chain(outside) {
            let amount = self.money(amount);
            sentences.push(match is_included {
                true => {
                    say!(self, "The price includes {amount} of {rate}.", "Der Preis enthält {amount} {rate}.")
                }
                false => say!(self, "{amount} of {rate} is added.", "Hinzu kommen {amount} {rate}."),
            });
        }
        sentences.push(self.tax_reason(line.tax_reason));
    }

    fn rate_change(&self, difference: i64) -> String {
        let amount = self.money(difference.abs());
        say!(
            self,
            "The tax rate has changed since the order. The buyer pays the same, so the net price differs by {amount}.",
            "Der Steuersatz hat sich seit der Bestellung geändert. Der Endpreis bleibt, daher weicht der Nettopreis um {amount} ab."
        )
    }

    fn tax_reason(&self, reason: Option<TaxReason>) -> String {
        let Some(reason) = reason else {
            return say!(
                self,
                "No tax is charged: tax was not set up.",
                "Keine Steuer: Steuern waren nicht eingerichtet."
            );
        };
        match reason {
            TaxReason::Destination => say!(
                self,
                "The rate is that of the place where the buyer gets the item.",
                "Es gilt der Satz des Orts, an dem der Kunde den Artikel erhält."
            ),
            TaxReason::Origin => say!(
                self,
                "Your home rate applies, although the buyer is in another EU country.",
                "Es gilt Ihr heimischer Satz, obwohl der Kunde in einem anderen EU-Land ist."
            ),
            TaxReason::IntraCommunitySupply => say!(
                self,
                "No tax is charged: the goods go to a business with a valid VAT ID in another EU country.",
                "Keine Steuer: Die Ware geht an ein Unternehmen mit gültiger USt-IdNr. in einem anderen EU-Land."
            ),
            TaxReason::ReverseCharge => say!(
                self,
                "No tax is charged: the buyer is a business that owes the tax itself (reverse charge).",
                "Keine Steuer: Der Kunde ist ein Unternehmen und schuldet sie selbst (Reverse Charge)."
            ),
            TaxReason::Export => {
                say!(
                    self,
                    "No tax is charged: the item is exported.",
                    "Keine Steuer: Der Artikel wird ausgeführt."
                )
            }
            TaxReason::NotRegistered => say!(
                self,
                "No tax is charged: you were not registered for tax at the destination.",
                "Keine Steuer: Sie waren am Zielort nicht steuerlich registriert."
            ),
            TaxReason::ExemptCustomer => {
                say!(
                    self,
                    "No tax is charged: the customer is exempt.",
                    "Keine Steuer: Der Kunde ist befreit."
                )
            }
            TaxReason::ExemptGoods => {
                say!(
                    self,
                    "No tax is charged: the product is exempt.",
                    "Keine Steuer: Das Produkt ist befreit."
                )
            }
            TaxReason::ZeroRated => {
                say!(self, "The product is taxed at 0%.", "Das Produkt wird mit 0 % besteuert.")
            }
            TaxReason::NoRate => say!(
                self,
                "No tax is charged: your settings had no rate for this place.",
                "Keine Steuer: Ihre Einstellungen hatten keinen Satz für diesen Ort."
            ),
            TaxReason::GiftCard => say!(
                self,
                "No tax is charged on a gift card, but on what it buys.",
                "Keine Steuer: Sie fällt erst an, wenn der Gutschein eingelöst wird."
            ),
            TaxReason::OutsideProvider => {
                say!(self, "Stripe Tax calculated the tax.", "Stripe Tax hat die Steuer berechnet.")
            }
        }
    }

    /// Names a rate, like `VAT at 19% (Germany)`.
    fn rate(&self, tax: &TaxLine) -> String {
        let name = &tax.name;
        let percent = tax.percent.to_string();
        let with_comma = percent.replace('.', ",");
        let rate = say!(self, "{name} at {percent}%", "{name} zu {with_comma} %");
        match (self.texts.country(tax.area.country()), tax.area.region()) {
            _ if tax.area.is_everywhere() => rate,
            (country, "") => format!("{rate} ({country})"),
            (country, region) => format!("{rate} ({region}, {country})"),
        }
    }

    fn name(&self, result: &PromotionResult) -> String {
        match (&result.code, result.title.as_deref().unwrap_or(result.name.as_str())) {
            (Some(code), _) => say!(self, "The code {code}", "Der Code {code}"),
            (None, title) => say!(self, "The discount “{title}”", "Der Rabatt „{title}“"),
        }
    }

    fn promotion(&self, result: &PromotionResult) -> String {
        use PromotionStatus as Status;
        let name = self.name(result);
        let amount = self.money(result.amount);
        let why = match result.status {
            Status::Applied => return say!(self, "{name} saved {amount}.", "{name} hat {amount} gespart."),
            Status::BetterOffer => say!(
                self,
                "it cannot be combined with another offer, which saved at least as much",
                "Er ist nicht mit einem Angebot kombinierbar, das mindestens so viel gespart hat"
            ),
            Status::NoSaving => say!(self, "nothing was left to reduce", "Es war nichts mehr zu reduzieren"),
            Status::NotStarted | Status::Ended => {
                say!(self, "it was not running", "Er lief zu der Zeit nicht")
            }
            Status::OtherCurrency => say!(self, "it is for other currencies", "Er gilt für andere Währungen"),
            Status::OtherGroup => say!(self, "it is for other customers", "Er gilt für andere Kunden"),
            Status::OtherArea => say!(self, "it is for other destinations", "Er gilt für andere Zielorte"),
            Status::NoEligibleGoods => say!(self, "it is for other products", "Er gilt für andere Produkte"),
            Status::SubtotalTooLow => {
                say!(self, "the subtotal was too low", "Die Zwischensumme war zu niedrig")
            }
            Status::TooFewUnits => say!(self, "the quantity was too low", "Die Menge war zu gering"),
            Status::NotFirstOrder => {
                say!(self, "it is for first orders", "Er gilt nur für die erste Bestellung")
            }
            Status::UsedUp | Status::Held => say!(self, "no use was left", "Er war aufgebraucht"),
            Status::UsedByCustomer => {
                say!(self, "the customer had used it before", "Der Kunde hatte ihn schon genutzt")
            }
            Status::SignInRequired => {
                say!(self, "the buyer was not signed in", "Der Kunde war nicht angemeldet")
            }
            _ => say!(
                self,
                "the order did not meet its conditions",
                "Die Bestellung erfüllte seine Bedingungen nicht"
            ),
        };
        say!(self, "{name} did not apply: {why}.", "{name} galt nicht: {why}.")
    }

    fn shipping(&self) -> ExplainedPart {
        let title = say!(self, "Shipping", "Versand");
        let Some(charge) = &self.pricing.shipping else {
            let why = say!(
                self,
                "Nothing is charged: no item needed shipping, or the shop had no shipping rates.",
                "Nichts berechnet: Kein Artikel brauchte Versand, oder der Shop hatte keine Versandtarife."
            );
            return self.part(title, 0, vec![why]);
        };
        let method = charge.title.as_deref().unwrap_or(charge.method.as_str());
        let [price, cheapest, discount, tax] =
            [charge.price, charge.standard_price, charge.discount, charge.tax].map(|minor| self.money(minor));
        let mut sentences = vec![match charge.price {
            0 => say!(
                self,
                "“{method}” is free for this order.",
                "„{method}“ ist für diese Bestellung kostenlos."
            ),
            _ => say!(
                self,
                "“{method}” costs {price} for this order.",
                "„{method}“ kostet für diese Bestellung {price}."
            ),
        }];
        if let Some(AdviceResult { title, .. }) = self.pricing.live_rate() {
            sentences.push(say!(
                self,
                "The extension “{title}” gave this rate at the checkout.",
                "Die Erweiterung „{title}“ hat diesen Tarif an der Kasse genannt."
            ));
        }
        if charge.price > charge.standard_price && !charge.is_pickup {
            sentences.push(say!(
                self,
                "The cheapest delivery would have cost {cheapest}.",
                "Die günstigste Lieferung hätte {cheapest} gekostet."
            ));
        }
        if charge.discount > 0 {
            sentences.push(say!(self, "Discounts take {discount} off.", "Rabatte ziehen {discount} ab."));
        }
        let in_price = charge.price - charge.discount + charge.tax - charge.total;
        if in_price > 0 && in_price == charge.tax {
            sentences.push(say!(self, "The price includes {tax} of tax.", "Der Preis enthält {tax} Steuer."));
        } else {
            if in_price != 0 && !self.pricing.prices_include_tax {
                sentences.push(self.rate_change(in_price));
            } else if in_price > 0 {
                let amount = self.money(in_price);
                sentences.push(say!(
                    self,
                    "{amount} of your home tax is taken off.",
                    "{amount} heimische Steuer werden abgezogen."
                ));
            }
            if charge.tax > 0 {
                sentences.push(say!(self, "{tax} of tax is added.", "Hinzu kommen {tax} Steuer."));
            }
        }
        if !self.order.edits.is_empty() {
            sentences.push(say!(
                self,
                "The charge stayed the same when the items were changed.",
                "Die Versandkosten blieben bei der Änderung der Artikel gleich."
            ));
        }
        self.part(title, charge.total, sentences)
    }

    fn advice(&self, result: &AdviceResult) -> String {
        let shipping = result.hidden_shipping_methods.iter().map(|name| name.as_str());
        let hidden = Vec::from_iter(shipping.chain(result.hidden_payment_methods.iter().map(String::as_str)));
        let title = &result.title;
        let hidden = hidden.join(", ");
        if result.has_failed {
            say!(
                self,
                "The extension “{title}” gave no valid response, so the order was placed without its advice.",
                "Die Erweiterung „{title}“ hat nicht gültig geantwortet. Die Bestellung wurde ohne sie angenommen."
            )
        } else if hidden.is_empty() {
            say!(
                self,
                "The extension “{title}” accepted the order.",
                "Die Erweiterung „{title}“ hat die Bestellung zugelassen."
            )
        } else {
            say!(
                self,
                "The extension “{title}” accepted the order, and hid these methods: {hidden}.",
                "Die Erweiterung „{title}“ hat die Bestellung zugelassen und diese Versand- oder Zahlungsarten ausgeblendet: {hidden}."
            )
        }
    }

    fn total(&self) -> ExplainedPart {
        let order = self.order;
        let of_lines: i64 = order.lines.iter().map(|line| line.total).sum();
        let [items, shipping, total, tax] =
            [of_lines, order.totals.total - of_lines, order.totals.total, order.totals.tax]
                .map(|minor| self.money(minor));
        let mut sentences = vec![say!(
            self,
            "Items for {items} and shipping for {shipping} make {total}, of which {tax} is tax.",
            "Artikel für {items} und Versand für {shipping} ergeben {total}, davon {tax} Steuer."
        )];
        // The rates include canceled units.
        if self.pricing.taxes.iter().map(|tax| tax.amount).sum::<i64>() == order.totals.tax {
            for line in self.pricing.taxes.iter().filter(|line| line.net != 0) {
                let rate = self.rate(line);
                let net = self.money(line.net);
                let amount = self.money(line.amount);
                sentences.push(say!(
                    self,
                    "{rate} on {net} is {amount}.",
                    "{rate} auf {net} ergibt {amount}."
                ));
            }
        }
        if let Some(group) = &self.pricing.group {
            sentences.push(say!(
                self,
                "The customer was in the group “{group}”.",
                "Der Kunde war in der Gruppe „{group}“."
            ));
        }
        sentences.extend(self.pricing.vat_check.as_ref().map(|check| match check.result {
            VatResult::Valid => say!(self, "VIES confirmed the VAT ID.", "VIES hat die USt-IdNr. bestätigt."),
            VatResult::Invalid => {
                say!(self, "VIES rejected the VAT ID.", "VIES hat die USt-IdNr. abgelehnt.")
            }
            VatResult::Unavailable => say!(
                self,
                "VIES was not set up or did not respond, so the VAT ID did not count.",
                "VIES war nicht eingerichtet oder hat nicht geantwortet, daher zählte die USt-IdNr. nicht."
            ),
        }));
        sentences.extend(self.pricing.advice.iter().map(|result| self.advice(result)));
        let balance = Balance::of(order);
        if balance.refunded > 0 {
            let [paid, refunded] = [order.captured(), balance.refunded].map(|minor| self.money(minor));
            sentences.push(say!(
                self,
                "The customer has paid {paid}, of which {refunded} is refunded.",
                "Der Kunde hat {paid} bezahlt, davon wurden {refunded} erstattet."
            ));
        }
        if balance.to_refund > 0 {
            let amount = self.money(balance.to_refund);
            sentences.push(say!(
                self,
                "{amount} is still to be refunded.",
                "{amount} sind noch zu erstatten."
            ));
        }
        self.part(say!(self, "Total", "Gesamt"), order.totals.total, sentences)
    }
}
