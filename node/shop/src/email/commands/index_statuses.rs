use serde::{Deserialize, Serialize};
use storage::{Read, Span};

use crate::command::Execute;
use crate::email::{IndexProgress, Notifications, NotificationsByStatus, StatusesIndexed};
use crate::lease::Fence;
use crate::tables::Present;
use crate::{Ctx, Halt, Outcome};

/// The maximum number of notifications of one step: each has one entry.
const MAX_NOTIFICATIONS: usize = 500;

/// Adds notifications to the index of statuses, one step at a time. Each step begins where the last one
/// ended. New notifications are in the index from the start, but logs of earlier releases have this command.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct IndexStatuses {
    pub fence: Fence,
    /// The number of notifications in the step: 1 to 500. A number outside of these bounds counts as the
    /// nearest one.
    pub notifications: u32,
}

impl Execute for IndexStatuses {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        self.fence.check(ctx.tx)?;
        let span = match ctx.tx.get::<StatusesIndexed>(&())? {
            None => Span::<Notifications>::all(),
            Some(IndexProgress::UpTo(last)) => Span::after(&last),
            Some(IndexProgress::Complete) => return Ok(Outcome::Done),
        };
        let most = (self.notifications as usize).clamp(1, MAX_NOTIFICATIONS);
        let step = ctx.tx.scan(span).take(most).collect::<Result<Vec<_>, _>>()?;
        for (seq, notification) in &step {
            ctx.tx.put::<NotificationsByStatus>(&(notification.state.status().key(), *seq), &Present)?;
        }
        let progress = match step.last() {
            Some((last, _)) if step.len() == most => IndexProgress::UpTo(*last),
            _ => IndexProgress::Complete,
        };
        ctx.tx.put::<StatusesIndexed>(&(), &progress)?;
        Ok(Outcome::Done)
    }
}
