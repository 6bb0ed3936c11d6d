use serde::{Deserialize, Serialize};
use storage::Read;

use super::erase::erase;
use crate::command::Execute;
use crate::order::Orders;
use crate::order::retention::{Listed, OrdersToAnonymize, Period, period_start};
use crate::tables::Present;
use crate::{Ctx, Halt, Outcome};

/// Erases the personal data of listed orders whose [retention period](crate::order::retention) is over. An order that has
/// changed since it was listed, or is not finished, is listed for a later time.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AnonymizeOrders {
    /// From [`due`](crate::order::retention::due). The command names them, so that one that is rejected can be left out.
    pub orders: Vec<Listed>,
}

impl Execute for AnonymizeOrders {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        for period in Period::all(&*ctx.tx, ctx.now)? {
            for &(rule, listed_for, id) in &self.orders {
                if rule != period.rule.key()
                    || !ctx.tx.delete::<OrdersToAnonymize>(&(rule, listed_for, id))?
                {
                    continue;
                }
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
