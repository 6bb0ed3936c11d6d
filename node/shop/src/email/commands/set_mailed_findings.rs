use serde::{Deserialize, Serialize};

use crate::command::Execute;
use crate::ctx::Ctx;
use crate::email::{MailedFindings, MailedFindingsTable};
use crate::lease::Fence;
use crate::rejection::Halt;

/// Records which findings the operators know of, so that no other node emails them again.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetMailedFindings {
    pub fence: Fence,
    pub findings: MailedFindings,
}

impl Execute for SetMailedFindings {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        self.fence.check(&*ctx.tx)?;
        ctx.tx.put::<MailedFindingsTable>(&(), &self.findings)?;
        Ok(crate::Outcome::Done)
    }
}
