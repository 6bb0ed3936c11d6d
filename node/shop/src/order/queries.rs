//! Reads orders: bounded lists, and the history of one order.

use storage::{Fault, Read, ReadBytes, Span, Table};

use crate::actor::Actor;
use crate::broker::Events;
use crate::broker::queries::Recorded;
use crate::email::{Notification, Notifications};
use crate::event::{Batch, Event};
use crate::ids::{ClientId, CustomerId, OrderId, RequestId};
use crate::inventory;
use crate::order::{Order, Orders, OrdersByCustomer, OrdersByStatus, Status};
use crate::pagination::Found;
use crate::payment::queries::{failed_refunds_are_indexed, pick};
use crate::payment::{FailedRefunds, RefundsToSend, WaitingBalances, has_failed_refund};
use crate::sms::{Message, Messages};
use crate::time::Timestamp;

/// The orders that a list returns, and their order.
#[derive(Debug, Clone, Copy, Default)]
pub struct Filter {
    pub status: Option<Status>,
    /// Only orders with money that should have been refunded and was not, because the refund has failed.
    pub refund_failed: bool,
    /// Only orders with a refund that staff have to send.
    pub refund_to_send: bool,
    /// Only orders whose money waits for an answer by staff, or for the end of a dispute.
    pub refund_waiting: bool,
    /// Placed at this time or later.
    pub from: Option<Timestamp>,
    /// Placed before this time.
    pub until: Option<Timestamp>,
    pub newest_first: bool,
}

/// Returns one order.
pub fn get(read: &dyn ReadBytes, id: OrderId) -> Result<Option<Order>, Fault> {
    read.get::<Orders>(&id)
}

/// Returns an order's [`Order::link_generation`]. An order that this node does not have yet is new.
pub fn link_generation(read: &dyn ReadBytes, id: OrderId) -> Result<u32, Fault> {
    Ok(get(read, id)?.map_or(0, |order| order.link_generation))
}

impl Filter {
    /// Returns the range of a table that the filter accepts, in the order of placing, after the last order of
    /// the previous page.
    fn span<T: Table>(&self, after: Option<OrderId>, key: impl Fn(OrderId) -> T::Key) -> Span<T> {
        let least = self.from.map_or(OrderId([0; 16]), OrderId::least_at);
        let end = self.until.map_or(OrderId([0xff; 16]), OrderId::least_at);
        let mut span = Span::<T>::from(&key(least)).until(&key(end));
        if self.newest_first {
            span = span.reversed();
        }
        match after {
            Some(after) => span.resume_after(&key(after)),
            None => span,
        }
    }
}

/// Returns orders with a status, or all. It reads an index or the table itself, whose keys are in the order
/// of placing. `after` is the last order of the previous page.
pub fn list(
    read: &dyn ReadBytes,
    filter: Filter,
    after: Option<OrderId>,
    limit: usize,
) -> Result<Found<(OrderId, Order), OrderId>, Fault> {
    if filter.refund_failed {
        return with_failed_refunds(read, filter, after, limit);
    }
    let has_status = |order: &Order| filter.status.is_none_or(|status| order.status == status);
    if filter.refund_waiting {
        let listed =
            read.scan(filter.span::<WaitingBalances>(after, |id| id)).map(|entry| load(read, entry?.0));
        return pick(listed, limit, has_status);
    }
    if filter.refund_to_send {
        let listed =
            read.scan(filter.span::<RefundsToSend>(after, |id| id)).map(|entry| load(read, entry?.0));
        return pick(listed, limit, has_status);
    }
    let Some(status) = filter.status else {
        return Found::of(read.scan(filter.span::<Orders>(after, |id| id)), limit);
    };
    let span = filter.span::<OrdersByStatus>(after, |id| (status.key(), id));
    let found = Found::of(read.scan(span).map(|entry| entry.map(|((_, id), _)| (id, ()))), limit)?;
    found.try_map(|(id, ())| load(read, id))
}

/// Returns orders with failed refunds, from their index. Until the index is complete, each page reads a
/// bounded number of all orders. So it may be short or empty and still have a next page.
fn with_failed_refunds(
    read: &dyn ReadBytes,
    filter: Filter,
    after: Option<OrderId>,
    limit: usize,
) -> Result<Found<(OrderId, Order), OrderId>, Fault> {
    let is_wanted =
        |order: &Order| filter.status.is_none_or(|status| order.status == status) && has_failed_refund(order);
    if !failed_refunds_are_indexed(read)? {
        return pick(read.scan(filter.span::<Orders>(after, |id| id)), limit, is_wanted);
    }
    let listed = read.scan(filter.span::<FailedRefunds>(after, |id| id));
    pick(listed.map(|entry| load(read, entry?.0)), limit, is_wanted)
}

/// The key of a list by owner.
pub type OwnedKey = (Option<ClientId>, Option<CustomerId>, OrderId);

/// Returns the orders that a client has placed, oldest first for each customer. With `customer`, only the
/// orders for that one.
pub fn list_of_owner(
    read: &dyn ReadBytes,
    owner: Option<ClientId>,
    customer: Option<CustomerId>,
    newest_first: bool,
    after: Option<OwnedKey>,
    limit: usize,
) -> Result<Found<(OrderId, Order), OwnedKey>, Fault> {
    let mut span = match customer {
        Some(_) => Span::<OrdersByCustomer>::prefix(&(owner, customer)),
        None => Span::prefix(&owner),
    };
    if newest_first {
        span = span.reversed();
    }
    if let Some(after) = after {
        span = span.resume_after(&after);
    }
    let found = Found::of(read.scan(span), limit)?;
    found.try_map(|((_, _, id), _)| load(read, id))
}

/// Returns a page of the orders that are pending payment, oldest first.
pub fn pending_payment(
    read: &dyn ReadBytes,
    after: Option<OrderId>,
    limit: usize,
) -> Result<Found<(OrderId, Order), OrderId>, Fault> {
    list(read, Filter { status: Some(Status::PendingPayment), ..Filter::default() }, after, limit)
}

/// A step of an order's history: the effects of one command.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Step {
    /// The index of the log entry that caused the step.
    pub index: u64,
    pub at: Timestamp,
    pub actor: Actor,
    pub request: RequestId,
    /// The command's events about this order.
    pub events: Vec<Recorded>,
    /// The emails that these events caused, by the events' sequence numbers, with their current state.
    pub mails: Vec<(u64, Notification)>,
    /// The SMS messages that these events caused.
    pub texts: Vec<(u64, Message)>,
}

/// Returns the order's steps that are still in the feed, oldest first. [`super::history::steps`] returns all.
pub fn timeline(read: &dyn ReadBytes, id: OrderId, order: &Order) -> Result<Vec<Step>, Fault> {
    let mut steps = Vec::with_capacity(order.history.len());
    for first in &order.history {
        if let Some(batch) = read.get::<Events>(first)? {
            let Batch { index, at, request, actor, .. } = batch;
            let mut step = Step { index, at, actor, request, events: vec![], mails: vec![], texts: vec![] };
            for (seq, event) in (*first..).zip(&batch.events).filter(|(_, event)| order_of(event) == Some(id))
            {
                step.events.push(Recorded::of(&batch, seq, event.clone()));
                step.mails.extend(read.get::<Notifications>(&seq)?.map(|mail| (seq, mail)));
                step.texts.extend(read.get::<Messages>(&seq)?.map(|text| (seq, text)));
            }
            steps.push(step);
        }
    }
    Ok(steps)
}

/// Returns the order whose history has an event.
pub(super) fn order_of(event: &Event) -> Option<OrderId> {
    match event {
        Event::Order(event) => Some(event.order()),
        Event::Withdrawal(event) => event.changed().order_id,
        Event::Payment(event) => event.order(),
        Event::Return(event) => event.order(),
        Event::Invoice(crate::invoice::Event::Issued(issued)) => Some(issued.order_id),
        Event::Inventory(inventory::Event::Moved(movement)) => movement.order_id,
        _ => None,
    }
}

/// Returns the order of an index entry.
pub(crate) fn load(read: &dyn ReadBytes, id: OrderId) -> Result<(OrderId, Order), Fault> {
    let order = read.get::<Orders>(&id)?;
    order.map(|order| (id, order)).ok_or_else(|| {
        Fault::corrupt("an order's index", format!("{id} is in the index, but its record is missing"))
    })
}
