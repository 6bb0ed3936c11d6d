use serde::{Deserialize, Serialize};

use crate::command::Execute;
use crate::ids::WithdrawalId;
use crate::order::record::Draft;
use crate::private::Private;
use crate::withdrawal::{Event, Resolution, Resolved, record};
use crate::{Code, Ctx, Halt, Outcome, Rejection, detail};

/// Ends a withdrawal by hand, so that its order can ship again. Its returns stay as they are, and no email is sent.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ResolveWithdrawal {
    pub id: WithdrawalId,
    pub resolution: Resolution,
    pub note: Option<Private<String>>,
}

impl Execute for ResolveWithdrawal {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let mut found = record::load(ctx, self.id)?;
        if !found.is_open() {
            return Err(Rejection::new(Code::Conflict, detail!("the withdrawal is already resolved")).into());
        }
        let note = self.note.clone().filter(|_| found.declaration.is_some());
        found.resolved = Some(Resolved { at: ctx.now, resolution: self.resolution, note });
        record::emit(ctx, Event::Resolved, self.id, &found);
        record::store(ctx, self.id, Some(&found))?;
        if let Some(order) = found.matched() {
            Draft::load(ctx, order)?.save(ctx)?;
        }
        Ok(Outcome::Done)
    }
}
