use serde::{Deserialize, Serialize};

use crate::command::Execute;
use crate::lease::Fence;
use crate::order::history;
use crate::sms::Message;
use crate::time::Timestamp;
use crate::{Ctx, Halt, Outcome, outbox};

/// Deletes SMS messages that ended before a time. Named messages that have not ended, or ended later, stay.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TrimMessages {
    pub fence: Fence,
    /// The messages, by the event's sequence number; at most 500.
    pub seqs: Vec<u64>,
    pub ended_before: Timestamp,
}

impl Execute for TrimMessages {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        self.fence.check(ctx.tx)?;
        outbox::trim::<Message>(ctx, &self.seqs, self.ended_before, history::keep_text)?;
        Ok(Outcome::Done)
    }
}
