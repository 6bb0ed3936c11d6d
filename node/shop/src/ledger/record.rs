//! Appends the entries for what a command has done to an order.
//!
//! Staff swap coffee at 17.80 for a mug at 14.90. The balance has the coffee, and the sale now stands at the mug. So the
//! order gets three entries: items added (+14.90), a cancellation (−17.80), and the refund's money (−2.90).

use crate::ctx::Ctx;
use crate::event::Event;
use crate::ledger::{
    Entry, Posting, Reason, Standing, Subject, UntaxedShipping, balance, difference, money, shipping_parts,
    total,
};
use crate::order::{self, Order, Status};
use crate::payment;
use crate::time::Timestamp;
use crate::version::LEDGER_SINCE;

/// `first_event` is the position of the first event that this change has emitted.
pub(crate) fn record(ctx: &Ctx<'_, '_>, order: &mut Order, first_event: usize) {
    if ctx.active_version < LEDGER_SINCE {
        return;
    }
    match order.ledger.iter().find(|entry| entry.reason == Reason::Sale) {
        None if matches!(order.status, Status::Open | Status::Completed) => {
            let shipping = shipping_parts(order, UntaxedShipping::InProportion);
            let sold = difference(&[], Standing::of(order).postings(order, &shipping, &[]));
            order.ledger.push(Entry::of_sale(order.created_at, Reason::Sale, sold));
        }
        None => {}
        Some(sale) => {
            let shipping = shipping_of(order, sale);
            let before = balance(&order.ledger);
            let changes = difference(&before, Standing::of(order).postings(order, &shipping, &before));
            let is_new_line = |posting: &Posting| {
                posting.units > 0 && before.iter().all(|known| known.subject != posting.subject)
            };
            let (added, others): (Vec<_>, Vec<_>) = changes.into_iter().partition(is_new_line);
            // A dispute that was lost before active version 10 lowers the sale with the order's next change.
            let mut disputes = order.ledger.iter().filter(|entry| entry.reason == Reason::Dispute).peekable();
            let is_late = disputes.peek().is_some()
                && disputes.all(|entry| entry.money.is_some_and(|money| money.amount < 0))
                && total(&others) < 0;
            let reason =
                if is_late { Reason::Dispute } else { reason(order, ctx.events.iter().skip(first_event)) };
            for (reason, postings) in [(Reason::ItemsAdded, added), (reason, others)] {
                order
                    .ledger
                    .extend((!postings.is_empty()).then(|| Entry::of_sale(ctx.now, reason, postings)));
            }
        }
    }
    let movements = money::unrecorded(order, ctx.now);
    order.ledger.extend(movements);
}

/// Appends the entry that moves a sale to the rates which its order has just got. Its total is 0.
pub(crate) fn record_rate_change(order: &mut Order, at: Timestamp) {
    if order.ledger.iter().all(|entry| entry.reason != Reason::Sale) {
        return;
    }
    let shipping = shipping_parts(order, UntaxedShipping::InProportion);
    let before = balance(&order.ledger);
    // All goodwill is spread anew. If the unchanged rates kept theirs, they would also get a share of the rest.
    let postings = difference(&before, Standing::of(order).postings(order, &shipping, &[]));
    order.ledger.extend((!postings.is_empty()).then(|| Entry::of_sale(at, Reason::RateChange, postings)));
}

/// Returns the parts of the whole shipping charge. They are those of the sale, unless its rates have changed.
fn shipping_of(order: &Order, sale: &Entry) -> Vec<Posting> {
    if order.ledger.iter().any(|entry| entry.reason == Reason::RateChange) {
        return shipping_parts(order, UntaxedShipping::InProportion);
    }
    sale.postings.iter().filter(|posting| posting.subject == Subject::Shipping).cloned().collect()
}

/// A command emits the event of its cause before those of its effects, such as a cancellation before its refund.
fn reason<'a>(order: &Order, mut events: impl Iterator<Item = &'a Event>) -> Reason {
    let cause = events.find_map(|event| match event {
        _ if order.status == Status::Canceled => Some(Reason::Cancellation),
        Event::Order(order::Event::UnitsCanceled(_) | order::Event::Edited(_)) => Some(Reason::Cancellation),
        Event::Order(order::Event::Adjusted(adjusted)) => Some(adjusted.reason),
        Event::Return(_) => Some(Reason::Return),
        // The end of a dispute may send what has waited.
        Event::Payment(payment::Event::DisputeClosed(_)) if order.account.is_some() => Some(Reason::Dispute),
        Event::Payment(payment::Event::Captured { .. } | payment::Event::Reversed { .. }) => {
            Some(Reason::Payment)
        }
        Event::Payment(
            payment::Event::RefundCreated { .. }
            | payment::Event::RefundFailed { .. }
            | payment::Event::RefundWithheld { .. }
            | payment::Event::RefundClassified { .. },
        ) => Some(Reason::Refund),
        _ => None,
    });
    cause.unwrap_or(if order.disputes().next().is_some() { Reason::Dispute } else { Reason::Refund })
}
