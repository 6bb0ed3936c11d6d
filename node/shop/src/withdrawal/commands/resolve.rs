use serde::{Deserialize, Serialize};

use crate::command::Execute;
use crate::ids::{ReturnId, WithdrawalId};
use crate::order::record::Draft;
use crate::private::Private;
use crate::returns::{self, Origin};
use crate::version::WITHDRAWAL_REVIEW_SINCE;
use crate::withdrawal::{Event, Resolution, Resolved, record};
use crate::{Code, Ctx, Halt, Outcome, Rejection, detail};

/// Ends a withdrawal by hand, so that its order can ship again. Only declining it changes its returns.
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
            let mut draft = Draft::load(ctx, order)?;
            if self.resolution == Resolution::Declined && ctx.active_version >= WITHDRAWAL_REVIEW_SINCE {
                found.returns.iter().try_for_each(|id| release(ctx, &mut draft, *id))?;
            }
            draft.save(ctx)?;
        }
        Ok(Outcome::Done)
    }
}

/// Rejects a return that the withdrawal has opened. One that was there before, or has arrived, goes on as an ordinary return.
fn release(ctx: &mut Ctx<'_, '_>, draft: &mut Draft, id: ReturnId) -> Result<(), Halt> {
    let Some(one) = draft.order.returns.get_mut(id.position()).filter(|one| one.status.is_open()) else {
        return Ok(());
    };
    one.withdrawn_at = None;
    if one.origin == Origin::Withdrawal && one.status.is_awaited() {
        returns::advance(ctx, draft, id, returns::Status::Rejected, false)?;
    }
    Ok(())
}
