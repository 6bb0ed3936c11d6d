use serde::{Deserialize, Serialize};

use crate::command::Execute;
use crate::ids::OrderId;
use crate::lease::Fence;
use crate::sms::{Cursor, Kind, Message, State};
use crate::{Ctx, Halt, Outcome, outbox};

/// Adds SMS messages for events, and moves the cursor past these events in the same command. So each event is
/// handled exactly once.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EnqueueMessages {
    pub fence: Fence,
    /// The last event that the worker has read, with or without an SMS message.
    pub up_to: u64,
    /// At most 100.
    pub items: Vec<Item>,
}

/// An SMS message that follows from an event.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Item {
    pub seq: u64,
    pub kind: Kind,
    pub order: OrderId,
}

impl Execute for EnqueueMessages {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        self.fence.check(ctx.tx)?;
        let now = ctx.now;
        let records = self.items.iter().map(|&Item { seq, kind, order }| {
            let state = State::Pending { since: now, next_at: now };
            (seq, Message { kind, order, created_at: now, tries: 0, state })
        });
        outbox::enqueue::<Cursor>(ctx, self.up_to, records)?;
        Ok(Outcome::Done)
    }
}
