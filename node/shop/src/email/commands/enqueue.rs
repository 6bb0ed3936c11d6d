use serde::{Deserialize, Serialize};
use storage::Read;

use crate::command::Execute;
use crate::email::model::Position;
use crate::email::{Cursor, Kind, Notification, NotificationsDue, State, record};
use crate::ids::OrderId;
use crate::lease::Fence;
use crate::tables::Present;
use crate::{Ctx, Halt, Outcome};

/// Adds notifications for events, and moves the cursor past these events in the same command. So each event
/// is handled exactly once.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Enqueue {
    pub fence: Fence,
    /// The last event that the worker has read, with or without a notification.
    pub up_to: u64,
    /// At most 100.
    pub items: Vec<Item>,
}

/// A notification that follows from an event.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Item {
    pub seq: u64,
    pub kind: Kind,
    pub order: OrderId,
}

impl Execute for Enqueue {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        self.fence.check(ctx.tx)?;
        let done = ctx.tx.get::<Cursor>(&())?.map_or(0, |position| position.0);
        for item in self.items.iter().filter(|item| item.seq > done && item.seq <= self.up_to) {
            let notification = Notification {
                kind: item.kind,
                order: item.order,
                created_at: ctx.now,
                tries: 0,
                state: State::Pending { next_at: ctx.now },
            };
            record::store(ctx, item.seq, None, &notification)?;
            ctx.tx.put::<NotificationsDue>(&(ctx.now, item.seq), &Present)?;
        }
        if self.up_to > done {
            ctx.tx.put::<Cursor>(&(), &Position(self.up_to))?;
        }
        Ok(Outcome::Done)
    }
}
