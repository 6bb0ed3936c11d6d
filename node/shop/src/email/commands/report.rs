use serde::{Deserialize, Serialize};
use storage::Read;

use crate::command::Execute;
use crate::email::{Event, Notification, Notifications, State, restored};
use crate::lease::Fence;
use crate::time::Timestamp;
use crate::{Ctx, Event as ShopEvent, Halt, Outcome, outbox};

/// Reports the results of some emails.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Report {
    pub fence: Fence,
    /// The results, by the event's sequence number; at most 100.
    pub results: Vec<(u64, Delivery)>,
}

/// The result of one try. Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Delivery {
    /// The mail server accepted the email.
    Sent,
    /// The email cannot be delivered, or was tried too often.
    Failed { reason: String },
    /// The worker tries again at this time.
    Retry { at: Timestamp },
}

impl Execute for Report {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        self.fence.check(ctx.tx)?;
        for (seq, result) in &self.results {
            let Some(old) = ctx.tx.get::<Notifications>(seq)? else { continue };
            // A second report of the same email changes nothing.
            let State::Pending { .. } = old.state else { continue };
            if *result == Delivery::Sent {
                restored::forget(ctx.tx, &old)?;
            }
            let state = next_state(ctx, *seq, &old, result);
            let new = Notification { tries: old.tries.saturating_add(1), state, ..old };
            match new.state {
                // An email that is older than the index has no entry in it, and must not get one here.
                State::Pending { .. } => outbox::reschedule(ctx, *seq, &old, &new)?,
                State::Sent { .. } | State::Failed { .. } => outbox::replace(ctx, *seq, &old, &new)?,
            }
        }
        Ok(Outcome::Done)
    }
}

/// Returns the state after a try, and emits the event if the notification has ended.
fn next_state(ctx: &mut Ctx<'_, '_>, seq: u64, notification: &Notification, result: &Delivery) -> State {
    let order = notification.order;
    let kind = notification.kind;
    match result {
        Delivery::Sent => {
            ctx.emit(ShopEvent::Notification(Event::Sent { order, kind, seq }));
            State::Sent { at: ctx.now }
        }
        Delivery::Failed { reason } => {
            let reason = outbox::truncate_reason(reason);
            ctx.emit(ShopEvent::Notification(Event::Failed { order, kind, seq, reason: reason.clone() }));
            State::Failed { at: ctx.now, reason }
        }
        Delivery::Retry { at } => State::Pending { next_at: (*at).max(ctx.now) },
    }
}
