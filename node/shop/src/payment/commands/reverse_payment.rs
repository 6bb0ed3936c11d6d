use serde::{Deserialize, Serialize};

use super::mark_paid::check_room;
use super::of_call::OfAttempt;
use crate::command::Execute;
use crate::ids::PaymentId;
use crate::order::record::Draft;
use crate::order::{Order, Status};
use crate::payment::payout::lower_unsent;
use crate::payment::settle::check_at_rest;
use crate::payment::{self, Attempt, Provider, Refund, RefundState, State, is_wanted};
use crate::replay::refunds::reversal::lower_refunds;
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

        let lowered = match draft.order.account {
            Some(_) => None,
            None => Some(lower_refunds(ctx, &mut draft, position, amount.amount)?),
        };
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
        let (dropped, excess) = match lowered {
            Some(lowered) => lowered,
            None => (lower_unsent(ctx, &mut draft, amount.amount, 0)?, 0),
        };
        self.check_refunds(&draft.order)?;
        if dropped < amount.amount && !draft.order.is_ended() {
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

fn conflict(detail: impl Into<Detail>) -> Halt {
    Rejection::new(Code::Conflict, detail.into()).into()
}
