//! Withdrawals in the HTTP API.

use serde::{Deserialize, Serialize};
use shop::ids::{OrderId, ReturnId, WithdrawalId};
use shop::order::MAX_LINES;
use shop::withdrawal::{Declaration, Proof, Resolution, ResolveWithdrawal};
use shop::{Money, Private, Rejection, Timestamp, detail};
use utoipa::{IntoParams, ToSchema};

use crate::payment::PayoutView;
use crate::user::read_email;
use crate::{Checks, Cursor, Limit, Reference};

/// Units of a line of the order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct WithdrawnLine {
    /// The zero-based index of the line in the order.
    #[schema(maximum = 99)]
    pub line: u16,
    #[schema(minimum = 1, maximum = 10000)]
    pub quantity: u32,
}

impl WithdrawnLine {
    pub fn all(lines: &[(u16, u32)]) -> Vec<Self> {
        lines.iter().map(|&(line, quantity)| Self { line, quantity }).collect()
    }
}

/// Returns the lines as a command has them. An empty list is refused, because it could be taken for the whole order.
fn read_lines(checks: &mut Checks, lines: Option<&[WithdrawnLine]>) -> Vec<(u16, u32)> {
    let Some(lines) = lines else { return Vec::new() };
    checks.length("/lines", lines.len(), 1..=MAX_LINES, "lines");
    lines.iter().map(|units| (units.line, units.quantity)).collect()
}

/// A declaration of withdrawal. It has `contract` or `order_id`. Without `items` and `lines`, it is for the whole order.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct WithdrawalInput {
    #[schema(value_type = String, min_length = 1, max_length = 100)]
    pub name: Private<String>,
    /// The address that gets the acknowledgement.
    #[schema(value_type = String, format = "email")]
    pub email: Private<String>,
    /// The order's number as the consumer typed it, or other words that name the order.
    #[schema(value_type = Option<String>, min_length = 1, max_length = 60, example = "1001")]
    pub contract: Option<Private<String>>,
    /// The withdrawn items, in the consumer's words.
    #[schema(value_type = Option<String>, max_length = 300)]
    pub items: Option<Private<String>>,
    /// One of the caller's own orders. A guest sends its token in `Shopnode-Order-Token`.
    pub order_id: Option<OrderId>,
    /// The withdrawn units of `order_id`.
    pub lines: Option<Vec<WithdrawnLine>>,
    /// The language of the acknowledgement. Defaults to the shop's.
    #[schema(example = "de")]
    pub language: Option<String>,
}

impl WithdrawalInput {
    pub fn read(&self) -> Result<Declaration, Rejection> {
        let mut checks = Checks::new();
        let tidy = |text: &Private<String>| Vec::from_iter(text.reveal().split_whitespace()).join(" ");
        let name = tidy(&self.name);
        let contract = self.contract.as_ref().map(tidy).unwrap_or_default();
        let items = self.items.as_ref().map(tidy).filter(|items| !items.is_empty());
        checks.line("/name", &name, 1..=100);
        checks.optional_line("/items", items.as_deref(), 1..=300);
        match (self.order_id, &self.contract) {
            (Some(_), Some(_)) => checks.fail("/contract", "send either `contract` or `order_id`"),
            (Some(_), None) => {}
            (None, _) => checks.line("/contract", &contract, 1..=60),
        }
        if self.lines.is_some() && (self.order_id.is_none() || items.is_some()) {
            checks.fail("/lines", "`lines` requires `order_id`, and cannot be combined with `items`");
        }
        if let Some(language) = &self.language {
            checks.language("/language", language);
        }
        let email = read_email(&mut checks, "/email", self.email.reveal());
        let lines = read_lines(&mut checks, self.lines.as_deref());
        checks.finish()?;
        Ok(Declaration { name, email, contract, items, lines, language: self.language.clone() })
    }
}

/// Returns the number in a text such as `Order #1001`. A text with several numbers names no order.
pub fn number_in(contract: &str) -> Option<u64> {
    let mut numbers = contract.split(|c: char| !c.is_ascii_digit()).filter(|digits| !digits.is_empty());
    numbers.next().filter(|_| numbers.next().is_none())?.parse().ok()
}

/// The stamp of a declaration. It does not say whether an order matches.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct WithdrawalReceipt {
    pub id: WithdrawalId,
    pub declared_at: Timestamp,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct WithdrawalView {
    pub id: WithdrawalId,
    pub declared_at: Timestamp,
    /// 14 days after the declaration. The refund may wait until the goods, or proof of their return, have arrived.
    pub refund_by: Timestamp,
    /// Whether it is open after the day of `refund_by`.
    pub is_overdue: bool,
    pub status: WithdrawalStatus,
    /// Null after an erasure.
    pub declaration: Option<DeclarationView>,
    /// False if the limits on emails to strangers held the acknowledgement back. Accepting the withdrawal sends it.
    pub is_acknowledged: bool,
    /// The order that it names. With the proof `number`, it is not matched to it.
    pub order_id: Option<OrderId>,
    pub order_number: Option<u64>,
    pub proof: Option<Proof>,
    /// Whether it was declared more than 14 days after the order seems to have arrived.
    pub seems_late: bool,
    /// Whether the order has a company, a VAT id or a customer group.
    #[serde(default)]
    pub seems_business: bool,
    /// Whether the buyer has typed a text, such as an engraving, for a withdrawn item.
    #[serde(default)]
    pub seems_personalized: bool,
    /// The withdrawn units that have neither shipped nor been canceled. They cannot ship while it is open.
    pub to_cancel: Vec<WithdrawnLine>,
    /// What canceling these units would refund.
    pub cancel_refund: Option<Money>,
    /// Where that refund would go, and what would be withheld. Omitted if there are no such units.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cancel_payout: Option<PayoutView>,
    /// The returns of the units that had shipped.
    pub return_ids: Vec<ReturnId>,
    pub resolution: Option<Resolution>,
    pub resolved_at: Option<Timestamp>,
    #[schema(value_type = Option<String>)]
    pub note: Option<Private<String>>,
}

/// New releases may add values.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum WithdrawalStatus {
    /// Staff have to accept or resolve it.
    NeedsReview,
    /// Its units are being canceled or returned.
    Accepted,
    Resolved,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct DeclarationView {
    #[schema(value_type = String)]
    pub name: Private<String>,
    #[schema(value_type = String)]
    pub email: Private<String>,
    #[schema(value_type = String)]
    pub contract: Private<String>,
    #[schema(value_type = Option<String>)]
    pub items: Option<Private<String>>,
    pub lines: Vec<WithdrawnLine>,
}

impl From<Declaration> for DeclarationView {
    fn from(Declaration { name, email, contract, items, lines, .. }: Declaration) -> Self {
        let items = items.map(Private);
        let lines = WithdrawnLine::all(&lines);
        Self { name: Private(name), email: Private(email), contract: Private(contract), items, lines }
    }
}

/// The query of `GET /admin/v1/withdrawals`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams, ToSchema)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct WithdrawalsQuery {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub limit: Option<Limit>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cursor: Option<Cursor>,
    /// With `open`, returns only those that are not resolved, oldest first.
    #[param(inline)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub status: Option<WithdrawalFilter>,
    /// Returns only those that name this order, oldest first and in one page.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub order_id: Option<OrderId>,
}

/// The status by which withdrawals can be filtered.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum WithdrawalFilter {
    Open,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, default)]
pub struct AcceptWithdrawalInput {
    /// The order's id or number. Defaults to the order that the withdrawal names.
    #[schema(value_type = Option<String>)]
    pub order: Option<Reference<OrderId>>,
    /// The withdrawn units. Defaults to those that were declared. Required if they were described in words.
    pub lines: Option<Vec<WithdrawnLine>>,
}

impl AcceptWithdrawalInput {
    pub fn units(&self) -> Result<Vec<(u16, u32)>, Rejection> {
        let mut checks = Checks::new();
        let lines = read_lines(&mut checks, self.lines.as_deref());
        checks.finish().map(|()| lines)
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ResolveWithdrawalInput {
    pub resolution: Resolution,
    /// The reason, for colleagues. Required to decline.
    #[schema(value_type = Option<String>, max_length = 1000)]
    pub note: Option<Private<String>>,
}

impl ResolveWithdrawalInput {
    pub fn command(self, id: WithdrawalId) -> Result<ResolveWithdrawal, Rejection> {
        let mut checks = Checks::new();
        let note = self.note.filter(|note| !note.reveal().trim().is_empty());
        match &note {
            Some(note) => checks.prose("/note", note.reveal(), 1_000),
            None if self.resolution == Resolution::Declined => {
                checks.fail("/note", detail!("say why there is no right to withdraw"));
            }
            None => {}
        }
        checks.finish().map(|()| ResolveWithdrawal { id, resolution: self.resolution, note })
    }
}

#[cfg(test)]
mod tests {
    use super::number_in;

    #[test]
    fn only_a_single_number_names_an_order() {
        let typed = ["1001", "Order #1001.", "1001 and 1002", "1.001", "my order", "99999999999999999999"];
        assert_eq!(typed.map(number_in), [Some(1001), Some(1001), None, None, None, None]);
    }
}
