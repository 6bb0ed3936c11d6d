use serde::{Deserialize, Serialize};
use storage::Read;

use crate::cart::CartRecipients;
use crate::cart::record::delete;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::ids::CartId;
use crate::outcome::Outcome;
use crate::rejection::Halt;
use crate::version::ERASED_INPUT_CARTS_SINCE;

/// Deletes carts with the input of their checkouts or of their items. Other carts are skipped.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EraseCarts {
    /// At most 100.
    pub carts: Vec<CartId>,
}

impl Execute for EraseCarts {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        for cart in &self.carts {
            if ctx.active_version >= ERASED_INPUT_CARTS_SINCE && ctx.tx.contains::<CartRecipients>(cart)? {
                delete(ctx, *cart)?;
            } else {
                crate::cart::erase(ctx, *cart)?;
            }
        }
        Ok(Outcome::Done)
    }
}
