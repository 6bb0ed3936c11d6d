use serde::{Deserialize, Serialize};
use storage::{Fault, Read};

use crate::command::Execute;
use crate::design::{DesignStateTable, EarlierDesigns, make_live, next_state};
use crate::version::ROLLBACK_KEEPS_DESIGN_SINCE;
use crate::{Code, Ctx, Halt, Outcome, Rejection, detail};

/// Undoes the latest publication of a design. The replaced design becomes the draft, so there must be none.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RollBackDesign {
    /// Rejected with `precondition_failed` if it is not the current revision; `None` accepts any.
    pub if_revision: Option<u64>,
}

impl Execute for RollBackDesign {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let mut state = next_state(&*ctx.tx, self.if_revision)?;
        let Some(key) = state.earlier.pop() else {
            return Err(Rejection::new(
                Code::Conflict,
                detail!("there is no earlier design to roll back to"),
            )
            .into());
        };
        let missing = || Fault::corrupt("an earlier design", format!("design {key} is missing"));
        let earlier = ctx.tx.get::<EarlierDesigns>(&key)?.ok_or_else(missing)?;
        let has_other_draft = state.draft.as_ref().is_some_and(|draft| *draft != earlier);
        if has_other_draft && ctx.active_version >= ROLLBACK_KEEPS_DESIGN_SINCE {
            let detail =
                detail!("the live design would be lost, because there is a draft: discard the draft first");
            return Err(Rejection::new(Code::Conflict, detail).into());
        }
        let replaced = make_live(ctx, &earlier)?;
        state.draft = state.draft.take().into_iter().chain([replaced]).find(|draft| *draft != earlier);
        ctx.tx.delete::<EarlierDesigns>(&key)?;
        ctx.tx.put::<DesignStateTable>(&(), &state)?;
        Ok(Outcome::Done)
    }
}
