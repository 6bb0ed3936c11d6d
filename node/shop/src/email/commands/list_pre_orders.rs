use serde::{Deserialize, Serialize};

use crate::command::Execute;
use crate::email::pre_orders::{self, PreOrdersListed};
use crate::lease::Fence;
use crate::order::backfill;
use crate::payment::IndexProgress;
use crate::{Ctx, Halt, Outcome};

/// A step ends after this many pre-ordered lines, because each can change several keys.
const MAX_LINES: usize = 100;

/// Takes one step through the orders from before active version 11, so that their buyers hear of later changes too.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ListPreOrders {
    pub fence: Fence,
    /// The most orders of the step: 1 to 150.
    pub orders: u32,
}

impl Execute for ListPreOrders {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        self.fence.check(ctx.tx)?;
        let mut lines = 0;
        for (id, order) in backfill::next_orders::<PreOrdersListed>(ctx, self.orders)? {
            pre_orders::list(ctx, id, &order)?;
            lines += order.lines.iter().filter(|line| line.ships_from.is_some()).count();
            if lines >= MAX_LINES {
                ctx.tx.put::<PreOrdersListed>(&(), &IndexProgress::UpTo(id))?;
                break;
            }
        }
        Ok(Outcome::Done)
    }
}
