//! The words, amounts and days of one document.

use shop::Money;
use shop::bill::UnitPrice;
use shop::calendar::Date;
use shop::invoice::{
    ExchangeRate, Invoice, Kind, Line, LineKind, Note, PaymentMeans, Rendering, Seller, Tax,
};
use shop::ledger::Reason;
use shop::payment::Provider;
use shop::pricing::Percent;
use shop::pricing::tax::TaxIdKind;
use shop::user::Address;
use shopnode_languages::Texts;
use shopnode_theme::address;

use crate::{Document, font};

#[derive(Clone, Copy)]
pub struct Wording<'a> {
    pub invoice: &'a Invoice,
    pub texts: &'a Texts,
}

impl<'a> Wording<'a> {
    pub fn of(document: &'a Document) -> Self {
        Self { invoice: &document.invoice, texts: &document.texts }
    }

    /// Returns a text of the section `[invoice]`.
    pub fn get(self, name: &str) -> &'a str {
        self.texts.get("invoice", name)
    }

    /// As [`Wording::get`], with its `{values}` filled in.
    pub fn say(self, name: &str, values: &[(&str, &str)]) -> String {
        self.texts.say("invoice", name, values)
    }

    /// Writes `Shipping: Express`.
    pub fn labelled(self, label: &str, value: &str) -> String {
        self.say("labelled", &[("label", label), ("value", value)])
    }

    pub fn kind(self) -> &'a str {
        self.get(self.invoice.title_text())
    }

    pub fn address(self, of: &Address) -> Vec<String> {
        match self.invoice.rendering {
            Rendering::First | Rendering::Second => {
                address::lines_with_code(of, of.postal_code.as_deref(), self.texts)
            }
            Rendering::Third | Rendering::Fourth => address::lines(of, self.texts),
        }
    }

    /// Returns the label and the written form of a number, if the seller's country has issued it.
    pub fn national_id(self, typed: &str, is_sellers: bool) -> Option<(String, String)> {
        let id = self.invoice.tax_system()?.read_id(typed)?;
        let label = self.get(id.kind.label());
        let is_registered = self.invoice.groups.iter().any(|group| group.reason.is_some());
        Some(match id.kind {
            _ if !is_sellers => (self.say("your_id", &[("name", label)]), id.written),
            // The suffix says that the seller is registered for VAT (Swiss VAT Act, Article 26(2)(a)).
            TaxIdKind::Uid if is_registered => {
                (label.to_owned(), format!("{} {}", id.written, self.get("ch_id_suffix")))
            }
            TaxIdKind::Uid | TaxIdKind::Ird if !is_registered => {
                (self.get("our_tax_number").to_owned(), id.written)
            }
            _ => (label.to_owned(), id.written),
        })
    }

    /// As [`Wording::reason`]. Australia's adjustment note must explain a change of items too.
    pub fn headline_reason(self) -> Option<&'a str> {
        let must_explain = self.invoice.kind == Kind::CreditNote && self.invoice.tax_system().is_some();
        let name = match self.invoice.reason {
            Some(Reason::Return) => "reason_return",
            Some(Reason::Refund) => "refund",
            _ => "reason_cancellation",
        };
        self.reason().or_else(|| must_explain.then(|| self.get(name)))
    }

    pub fn title(self) -> String {
        format!("{} {}", self.kind(), self.invoice.number)
    }

    /// Names the cause of a document that changes no items.
    pub fn reason(self) -> Option<&'a str> {
        Some(self.get(match (self.invoice.reason?, self.invoice.kind) {
            (Reason::PriceReduction, _) => "price_reduction",
            (Reason::TaxCorrection, _) => "tax_correction",
            _ if !self.invoice.is_internal() => return None,
            (Reason::Dispute, Kind::CreditNote) => "chargeback",
            (Reason::Dispute, Kind::Invoice) => "chargeback_reversed",
            (_, Kind::CreditNote) => "write_off",
            (_, Kind::Invoice) => "paid_after_write_off",
        }))
    }

    pub fn item(self, line: &Line) -> String {
        let title = line.title.trim();
        // A tax correction repeats the lines of the invoice, with their earlier reductions.
        let reason = self.reason().filter(|_| self.invoice.reason != Some(Reason::TaxCorrection));
        match line.kind {
            LineKind::Shipping if title.is_empty() => self.get("shipping").into(),
            LineKind::Shipping => self.labelled(self.get("shipping"), title),
            LineKind::Item if line.quantity == 0 => {
                self.labelled(reason.unwrap_or(self.get("price_adjustment")), title)
            }
            LineKind::Deduction => self.labelled(self.get("deduction"), title),
            _ if !title.is_empty() => title.into(),
            LineKind::Item => self.get("item").into(),
            LineKind::Goodwill => reason.unwrap_or(self.get("price_reduction")).into(),
        }
    }

    pub fn settled(self, provider: Provider) -> &'a str {
        self.get(match (self.invoice.kind, provider) {
            (Kind::Invoice, Provider::GiftCard) => "paid_by_gift_card",
            (Kind::Invoice, Provider::Manual) => "paid",
            (Kind::Invoice, _) => "paid_online",
            (Kind::CreditNote, Provider::GiftCard) => "refund_to_gift_card",
            (Kind::CreditNote, Provider::Manual) => "refund",
            (Kind::CreditNote, _) => "refund_to_method",
        })
    }

    /// Says how to pay the rest of an invoice, or what becomes of the rest of a credit note.
    pub fn terms(self) -> Option<String> {
        let Invoice { kind, order_number, payment_instructions, .. } = self.invoice;
        let open = self.invoice.open_amount();
        match kind {
            _ if self.invoice.is_internal() => Some(self.get("internal").into()),
            _ if open <= 0 => None,
            // That can be the rest of this order, or the order of an exchange.
            Kind::CreditNote => Some(self.say("set_off", &[("amount", &self.money(open))])),
            Kind::Invoice => {
                let reference = self.labelled(self.get("reference"), &order_number.to_string());
                let mut instructions = payment_instructions.as_deref().unwrap_or_default().to_owned();
                if let Some(PaymentMeans::Transfer(account)) = &self.invoice.payment_means {
                    for (name, value) in account.national_numbers() {
                        instructions.extend(["\n", &self.labelled(self.texts.get("bank", name), value)]);
                    }
                }
                Some(format!("{}\n{reference}", instructions.trim()).trim_start().into())
            }
        }
    }

    /// Returns the seller's entry in the business register, as one line.
    pub fn company(self) -> String {
        let Seller { company, number_kind, .. } = &self.invoice.seller;
        let labelled = |name, value: &Option<String>| Some(self.labelled(self.get(name), value.as_ref()?));
        let number = match number_kind.zip(company.number.as_ref()) {
            Some((kind, number)) => Some(format!("{} {number}", kind.name())),
            None => labelled("company_number", &company.number),
        };
        let parts = [
            company.legal_form.clone(),
            labelled("share_capital", &company.share_capital),
            labelled("registered_office", &company.registered_office),
            company.register.clone(),
            number,
            labelled("directors", &company.directors),
        ];
        Vec::from_iter(parts.into_iter().flatten()).join(" · ")
    }

    pub fn note(self, note: Note) -> &'a str {
        self.get(match note {
            Note::Goods => "note_goods",
            Note::Services => "note_services",
            Note::GoodsAndServices => "note_goods_and_services",
            Note::LatePayment => "note_late_payment",
            Note::RecoveryCosts => "note_recovery_costs",
            Note::EarlyPayment => "note_early_payment",
        })
    }

    /// States the tax in the local currency, with the exchange rate.
    pub fn local_tax(self) -> Option<String> {
        let ExchangeRate { currency, tax_currency, rate, .. } = self.invoice.exchange_rate.as_ref()?;
        let amount = self.amount(self.invoice.local_tax()?);
        let rate = format!("1 {currency} = {} {tax_currency}", rate.replace('.', self.texts.decimal_point()));
        let text = self
            .say("local_tax", &[("currency", tax_currency.as_str()), ("amount", &amount), ("rate", &rate)]);
        Some(
            match self
                .invoice
                .tax_system()
                .filter(|system| system.tax_currency == Some(tax_currency.as_str()))
            {
                Some(system) => text.replace(self.get("vat"), system.tax),
                None => text,
            },
        )
    }

    /// Returns a tax with its rate: `VAT 19%`.
    pub fn tax(self, tax: &Tax) -> String {
        let name = if tax.name == "VAT" { self.get("vat") } else { &tax.name };
        let national = self.texts.national_tax(tax.area.country(), &tax.name);
        let name = national.filter(|_| self.invoice.rendering >= Rendering::Third).unwrap_or(name);
        format!("{name} {}", self.percent(tax.percent))
    }

    pub fn percent(self, percent: Percent) -> String {
        self.texts.percent(percent)
    }

    pub fn date(self, date: Date) -> String {
        self.texts.date(&date.to_string())
    }

    pub fn money(self, amount: i64) -> String {
        self.amount(Money::new(amount, self.invoice.currency))
    }

    /// The currency's code takes the place of a symbol that the font lacks, such as that of the baht.
    fn amount(self, money: Money) -> String {
        let text = self.texts.money(money);
        let symbol = self.texts.symbol(&money.currency);
        if font::has(symbol) { text } else { text.replace(symbol, money.currency.as_str()) }
    }

    pub fn unit_price(self, price: &UnitPrice) -> String {
        price.complete(self.money(price.minor), self.invoice.currency, self.texts.decimal_point())
    }
}
