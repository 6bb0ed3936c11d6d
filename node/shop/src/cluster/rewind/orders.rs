//! What a rewind does to orders. They keep their dates. Only the times that drive their payments move.

use std::collections::BTreeSet;

use storage::{Fault, Read, ReadBytes, Span};

use super::{MAX_RECORDS, Rewind};
use crate::codes::Code;
use crate::ctx::Ctx;
use crate::ids::OrderId;
use crate::order::{Hold, Order, Orders, OrdersByStatus, Status, index_number};
use crate::payment::{Answer, PaymentWork, Provider, RefundState, Sent, State};
use crate::rejection::{Halt, Rejection};
use crate::time::Timestamp;

/// The most time that is left of a deadline which has passed by the wrong time.
const MAX_GRACE_MILLIS: u64 = 24 * 60 * 60 * 1_000;

pub(super) fn rewind(ctx: &mut Ctx<'_, '_>, rewind: Rewind) -> Result<(), Halt> {
    for id in affected(&*ctx.tx, rewind)? {
        let Some(stored) = ctx.tx.get::<Orders>(&id)? else { continue };
        if has_call_in_flight(&stored) {
            let detail = format!(
                "order {} waits for a response of its payment provider: try again in a minute, or resolve that payment \
                 or refund first",
                stored.number
            );
            return Err(Rejection::new(Code::PaymentInProgress, detail).into());
        }
        if id.created_at() >= rewind.to {
            index_number(ctx.tx, id, stored.number)?;
        }
        let mut order = stored.clone();
        shift(&mut order, rewind);
        // No index of orders has one of these times.
        if order != stored {
            ctx.tx.put::<Orders>(&id, &order)?;
        }
    }
    Ok(())
}

/// Returns the orders that are dated in the future, and those that a payment worker may handle.
fn affected(read: &dyn ReadBytes, rewind: Rewind) -> Result<BTreeSet<OrderId>, Halt> {
    let future = read.scan(Span::<Orders>::from(&OrderId::least_at(rewind.to)));
    let pending = read.scan::<OrdersByStatus>(Span::prefix(&Status::PendingPayment.key()));
    let in_work = read.scan::<PaymentWork>(Span::all());
    let ids = future
        .map(|entry| entry.map(|(id, _)| id))
        .chain(pending.map(|entry| entry.map(|((_, id), _)| id)))
        .chain(in_work.map(|entry| entry.map(|(id, _)| id)));
    let ids = ids.take(MAX_RECORDS).collect::<Result<Vec<OrderId>, Fault>>()?;
    if ids.len() == MAX_RECORDS {
        let detail =
            "too many orders are unpaid or dated in the future for one command: try again when fewer are";
        return Err(Rejection::new(Code::CommandTooLarge, detail).into());
    }
    Ok(BTreeSet::from_iter(ids))
}

/// Returns whether a call may still be repeated under its key, or be searched for by its time. Both need its true age,
/// which nobody knows after a wrong clock.
fn has_call_in_flight(order: &Order) -> bool {
    let is_open = |sent: Option<Sent>| sent.is_some_and(|sent| sent.answer != Answer::Pending);
    let of_payment = order.attempts.iter().any(|attempt| {
        let is_calling = matches!(
            attempt.state,
            State::Sending | State::Unknown | State::Capturing | State::Voiding | State::Canceling
        );
        is_calling && is_open(attempt.sent)
    });
    let of_refund = order.refunds.iter().any(|refund| {
        matches!(refund.state, RefundState::Sending | RefundState::Unknown | RefundState::Pending)
            && is_open(refund.sent)
    });
    of_payment || of_refund
}

fn shift(order: &mut Order, rewind: Rewind) {
    let shift_sent = |sent: &mut Option<Sent>| {
        if let Some(sent) = sent {
            rewind.shift(&mut sent.first_at);
            rewind.shift(&mut sent.sent_at);
            rewind.shift(&mut sent.touched_at);
        }
    };
    // The deadlines of an order that has not changed at the wrong time are right.
    let may_have_wrong_deadlines = order.updated_at > rewind.to;
    if may_have_wrong_deadlines && let Hold::Active { expires_at } = &mut order.hold {
        shift_deadline(expires_at, rewind);
    }
    for attempt in &mut order.attempts {
        // The buyer was told the deadline of a manual payment, so it stays.
        if attempt.provider == Provider::Manual || (attempt.state.is_final() && !attempt.is_watched()) {
            continue;
        }
        rewind.shift(&mut attempt.created_at);
        rewind.shift(&mut attempt.updated_at);
        if may_have_wrong_deadlines && let Some(until) = &mut attempt.act_until {
            shift_deadline(until, rewind);
        }
        shift_sent(&mut attempt.sent);
    }
    for refund in &mut order.refunds {
        if matches!(refund.state, RefundState::Created | RefundState::Pending) {
            rewind.shift(&mut refund.created_at);
            shift_sent(&mut refund.sent);
        }
    }
}

/// Never lets a deadline pass. One that has passed by the wrong time may have been set by the right one.
fn shift_deadline(deadline: &mut Timestamp, rewind: Rewind) {
    if *deadline > rewind.from {
        rewind.shift(deadline);
    } else {
        *deadline = (*deadline).min(rewind.to.plus_millis(MAX_GRACE_MILLIS));
    }
}
