//! Finds the money that has moved and has no entry yet.
//!
//! A card has paid 54.90, and a refund of 20.00 is opened: the entries are +54.90 and −20.00. A week later the refund fails.
//! Now it should add up to nothing, so it gets a second entry of +20.00, and the week before stays as it was.

use crate::ledger::{Entry, Reason};
use crate::order::Order;
use crate::payment::{Refund, RefundOrigin, RefundState, is_to_send};
use crate::time::Timestamp;

pub(super) fn unrecorded(order: &Order, now: Timestamp) -> Vec<Entry> {
    let mut entries = Vec::new();
    let mut bring_to = |amount: i64, reason: Reason, ordinal: u8, at: Timestamp| {
        let movements =
            order.ledger.iter().filter(|entry| entry.reason == reason).filter_map(|entry| entry.money);
        let recorded: i64 =
            movements.filter(|money| money.ordinal == ordinal).map(|money| money.amount).sum();
        if amount != recorded {
            // A reversal leaves the day of the payment as it was.
            let at = if amount < recorded { now } else { at };
            entries.push(Entry::of_money(at, reason, ordinal, amount - recorded));
        }
    };
    for (ordinal, attempt) in (1..=u8::MAX).zip(&order.attempts) {
        bring_to(attempt.captured, Reason::Payment, ordinal, attempt.received_at.unwrap_or(now));
        bring_to(-attempt.lost(), Reason::Dispute, ordinal, now);
    }
    for (ordinal, refund) in (1..=u8::MAX).zip(&order.refunds) {
        bring_to(-sent(order, refund), Reason::Refund, ordinal, now);
    }
    entries
}

/// Returns the minor units that a refund has taken from the shop. A provider takes them at once, and puts them back if the
/// refund fails. A manual refund takes them when staff have sent it.
fn sent(order: &Order, refund: &Refund) -> i64 {
    let has_left = refund.state != RefundState::Failed && !is_to_send(order, refund);
    match refund.origin {
        // Assigning a provider's refund to items moves no money: it stays with the refund that was replaced.
        RefundOrigin::Provider if refund.is_replaced() => refund.amount,
        RefundOrigin::Assigned if has_left => 0,
        RefundOrigin::Assigned => -refund.amount,
        _ if has_left => refund.amount,
        _ => 0,
    }
}
