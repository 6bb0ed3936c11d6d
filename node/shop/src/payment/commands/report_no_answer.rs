use serde::{Deserialize, Serialize};

use super::of_call::{Target, touch};
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::event::Event;
use crate::lease::Fence;
use crate::order::record::Draft;
use crate::outcome::Outcome;
use crate::payment::connected::{Shown, note_try};
use crate::payment::{self, Answer, Call, RefundState, Sent, State};
use crate::rejection::Halt;
use crate::time::Timestamp;

/// Reports that a provider did not respond to a call in time, or responded without a result (429, 5xx). The
/// provider may have executed the call. The hold stays pinned, and the worker repeats the call under its key.
/// The worker also reports look-ups without a response, so that the next one waits longer.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReportNoAnswer {
    pub fence: Fence,
    pub call: Call,
}

impl Execute for ReportNoAnswer {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        leave_open(ctx, &self.fence, self.call, Answer::Missing)
    }
}

/// Records that the result of a call is unknown. `answer` is what came instead of a result. It is stored only
/// if the call itself had no response, and not for a look-up.
pub(super) fn leave_open(
    ctx: &mut Ctx<'_, '_>,
    fence: &Fence,
    call: Call,
    answer: Answer,
) -> Result<Outcome, Halt> {
    fence.check(&*ctx.tx)?;
    let id = call.payment.order();
    let mut draft = Draft::load(ctx, id)?;
    let now = ctx.now;
    let newly_unknown = match Target::of_sent(&mut draft, call)? {
        Target::Attempt(attempt) if !attempt.capabilities().ends_attempts => {
            if let Some(sent) = attempt.sent.as_mut().filter(|sent| sent.answer == Answer::Awaited) {
                sent.answer = answer;
            }
            note_try(ctx, draft, usize::from(call.payment.ordinal()) - 1, Shown::Nothing)?;
            return Ok(Outcome::Payment(payment::Outcome::Changed(id)));
        }
        Target::Attempt(attempt) if attempt.state.is_final() => return Ok(nothing_new()),
        Target::Attempt(attempt) => {
            let unknown = miss(&mut attempt.sent, now, answer) && attempt.state == State::Sending;
            if unknown {
                attempt.state = State::Unknown;
            }
            unknown
        }
        Target::Refund(refund) if refund.state.is_final() => return Ok(nothing_new()),
        Target::Refund(refund) => {
            if miss(&mut refund.sent, now, answer) && refund.state == RefundState::Sending {
                refund.state = RefundState::Unknown;
            }
            false
        }
    };
    if newly_unknown {
        let order_id = id;
        let payment_id = call.payment;
        ctx.emit(Event::Payment(payment::Event::Unknown { order_id, payment_id }));
        draft.save(ctx)?;
    } else {
        draft.save_quietly(ctx)?;
    }
    Ok(Outcome::Payment(payment::Outcome::Changed(id)))
}

/// Records the try. Returns whether the call itself had no response. If only a look-up had none, the
/// provider's earlier response still holds.
fn miss(sent: &mut Option<Sent>, now: Timestamp, answer: Answer) -> bool {
    let awaited = sent.is_some_and(|sent| sent.answer == Answer::Awaited);
    touch(sent, now, |sent| {
        if awaited {
            sent.answer = answer;
        }
    });
    awaited
}

fn nothing_new() -> Outcome {
    Outcome::Payment(payment::Outcome::NothingNew)
}
