//! Reads payments: the workers' queue, attempts and refunds by id, and unmatched objects.

use std::collections::BTreeSet;

use storage::{Fault, Read, ReadBytes, Span, Table};

use crate::ids::{OrderId, PaymentId, RefundId, UnmatchedId};
use crate::order::queries::load;
use crate::order::{Order, Orders, OrdersByStatus, Status};
use crate::pagination::Found;
use crate::payment::by_state::{self, IndexProgress, PaymentsByState};
use crate::payment::{
    Attempt, FailedRefundsIndexed, PaymentWork, Refund, State, Unmatched, UnmatchedObjects,
};

/// Returns the order of a payment, if it has such an attempt.
pub fn get(read: &dyn ReadBytes, id: PaymentId) -> Result<Option<Order>, Fault> {
    Ok(read.get::<Orders>(&id.order())?.filter(|order| attempt(order, id).is_some()))
}

/// Returns an order's attempt by its id.
pub fn attempt(order: &Order, id: PaymentId) -> Option<&Attempt> {
    order.attempts.get(usize::from(id.ordinal()).checked_sub(1)?)
}

/// Returns an order's refund by its id.
pub fn refund(order: &Order, id: RefundId) -> Option<&Refund> {
    order.refunds.get(usize::from(id.ordinal()).checked_sub(1)?)
}

/// The maximum number of orders that one page of a list by state reads.
pub const MAX_LOOKED_AT: usize = 1_000;

/// Returns orders with an attempt in this state, newest first. It reads the index of states. For the two
/// states in which that index leaves some orders out, it also reads the index of order statuses. A page reads
/// at most [`MAX_LOOKED_AT`] orders. So for these two states it may be short or empty and still have a next
/// page.
pub fn orders_with(
    read: &dyn ReadBytes,
    state: State,
    after: Option<OrderId>,
    limit: usize,
) -> Result<Found<(OrderId, Order), OrderId>, Fault> {
    let key = |id| (state.key(), id);
    let listed = newest_first(Span::<PaymentsByState>::prefix(&state.key()), after.map(key));
    let mut lists: Vec<Ids<'_>> = vec![Box::new(read.scan(listed).map(|entry| entry.map(|((_, id), _)| id)))];
    for status in by_state::found_by_status(state) {
        let key = |id| (status.key(), id);
        let of_status = newest_first(Span::<OrdersByStatus>::prefix(&status.key()), after.map(key));
        lists.push(Box::new(read.scan(of_status).map(|entry| entry.map(|((_, id), _)| id))));
    }
    pick(merge(lists).map(|id| load(read, id?)), limit, |order| has(order, state))
}

fn has(order: &Order, state: State) -> bool {
    order.attempts.iter().any(|attempt| attempt.state == state)
}

type Ids<'a> = Box<dyn Iterator<Item = Result<OrderId, Fault>> + 'a>;

/// Returns the orders that may have a [warning](super::Warning) about their authorization: those that have one, and open
/// ones whose authorization was voided. It reads only keys.
pub fn orders_with_authorization(read: &dyn ReadBytes) -> Result<BTreeSet<OrderId>, Fault> {
    let mut found = BTreeSet::new();
    for state in [State::Authorized, State::Voiding] {
        for entry in read.scan(Span::<PaymentsByState>::prefix(&state.key())) {
            let ((_, id), _) = entry?;
            found.insert(id);
        }
    }
    // Voided payments are listed forever, and open orders can be many. So each list skips ahead to the other's next order.
    let voided = State::Voided.key();
    let open = Status::Open.key();
    let mut rest = Span::<PaymentsByState>::prefix(&voided);
    while let Some(id) = first_under(read, voided, rest)?
        && let Some(next_open) = first_under(read, open, Span::<OrdersByStatus>::from(&(open, id)))?
    {
        if next_open == id {
            found.insert(id);
            rest = Span::<PaymentsByState>::after(&(voided, id));
        } else {
            rest = Span::<PaymentsByState>::from(&(voided, next_open));
        }
    }
    Ok(found)
}

/// Returns the first order of a span, if it is listed under this state or status.
fn first_under<T: Table<Key = (u8, OrderId)>>(
    read: &dyn ReadBytes,
    key: u8,
    span: Span<T>,
) -> Result<Option<OrderId>, Fault> {
    let first = read.scan(span).next().transpose()?;
    Ok(first.and_then(|((under, id), _)| (under == key).then_some(id)))
}

/// Returns whether the index of failed refunds is complete.
pub fn failed_refunds_are_indexed(read: &dyn ReadBytes) -> Result<bool, Fault> {
    Ok(read.get::<FailedRefundsIndexed>(&())? == Some(IndexProgress::Complete))
}

fn newest_first<T: Table>(span: Span<T>, after: Option<T::Key>) -> Span<T> {
    let span = span.reversed();
    match after {
        Some(after) => span.resume_after(&after),
        None => span,
    }
}

/// Merges lists of orders that are each ordered newest first.
fn merge(lists: Vec<Ids<'_>>) -> impl Iterator<Item = Result<OrderId, Fault>> {
    let mut lists: Vec<_> = lists.into_iter().map(Iterator::peekable).collect();
    std::iter::from_fn(move || {
        // A fault is returned before any order.
        let newest = lists.iter_mut().filter_map(|list| {
            let place = list.peek()?.as_ref().map_or((true, None), |id| (false, Some(*id)));
            Some((place, list))
        });
        newest.max_by_key(|(place, _)| *place)?.1.next()
    })
}

/// Returns the wanted orders among the next [`MAX_LOOKED_AT`].
pub(crate) fn pick(
    orders: impl Iterator<Item = Result<(OrderId, Order), Fault>>,
    limit: usize,
    is_wanted: impl Fn(&Order) -> bool,
) -> Result<Found<(OrderId, Order), OrderId>, Fault> {
    let mut items = Vec::new();
    let mut last = None;
    for (looked_at, record) in orders.enumerate() {
        let (id, order) = record?;
        if looked_at == MAX_LOOKED_AT || items.len() == limit {
            return Ok(Found { items, next: last });
        }
        last = Some(id);
        if is_wanted(&order) {
            items.push((id, order));
        }
    }
    Ok(Found { items, next: None })
}

/// Returns a page of the orders with outstanding calls to a provider. Orders that are pending payment are in
/// another queue: [`crate::order::queries::pending_payment`].
pub fn work(
    read: &dyn ReadBytes,
    after: Option<OrderId>,
    limit: usize,
) -> Result<Found<OrderId, OrderId>, Fault> {
    let mut span = Span::<PaymentWork>::all();
    if let Some(after) = after {
        span = span.resume_after(&after);
    }
    Ok(Found::of(read.scan(span), limit)?.map(|(id, _)| id))
}

/// Returns provider objects that belong to no order.
pub fn unmatched(
    read: &dyn ReadBytes,
    after: Option<UnmatchedId>,
    limit: usize,
) -> Result<Found<(UnmatchedId, Unmatched), UnmatchedId>, Fault> {
    let mut span = Span::<UnmatchedObjects>::all();
    if let Some(after) = after {
        span = span.resume_after(&after);
    }
    Found::of(read.scan(span), limit)
}
