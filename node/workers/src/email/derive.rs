//! Derives notifications from events: mails to customers, and log warnings for the operator.

use shop::email::{Item, Kind, queries};
use shop::event::Event;
use shop::ids::{OrderId, PaymentId, RefundId};
use shop::{Money, Timestamp, broker, inventory, order, payment};
use storage::{Fault, View};

/// Events older than this bring no mail. That matters in a shop whose mail was off for a while.
const NEWS_MILLIS: u64 = 3 * 24 * 60 * 60 * 1_000;

/// The result of reading some events.
pub struct Found {
    pub items: Vec<Item>,
    /// Failed refunds of any age, because the shop still has the money.
    pub failed_refunds: Vec<FailedRefund>,
    /// The last event read.
    pub up_to: u64,
    /// The last event that the committed cursor has passed.
    pub committed: u64,
    /// Events after `up_to` that are still unread.
    pub lag: u64,
    pub more: bool,
}

/// A refund that did not reach the customer.
pub struct FailedRefund {
    pub order: OrderId,
    pub payment: PaymentId,
    pub refund: RefundId,
    pub amount: Money,
    /// The provider's code for the reason.
    pub code: String,
}

/// Reads the events after the committed cursor, or after `seen` if that is later. It skips kinds of
/// notification that the active version does not include.
pub fn after(
    view: &View<'_>,
    seen: u64,
    now: Timestamp,
    active_version: u32,
    limit: usize,
) -> Result<Found, Fault> {
    let committed = queries::cursor(view)?;
    let start = committed.max(seen);
    let (items, failed_refunds) = (Vec::new(), Vec::new());
    let mut found = Found { items, failed_refunds, up_to: start, committed, lag: 0, more: false };
    for (count, entry) in broker::queries::batches_after(view, start)?.enumerate() {
        if count == limit {
            found.more = true;
            break;
        }
        let (first, batch) = entry?;
        let is_news = now.since(batch.at) < NEWS_MILLIS;
        for (seq, event) in (first..).zip(&batch.events).filter(|(seq, _)| *seq > start) {
            found.up_to = seq;
            if is_news
                && let Some((kind, order)) = notification(event, &batch.events)
                && kind.min_active_version() <= active_version
            {
                found.items.push(Item { seq, kind, order });
            }
            found.failed_refunds.extend(failed_refund(event));
        }
    }
    found.lag = broker::queries::last_seq(view)?.saturating_sub(found.up_to);
    Ok(found)
}

fn failed_refund(event: &Event) -> Option<FailedRefund> {
    let Event::Payment(payment::Event::RefundFailed { order_id, payment_id, refund_id, amount, code }) =
        event
    else {
        return None;
    };
    let (order, payment, refund) = (*order_id, *payment_id, *refund_id);
    Some(FailedRefund { order, payment, refund, amount: *amount, code: code.clone() })
}

/// Returns the notification that follows from one event. `events` are all events of the same command.
fn notification(event: &Event, events: &[Event]) -> Option<(Kind, OrderId)> {
    match event {
        Event::Order(order::Event::Confirmed(confirmed)) => Some((Kind::Confirmed, confirmed.order_id)),
        Event::Order(order::Event::Canceled(canceled)) if was_confirmed(canceled.order_id, events) => {
            Some((Kind::Canceled, canceled.order_id))
        }
        Event::Order(order::Event::UnitsCanceled(canceled)) => {
            Some((Kind::PartlyCanceled, canceled.order_id))
        }
        Event::Order(order::Event::Shipped(shipped)) => {
            Some((Kind::Shipped(shipped.fulfilment_id.ordinal()), shipped.order_id))
        }
        Event::Payment(payment::Event::RefundSucceeded { order_id, refund_id, .. }) => {
            Some((Kind::Refunded(refund_id.ordinal()), *order_id))
        }
        _ => None,
    }
}

/// Returns whether the shop had confirmed the canceled order to its customer. Such an order releases committed
/// stock, and not only a hold. The order's record no longer shows the confirmation, and its event may be
/// trimmed.
fn was_confirmed(order: OrderId, events: &[Event]) -> bool {
    events.iter().any(|event| match event {
        Event::Inventory(inventory::Event::Moved(movement)) => {
            movement.order_id == Some(order) && movement.change.committed < 0
        }
        _ => false,
    })
}
