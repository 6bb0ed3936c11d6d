use serde::{Deserialize, Serialize};

use crate::command::Execute;
use crate::ids::WithdrawalId;
use crate::order::FulfilOrder;
use crate::withdrawal::{goods, record};
use crate::{Ctx, Halt, Outcome};

/// Records that the held-back units had already left: they are shipped, and become an approved return.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShipWithdrawn {
    pub id: WithdrawalId,
}

impl Execute for ShipWithdrawn {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let mut found = record::load(ctx, self.id)?;
        let (order, _, lines) = goods::held_back(ctx, &found)?;
        // While it is not accepted, shipping does not settle it.
        found.keeps = Vec::new();
        found.is_accepted = false;
        record::store(ctx, self.id, Some(&found))?;
        FulfilOrder::new(order, lines.clone()).ship(ctx)?;
        goods::take(ctx, self.id, found, order, goods::Units { shipped: lines, ..goods::Units::default() })?;
        Ok(Outcome::Done)
    }
}
