//! The wording of documents, and how each language writes amounts and days.

use shop::Money;
use shop::calendar::Date;
use shop::invoice::{ExchangeRate, Invoice, Kind, Line, LineKind, Tax};
use shop::ledger::Reason;
use shop::payment::Provider;
use shop::pricing::Percent;
use shopnode_base::language::Language;
use shopnode_theme::format;

use crate::prices::UnitPrice;

/// Writes the texts of one document.
#[derive(Clone, Copy)]
pub struct Texts<'a> {
    invoice: &'a Invoice,
    pub language: Language,
}

impl<'a> Texts<'a> {
    pub fn of(invoice: &'a Invoice) -> Self {
        Self { invoice, language: Language::accepted(&invoice.language) }
    }

    pub fn say<T>(self, english: T, german: T) -> T {
        match self.language {
            Language::English => english,
            Language::German => german,
        }
    }

    pub fn kind(self) -> &'static str {
        match self.invoice.kind {
            Kind::Invoice => self.say("Invoice", "Rechnung"),
            // In German VAT law, a "Gutschrift" is an invoice that the buyer issues (§ 14 (2) UStG).
            Kind::CreditNote => self.say("Credit note", "Rechnungskorrektur"),
        }
    }

    pub fn title(self) -> String {
        format!("{} {}", self.kind(), self.invoice.number)
    }

    pub fn test_mark(self) -> &'static str {
        self.say(
            "Test document. Not valid for tax or payment.",
            "Testdokument. Nicht gültig für Steuer oder Zahlung.",
        )
    }

    /// Names the cause of a document that changes no items.
    pub fn reason(self) -> Option<&'static str> {
        Some(match (self.invoice.reason?, self.invoice.kind) {
            (Reason::PriceReduction, _) => self.say("Price reduction", "Preisnachlass"),
            (Reason::TaxCorrection, _) => self.say("Tax correction", "Steuerkorrektur"),
            _ if !self.invoice.is_internal() => return None,
            (Reason::Dispute, Kind::CreditNote) => self.say("Chargeback", "Rückbuchung"),
            (Reason::Dispute, Kind::Invoice) => self.say("Chargeback reversed", "Rückbuchung aufgehoben"),
            (_, Kind::CreditNote) => self.say("Write-off", "Forderungsausfall"),
            (_, Kind::Invoice) => self.say("Payment after write-off", "Zahlung nach Forderungsausfall"),
        })
    }

    pub fn item(self, line: &Line) -> String {
        let (title, shipping) = (line.title.trim(), self.say("Shipping", "Versand"));
        // A tax correction repeats the lines of the invoice, with their earlier reductions.
        let reason = self.reason().filter(|_| self.invoice.reason != Some(Reason::TaxCorrection));
        match line.kind {
            LineKind::Shipping if title.is_empty() => shipping.into(),
            LineKind::Shipping => format!("{shipping}: {title}"),
            LineKind::Item if line.quantity == 0 => {
                format!("{}: {title}", reason.unwrap_or(self.say("Price adjustment", "Preisanpassung")))
            }
            LineKind::Deduction => {
                format!(
                    "{}: {title}",
                    self.say("Return fee or loss of value", "Rücksendegebühr oder Wertersatz")
                )
            }
            _ if !title.is_empty() => title.into(),
            LineKind::Item => self.say("Item", "Artikel").into(),
            LineKind::Goodwill => reason.unwrap_or(self.say("Price reduction", "Preisnachlass")).into(),
        }
    }

    pub fn settled(self, provider: Provider) -> &'static str {
        match (self.invoice.kind, provider) {
            (Kind::Invoice, Provider::GiftCard) => self.say("Paid by gift card", "Mit Geschenkkarte bezahlt"),
            (Kind::Invoice, Provider::Manual) => self.say("Paid", "Bezahlt"),
            (Kind::Invoice, _) => self.say("Paid online", "Online bezahlt"),
            (Kind::CreditNote, Provider::GiftCard) => {
                self.say("Refund to a gift card", "Erstattung auf eine Geschenkkarte")
            }
            (Kind::CreditNote, Provider::Manual) => self.say("Refund", "Erstattung"),
            (Kind::CreditNote, _) => {
                self.say("Refund to the payment method", "Erstattung auf das Zahlungsmittel")
            }
        }
    }

    /// Says how to pay the rest of an invoice, or what becomes of the rest of a credit note.
    pub fn terms(self) -> Option<String> {
        let Invoice { kind, order_number, payment_instructions, .. } = self.invoice;
        let open = self.invoice.open_amount();
        let amount = self.money(open);
        match kind {
            _ if self.invoice.is_internal() => Some(
                self.say(
                    "For the seller's books. This document causes no payment or refund.",
                    "Interner Buchungsbeleg. Er löst keine Zahlung oder Erstattung aus.",
                )
                .into(),
            ),
            _ if open <= 0 => None,
            // That can be the rest of this order, or the order of an exchange.
            Kind::CreditNote => Some(self.say(
                format!("{amount} is set off against what you owe."),
                format!("{amount} werden mit offenen Beträgen verrechnet."),
            )),
            Kind::Invoice => {
                let reference = self.say("Payment reference", "Verwendungszweck");
                let instructions = payment_instructions.as_deref().unwrap_or_default();
                Some(format!("{}\n{reference}: {order_number}", instructions.trim()).trim_start().into())
            }
        }
    }

    /// States the tax in the local currency, with the exchange rate.
    pub fn local_tax(self) -> Option<String> {
        let ExchangeRate { currency, tax_currency, rate, .. } = self.invoice.exchange_rate.as_ref()?;
        let amount = format::money(self.invoice.local_tax()?, self.language);
        let (name, rate) = (self.say("VAT", "MwSt."), rate.replace('.', self.say(".", ",")));
        Some(format!("{name} in {tax_currency}: {amount} (1 {currency} = {rate} {tax_currency})"))
    }

    /// Returns a tax with its rate: `VAT 19%`.
    pub fn tax(self, tax: &Tax) -> String {
        let name = if tax.name == "VAT" { self.say("VAT", "MwSt.") } else { &tax.name };
        format!("{name} {}", self.percent(tax.percent))
    }

    pub fn percent(self, percent: Percent) -> String {
        self.say(format!("{percent}%"), format!("{percent}\u{a0}%").replace('.', ","))
    }

    pub fn date(self, date: Date) -> String {
        format::date(&date.to_string(), self.language)
    }

    pub fn money(self, amount: i64) -> String {
        format::money(Money::new(amount, self.invoice.currency), self.language)
    }

    pub fn unit_price(self, price: &UnitPrice) -> String {
        let mut text = self.money(price.minor);
        let end = text.rfind(|c: char| c.is_ascii_digit()).map_or(0, |last| last + 1);
        text.insert_str(end, &price.further_digits(self.invoice.currency, self.say(".", ",")));
        text
    }
}
