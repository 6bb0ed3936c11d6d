//! The requests about returns.

use serde::{Deserialize, Serialize};
use serde_json::json;
use shop::catalog::Slug;
use shop::ids::LocationId;
use shop::money::{Currency, Money};
use shop::order::{DraftLine, MAX_LINES};
use shop::private::Private;
use shop::rejection::Rejection;
use shop::returns::queries::List;
use shop::returns::texts::{MAX_MESSAGE_CHARS, MAX_NOTE_CHARS};
use shop::returns::{Exchange, Reason, Receipt, ReceivedLine, ReturnRefund, Status, WantedLine};
use utoipa::{IntoParams, ToSchema};

use crate::order::{DraftInput, DraftPayment, PlaceDraftInput};
use crate::payment::minor;
use crate::{Checks, Cursor, Limit, from_value};

/// The query of `GET /admin/v1/returns`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams, ToSchema)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct ReturnsQuery {
    #[serde(skip_serializing_if = "Option::is_none")]
    #[param(inline)]
    pub status: Option<ReturnFilter>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub limit: Option<Limit>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cursor: Option<Cursor>,
}

/// A status, or `open` for requested, approved and received returns.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum ReturnFilter {
    Open,
    Requested,
    Approved,
    Received,
    Closed,
    Rejected,
    Canceled,
}

impl ReturnsQuery {
    pub fn list(&self) -> List {
        match self.status {
            None => List::All,
            Some(ReturnFilter::Open) => List::Open,
            Some(ReturnFilter::Requested) => List::Only(Status::Requested),
            Some(ReturnFilter::Approved) => List::Only(Status::Approved),
            Some(ReturnFilter::Received) => List::Only(Status::Received),
            Some(ReturnFilter::Closed) => List::Only(Status::Closed),
            Some(ReturnFilter::Rejected) => List::Only(Status::Rejected),
            Some(ReturnFilter::Canceled) => List::Only(Status::Canceled),
        }
    }
}

/// Units to return.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ReturnLineInput {
    /// The zero-based index of the line in the order.
    pub line: u16,
    #[schema(minimum = 1, maximum = 10000, example = 1)]
    pub quantity: u32,
    pub reason: Option<Reason>,
    /// The customer and staff can read it.
    #[schema(value_type = Option<String>, max_length = 500)]
    pub note: Option<Private<String>>,
}

/// The body of `POST /store/v1/orders/{id}/returns`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct RequestReturnInput {
    #[schema(min_items = 1, max_items = 500)]
    pub lines: Vec<ReturnLineInput>,
}

/// The body of `POST /admin/v1/orders/{id}/returns`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct CreateReturnInput {
    #[schema(min_items = 1, max_items = 500)]
    pub lines: Vec<ReturnLineInput>,
    /// Receives the units at once. Send `{}` for all of them.
    pub receive: Option<ReceiptInput>,
    /// Also refunds and closes the return. Requires `receive`.
    pub refund: Option<ReturnRefundInput>,
    /// Text for the customer's email.
    #[schema(value_type = Option<String>, max_length = 2000)]
    pub message: Option<Private<String>>,
}

/// What has arrived.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ReceiptInput {
    /// Defaults to all units of the return. Of a line that the list leaves out, nothing has arrived.
    #[schema(min_items = 1, max_items = 500)]
    pub lines: Option<Vec<ReceivedLineInput>>,
    /// Whether the units are for sale again, unless their line says otherwise. By default all are, except personalized ones.
    pub restock: Option<bool>,
    /// Where they are stocked. Defaults to the location that shipped them.
    pub location_id: Option<LocationId>,
}

/// Units that have arrived.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ReceivedLineInput {
    /// The zero-based index of the line in the order.
    pub line: u16,
    pub quantity: u32,
    /// How many of them are for sale again.
    pub restock: Option<u32>,
}

/// The body of `POST /admin/v1/returns/{id}/receive`. An empty body receives all units, and refunds nothing yet.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ReceiveReturnInput {
    /// Defaults to all units of the return. Of a line that the list leaves out, nothing has arrived.
    #[schema(min_items = 1, max_items = 500)]
    pub lines: Option<Vec<ReceivedLineInput>>,
    /// Whether the units are for sale again, unless their line says otherwise. By default all are, except personalized ones.
    pub restock: Option<bool>,
    /// Where they are stocked. Defaults to the location that shipped them.
    pub location_id: Option<LocationId>,
    /// Also refunds and closes the return. Send `{}` to refund what was paid for the units.
    pub refund: Option<ReturnRefundInput>,
    /// Text for the customer's email.
    #[schema(value_type = Option<String>, max_length = 2000)]
    pub message: Option<Private<String>>,
}

/// The body of `POST /admin/v1/returns/{id}/close`. An empty body closes the return without a refund.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct CloseReturnInput {
    /// Send `{}` to refund what was paid for the received units.
    pub refund: Option<ReturnRefundInput>,
    /// Text for the customer's email.
    #[schema(value_type = Option<String>, max_length = 2000)]
    pub message: Option<Private<String>>,
}

/// The body of approving, rejecting or canceling a return.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ReturnMessageInput {
    /// Text for the customer's email.
    #[schema(value_type = Option<String>, max_length = 2000)]
    pub message: Option<Private<String>>,
}

/// How the value of a return goes back. It first lowers what the order has not paid yet, then pays for an exchange, and
/// the rest is refunded. Requires the scope `payments:write`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ReturnRefundInput {
    #[serde(default)]
    pub to: RefundTarget,
    /// The shipping cost to refund, including tax. Defaults to standard delivery if a whole order is withdrawn, and to 0
    /// otherwise.
    pub shipping: Option<Money>,
    /// What the shop keeps for a loss of value, or as a return fee.
    pub deduction: Option<Money>,
    pub exchange: Option<ExchangeInput>,
    /// The `amount` of the preview. The request is rejected with `total_changed` if it would be different.
    pub expected_amount: Option<Money>,
}

/// Where a refund goes: to the order's payments, or to a new gift card that is emailed to the customer.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum RefundTarget {
    #[default]
    Original,
    GiftCard,
}

/// A new order for the same buyer and address, priced like a draft. Requires the scope `orders:place`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ExchangeInput {
    #[schema(min_items = 1, max_items = 500)]
    pub lines: Vec<DraftLine>,
    /// Defaults to 0.
    pub shipping_price: Option<Money>,
    /// How the customer pays what the return does not cover. Defaults to `link`, which is emailed and works for 7 days.
    pub payment: Option<DraftPayment>,
    /// For `later`: an `id` from the setting `offline_methods`.
    pub method: Option<Slug>,
    /// The `exchange_total` of the preview. The request is rejected with `total_changed` if it would be different.
    pub expected_total: Option<Money>,
}

/// Returns a text without the spaces around it, and `None` if nothing is left.
pub(super) fn read_text(
    checks: &mut Checks,
    pointer: &str,
    text: Option<String>,
    most: usize,
) -> Option<String> {
    let text = text?.trim().replace("\r\n", "\n");
    checks.length(pointer, text.chars().count(), 0..=most, "characters");
    checks.prose(pointer, &text, usize::MAX);
    Some(text).filter(|text| !text.is_empty())
}

/// Checks staff's message to the customer.
pub fn read_message(message: Option<Private<String>>) -> Result<Option<Private<String>>, Rejection> {
    let mut checks = Checks::new();
    let message = read_text(&mut checks, "/message", message.map(Private::into_inner), MAX_MESSAGE_CHARS);
    checks.finish().map(|()| message.map(Private))
}

/// Checks the lines of a new return. Apply checks their quantities.
pub fn read_return_lines(lines: Vec<ReturnLineInput>) -> Result<Vec<WantedLine>, Rejection> {
    let mut checks = Checks::new();
    checks.length("/lines", lines.len(), 0..=MAX_LINES, "lines");
    let mut wanted = Vec::new();
    for (at, ReturnLineInput { line, quantity, reason, note }) in lines.into_iter().enumerate() {
        let note = read_text(
            &mut checks,
            &format!("/lines/{at}/note"),
            note.map(Private::into_inner),
            MAX_NOTE_CHARS,
        );
        wanted.push(WantedLine { line, quantity, reason, note: note.map(Private) });
    }
    checks.finish().map(|()| wanted)
}

impl ReceiptInput {
    /// `pointer` is its place in the body.
    pub fn read(self, pointer: &str) -> Result<Receipt, Rejection> {
        let mut checks = Checks::new();
        if let Some(lines) = &self.lines {
            checks.length(&format!("{pointer}/lines"), lines.len(), 1..=MAX_LINES, "lines");
        }
        checks.finish()?;
        let line = |ReceivedLineInput { line, quantity, restock }| ReceivedLine { line, quantity, restock };
        Ok(Receipt {
            lines: self.lines.into_iter().flatten().map(line).collect(),
            restock: self.restock.unwrap_or(true),
            location: self.location_id,
        })
    }
}

impl ReturnRefundInput {
    /// Returns the refund of an order in this currency. The node adds a gift card and the results of tax services.
    pub fn read(self, currency: Currency) -> Result<ReturnRefund, Rejection> {
        let exchange = self.exchange.map(|exchange| exchange.read(currency)).transpose();
        Ok(ReturnRefund {
            shipping: minor("/refund/shipping", self.shipping, currency)?,
            deduction: minor("/refund/deduction", self.deduction, currency)?.unwrap_or(0),
            gift_card: None,
            exchange: exchange.map_err(|refused| refused.within(Exchange::POINTER))?,
            expected: minor("/refund/expected_amount", self.expected_amount, currency)?,
        })
    }
}

impl ExchangeInput {
    fn read(self, currency: Currency) -> Result<Exchange, Rejection> {
        let mut checks = Checks::new();
        checks.length("/lines", self.lines.len(), 1..=MAX_LINES, "lines");
        checks.finish()?;
        let empty: DraftInput = from_value(json!({"currency": currency}))?;
        let lines = DraftInput { lines: self.lines, ..empty }.content()?.agreement.lines;
        let payment = self.payment.unwrap_or(DraftPayment::Link);
        let send_email = (payment == DraftPayment::Link).then_some(true);
        let placing =
            PlaceDraftInput { payment, expected_total: None, days: None, send_email, method: self.method };
        Ok(Exchange {
            lines,
            shipping: minor("/shipping_price", self.shipping_price, currency)?.unwrap_or(0),
            settlement: placing.settlement()?,
            expected_total: self.expected_total,
            vat_check: None,
            outside_tax: None,
        })
    }
}
