//! Finds the orders that have work at a payment provider.

use shop::broker;
use shop::event::Batch;
use shop::ids::OrderId;
use shop::order::{self, Order, Orders, OrdersByStatus, Status};
use shop::payment::{PaymentDeadlines, PaymentWork, Step, next_step};
use shop::{Event, Timestamp};
use storage::{Fault, Read, Span, View};

/// Orders read from each list in one scan; the oldest come first.
const MAX_SCANNED: usize = 5_000;
/// Batches of events read in one pass.
const BATCHES_PER_PASS: usize = 1_000;

/// The result of a full scan.
pub struct DueOrders {
    pub orders: Vec<OrderId>,
    /// The last event when the scan started. The scan covers all events up to it.
    pub up_to: u64,
}

/// Scans the lists: orders with a pending payment, later orders with work at a provider, and passed deadlines.
pub fn all(view: &View<'_>, now: Timestamp) -> Result<DueOrders, Fault> {
    let up_to = broker::queries::last_seq(view)?;
    let mut due_orders = DueOrders { orders: Vec::new(), up_to };
    let pending = view.scan::<OrdersByStatus>(Span::prefix(&Status::PendingPayment.key()));
    for entry in pending.take(MAX_SCANNED) {
        let ((_, order), _) = entry?;
        due_orders.consider(view, order, now)?;
    }
    for entry in view.scan::<PaymentWork>(Span::all()).take(MAX_SCANNED) {
        due_orders.consider(view, entry?.0, now)?;
    }
    let passed = Span::all().until(&(now.plus_millis(1), OrderId([0; 16])));
    for entry in view.scan::<PaymentDeadlines>(passed).take(MAX_SCANNED) {
        let ((_, order), _) = entry?;
        due_orders.consider(view, order, now)?;
    }
    Ok(due_orders)
}

impl DueOrders {
    fn consider(&mut self, view: &View<'_>, id: OrderId, now: Timestamp) -> Result<(), Fault> {
        let Some(order) = view.get::<Orders>(&id)? else { return Ok(()) };
        if is_due(id, &order, now) {
            self.orders.push(id);
        }
        Ok(())
    }
}

/// Returns whether the order has work now.
pub fn is_due(id: OrderId, order: &Order, now: Timestamp) -> bool {
    !matches!(next_step(id, order, now), None | Some(Step::Wait { .. }))
}

/// The orders that new events name.
pub struct News {
    pub orders: Vec<OrderId>,
    pub up_to: u64,
    pub more: bool,
}

/// Returns the orders that the events after `seen` name.
pub fn since(view: &View<'_>, seen: u64, now: Timestamp) -> Result<News, Fault> {
    let mut news = News { orders: Vec::new(), up_to: seen, more: false };
    for (count, entry) in broker::queries::batches_after(view, seen)?.enumerate() {
        if count == BATCHES_PER_PASS {
            news.more = true;
            break;
        }
        let (_, batch) = entry?;
        news.up_to = batch.counters.next_seq.saturating_sub(1);
        if is_certain_from_the_beginning(&batch) {
            continue;
        }
        let named = batch.events.iter().filter_map(|event| match event {
            Event::Order(event) => Some(event.order()),
            Event::Payment(event) => event.order(),
            _ => None,
        });
        for id in named {
            // The last batch comes again until there is a newer one. Its order may have been in work the first time. Without
            // the check, the end of each task would start the next.
            if news.up_to > seen || view.get::<Orders>(&id)?.is_some_and(|order| is_due(id, &order, now)) {
                news.orders.push(id);
            }
        }
    }
    news.orders.sort_unstable();
    news.orders.dedup();
    Ok(news)
}

/// Returns whether the command placed an order and confirmed it at once: a free order, or one paid elsewhere.
/// Such an order needs no provider.
fn is_certain_from_the_beginning(batch: &Batch) -> bool {
    let last = batch.events.last_chunk();
    matches!(last, Some([Event::Order(order::Event::Placed(_)), Event::Order(order::Event::Confirmed(_))]))
}
