use serde::{Deserialize, Serialize};
use storage::{Read, Span};

use crate::command::Execute;
use crate::ctx::Ctx;
use crate::lease::Fence;
use crate::order::Orders;
use crate::outcome::Outcome;
use crate::payment::{FailedRefunds, FailedRefundsIndexed, IndexProgress, has_failed_refund};
use crate::rejection::Halt;
use crate::tables::Present;

/// The maximum number of orders of one step.
const MAX_ORDERS: usize = 150;

/// Adds older orders to the index of failed refunds, one step at a time. Each step begins where the last one
/// ended. Once all orders are read, the command changes nothing.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct IndexFailedRefunds {
    pub fence: Fence,
    /// The number of orders in the step: 1 to 150. A number outside of these bounds counts as the nearest
    /// one.
    pub orders: u32,
}

impl Execute for IndexFailedRefunds {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        self.fence.check(&*ctx.tx)?;
        let span = match ctx.tx.get::<FailedRefundsIndexed>(&())? {
            None => Span::<Orders>::all(),
            Some(IndexProgress::UpTo(last)) => Span::after(&last),
            Some(IndexProgress::Complete) => return Ok(Outcome::Done),
        };
        let most = (self.orders as usize).clamp(1, MAX_ORDERS);
        let step = ctx.tx.scan(span).take(most).collect::<Result<Vec<_>, _>>()?;
        for (id, _) in step.iter().filter(|(_, order)| has_failed_refund(order)) {
            // `put`, not `insert`: a change of the order since level 8 may have added the entry.
            ctx.tx.put::<FailedRefunds>(id, &Present)?;
        }
        let progress = match step.last() {
            Some((last, _)) if step.len() == most => IndexProgress::UpTo(*last),
            _ => IndexProgress::Complete,
        };
        ctx.tx.put::<FailedRefundsIndexed>(&(), &progress)?;
        Ok(Outcome::Done)
    }
}
