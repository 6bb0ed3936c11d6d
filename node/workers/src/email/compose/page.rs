//! The value `page` of the templates `emails/order.html` and `emails/order.txt`. Its texts are in the email's language.
//! Each is one line, so no value can pose as another part of the plain text.

use serde::Serialize;
use shop::Money;

#[derive(Default, Serialize)]
pub(super) struct Page {
    /// The kind of the notification, such as `order_confirmed`.
    pub kind: &'static str,
    pub number: u64,
    pub subject: String,
    pub heading: String,
    pub logo: Option<Logo>,
    pub paragraphs: Vec<String>,
    pub payment: Option<Payment>,
    pub tracking: Option<Tracking>,
    /// The name and the URL of each file. Present only if there are any.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub downloads: Vec<Row>,
    /// Its value is a URL.
    pub button: Option<Row>,
    pub lists: Vec<Block<Item>>,
    /// The total is last.
    pub totals: Vec<Row>,
    /// Where the customer gets the goods.
    pub place: Option<Block<String>>,
    pub legal: Vec<Block<String>>,
}

#[derive(Serialize)]
pub(super) struct Logo {
    pub url: String,
    pub height: u32,
}

#[derive(Serialize)]
pub(super) struct Row {
    pub label: String,
    pub value: String,
}

#[derive(Clone, Serialize)]
pub(super) struct Block<T> {
    pub heading: String,
    pub lines: Vec<T>,
}

/// How to pay what is due.
#[derive(Serialize)]
pub(super) struct Payment {
    pub title: String,
    /// The details of a bank transfer.
    pub rows: Vec<Row>,
    pub instructions: Vec<String>,
    /// Whether the page behind the button has a QR code.
    pub has_qr_code: bool,
}

#[derive(Serialize)]
pub(super) struct Tracking {
    pub carrier: String,
    pub number: String,
    /// Only an https URL.
    pub url: Option<String>,
}

/// Units of one line of the order.
#[derive(Serialize)]
pub(super) struct Item {
    pub title: String,
    pub options: String,
    /// The lines of what the buyer has entered, with its labels. Absent if there are none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub fields: Vec<String>,
    pub sku: String,
    pub image: Option<String>,
    pub quantity: u32,
    /// The price of these units, before discounts. Only a list with totals has it.
    pub total: Option<Money>,
}
