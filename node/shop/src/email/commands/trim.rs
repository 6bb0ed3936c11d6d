use serde::{Deserialize, Serialize};

use crate::command::Execute;
use crate::email::Notification;
use crate::lease::Fence;
use crate::order::history;
use crate::time::Timestamp;
use crate::{Ctx, Halt, Outcome, outbox};

/// Deletes notifications that ended before a time. Named notifications that are pending or younger stay.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TrimNotifications {
    pub fence: Fence,
    /// The notifications, by the event's sequence number; at most 500. Each has an entry in an index, so this
    /// is as many keys as a command may change.
    pub seqs: Vec<u64>,
    pub ended_before: Timestamp,
}

impl Execute for TrimNotifications {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        self.fence.check(ctx.tx)?;
        outbox::trim::<Notification>(ctx, &self.seqs, self.ended_before, history::keep_mail)?;
        Ok(Outcome::Done)
    }
}
