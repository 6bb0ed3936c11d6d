use serde::{Deserialize, Serialize};

use super::find;
use crate::audit::execute_inner;
use crate::command::Execute;
use crate::ids::JobId;
use crate::import::{Import, Imports};
use crate::{Command, Ctx, Halt, Outcome};

/// Restores one record that an import has written. If the undo has passed that record, nothing changes: a counter-movement
/// of stock must not be made twice.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UndoStep {
    pub id: JobId,
    /// The number of the record among the import's changes.
    pub number: u32,
    pub commands: Vec<Command>,
}

impl Execute for UndoStep {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let import = find(ctx, self.id)?;
        if self.number < import.left {
            for command in &self.commands {
                execute_inner(ctx, command)?;
            }
            ctx.tx.put::<Imports>(&self.id, &Import { left: self.number, ..import })?;
        }
        Ok(Outcome::Done)
    }
}
