use serde::{Deserialize, Serialize};

use crate::command::Execute;
use crate::lease::Fence;
use crate::order::retention::{OrdersToAnonymize, Period, RetentionCursor, RetentionCursors, period_start};
use crate::tables::Present;
use crate::{Ctx, Halt, Outcome};

/// The maximum number of orders that one command reads for each rule.
const MAX_ORDERS: usize = 150;

/// Reads the next orders that are older than a [retention period](crate::order::retention), and lists those that it covers.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ListOldOrders {
    pub fence: Fence,
}

impl Execute for ListOldOrders {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        self.fence.check(&*ctx.tx)?;
        for period in Period::all(&*ctx.tx, ctx.now)? {
            let rule = period.rule;
            let orders = period.unread(&*ctx.tx, ctx.now, MAX_ORDERS)?;
            for (id, order) in orders.iter().filter(|(_, order)| rule.covers(order)) {
                let start = period_start(&*ctx.tx, *id, order, ctx.now)?;
                ctx.tx.put::<OrdersToAnonymize>(&(rule.key(), start, *id), &Present)?;
            }
            if let Some((last, _)) = orders.last() {
                ctx.tx.put::<RetentionCursors>(&rule.key(), &RetentionCursor(*last))?;
            }
        }
        Ok(Outcome::Done)
    }
}
