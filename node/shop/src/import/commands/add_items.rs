use serde::{Deserialize, Serialize};

use super::find;
use crate::command::Execute;
use crate::ids::JobId;
use crate::import::{Item, Items};
use crate::{Ctx, Halt, Outcome};

/// Stores pieces of a file, previews and errors. The node numbers them, so repeating the command changes nothing.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AddItems {
    pub id: JobId,
    pub items: Vec<(u32, Item)>,
}

impl Execute for AddItems {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        find(ctx, self.id)?;
        for (number, item) in &self.items {
            ctx.tx.put::<Items>(&(self.id, item.part() as u8, *number), item)?;
        }
        Ok(Outcome::Done)
    }
}
