//! Returns as the API shows them, and the preview of their refund.

use serde::{Deserialize, Serialize};
use shop::catalog::Sku;
use shop::ids::{GiftCardId, OrderId, RefundId, ReturnId};
use shop::money::Money;
use shop::order::Order;
use shop::payment::Refund;
use shop::private::Private;
use shop::returns::texts::Texts;
use shop::returns::{Line, Origin, Plan, Reason, Return, Settlement, Status, number};
use shop::time::Timestamp;
use utoipa::ToSchema;

use crate::payment::{PayoutView, PlannedRefund, WarningView};

/// A return. Notes and messages are missing after an erasure.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ReturnView {
    pub id: ReturnId,
    #[schema(example = "1042-R1")]
    pub number: String,
    pub order_id: OrderId,
    pub order_number: u64,
    pub status: Status,
    pub origin: Origin,
    /// When the customer withdrew from the contract. Such a return cannot be rejected.
    pub withdrawn_at: Option<Timestamp>,
    pub lines: Vec<ReturnLineView>,
    /// Staff's messages to the customer, oldest first.
    pub messages: Vec<ReturnMessageView>,
    /// Null until the return is closed, and if it was closed without a refund.
    pub settlement: Option<SettlementView>,
    pub created_at: Timestamp,
    pub updated_at: Timestamp,
    pub received_at: Option<Timestamp>,
    /// The order's `refund_not_assigned` and `money_waits`. Returned only by a request that enters, receives or closes the return.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<WarningView>,
}

/// The returned units of one line of the order.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ReturnLineView {
    /// The zero-based index of the line in the order.
    pub line: u16,
    pub sku: Sku,
    pub title: String,
    pub options: Option<String>,
    /// The units that were announced.
    pub quantity: u32,
    pub received: u32,
    pub restocked: u32,
    pub reason: Option<Reason>,
    #[schema(value_type = Option<String>)]
    pub note: Option<Private<String>>,
}

/// A message from staff to the customer.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ReturnMessageView {
    /// The status that the return got with it.
    pub status: Status,
    #[schema(value_type = String)]
    pub text: Private<String>,
}

/// Where the value of a return went. Amounts include tax.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SettlementView {
    /// What was taken off the amount that the order had left to pay.
    pub credit: Money,
    /// What paid for the order `exchange_order_id`, less what that order has refunded since.
    pub exchanged: Money,
    /// What goes to the order's payments, or to the gift card `gift_card_id`. The order's refunds tell whether it has arrived.
    pub refund: Money,
    /// What the shop kept for a loss of value, or as a fee.
    pub deduction: Money,
    pub refund_ids: Vec<RefundId>,
    pub gift_card_id: Option<GiftCardId>,
    pub exchange_order_id: Option<OrderId>,
}

impl ReturnView {
    pub fn of(id: ReturnId, one: &Return, order: &Order, texts: &Texts) -> Self {
        let line = |line: &Line| {
            let sold = order.lines.get(usize::from(line.line))?;
            Some(ReturnLineView {
                line: line.line,
                sku: sold.sku.clone(),
                title: sold.title.clone(),
                options: Some(sold.options.clone()).filter(|options| !options.is_empty()),
                quantity: line.quantity,
                received: line.received,
                restocked: line.restocked,
                reason: line.reason,
                note: texts.note(line.line).cloned(),
            })
        };
        let messages = texts.messages.iter().cloned();
        Self {
            id,
            number: number(order.number, id),
            order_id: id.order(),
            order_number: order.number,
            status: one.status,
            origin: one.origin,
            withdrawn_at: one.withdrawn_at,
            lines: one.lines.iter().filter_map(line).collect(),
            messages: messages.map(|(status, text)| ReturnMessageView { status, text }).collect(),
            settlement: one.settlement.as_ref().map(|settlement| SettlementView::of(id, settlement, order)),
            created_at: one.created_at,
            updated_at: one.updated_at,
            received_at: one.received_at,
            warnings: Vec::new(),
        }
    }
}

impl SettlementView {
    fn of(id: ReturnId, settlement: &Settlement, order: &Order) -> Self {
        let money = |amount| Money::new(amount, order.currency);
        let sum = |is_exchanged: bool| {
            let refunds = settlement.refunds.clone().filter_map(|at| order.refunds.get(usize::from(at)));
            let is_wanted = |refund: &&Refund| {
                (refund.to_order().is_some() && !order.has_passed_back(refund)) == is_exchanged
            };
            money(refunds.filter(is_wanted).map(|refund| refund.amount).sum())
        };
        Self {
            credit: money(settlement.credit.total()),
            exchanged: sum(true),
            refund: sum(false),
            deduction: money(settlement.deduction),
            refund_ids: settlement.refunds.clone().map(|at| RefundId::of(id.order(), at + 1)).collect(),
            gift_card_id: settlement.gift_card,
            exchange_order_id: settlement.exchange,
        }
    }
}

/// The returns of an order, and what its customer can still return.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct OrderReturns {
    /// Oldest first.
    pub data: Vec<ReturnView>,
    /// The units for which the caller can open a return now. For shoppers, only those within the return window.
    pub returnable: Vec<ReturnableLine>,
    /// Where customers send returns.
    pub address: Option<String>,
    /// What customers should do once a return is approved.
    pub instructions: Option<String>,
}

/// Units that can be returned.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ReturnableLine {
    /// The zero-based index of the line in the order.
    pub line: u16,
    pub quantity: u32,
}

/// What the refund of a return would do. Amounts include tax.
///
/// `items + shipping − deduction − refunded_before = credit + exchanged + refund`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ReturnPreview {
    /// `credit + refund`. Send it as `expected_amount`.
    pub amount: Money,
    /// What was paid for the units, after discounts.
    pub items: Money,
    /// The tax in `items`.
    pub items_tax: Money,
    /// The received units that were refunded on the order itself. `items` leaves them out.
    pub units_refunded_before: u32,
    pub shipping: Money,
    pub deduction: Money,
    /// What an earlier refund or a dispute has returned already, or may have.
    pub refunded_before: Money,
    /// What comes off the amount that the order has left to pay.
    pub credit: Money,
    /// The total of the new order of an exchange.
    pub exchange_total: Money,
    /// The part of `exchange_total` that the return pays.
    pub exchanged: Money,
    /// The part of `exchange_total` that the customer has to pay.
    pub exchange_due: Money,
    /// What goes back to the customer.
    pub refund: Money,
    /// The payments that `refund` comes from. For an exchange they are the first order's, less what that withholds.
    pub refunds: Vec<PlannedRefund>,
    /// The sum of `refunds`. Omitted if 0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sent: Option<Money>,
    /// What goes back only if a refund at the provider was goodwill, or if a dispute is won. Omitted if 0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub waiting: Option<Money>,
    /// What does not go back, because an earlier refund or a lost dispute has returned it. Omitted if 0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub covered: Option<Money>,
    /// The open and lost disputes of these payments, and the order's unexplained refunds. Omitted if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<WarningView>,
    /// The order's current revision, for `If-Match`.
    #[serde(default)]
    pub revision: u64,
}

impl ReturnPreview {
    pub fn of(order: &Order, plan: &Plan, payout: PayoutView, warnings: Vec<WarningView>) -> Self {
        let money = |amount| Money::new(amount, order.currency);
        Self {
            amount: money(plan.amount()),
            items: money(plan.items.total),
            items_tax: money(plan.items.tax),
            units_refunded_before: plan.units_refunded_before,
            shipping: money(plan.shipping),
            deduction: money(plan.deduction),
            refunded_before: money(plan.refunded_before),
            credit: money(plan.credit),
            exchange_total: money(plan.exchange_total),
            exchanged: money(plan.exchanged),
            exchange_due: money(plan.exchange_total - plan.exchanged),
            refund: money(plan.refund()),
            refunds: payout.refunds,
            sent: payout.sent,
            waiting: payout.waiting,
            covered: payout.covered,
            warnings,
            revision: order.revision,
        }
    }
}
