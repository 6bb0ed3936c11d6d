use serde::{Deserialize, Serialize};
use storage::Read;

use crate::command::Execute;
use crate::ids::OrderId;
use crate::lease::Fence;
use crate::sms::{Cursor, Kind, Message, Position, State};
use crate::{Ctx, Halt, Outcome};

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
        let done = ctx.tx.get::<Cursor>(&())?.map_or(0, |position| position.0);
        for item in self.items.iter().filter(|item| item.seq > done && item.seq <= self.up_to) {
            let message = Message {
                kind: item.kind,
                order: item.order,
                created_at: ctx.now,
                tries: 0,
                state: State::Pending { since: ctx.now, next_at: ctx.now },
            };
            super::store(ctx, item.seq, &message)?;
        }
        if self.up_to > done {
            ctx.tx.put::<Cursor>(&(), &Position(self.up_to))?;
        }
        Ok(Outcome::Done)
    }
}
