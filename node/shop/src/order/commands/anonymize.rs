use serde::{Deserialize, Serialize};
use storage::Read;

use super::erase::erase;
use crate::command::Execute;
use crate::order::Orders;
use crate::order::retention::{OrdersToAnonymize, Period, period_start};
use crate::tables::Present;
use crate::{Ctx, Halt, Outcome};

/// The maximum number of orders of one command, for each rule.
const MAX_ORDERS: usize = 50;

/// Erases the personal data of listed orders whose [retention period](crate::order::retention) is over. An order that has
/// changed since it was listed, or is not finished, is listed for a later time.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AnonymizeOrders {}

impl Execute for AnonymizeOrders {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        for period in Period::all(&*ctx.tx, ctx.now)? {
            let due = ctx.tx.scan(period.due()).take(MAX_ORDERS).collect::<Result<Vec<_>, _>>()?;
            for ((rule, listed_for, id), _) in due {
                ctx.tx.delete::<OrdersToAnonymize>(&(rule, listed_for, id))?;
                let Some(order) = ctx.tx.get::<Orders>(&id)?.filter(|order| period.rule.covers(order)) else {
                    continue;
                };
                let start = period_start(&*ctx.tx, id, &order, ctx.now)?;
                if start < period.cutoff {
                    erase(ctx, id)?;
                } else {
                    ctx.tx.put::<OrdersToAnonymize>(&(rule, start, id), &Present)?;
                }
            }
        }
        Ok(Outcome::Done)
    }
}
