use serde::{Deserialize, Serialize};

use crate::command::Execute;
use crate::ids::OrderId;
use crate::order::notes;
use crate::order::record::{Draft, erased};
use crate::private::Private;
use crate::{Ctx, Halt, Outcome};

/// Adds a note for staff. The order itself does not change.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AddNote {
    pub order: OrderId,
    pub text: Private<String>,
}

impl Execute for AddNote {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let order = Draft::load(ctx, self.order)?.order;
        if order.personal.is_none() {
            return Err(erased(&order).into());
        }
        notes::add(ctx, self.order, self.text.clone(), None)?;
        Ok(Outcome::Done)
    }
}
