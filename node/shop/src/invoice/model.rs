//! Invoices and credit notes. A record has everything that its document shows, and never changes.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use storage::Since;

use crate::calendar::Date;
use crate::catalog::{FilledField, Sku};
use crate::ids::{InvoiceId, OrderId};
use crate::invoice::{Company, ExchangeRate, LocalNumber, Note, NumberKind, Warning};
use crate::ledger::Reason;
use crate::money::{Currency, Money};
use crate::payment::Provider;
use crate::payment::offline::BankAccount;
use crate::pricing::tax::TaxReason;
use crate::pricing::{Area, Percent};
use crate::private::Private;
use crate::storefront::FileHash;
use crate::table;
use crate::time::Timestamp;
use crate::user::Address;
use crate::version::{INVOICE_DETAILS_SINCE, TAX_SYSTEMS_SINCE, UNSHIPPED_NOTE_SINCE};

table!(
    /// Invoices and credit notes, in the order in which they were issued.
    Invoices: InvoiceId => Invoice,
    audit: None, secrets: None, files: None, personal: OfOrder;

    /// Invoices and credit notes by their numbers.
    InvoicesByNumber: String => InvoiceId,
    audit: None, secrets: None, files: None, personal: None;
);

/// The kind of document. Each has its own series of numbers. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
#[schema(as = InvoiceKind)]
pub enum Kind {
    Invoice,
    CreditNote,
}

impl Kind {
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Invoice => "invoice",
            Self::CreditNote => "credit_note",
        }
    }

    /// Returns the factor with which the document's amounts count towards revenue.
    pub const fn sign(self) -> i64 {
        match self {
            Self::Invoice => 1,
            Self::CreditNote => -1,
        }
    }
}

/// An invoice or a credit note. Amounts are minor units. On a credit note, a positive amount goes back to the buyer.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Invoice {
    pub kind: Kind,
    /// Such as `INV-2026-000123`.
    pub number: String,
    /// Whether it is in the series of test orders, which the books leave out.
    pub is_test: bool,
    pub issued_at: Timestamp,
    /// The day of `issued_at`. All days are those of the shop's time zone.
    pub date: Date,
    pub order: OrderId,
    pub order_number: u64,
    pub ordered_on: Date,
    /// The day of the latest shipment, or of the payment if there is nothing to ship. `None`: nothing had shipped yet.
    pub supplied_on: Option<Date>,
    /// The invoices that a credit note corrects, oldest first.
    pub corrects: Vec<Reference>,
    /// The order's language tag, or else the shop's. From active version 10 on, it is that of the document's texts.
    pub language: String,
    pub seller: Seller,
    /// `None` once the order is erased and `keep_until` has passed. This is the only change of a record.
    pub buyer: Option<Private<Buyer>>,
    /// The last day of the legal retention period.
    pub keep_until: Date,
    /// The country of the shipping address, or else of the billing address.
    pub destination: Option<String>,
    pub currency: Currency,
    /// Whether `unit_price` and `discount` of the lines include the tax that is charged.
    pub prices_include_tax: bool,
    /// At least one.
    pub lines: Vec<Line>,
    pub groups: Vec<TaxGroup>,
    /// How much of the total was paid, or is refunded, in each way. The rest is due, or reduces what is due.
    pub settled: Vec<(Provider, i64)>,
    /// The deadline for paying the rest of an invoice.
    pub due_on: Option<Date>,
    /// How to pay the rest, such as the shop's bank details.
    pub payment_instructions: Option<String>,
    /// The part of an invoice that is authorized and not captured yet. The buyer must not pay it again.
    #[serde(with = "Since::<10>")]
    pub authorized: i64,
    /// `None` on a credit note, and below active version 10.
    #[serde(with = "Since::<10>")]
    pub payment_means: Option<PaymentMeans>,
    /// The invoices that this one replaces, oldest first.
    #[serde(with = "Since::<10>")]
    pub replaces: Vec<Reference>,
    /// Converts the tax into the currency of the country that levies it.
    #[serde(with = "Since::<10>")]
    pub exchange_rate: Option<ExchangeRate>,
    /// What the settings lacked when an invoice was issued. The document does not show it.
    #[serde(with = "Since::<10>")]
    pub warnings: Vec<Warning>,
    /// The change of the sale that has caused the document.
    #[serde(with = "Since::<10>")]
    pub reason: Option<Reason>,
    /// The day of the payment on account, which takes the place of `supplied_on` on an invoice for goods that have not
    /// shipped (Directive 2006/112/EC, Article 226(7)).
    #[serde(with = "Since::<10>")]
    pub prepaid_on: Option<Date>,
    #[serde(with = "Since::<10>")]
    pub rendering: Rendering,
    /// The merchant's own texts that it shows, as they were when it was issued: keys of `InvoiceTexts`.
    #[serde(with = "Since::<10>")]
    pub texts: Vec<FileHash>,
    /// What the seller's country requires on a document for a business.
    #[serde(with = "Since::<10>")]
    pub notes: Vec<Note>,
    /// The merchant's fallback fonts when it was issued.
    #[serde(with = "Since::<11>")]
    pub fonts: Vec<FileHash>,
}

storage::versioned!(Invoice, 1);

/// The way in which a record becomes a PDF. An issued document keeps its bytes, so each new way has a name. Append-only.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Rendering {
    #[default]
    First,
    /// From active version 10 on. It takes less time, and can be in any language.
    Second,
    /// From active version 11 on. It follows the seller's `TaxSystem`, and shows postal codes in their country's form.
    Third,
    /// From active version 12 on. Its XML says that the goods have not shipped.
    Fourth,
}

impl Rendering {
    /// Returns that of a new document.
    pub const fn at(active_version: u32) -> Self {
        match active_version {
            UNSHIPPED_NOTE_SINCE.. => Self::Fourth,
            TAX_SYSTEMS_SINCE => Self::Third,
            INVOICE_DETAILS_SINCE => Self::Second,
            _ => Self::First,
        }
    }
}

/// How an invoice is paid. Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum PaymentMeans {
    /// A gift card, a manual payment without a bank account, or a payment that the buyer has yet to choose.
    Other,
    Online,
    Cash,
    Transfer(BankAccount),
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reference {
    pub id: InvoiceId,
    pub number: String,
    pub date: Date,
}

/// The seller. It has a VAT id, a tax number, or both.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Seller {
    /// The shop's name.
    pub trading_name: String,
    /// The legal name and address.
    pub address: Address,
    pub email: Option<String>,
    pub phone: Option<String>,
    pub vat_id: Option<String>,
    pub tax_number: Option<String>,
    /// Text for the bottom of each page.
    pub footer: Option<String>,
    /// Why no tax is charged on exempt goods, or by a shop that charges none.
    pub exemption_note: Option<String>,
    /// The seller's numbers in the other places whose tax the document charges.
    #[serde(with = "Since::<10>")]
    pub registrations: Vec<LocalNumber>,
    #[serde(with = "Since::<10>")]
    pub company: Company,
    /// The kind of `company.number`, if it has the form that its country prescribes.
    #[serde(with = "Since::<10>")]
    pub number_kind: Option<NumberKind>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Buyer {
    pub email: String,
    pub company: Option<String>,
    pub vat_id: Option<String>,
    /// The billing address, or else the shipping address. `None`: the order has neither.
    pub address: Option<Address>,
    pub shipping_address: Option<Address>,
    #[serde(with = "Since::<10>")]
    pub purchase_order: Option<String>,
    #[serde(with = "Since::<10>")]
    pub checkout_fields: Vec<FilledField>,
    /// By the position of the document's line. They are here so that they are erased with the buyer.
    #[serde(with = "Since::<10>")]
    pub line_fields: BTreeMap<u16, Vec<FilledField>>,
}

/// What a line is for. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
#[schema(as = InvoiceLineKind)]
pub enum LineKind {
    Item,
    /// Shipping has one line for each tax group.
    Shipping,
    /// A refund that is for nothing in particular. It has one line for each tax group.
    Goodwill,
    /// What the shop keeps of a returned item's price, as a fee or for a loss of value.
    Deduction,
}

/// A line. Its amounts are negative where it lowers the document's total, as a deduction does on a credit note.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Line {
    pub kind: LineKind,
    pub sku: Option<Sku>,
    /// The product's or the shipping method's title. Empty if there is none.
    pub title: String,
    pub options: String,
    /// 0 for shipping, for goodwill, and where only the price of an item changes.
    pub quantity: u32,
    /// The price of a unit as it was ordered, before discounts. `None` if the line has no quantity, or if the price
    /// contained another tax than the buyer pays, or if a new tax rate has changed a net price.
    pub unit_price: Option<i64>,
    /// What `quantity × unit_price` is above the line's amount. Without a unit price, it is the discount on the order's
    /// bill, or 0 below active version 11.
    pub discount: i64,
    /// The amount after discounts, without tax.
    pub net: i64,
    pub tax: i64,
    /// A position in `groups`.
    pub group: u16,
}

/// The sum of the lines that are taxed alike.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TaxGroup {
    /// `None` if the shop had not set up tax.
    pub reason: Option<TaxReason>,
    pub net: i64,
    /// Empty if no tax is charged. Several where taxes apply side by side, as in Canada.
    pub taxes: Vec<Tax>,
    /// The part of `net`, and of each tax, that is for services. The document does not show it.
    #[serde(with = "storage::Since::<10>")]
    pub services: (i64, Vec<i64>),
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Tax {
    pub name: String,
    pub percent: Percent,
    /// The jurisdiction that levies the tax.
    pub area: Area,
    /// What was charged. It can differ from `net × percent` by rounding.
    pub amount: i64,
}

impl TaxGroup {
    pub fn tax(&self) -> i64 {
        self.taxes.iter().map(|tax| tax.amount).sum()
    }
}

impl Invoice {
    pub fn line_fields(&self, position: usize) -> &[FilledField] {
        let fields = self.buyer.as_ref().and_then(|buyer| buyer.reveal().line_fields.get(&(position as u16)));
        fields.map_or(&[], Vec::as_slice)
    }

    pub fn net(&self) -> i64 {
        self.groups.iter().map(|group| group.net).sum()
    }

    pub fn tax(&self) -> i64 {
        self.groups.iter().map(TaxGroup::tax).sum()
    }

    /// Returns the tax in the local currency. Each rate is converted by itself, as the books list it.
    pub fn local_tax(&self) -> Option<Money> {
        let rate = self.exchange_rate.as_ref()?;
        let mut taxes = self.groups.iter().flat_map(|group| &group.taxes);
        let sum = taxes.try_fold(0_i64, |sum, tax| sum.checked_add(rate.convert(tax.amount)?.amount))?;
        Some(Money::new(sum, rate.tax_currency))
    }

    /// Returns the amount with tax. It is never negative.
    pub fn total(&self) -> Money {
        Money::new(self.net() + self.tax(), self.currency)
    }

    /// Returns whether the document only books a write-off or a chargeback, or reverses one. The buyer does not get it,
    /// because such a credit note would read like a waiver of the claim.
    pub fn is_internal(&self) -> bool {
        matches!(self.reason, Some(Reason::WriteOff | Reason::Dispute | Reason::Payment))
            && (self.kind == Kind::CreditNote || self.lines.iter().all(|line| line.quantity == 0))
    }

    /// Returns the part of the total that was neither settled nor authorized when the document was issued.
    pub fn open_amount(&self) -> i64 {
        // Nobody has to pay anything because of it.
        if self.is_internal() {
            return 0;
        }
        self.total().amount - self.authorized - self.settled.iter().map(|(_, amount)| amount).sum::<i64>()
    }
}
