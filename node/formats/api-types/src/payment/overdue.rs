use serde::{Deserialize, Serialize};
use shop::ids::OrderId;
use shop::order::Order;
use shop::payment::receivable::Overdue;
use shop::{Money, Private, Timestamp};
use utoipa::ToSchema;

/// An order whose manual payment is overdue.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct OverdueView {
    pub order_id: OrderId,
    pub order_number: u64,
    /// Null if the order's personal data is erased.
    #[schema(value_type = Option<String>)]
    pub email: Option<Private<String>>,
    /// The overdue amount. It leaves out invoices that are not due yet.
    pub amount: Money,
    /// When the oldest unpaid part was due.
    pub due_at: Timestamp,
    pub days_overdue: u64,
    /// The number of reminders since the payment was overdue.
    pub reminders: u32,
    /// When the latest reminder was queued.
    pub reminded_at: Option<Timestamp>,
    /// Whether nothing is left to ship, which a write-off requires.
    pub is_shipped: bool,
}

impl OverdueView {
    pub fn of(order_id: OrderId, order: &Order, overdue: Overdue) -> Self {
        Self {
            order_id,
            order_number: order.number,
            email: order.personal.as_ref().map(|personal| Private(personal.reveal().email.clone())),
            amount: Money::new(overdue.amount, order.currency),
            due_at: overdue.due_at,
            days_overdue: overdue.days,
            reminders: overdue.receivable.reminders,
            reminded_at: overdue.receivable.reminded_at,
            is_shipped: order.all_shipped(),
        }
    }
}
