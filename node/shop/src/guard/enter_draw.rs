use serde::{Deserialize, Serialize};

use crate::command::Execute;
use crate::guard::{GuardTable, guard};
use crate::{Code, Ctx, Halt, Outcome, Rejection};

/// Counts a visitor who waits for the start of a sale. Rejected with `conflict` from the start on, so the count is final
/// when the first visitor is admitted.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EnterDraw {}

impl Execute for EnterDraw {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let mut guard = guard(&*ctx.tx)?;
        let start = guard.waiting_room.as_mut().and_then(|room| room.start.as_mut());
        let Some(start) = start.filter(|start| ctx.now < start.at) else {
            return Err(Rejection::new(Code::Conflict, "no sale is about to start").into());
        };
        start.entrants = start.entrants.saturating_add(1);
        // The revision stays, or staff could not change the rules while visitors arrive.
        ctx.tx.put::<GuardTable>(&(), &guard)?;
        Ok(Outcome::Done)
    }
}
