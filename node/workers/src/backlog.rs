//! Counts waiting work and stock holds in this node's state. The figures are the same on every node, whichever
//! node does the work.

use std::collections::BTreeMap;

use shop::Timestamp;
use shop::broker::{Offset, queries};
use shop::ids::OrderId;
use shop::order::{Order, Orders, OrdersByStatus, Status};
use shop::payment::queries::failed_refunds_are_indexed;
use shop::payment::{
    FailedRefunds, OpenDisputes, PaymentWork, PaymentsByState, Refund, RefundState, RefundsToSend, State,
    Warning, found_by_status,
};
use shop::webhook::{endpoints, oldest_undelivered};
use shopnode_telemetry::metrics::Backlog;
use storage::{Fault, Read, Span, View};

use super::payments::is_due;

/// The most records counted of each list. A metric at this value means that there may be more.
const MAX_COUNTED: usize = 5_000;
/// Records read in one step. An open view delays the applier.
const RECORDS_PER_STEP: usize = 250;
const MAX_GROUPS: usize = 200;
const GROUPS_PER_STEP: usize = 10;
/// The maximum number of payment warnings of one kind. Further ones appear as these are dealt with.
const MAX_WARNINGS: usize = 20;
/// How long before it expires an authorization needs attention: a weekend.
const AUTHORIZATION_NOTICE_MS: u64 = 2 * 24 * 60 * 60 * 1_000;
/// How long a refund may be without a response before it needs attention. The worker gets over a server error sooner.
const REFUND_WAITS_MS: u64 = 15 * 60 * 1_000;

/// The part that is counted next.
#[derive(Debug, Clone)]
pub enum Part {
    /// Payments by state and refunds that need staff, which have an index.
    Listed,
    /// Orders of these statuses, because the index does not hold all of their attempts.
    Pending(Place),
    Open(Place),
    /// Orders with work at a payment provider.
    Work(Place),
    Webhooks,
    /// Consumer groups after the one of this name, and how many are counted so far.
    Groups(Option<String>, usize),
}

/// The order to continue after, and how many are counted so far.
#[derive(Debug, Clone, Copy, Default)]
pub struct Place(Option<OrderId>, usize);

impl Place {
    /// Returns the position after `last`, unless the list or the limit is reached.
    fn next(self, last: Option<OrderId>, found: usize) -> Option<Place> {
        let counted = self.1 + found;
        (found == RECORDS_PER_STEP && counted < MAX_COUNTED).then_some(Place(last, counted))
    }
}

impl Part {
    pub const FIRST: Part = Part::Listed;
    /// From here on only the due payments, the webhooks and the consumer groups are counted, which is quick.
    pub const QUEUES: Part = Part::Work(Place(None, 0));
}

/// Counts one bounded part and returns the next one; `None` after the last.
///
/// # Errors
/// A fault of storage.
pub fn step(
    backlog: &mut Backlog,
    view: &View<'_>,
    now: Timestamp,
    part: Part,
) -> Result<Option<Part>, Fault> {
    Ok(match part {
        Part::Listed => {
            count_listed(backlog, view)?;
            count_refunds(backlog, view)?;
            note_disputes(backlog, view)?;
            Some(Part::Pending(Place::default()))
        }
        Part::Pending(place) => {
            let next = count_orders(backlog, view, now, Status::PendingPayment, place)?;
            Some(next.map_or(Part::Open(Place::default()), Part::Pending))
        }
        Part::Open(place) => {
            let next = count_orders(backlog, view, now, Status::Open, place)?;
            Some(next.map_or(Part::Work(Place::default()), Part::Open))
        }
        Part::Work(place) => {
            let next = count_work(backlog, view, now, place)?;
            Some(next.map_or(Part::Webhooks, Part::Work))
        }
        Part::Webhooks => {
            for (id, _, progress) in endpoints(view)?.iter().filter(|(_, endpoint, _)| endpoint.is_enabled) {
                let millis = oldest_undelivered(view, progress)?.map_or(0, |at| now.since(at));
                backlog.webhook_lag_seconds.insert(id.to_string(), millis / 1_000);
            }
            Some(Part::Groups(None, 0))
        }
        Part::Groups(after, counted) => {
            let found = queries::groups(view, after, GROUPS_PER_STEP)?;
            for (name, _) in &found.items {
                backlog.group_lag.insert(name.clone(), lag(view, queries::offsets(view, name)?)?);
            }
            let counted = counted + found.items.len();
            found.next.filter(|_| counted < MAX_GROUPS).map(|last| Part::Groups(Some(last), counted))
        }
    })
}

fn count_listed(backlog: &mut Backlog, view: &View<'_>) -> Result<(), Fault> {
    for state in State::OPEN {
        let listed = view.scan::<PaymentsByState>(Span::prefix(&state.key())).take(MAX_COUNTED);
        let count = listed.map(|entry| entry.map(drop)).collect::<Result<Vec<()>, Fault>>()?.len();
        backlog.payments.insert(state.as_str(), count as u64);
    }
    Ok(())
}

fn count_refunds(backlog: &mut Backlog, view: &View<'_>) -> Result<(), Fault> {
    for entry in view.scan::<RefundsToSend>(Span::all()).take(MAX_COUNTED) {
        entry?;
        backlog.refunds_to_send += 1;
    }
    if failed_refunds_are_indexed(view)? {
        for entry in view.scan::<FailedRefunds>(Span::all()).take(MAX_COUNTED) {
            entry?;
            backlog.refunds_failed += 1;
        }
    }
    Ok(())
}

fn note_disputes(backlog: &mut Backlog, view: &View<'_>) -> Result<(), Fault> {
    for entry in view.scan::<OpenDisputes>(Span::all()).take(MAX_WARNINGS) {
        let (id, _) = entry?;
        let Some(order) = view.get::<Orders>(&id)? else { continue };
        note(
            backlog,
            id,
            &order,
            |warning| matches!(warning, Warning::Disputed { dispute, .. } if dispute.status.is_open()),
        );
    }
    Ok(())
}

fn note(backlog: &mut Backlog, id: OrderId, order: &Order, is_urgent: impl Fn(&Warning) -> bool) {
    for warning in Warning::all(id, order).into_iter().filter(is_urgent) {
        let of_kind = backlog.payment_warnings.iter().filter(|(_, noted)| noted.code() == warning.code());
        if of_kind.count() < MAX_WARNINGS {
            backlog.payment_warnings.push((order.number, warning));
        }
    }
}

fn count_orders(
    backlog: &mut Backlog,
    view: &View<'_>,
    now: Timestamp,
    status: Status,
    place: Place,
) -> Result<Option<Place>, Fault> {
    let mut span = Span::<OrdersByStatus>::prefix(&status.key());
    if let Some(after) = place.0 {
        span = span.resume_after(&(status.key(), after));
    }
    let mut last = None;
    let mut found = 0;
    for entry in view.scan(span).take(RECORDS_PER_STEP) {
        let ((_, id), _) = entry?;
        last = Some(id);
        found += 1;
        let Some(order) = view.get::<Orders>(&id)? else { continue };
        if let Some((_, attempt)) = order.open_attempt()
            && found_by_status(attempt.state).contains(&status)
            && let Some(count) = backlog.payments.get_mut(attempt.state.as_str())
        {
            *count += 1;
        }
        note(backlog, id, &order, |warning| match warning {
            Warning::NotCaptured { expires_at, .. } => expires_at.since(now) <= AUTHORIZATION_NOTICE_MS,
            Warning::AuthorizationEnded { .. } => true,
            Warning::Disputed { .. } | Warning::BalanceDue { .. } | Warning::Refunded { .. } => false,
        });
        if status == Status::PendingPayment {
            backlog.active_holds += 1;
            backlog.payments_due += u64::from(is_due(id, &order, now));
        }
    }
    Ok(place.next(last, found))
}

fn count_work(
    backlog: &mut Backlog,
    view: &View<'_>,
    now: Timestamp,
    place: Place,
) -> Result<Option<Place>, Fault> {
    let mut span = Span::<PaymentWork>::all();
    if let Some(after) = place.0 {
        span = span.resume_after(&after);
    }
    let mut last = None;
    let mut found = 0;
    for entry in view.scan(span).take(RECORDS_PER_STEP) {
        let (id, _) = entry?;
        last = Some(id);
        found += 1;
        let Some(order) = view.get::<Orders>(&id)? else { continue };
        backlog.payments_due += u64::from(is_due(id, &order, now));
        let waits = |refund: &Refund| {
            matches!(refund.state, RefundState::Created | RefundState::Sending | RefundState::Unknown)
                && now.since(refund.created_at) >= REFUND_WAITS_MS
        };
        if order.refunds.iter().any(waits) && backlog.refunds_waiting.len() < MAX_WARNINGS {
            backlog.refunds_waiting.push(order.number);
        }
    }
    Ok(place.next(last, found))
}

/// Returns how many events the group is behind in its slowest partition. A partition without a committed offset
/// counts from the first event.
fn lag(view: &View<'_>, offsets: Vec<((String, u16), Offset)>) -> Result<u64, Fault> {
    let mut read: BTreeMap<String, (u16, u64)> = BTreeMap::new();
    for ((topic, _), offset) in offsets {
        let (partitions, least) = read.entry(topic).or_insert((0, u64::MAX));
        *partitions += 1;
        *least = (*least).min(offset.seq);
    }
    let mut lag = 0;
    for (topic, (partitions, least)) in read {
        let all = queries::topic(view, &topic)?.map_or(0, |topic| topic.partitions);
        lag = lag.max(queries::lag(view, if partitions < all { 0 } else { least })?);
    }
    Ok(lag)
}
