use serde::{Deserialize, Serialize};
use storage::Read;

use crate::command::Execute;
use crate::lease::Fence;
use crate::sms::{Event, Message, Messages, State};
use crate::time::Timestamp;
use crate::{Ctx, Event as ShopEvent, Halt, Outcome, outbox};

/// The pause after the first look-up without a result, and the longest pause. Each is twice the one before.
const LOOK_UP_PAUSE_MILLIS: (u64, u64) = (10_000, 320_000);
/// How long after the try a provider must still not know the message, before that proves that the provider
/// never accepted it.
const NOT_FOUND_AFTER_MILLIS: u64 = 10 * 60 * 1_000;
/// How long the worker looks a message up at a provider that does not respond.
const SILENT_AFTER_MILLIS: u64 = 24 * 60 * 60 * 1_000;

/// Reports the results of some tries.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReportMessages {
    pub fence: Fence,
    /// The results; at most 100.
    pub results: Vec<Ended>,
}

/// The result of one try, or of its look-up.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Ended {
    /// The message, by the event's sequence number.
    pub seq: u64,
    /// The try. A report of an earlier try changes nothing: otherwise the message could be sent again without
    /// proof.
    pub attempt: u64,
    pub finding: Finding,
}

/// The result of a try or a look-up. Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Finding {
    /// The provider accepted the message.
    Sent,
    /// The provider rejected the message permanently, or it was tried too often.
    Refused { reason: String },
    /// The provider did not accept the message. The worker tries again at this time.
    NotAccepted { at: Timestamp },
    /// The look-up found no such message.
    NotFound,
    /// The provider did not respond to the look-up.
    NoAnswer,
}

impl Execute for ReportMessages {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        self.fence.check(ctx.tx)?;
        for Ended { seq, attempt, finding } in &self.results {
            let Some(message) = ctx.tx.get::<Messages>(seq)? else { continue };
            let next = match message.state {
                State::Sending { attempt: current, since, look_ups, .. } if current == *attempt => {
                    next_state(ctx.now, finding, current, since, look_ups)
                }
                // A second report of the same try, or a late one of an earlier try, changes nothing.
                _ => continue,
            };
            let try_has_ended = !matches!(next, State::Sending { .. });
            let tries = message.tries.saturating_add(u32::from(try_has_ended));
            emit_result(ctx, *seq, &message, &next);
            outbox::replace(ctx, *seq, &message, &Message { tries, state: next, ..message })?;
        }
        Ok(Outcome::Done)
    }
}

fn next_state(now: Timestamp, finding: &Finding, attempt: u64, since: Timestamp, look_ups: u32) -> State {
    let failed = |reason: &str| State::Failed { at: now, reason: outbox::truncate_reason(reason) };
    let look_up_again = || {
        let (first, longest) = LOOK_UP_PAUSE_MILLIS;
        let pause = first.saturating_mul(1 << look_ups.min(20)).min(longest);
        State::Sending {
            attempt,
            since,
            look_up_at: now.plus_millis(pause),
            look_ups: look_ups.saturating_add(1),
        }
    };
    match finding {
        Finding::Sent => State::Sent { at: now },
        Finding::Refused { reason } => failed(reason),
        Finding::NotAccepted { at } => State::Pending { since: now, next_at: (*at).max(now) },
        Finding::NotFound if now.since(since) >= NOT_FOUND_AFTER_MILLIS => {
            failed("the provider does not know of it")
        }
        Finding::NotFound => look_up_again(),
        Finding::NoAnswer if now.since(since) >= SILENT_AFTER_MILLIS => {
            failed("the provider does not say whether it was sent")
        }
        Finding::NoAnswer => look_up_again(),
    }
}

fn emit_result(ctx: &mut Ctx<'_, '_>, seq: u64, message: &Message, next: &State) {
    let order = message.order;
    let kind = message.kind;
    let event = match next {
        State::Sent { .. } => Event::Sent { order, kind, seq },
        State::Failed { reason, .. } => Event::Failed { order, kind, seq, reason: reason.clone() },
        State::Pending { .. } | State::Sending { .. } => return,
    };
    ctx.emit(ShopEvent::Sms(event));
}
