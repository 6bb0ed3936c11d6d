use serde::{Deserialize, Serialize};

use crate::command::Execute;
use crate::ctx::Ctx;
use crate::ids::CartId;
use crate::outcome::Outcome;
use crate::rejection::Halt;

/// Deletes carts of the storefront with the input of their checkouts. Other carts are skipped.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EraseCarts {
    /// At most 100.
    pub carts: Vec<CartId>,
}

impl Execute for EraseCarts {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        for cart in &self.carts {
            crate::cart::erase(ctx, *cart)?;
        }
        Ok(Outcome::Done)
    }
}
