use serde::{Deserialize, Serialize};

use super::trim::delete_some;
use crate::command::Execute;
use crate::ids::JobId;
use crate::import::{Import, Imports, ImportsByExpiry, queries};
use crate::tables::Present;
use crate::{Ctx, Halt, Outcome};

/// The maximum number of items that one command deletes.
const MAX_ERASED: usize = 2_000;

/// Deletes a dry run that has personal data, with its file. Repeat it while the dry run exists.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ErasePreview {
    pub id: JobId,
}

impl Execute for ErasePreview {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let Some(import) = queries::import(&*ctx.tx, self.id)? else { return Ok(Outcome::Done) };
        // It expires first, so that nobody adds items or imports what is left of the file.
        let key = (ctx.now.millis(), self.id);
        ctx.tx.delete::<ImportsByExpiry>(&(import.expires_at.millis(), self.id))?;
        ctx.tx.put::<ImportsByExpiry>(&key, &Present)?;
        ctx.tx.put::<Imports>(&self.id, &Import { expires_at: ctx.now, ..import })?;
        delete_some(ctx, key, MAX_ERASED)
    }
}
