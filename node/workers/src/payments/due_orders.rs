//! Finds the orders that have work at a payment provider.

use shop::broker;
use shop::event::Batch;
use shop::ids::OrderId;
use shop::order::{self, Order, Orders, OrdersByStatus, Status};
use shop::payment::{Attempt, PaymentDeadlines, PaymentWork, State, Step, next_step, queries};
use shop::{Event, Timestamp};
use storage::{Fault, Read, Span, View};

use super::Lane;
use crate::pipeline::Urgency;

/// Batches of events read in one pass.
const BATCHES_PER_PASS: usize = 1_000;
/// For this long after the start of a payment, the buyer is likely to be waiting for it.
const BUYER_WAITS_MILLIS: u64 = 2 * 60 * 1_000;
/// While calls queue, an open page is looked up only this often. Buyers who have no page yet need the calls more.
const LOOK_UP_YIELDS_MILLIS: u64 = 60 * 1_000;

/// Orders that may have work.
#[derive(Default)]
pub struct Candidates {
    pub orders: Vec<OrderId>,
    /// The last event that they cover.
    pub up_to: u64,
    /// The log time of the last event that was read. It may be ahead of this node's clock.
    pub at: Timestamp,
    /// Whether more events wait.
    pub more: bool,
    /// The last order, if a scan has left later ones out.
    pub stopped_at: Option<OrderId>,
}

/// Scans the lists: orders with a pending payment, later orders with work at a provider, and passed deadlines. Returns the
/// oldest `limit` orders after `after`.
pub fn scan(
    view: &View<'_>,
    now: Timestamp,
    after: Option<OrderId>,
    limit: usize,
) -> Result<Candidates, Fault> {
    let mut found = Candidates { up_to: broker::queries::last_seq(view)?, ..Candidates::default() };
    let status = Status::PendingPayment.key();
    let mut pending = Span::<OrdersByStatus>::prefix(&status);
    let mut work = Span::<PaymentWork>::all();
    if let Some(after) = after {
        pending = pending.resume_after(&(status, after));
        work = work.resume_after(&after);
    }
    for entry in view.scan(pending).take(limit + 1) {
        found.orders.push(entry?.0.1);
    }
    for entry in view.scan(work).take(limit + 1) {
        found.orders.push(entry?.0);
    }
    // Each of these orders is due, and makes room for another once it is canceled.
    let passed = Span::all().until(&(now.plus_millis(1), OrderId([0; 16])));
    for entry in view.scan::<PaymentDeadlines>(passed).take(limit) {
        let ((_, id), _) = entry?;
        if Some(id) > after {
            found.orders.push(id);
        }
    }
    found.orders.sort_unstable();
    found.orders.dedup();
    found.stopped_at = cut(&mut found.orders, limit);
    Ok(found)
}

/// Keeps the first `limit` orders. Returns the last of them, if it has dropped any.
pub fn cut(orders: &mut Vec<OrderId>, limit: usize) -> Option<OrderId> {
    let has_more = orders.len() > limit;
    orders.truncate(limit);
    orders.last().copied().filter(|_| has_more)
}

/// Returns those of the orders that have work now. In the lanes of `queueing`, other calls wait for their turn. No
/// order expires while the time is in doubt.
pub fn among(
    view: &View<'_>,
    orders: &[OrderId],
    now: Timestamp,
    queueing: &[Lane],
    doubts_time: bool,
) -> Result<Vec<(OrderId, Urgency, Lane)>, Fault> {
    let mut due = Vec::new();
    for &id in orders {
        let Some(order) = view.get::<Orders>(&id)? else { continue };
        let step = next_step(id, &order, now);
        let attempt = step.as_ref().and_then(|step| queries::attempt(&order, step.call()?.payment));
        let lane = attempt.and_then(Attempt::connection).map(str::to_owned);
        match step {
            Some(Step::Capture { .. }) if lane.is_some() => due.push((id, Urgency::Urgent, lane)),
            None | Some(Step::Wait { .. }) => {}
            Some(Step::Expire) if doubts_time => {}
            Some(Step::Authorize { call, .. })
                if queries::attempt(&order, call.payment)
                    .is_some_and(|attempt| now.since(attempt.created_at) < BUYER_WAITS_MILLIS) =>
            {
                due.push((id, Urgency::Urgent, lane));
            }
            Some(Step::LookUp { call, refund: None, .. })
                if queueing.contains(&lane)
                    && queries::attempt(&order, call.payment)
                        .is_some_and(|attempt| was_just_open(attempt, now)) => {}
            Some(_) => due.push((id, Urgency::Backlog, lane)),
        }
    }
    Ok(due)
}

/// Returns whether the attempt's page at the provider was open a moment ago.
fn was_just_open(attempt: &Attempt, now: Timestamp) -> bool {
    attempt.hosted.is_some()
        && attempt.state == State::RequiresAction
        && attempt.sent.is_some_and(|sent| now.since(sent.touched_at) < LOOK_UP_YIELDS_MILLIS)
}

/// Returns whether the order has work now.
pub fn is_due(id: OrderId, order: &Order, now: Timestamp) -> bool {
    !matches!(next_step(id, order, now), None | Some(Step::Wait { .. }))
}

/// Returns the orders that the events after `seen` name.
pub fn since(view: &View<'_>, seen: u64) -> Result<Candidates, Fault> {
    let mut found = Candidates { up_to: seen, ..Candidates::default() };
    for (count, entry) in broker::queries::batches_after(view, seen)?.enumerate() {
        if count == BATCHES_PER_PASS {
            found.more = true;
            break;
        }
        let (_, batch) = entry?;
        found.up_to = batch.counters.next_seq.saturating_sub(1);
        found.at = batch.at;
        if is_certain_from_the_beginning(&batch) {
            continue;
        }
        // The last batch comes again until there is a newer one, because its order may have been in work the first time.
        found.orders.extend(batch.events.iter().filter_map(|event| match event {
            Event::Order(event) => Some(event.order()),
            Event::Payment(event) => event.order(),
            _ => None,
        }));
    }
    Ok(found)
}

/// Returns whether the command placed an order and confirmed it at once: a free order, or one paid elsewhere.
/// Such an order needs no provider.
fn is_certain_from_the_beginning(batch: &Batch) -> bool {
    let last = batch.events.last_chunk();
    matches!(
        last,
        Some([
            Event::Order(order::Event::Placed(_)),
            Event::Order(order::Event::Confirmed(_) | order::Event::PrepaymentRequested(_))
        ])
    )
}
