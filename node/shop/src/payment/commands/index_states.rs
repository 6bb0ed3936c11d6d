use serde::{Deserialize, Serialize};
use storage::{Read, Span};

use crate::command::Execute;
use crate::ctx::Ctx;
use crate::lease::Fence;
use crate::order::Orders;
use crate::outcome::Outcome;
use crate::payment::by_state::{IndexProgress, PaymentsByState, States, StatesIndexed};
use crate::rejection::Halt;
use crate::tables::Present;

/// The maximum number of orders of one step. Each has at most five entries, so a step stays below the number
/// of keys that a command may change.
const MAX_ORDERS: usize = 150;

/// Adds orders to the index of payments by state, one step at a time. Each step begins where the last one
/// ended. New orders are in the index from the start, but logs of earlier releases have this command.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct IndexStates {
    pub fence: Fence,
    /// The number of orders in the step: 1 to 150. A number outside of these bounds counts as the nearest
    /// one.
    pub orders: u32,
}

impl Execute for IndexStates {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        self.fence.check(&*ctx.tx)?;
        let span = match ctx.tx.get::<StatesIndexed>(&())? {
            None => Span::<Orders>::all(),
            Some(IndexProgress::UpTo(last)) => Span::after(&last),
            Some(IndexProgress::Complete) => return Ok(Outcome::Done),
        };
        let most = (self.orders as usize).clamp(1, MAX_ORDERS);
        let step = ctx.tx.scan(span).take(most).collect::<Result<Vec<_>, _>>()?;
        for (id, order) in &step {
            for key in States::of(order).keys() {
                // `put`, not `insert`: the entry exists already.
                ctx.tx.put::<PaymentsByState>(&(key, *id), &Present)?;
            }
        }
        let progress = match step.last() {
            Some((last, _)) if step.len() == most => IndexProgress::UpTo(*last),
            _ => IndexProgress::Complete,
        };
        ctx.tx.put::<StatesIndexed>(&(), &progress)?;
        Ok(Outcome::Done)
    }
}
