use serde::{Deserialize, Serialize};

use crate::command::Execute;
use crate::ctx::Ctx;
use crate::ids::DraftId;
use crate::order::drafts::{self, Drafts};
use crate::outcome::Outcome;
use crate::rejection::Halt;

/// Deletes a draft order that is not placed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeleteDraft {
    pub id: DraftId,
    pub if_revision: Option<u64>,
}

impl Execute for DeleteDraft {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        drafts::open(&*ctx.tx, self.id, self.if_revision)?;
        ctx.tx.delete::<Drafts>(&self.id)?;
        Ok(Outcome::Done)
    }
}
