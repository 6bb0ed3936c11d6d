use std::cmp::Reverse;

use serde::{Deserialize, Serialize};

use super::mark_paid::check_room;
use super::of_call::OfAttempt;
use crate::command::Execute;
use crate::ids::PaymentId;
use crate::order::record::Draft;
use crate::order::{Order, Status};
use crate::payment::adopt::replace;
use crate::payment::repetition::payment_of;
use crate::payment::settle::{check_at_rest, give_back};
use crate::payment::{
    self, Attempt, Provider, Purpose, Refund, RefundCause, RefundState, State, is_to_send, is_wanted, purpose,
};
use crate::{Code, Ctx, Detail, Event, Halt, Money, Outcome, Rejection, detail, invoice};

/// Takes back all or part of a manual payment that staff have recorded by mistake. No money moves.
///
/// The missing money first comes off the unsent refunds that it has caused. The rest is due again.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReversePayment {
    pub payment: PaymentId,
    /// The minor units that did arrive.
    pub received: i64,
}

impl Attempt {
    /// Returns whether it rests only on the word of staff, so that they can reverse it.
    pub fn is_reversible(&self) -> bool {
        self.provider == Provider::Manual && self.captured > 0 && self.of_return().is_none()
    }
}

impl Execute for ReversePayment {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let OfAttempt { mut draft, position } = OfAttempt::load(ctx, self.payment)?;
        let amount = self.amount(&draft.order, position)?;
        check_at_rest(draft.id, &draft.order)?;
        let order_id = draft.id;
        let payment_id = self.payment;
        ctx.emit(Event::Payment(payment::Event::Reversed { order_id, payment_id, amount }));

        let excess = (-draft.order.unpaid()).max(0);
        let dropped = drop_refunds(ctx, &mut draft, position, amount.amount)?;
        credit_refunds(ctx, &mut draft, amount.amount - dropped)?;
        self.check_refunds(&draft.order)?;
        lower_written_off(&mut draft.order, dropped - excess);
        let attempt = &mut draft.order.attempts[position];
        attempt.authorized = self.received;
        attempt.captured = self.received;
        attempt.updated_at = ctx.now;
        if self.received > 0 {
            attempt.amount = self.received;
        } else {
            attempt.state = State::Canceled;
            attempt.failure = Some("reversed".to_owned());
        }
        if dropped < amount.amount && is_sale(&draft.order) {
            // The amount due would leave out the money that has gone back.
            if dropped < excess {
                return Err(conflict(detail!(
                    "a refund was made because the order counted as paid: record the missing money first, once it has arrived"
                )));
            }
            if draft.order.unpaid() > 0 {
                ask_again(ctx, &mut draft, position)?;
            }
        }
        invoice::cancel_if_wrongly_paid(ctx, order_id, &draft.order)?;
        Ok(Outcome::Payment(payment::Outcome::Attempt(self.payment, draft.save(ctx)?.1)))
    }
}

impl ReversePayment {
    /// Returns the amount that never arrived.
    fn amount(&self, order: &Order, position: usize) -> Result<Money, Halt> {
        let attempt = &order.attempts[position];
        if !attempt.is_reversible() {
            return Err(conflict(detail!("only money that staff have recorded as received can be reversed")));
        }
        if !(0..attempt.captured).contains(&self.received) {
            let detail = detail!(
                "enter less than {recorded}: if more has arrived, record another payment",
                recorded = Money::new(attempt.captured, order.currency)
            );
            return Err(Rejection::at(Code::InvalidValue, "/received", detail).into());
        }
        Ok(Money::new(attempt.captured - self.received, order.currency))
    }

    fn check_refunds(&self, order: &Order) -> Result<(), Rejection> {
        let stands = |refund: &&Refund| refund.payment == self.payment && refund.state != RefundState::Failed;
        let refunded: i64 = order.refunds.iter().filter(stands).map(|refund| refund.amount).sum();
        if refunded > self.received {
            let detail = detail!(
                "this payment has refunds of {refunded}, so enter at least that amount",
                refunded = Money::new(refunded, order.currency)
            );
            return Err(Rejection::at(Code::AmountExceeded, "/received", detail));
        }
        Ok(())
    }
}

/// Takes up to `most` minor units off the unsent refunds of money beyond the total. Returns how much it took.
fn drop_refunds(ctx: &mut Ctx<'_, '_>, draft: &mut Draft, position: usize, most: i64) -> Result<i64, Halt> {
    let order = &draft.order;
    let can_drop = |refund: &Refund| match refund.cause {
        _ if !is_sale(order) => payment_of(refund) == position,
        RefundCause::Requested => false,
        // The total still includes a delivery that goes back.
        _ => refund.purpose.as_ref().is_none_or(|purpose| purpose.shipping == 0),
    };
    let mut unsent = Vec::from_iter(0..order.refunds.len());
    unsent.retain(|at| is_to_send(order, &order.refunds[*at]) && can_drop(&order.refunds[*at]));
    unsent.sort_by_key(|at| {
        let refund = &order.refunds[*at];
        (payment_of(refund) != position, refund.purpose.is_some(), Reverse(*at))
    });
    let mut dropped = 0;
    for at in unsent {
        if dropped == most {
            break;
        }
        dropped += lower(ctx, draft, at, most - dropped)?.total();
    }
    Ok(dropped)
}

/// Lets returns and price reductions lower what is due by up to `most` minor units, instead of being refunded.
fn credit_refunds(ctx: &mut Ctx<'_, '_>, draft: &mut Draft, mut most: i64) -> Result<(), Halt> {
    for at in 0..draft.order.refunds.len() {
        let order = &mut draft.order;
        if most == 0
            || !is_sale(order)
            || !is_to_send(order, &order.refunds[at])
            || credit_of(order, at).is_none()
        {
            continue;
        }
        let part = lower(ctx, draft, at, most)?;
        most -= part.total();
        if let Some(credit) = credit_of(&mut draft.order, at) {
            credit.lines.extend(part.lines);
            credit.shipping += part.shipping;
            credit.goodwill += part.goodwill;
        }
    }
    Ok(())
}

/// Returns the credit of the return or the adjustment that has opened a refund.
fn credit_of(order: &mut Order, at: usize) -> Option<&mut Purpose> {
    let settlements = order.returns.iter_mut().filter_map(|one| one.settlement.as_mut());
    let of_returns = settlements.map(|it| (&it.refunds, &mut it.credit));
    let of_adjustments = order.adjustments.iter_mut().map(|it| (&it.refunds, &mut it.credit));
    of_returns
        .chain(of_adjustments)
        .find(|(refunds, _)| refunds.contains(&(at as u8)))
        .map(|(_, credit)| credit)
}

/// Replaces a refund with one that is up to `most` minor units smaller. Returns the part that it has lost.
fn lower(ctx: &mut Ctx<'_, '_>, draft: &mut Draft, at: usize, most: i64) -> Result<Purpose, Halt> {
    let mut refund = replace(ctx, draft, at);
    let part = refund.amount.min(most);
    let first = draft.order.refunds.len();
    let lost = refund.purpose.as_mut().unwrap_or(&mut Purpose::default()).take(part);
    give_back(ctx, draft, payment_of(&refund), refund.amount - part, refund.cause)?;
    purpose::record(ctx, &mut draft.order, first, refund.purpose);
    Ok(lost)
}

/// An edit has set aside the money that was beyond the total then. What never arrived must not be due instead.
fn lower_written_off(order: &mut Order, mut amount: i64) {
    for edit in order.edits.iter_mut().rev() {
        let part = edit.written_off.min(amount).max(0);
        edit.written_off -= part;
        amount -= part;
    }
}

/// Asks for what is due, on the terms of the reversed payment.
fn ask_again(ctx: &Ctx<'_, '_>, draft: &mut Draft, position: usize) -> Result<(), Halt> {
    // The cards would lose their value, and a later payment would not bring it back.
    if draft.order.lines.iter().any(|line| !line.issued_cards().is_empty()) {
        return Err(conflict(detail!(
            "gift cards were issued for this payment: first record the money that has arrived, or cancel the order"
        )));
    }
    draft.order.end_unpaid_access();
    if !is_wanted(&draft.order) {
        return Ok(());
    }
    if draft.order.status == Status::Completed {
        draft.order.status = Status::Open;
    }
    let due = draft.order.due();
    // A deadline that has passed would cancel the order before staff could record the right payment.
    let is_rest = draft.order.captured() > 0 || draft.order.attempts[position].act_until <= Some(ctx.now);
    match draft.order.open_attempt() {
        Some((at, open)) if open.provider == Provider::Manual => {
            draft.order.attempts[at].amount = due;
            draft.order.attempts[at].is_rest = is_rest;
        }
        Some(_) => {}
        None => {
            check_room(draft)?;
            let Attempt { method, capture, offline, act_until, receivable, created_at, .. } =
                draft.order.attempts[position].clone();
            let new = Attempt::new(ctx.now, Provider::Manual, method, capture, due);
            draft.order.attempts.push(Attempt { offline, act_until, receivable, created_at, is_rest, ..new });
        }
    }
    Ok(())
}

fn is_sale(order: &Order) -> bool {
    !matches!(order.status, Status::Canceled | Status::Expired)
}

fn conflict(detail: impl Into<Detail>) -> Halt {
    Rejection::new(Code::Conflict, detail.into()).into()
}
