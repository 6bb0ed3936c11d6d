use serde::{Deserialize, Serialize};
use storage::{Read, Span};

use crate::command::Execute;
use crate::ids::JobId;
use crate::import::{Imports, ImportsByExpiry, Items, queries};
use crate::lease::Fence;
use crate::{Ctx, Halt, Outcome};

/// The maximum number of items that one command deletes. A piece of a file has 128 KiB.
const MAX_TRIMMED: usize = 100;

/// Deletes some items of the import that expired first, and with the last ones the import. Log time decides. Repeat it while
/// [`queries::first_expired`] finds one.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TrimImports {
    pub fence: Fence,
}

impl Execute for TrimImports {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        self.fence.check(&*ctx.tx)?;
        let Some(key) = queries::first_expired(&*ctx.tx, ctx.now)? else {
            return Ok(Outcome::Done);
        };
        delete_some(ctx, key, MAX_TRIMMED)
    }
}

/// Deletes up to `most` items of an expired import, and with the last ones the import.
pub(super) fn delete_some(
    ctx: &mut Ctx<'_, '_>,
    (expires_at, id): (u64, JobId),
    most: usize,
) -> Result<Outcome, Halt> {
    let items = ctx.tx.scan(Span::<Items>::prefix(&id)).take(most);
    let keys = items.map(|row| row.map(|(key, _)| key)).collect::<Result<Vec<_>, _>>()?;
    for key in &keys {
        ctx.tx.delete::<Items>(key)?;
    }
    if keys.len() < most {
        ctx.tx.delete::<Imports>(&id)?;
        ctx.tx.delete::<ImportsByExpiry>(&(expires_at, id))?;
    }
    Ok(Outcome::Done)
}
