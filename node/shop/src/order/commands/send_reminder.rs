use serde::{Deserialize, Serialize};

use crate::calendar::Calendar;
use crate::command::Execute;
use crate::ids::OrderId;
use crate::order::record::{Draft, erased};
use crate::payment::receivable::overdue;
use crate::payment::reminders;
use crate::{Code, Ctx, Halt, Outcome, Rejection, detail, order};

const HOUR_MILLIS: u64 = 60 * 60 * 1_000;

/// Reminds the buyer of an overdue payment, by email.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SendReminder {
    pub order: OrderId,
}

impl Execute for SendReminder {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let mut draft = Draft::load(ctx, self.order)?;
        if draft.order.personal.is_none() {
            return Err(erased(&draft.order).into());
        }
        let calendar = Calendar::of(ctx)?;
        let Some(overdue) = overdue(&*ctx.tx, &calendar, self.order, &draft.order, ctx.now)? else {
            return Err(Rejection::new(Code::Conflict, detail!("the order has no overdue payment")).into());
        };
        if overdue.receivable.reminded_at.is_some_and(|at| ctx.now.since(at) < HOUR_MILLIS) {
            return Err(Rejection::new(
                Code::Conflict,
                detail!("the last reminder was less than an hour ago"),
            )
            .into());
        }
        reminders::send(ctx, &mut draft)?;
        reminders::plan(ctx, self.order, &draft.order, Some(overdue.due_at))?;
        Ok(order::Outcome::of(draft.save(ctx)?))
    }
}
