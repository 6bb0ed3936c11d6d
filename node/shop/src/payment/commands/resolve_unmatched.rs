use serde::{Deserialize, Serialize};
use storage::Read;

use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::ids::UnmatchedId;
use crate::outcome::Outcome;
use crate::payment::{ResolvedObjects, UnmatchedObjects};
use crate::rejection::{Halt, Rejection};
use crate::version::LATE_MATCH_SINCE;

/// Removes an object from the list of unmatched ones, because staff have dealt with it. It returns if it is
/// reported with another status.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ResolveUnmatched {
    pub unmatched: UnmatchedId,
}

impl Execute for ResolveUnmatched {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        if let Some(object) = ctx.tx.get::<UnmatchedObjects>(&self.unmatched)? {
            ctx.tx.delete::<UnmatchedObjects>(&self.unmatched)?;
            if ctx.active_version >= LATE_MATCH_SINCE {
                ctx.tx.put::<ResolvedObjects>(&self.unmatched, &object)?;
            }
            return Ok(Outcome::Done);
        }
        let detail = format!("there is no unmatched object {}", self.unmatched);
        Err(Rejection::new(Code::NotFound, detail).into())
    }
}
