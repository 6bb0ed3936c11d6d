//! The API's form of an invoice or a credit note.

use serde::{Deserialize, Serialize};
use shop::catalog::FilledField;
use shop::ids::{InvoiceId, OrderId};
use shop::invoice::{
    Buyer, Company, ExchangeRate, Invoice, Kind, Line, LineKind, LocalNumber, Note, Reference, Seller,
    TaxGroup, Warning,
};
use shop::ledger::Reason;
use shop::pricing::tax::TaxReason;
use shop::pricing::{Area, Percent};
use shop::user::Address;
use shop::{Money, Private, Timestamp};
use utoipa::ToSchema;

/// An invoice or a credit note. On a credit note, a positive amount goes back to the buyer.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct InvoiceView {
    pub id: InvoiceId,
    pub kind: Kind,
    #[schema(example = "INV-2026-000123")]
    pub number: String,
    /// Whether it belongs to a test order, and stays out of the books.
    pub is_test: bool,
    /// The change of the sale that caused the document. On an invoice, `dispute` is a reversed chargeback, and `payment` is a
    /// payment after a write-off.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<Reason>,
    /// Whether it only books or reverses a write-off or a chargeback, so that the buyer does not see it. Omitted if false.
    #[serde(default, skip_serializing_if = "shop::extended::is_default")]
    pub is_internal: bool,
    pub issued_at: Timestamp,
    /// The day of `issued_at` in the shop's time zone.
    #[schema(format = Date)]
    pub date: String,
    pub order_id: OrderId,
    pub order_number: u64,
    /// The day of the latest shipment, or of the payment if there is nothing to ship. Null if nothing had shipped yet.
    #[schema(format = Date)]
    pub supplied_on: Option<String>,
    /// The day on which goods that had not shipped were paid. Omitted on other documents.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(format = Date)]
    pub prepaid_on: Option<String>,
    /// The invoices that a credit note corrects.
    pub corrects: Vec<InvoiceReferenceView>,
    /// The invoices that an invoice replaces.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub replaces: Vec<InvoiceReferenceView>,
    pub language: String,
    pub seller: InvoiceSellerView,
    /// Null once the order is erased and `keep_until` has passed.
    #[schema(value_type = Option<InvoiceBuyerView>)]
    pub buyer: Option<Private<InvoiceBuyerView>>,
    /// The last day of the retention period.
    #[schema(format = Date)]
    pub keep_until: String,
    /// Whether `unit_price` and `discount` of the lines include tax.
    pub prices_include_tax: bool,
    pub lines: Vec<InvoiceLineView>,
    pub tax_groups: Vec<InvoiceTaxGroupView>,
    #[schema(value_type = crate::SignedMoney)]
    pub net: Money,
    #[schema(value_type = crate::SignedMoney)]
    pub tax: Money,
    pub total: Money,
    /// The part of the total that was not paid, authorized or refunded when the document was issued.
    pub open_amount: Money,
    #[schema(format = Date)]
    pub due_on: Option<String>,
    /// The tax in the currency of the country that levies it, if that country asks for it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<crate::SignedMoney>)]
    pub local_tax: Option<Money>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub exchange_rate: Option<ExchangeRate>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<Warning>,
    /// The sentences that the seller's country requires. Each is the text `invoice.note_NAME` of the language.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub notes: Vec<Note>,
    /// The ids of the fallback fonts with which it was issued. Omitted if there were none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub fonts: Vec<String>,
    /// The characters that the PDF's fonts lack, and that it shows as codes such as `[U+4E2D]`. Lists leave this out.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub missing_characters: Option<Vec<String>>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct InvoiceReferenceView {
    pub id: InvoiceId,
    pub number: String,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct InvoiceSellerView {
    /// The legal name and address.
    pub address: Address,
    pub vat_id: Option<String>,
    pub tax_number: Option<String>,
    /// The seller's numbers in the other places whose tax the document charges.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub registrations: Vec<LocalNumber>,
    #[serde(default, skip_serializing_if = "shop::extended::is_default")]
    pub company: Company,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct InvoiceBuyerView {
    pub email: String,
    pub company: Option<String>,
    pub vat_id: Option<String>,
    /// The billing address, or else the shipping address.
    pub address: Option<Address>,
    pub shipping_address: Option<Address>,
    /// The buyer's purchase order number.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub purchase_order: Option<String>,
    /// What the buyer has entered into the checkout fields.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub checkout_fields: Vec<FilledField>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct InvoiceLineView {
    pub kind: LineKind,
    pub sku: Option<String>,
    pub title: String,
    pub options: String,
    /// What the buyer has entered for the line.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub fields: Vec<FilledField>,
    /// 0 for shipping, for goodwill, and where only the price of an item changes.
    pub quantity: u32,
    /// The price of a unit before discounts.
    pub unit_price: Option<Money>,
    pub discount: Money,
    /// The amount after discounts, without tax.
    #[schema(value_type = crate::SignedMoney)]
    pub net: Money,
    #[schema(value_type = crate::SignedMoney)]
    pub tax: Money,
    /// A position in `tax_groups`, from 0.
    pub tax_group: u16,
}

/// The sum of the lines that are taxed alike.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct InvoiceTaxGroupView {
    /// Null if the shop had not set up tax.
    pub reason: Option<TaxReason>,
    #[schema(value_type = crate::SignedMoney)]
    pub net: Money,
    pub taxes: Vec<InvoiceTaxView>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct InvoiceTaxView {
    pub name: String,
    pub percent: Percent,
    pub area: Area,
    #[schema(value_type = crate::SignedMoney)]
    pub amount: Money,
}

impl From<&Seller> for InvoiceSellerView {
    fn from(seller: &Seller) -> Self {
        let Seller { address, vat_id, tax_number, registrations, company, .. } = seller.clone();
        Self { address, vat_id, tax_number, registrations, company }
    }
}

impl InvoiceView {
    pub fn of(id: InvoiceId, invoice: &Invoice) -> Self {
        let money = |amount| Money::new(amount, invoice.currency);
        let line = |(at, line): (usize, &Line)| InvoiceLineView {
            kind: line.kind,
            sku: line.sku.as_ref().map(ToString::to_string),
            title: line.title.clone(),
            options: line.options.clone(),
            fields: invoice.line_fields(at).to_vec(),
            quantity: line.quantity,
            unit_price: line.unit_price.map(money),
            discount: money(line.discount),
            net: money(line.net),
            tax: money(line.tax),
            tax_group: line.group,
        };
        let group = |group: &TaxGroup| {
            let taxes = group.taxes.iter().map(|tax| InvoiceTaxView {
                name: tax.name.clone(),
                percent: tax.percent,
                area: tax.area.clone(),
                amount: money(tax.amount),
            });
            InvoiceTaxGroupView { reason: group.reason, net: money(group.net), taxes: taxes.collect() }
        };
        let buyer = invoice.buyer.as_ref().map(|buyer| {
            let Buyer {
                email,
                company,
                vat_id,
                address,
                shipping_address,
                purchase_order,
                checkout_fields,
                ..
            } = buyer.reveal().clone();
            Private(InvoiceBuyerView {
                email,
                company,
                vat_id,
                address,
                shipping_address,
                purchase_order,
                checkout_fields,
            })
        });
        let reference =
            |other: &Reference| InvoiceReferenceView { id: other.id, number: other.number.clone() };
        Self {
            id,
            kind: invoice.kind,
            number: invoice.number.clone(),
            is_test: invoice.is_test,
            reason: invoice.reason,
            is_internal: invoice.is_internal(),
            issued_at: invoice.issued_at,
            date: invoice.date.to_string(),
            order_id: invoice.order,
            order_number: invoice.order_number,
            supplied_on: invoice.supplied_on.map(|day| day.to_string()),
            prepaid_on: invoice.prepaid_on.map(|day| day.to_string()),
            corrects: invoice.corrects.iter().map(reference).collect(),
            replaces: invoice.replaces.iter().map(reference).collect(),
            language: invoice.language.clone(),
            seller: (&invoice.seller).into(),
            buyer,
            keep_until: invoice.keep_until.to_string(),
            prices_include_tax: invoice.prices_include_tax,
            lines: invoice.lines.iter().enumerate().map(line).collect(),
            tax_groups: invoice.groups.iter().map(group).collect(),
            net: money(invoice.net()),
            tax: money(invoice.tax()),
            total: invoice.total(),
            open_amount: money(invoice.open_amount()),
            due_on: invoice.due_on.map(|day| day.to_string()),
            local_tax: invoice.local_tax(),
            exchange_rate: invoice.exchange_rate.clone(),
            warnings: invoice.warnings.clone(),
            notes: invoice.notes.clone(),
            fonts: invoice.fonts.iter().map(|hash| storage::BlobHash(*hash).to_string()).collect(),
            missing_characters: None,
        }
    }
}
