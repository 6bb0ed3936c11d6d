//! Counts waiting work and stock holds in this node's state. The figures are the same on every node, whichever
//! node does the work.
//!
//! Samples, scrapes and alerts all ask every few seconds, so each has a function that reads only what it shows.

use std::collections::BTreeMap;

use shop::Timestamp;
use shop::broker::{Groups, Offset, queries};
use shop::ids::OrderId;
use shop::order::{Order, Orders, OrdersByStatus, Status};
use shop::payment::queries::{failed_refunds_are_indexed, orders_with_authorization};
use shop::payment::{
    FailedRefunds, OpenDisputes, PaymentWork, PaymentsByState, Refund, RefundState, RefundsToSend, State,
    Warning, found_by_status,
};
use shop::webhook::{endpoints, oldest_undelivered};
use shopnode_telemetry::metrics::Backlog;
use storage::{Fault, Read, Span, Table, View};

use super::payments::is_due;

/// The most records counted of each list. A metric at this value means that there may be more. Warnings are searched to the end.
const MAX_COUNTED: usize = 5_000;
/// The maximum number of payment warnings of one kind. Further ones appear as these are dealt with.
const MAX_WARNINGS: usize = 20;
/// How long before it expires an authorization needs attention: a weekend.
const AUTHORIZATION_NOTICE_MS: u64 = 2 * 24 * 60 * 60 * 1_000;
/// How long a refund may be without a response before it needs attention. The worker gets over a server error sooner.
const REFUND_WAITS_MS: u64 = 15 * 60 * 1_000;

/// Counts the due payments, the holds, and the lag of webhooks and consumer groups.
///
/// # Errors
/// A fault of storage.
pub fn for_samples(view: &View<'_>, now: Timestamp) -> Result<Backlog, Fault> {
    let mut backlog = Backlog::default();
    count_queues(&mut backlog, view, now)?;
    Ok(backlog)
}

/// As [`for_samples`], with the refunds that need staff, and the payments by state.
///
/// # Errors
/// A fault of storage.
pub fn for_metrics(view: &View<'_>, now: Timestamp) -> Result<Backlog, Fault> {
    let mut backlog = Backlog::default();
    for state in State::OPEN {
        let listed = count(view, Span::<PaymentsByState>::prefix(&state.key()))?;
        backlog.payments.insert(state.as_str(), listed);
    }
    count_orders(&mut backlog, view, now, Status::Open)?;
    count_queues(&mut backlog, view, now)?;
    count_refunds(&mut backlog, view)?;
    Ok(backlog)
}

/// As [`for_samples`], with the refunds that need staff, and the warnings.
///
/// # Errors
/// A fault of storage.
pub fn for_findings(view: &View<'_>, now: Timestamp) -> Result<Backlog, Fault> {
    let mut backlog = for_samples(view, now)?;
    count_refunds(&mut backlog, view)?;
    note_disputes(&mut backlog, view)?;
    note_authorizations(&mut backlog, view, now)?;
    note_waiting_refunds(&mut backlog, view, now)?;
    Ok(backlog)
}

fn count<T: Table>(view: &View<'_>, span: Span<T>) -> Result<u64, Fault> {
    view.scan(span).take(MAX_COUNTED).map(|entry| entry.map(|_| 1_u64)).sum()
}

fn count_queues(backlog: &mut Backlog, view: &View<'_>, now: Timestamp) -> Result<(), Fault> {
    count_orders(backlog, view, now, Status::PendingPayment)?;
    for entry in view.scan::<PaymentWork>(Span::all()).take(MAX_COUNTED) {
        let (id, _) = entry?;
        let Some(order) = view.get::<Orders>(&id)? else { continue };
        backlog.payments_due += u64::from(is_due(id, &order, now));
    }
    for (id, _, progress) in endpoints(view)?.iter().filter(|(_, endpoint, _)| endpoint.is_enabled) {
        let millis = oldest_undelivered(view, progress)?.map_or(0, |at| now.since(at));
        backlog.webhook_lag_seconds.insert(id.to_string(), millis / 1_000);
    }
    for entry in view.scan::<Groups>(Span::all()) {
        let (name, _) = entry?;
        let events = lag(view, queries::offsets(view, &name)?)?;
        backlog.group_lag.insert(name, events);
    }
    Ok(())
}

/// Adds the attempts that the index of states leaves out, if `backlog` counts payments, and what pending orders wait for.
fn count_orders(backlog: &mut Backlog, view: &View<'_>, now: Timestamp, status: Status) -> Result<(), Fault> {
    for entry in view.scan(Span::<OrdersByStatus>::prefix(&status.key())).take(MAX_COUNTED) {
        let ((_, id), _) = entry?;
        let Some(order) = view.get::<Orders>(&id)? else { continue };
        if let Some((_, attempt)) = order.open_attempt()
            && found_by_status(attempt.state).contains(&status)
            && let Some(attempts) = backlog.payments.get_mut(attempt.state.as_str())
        {
            *attempts += 1;
        }
        if status == Status::PendingPayment {
            backlog.active_holds += 1;
            backlog.payments_due += u64::from(is_due(id, &order, now));
        }
    }
    Ok(())
}

fn count_refunds(backlog: &mut Backlog, view: &View<'_>) -> Result<(), Fault> {
    backlog.refunds_to_send = count(view, Span::<RefundsToSend>::all())?;
    if failed_refunds_are_indexed(view)? {
        backlog.refunds_failed = count(view, Span::<FailedRefunds>::all())?;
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

fn note_authorizations(backlog: &mut Backlog, view: &View<'_>, now: Timestamp) -> Result<(), Fault> {
    for id in orders_with_authorization(view)? {
        let Some(order) = view.get::<Orders>(&id)? else { continue };
        note(backlog, id, &order, |warning| match warning {
            Warning::NotCaptured { expires_at, .. } => expires_at.since(now) <= AUTHORIZATION_NOTICE_MS,
            Warning::AuthorizationEnded { .. } => true,
            Warning::Disputed { .. } | Warning::BalanceDue { .. } | Warning::Refunded { .. } => false,
        });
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

fn note_waiting_refunds(backlog: &mut Backlog, view: &View<'_>, now: Timestamp) -> Result<(), Fault> {
    let waits = |refund: &Refund| {
        matches!(refund.state, RefundState::Created | RefundState::Sending | RefundState::Unknown)
            && now.since(refund.created_at) >= REFUND_WAITS_MS
    };
    for entry in view.scan::<PaymentWork>(Span::all()) {
        let (id, _) = entry?;
        let Some(order) = view.get::<Orders>(&id)? else { continue };
        if order.refunds.iter().any(waits) {
            backlog.refunds_waiting.push(order.number);
        }
        if backlog.refunds_waiting.len() == MAX_WARNINGS {
            break;
        }
    }
    Ok(())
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
    let mut slowest = u64::MAX;
    for (topic, (partitions, least)) in read {
        let all = queries::topic(view, &topic)?.map_or(0, |topic| topic.partitions);
        slowest = slowest.min(if partitions < all { 0 } else { least });
    }
    queries::lag(view, slowest)
}
