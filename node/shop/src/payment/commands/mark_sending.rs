use serde::{Deserialize, Serialize};

use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::event::Event;
use crate::lease::Fence;
use crate::money::MAX_AMOUNT_MINOR;
use crate::order::record::Draft;
use crate::outcome::Outcome;
use crate::payment::{
    self, Answer, Attempt, Call, Operation, Refund, RefundState, Sent, State, Step, next_step_at,
};
use crate::rejection::{Halt, Rejection};
use crate::time::Timestamp;

/// Records that a call to a provider is about to be made. It is committed before the call, and pins the
/// order's hold. Rejected with `conflict` unless [`next_step_at`] names exactly this call now. The worker sends
/// it again before it repeats the call under the same key.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MarkSending {
    pub fence: Fence,
    pub call: Call,
}

impl Execute for MarkSending {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        self.fence.check(&*ctx.tx)?;
        let id = self.call.payment.order();
        let mut draft = Draft::load(ctx, id)?;
        let step = next_step_at(ctx.active_version, id, &draft.order, ctx.now)
            .filter(|step| step.sends() == Some(self.call));
        let Some(step) = step else {
            let detail = format!("{} is not the payment's next step", self.call);
            return Err(Rejection::new(Code::Conflict, detail).into());
        };
        let ordinal = usize::from(self.call.payment.ordinal()) - 1;
        let first = if let Step::Refund { .. } = step {
            let ordinal = usize::from(self.call.refund_ordinal());
            send_refund(&mut draft.order.refunds[ordinal - 1], self.call, ctx.now)
        } else {
            send_attempt(&mut draft.order.attempts[ordinal], self.call, amount_of(&step), ctx.now)
        };
        if !first {
            draft.save_quietly(ctx)?;
            return Ok(Outcome::Payment(payment::Outcome::Changed(id)));
        }
        ctx.emit(Event::Payment(payment::Event::Sending {
            order_id: id,
            payment_id: self.call.payment,
            operation: self.call.operation,
            sequence: self.call.sequence,
        }));
        draft.save(ctx)?;
        Ok(Outcome::Payment(payment::Outcome::Changed(id)))
    }
}

fn amount_of(step: &Step) -> i64 {
    match step {
        Step::Authorize { amount, .. } | Step::Capture { amount, .. } | Step::Refund { amount, .. } => {
            amount.amount.clamp(0, MAX_AMOUNT_MINOR)
        }
        Step::Void { .. }
        | Step::CancelAtProvider { .. }
        | Step::LookUp { .. }
        | Step::Expire
        | Step::Wait { .. } => 0,
    }
}

/// Records the call for an attempt. Returns whether it is the first time.
fn send_attempt(attempt: &mut Attempt, call: Call, amount: i64, now: Timestamp) -> bool {
    let first = attempt.sequence != call.sequence;
    attempt.sent = Some(sent(attempt.sent, call, amount, now));
    attempt.sequence = call.sequence;
    attempt.updated_at = now;
    attempt.state = match call.operation {
        // A repeated call stays unknown until the provider responds.
        Operation::Authorize if attempt.state == State::Unknown => State::Unknown,
        Operation::Authorize => State::Sending,
        Operation::Capture => State::Capturing,
        Operation::Void => State::Voiding,
        Operation::Cancel => State::Canceling,
        Operation::Refund => attempt.state,
    };
    first
}

fn send_refund(refund: &mut Refund, call: Call, now: Timestamp) -> bool {
    let first = refund.state == RefundState::Created;
    refund.sent = Some(sent(refund.sent, call, refund.amount, now));
    refund.updated_at = now;
    if first {
        refund.state = RefundState::Sending;
    }
    first
}

/// Returns the record of this call, given the previous one. Tries of one kind of call add up, so a call that
/// is rejected again and again waits longer each time.
fn sent(before: Option<Sent>, call: Call, amount: i64, now: Timestamp) -> Sent {
    let same_kind = before.filter(|sent| sent.operation == call.operation);
    let same_call = same_kind.filter(|sent| sent.sequence == call.sequence);
    Sent {
        operation: call.operation,
        sequence: call.sequence,
        amount,
        first_at: same_call.map_or(now, |sent| sent.first_at),
        sent_at: now,
        touched_at: now,
        tries: same_kind.map_or(1, |sent| sent.tries.saturating_add(1)),
        answer: Answer::Awaited,
    }
}
