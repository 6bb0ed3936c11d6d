use serde::{Deserialize, Serialize};

use crate::command::Execute;
use crate::ids::PastOrderId;
use crate::{Ctx, Halt, Outcome};

/// Deletes a past order, if it exists. Its customer stays.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeletePastOrder {
    pub id: PastOrderId,
}

impl Execute for DeletePastOrder {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        super::remove(ctx, self.id).map(|()| Outcome::Done)
    }
}
