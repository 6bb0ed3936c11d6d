use serde::{Deserialize, Serialize};

use super::{AdjustStock, SetStock, SetThresholds, TransferStock};
use crate::command::Execute;
use crate::rejection::Refusals;
use crate::{Ctx, Halt, Outcome, inventory};

/// Makes several changes of stock in order: all of them or none. A rejection names each change that failed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChangeStock {
    pub changes: Vec<StockEdit>,
}

/// Stored by position: append only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum StockEdit {
    Set(SetStock),
    Adjust(AdjustStock),
    Transfer(TransferStock),
    Thresholds(SetThresholds),
}

impl Execute for ChangeStock {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let mut rows = Vec::new();
        let mut refusals = Refusals::default();
        for (at, change) in self.changes.iter().enumerate() {
            let result = match change {
                StockEdit::Set(command) => command.execute(ctx),
                StockEdit::Adjust(command) => command.execute(ctx),
                StockEdit::Transfer(command) => command.execute(ctx),
                StockEdit::Thresholds(command) => command.execute(ctx),
            };
            if let Some(Outcome::Inventory(inventory::Outcome::Stock(changed))) =
                refusals.note("/changes", at, result)?
            {
                rows.extend(changed);
            }
        }
        refusals.finish()?;
        Ok(Outcome::Inventory(inventory::Outcome::Stock(rows)))
    }
}
