use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes};

use crate::command::Execute;
use crate::ctx::Ctx;
use crate::lease::Fence;
use crate::order::{Orders, backfill};
use crate::outcome::Outcome;
use crate::payment::IndexProgress;
use crate::rejection::Halt;
use crate::{ledger, table};

table!(
    /// The progress of [`OpenLedgers`]. None: it has not begun.
    LedgersOpened: () => IndexProgress,
    audit: None, secrets: None, files: None, personal: None;
);

/// Stores in older orders what only other tables know, because the read model and previews see an order by itself. It takes
/// one step at a time, and makes no document, event or revision.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct OpenLedgers {
    pub fence: Fence,
    /// The number of orders in the step: 1 to 150. A number outside of these bounds counts as the nearest one.
    pub orders: u32,
}

impl Execute for OpenLedgers {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        self.fence.check(&*ctx.tx)?;
        let step = backfill::next_orders::<LedgersOpened>(ctx, self.orders)?;
        for (id, mut order) in step.into_iter().filter(|(_, order)| order.ledger.is_empty()) {
            let derived = ledger::entries(&order).into_owned();
            ledger::open(ctx, id, &mut order)?;
            if order.ledger != derived || order.has_withdrawal {
                ctx.tx.put::<Orders>(&id, &order)?;
            }
        }
        Ok(Outcome::Done)
    }
}

/// Returns whether [`OpenLedgers`] has read all orders.
pub fn ledgers_are_opened(read: &dyn ReadBytes) -> Result<bool, Fault> {
    Ok(read.get::<LedgersOpened>(&())? == Some(IndexProgress::Complete))
}
