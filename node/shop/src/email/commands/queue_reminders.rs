use serde::{Deserialize, Serialize};
use storage::Read;

use crate::command::Execute;
use crate::email::queue::queue;
use crate::email::{Kind, PaymentReminders, queries};
use crate::lease::Fence;
use crate::order::Orders;
use crate::payment::reminders;
use crate::tables::Present;
use crate::version::RECEIVABLES_SINCE;
use crate::{Ctx, Halt, Outcome};

/// How long the reminder of an order on hold is postponed each time: a day.
const POSTPONE_MILLIS: u64 = 24 * 60 * 60 * 1_000;

/// Takes some of the payment reminders that are due, and queues an email for each order that is still unpaid.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct QueueReminders {
    pub fence: Fence,
    /// False in a shop without a mail server: the reminders are dropped.
    pub sends_mail: bool,
}

impl Execute for QueueReminders {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        self.fence.check(ctx.tx)?;
        for (at, id) in queries::due_reminders(&*ctx.tx, ctx.now)? {
            ctx.tx.delete::<PaymentReminders>(&(at, id))?;
            let order = ctx.tx.get::<Orders>(&id)?.filter(|order| order.personal.is_some());
            if order.as_ref().is_some_and(|order| order.restore_hold.is_some()) {
                let later = ctx.now.plus_millis(POSTPONE_MILLIS);
                ctx.tx.put::<PaymentReminders>(&(later, id), &Present)?;
                continue;
            }
            let can_be_paid = order.and_then(|order| order.pay_by()).is_some_and(|end| ctx.now < end);
            if self.sends_mail && can_be_paid {
                queue(ctx, id, Kind::PaymentReminder)?;
            } else if self.sends_mail && ctx.active_version >= RECEIVABLES_SINCE {
                reminders::send_planned(ctx, id)?;
            }
        }
        Ok(Outcome::Done)
    }
}
