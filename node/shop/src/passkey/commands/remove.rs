use serde::{Deserialize, Serialize};
use storage::Read;

use crate::command::Execute;
use crate::ctx::Ctx;
use crate::ids::PasskeyId;
use crate::passkey::{Event, Owner, Passkeys, model};
use crate::rejection::Halt;
use crate::staff::keep_one_method;

/// Removes a passkey. Removing it again changes nothing. A staff member keeps a sign-in method.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RemovePasskey {
    pub owner: Owner,
    pub id: PasskeyId,
}

impl Execute for RemovePasskey {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        if let Some(passkey) = ctx.tx.get::<Passkeys>(&(self.owner, self.id))? {
            if let Owner::Staff(id) = self.owner {
                keep_one_method(&*ctx.tx, id)?;
            }
            model::remove(ctx.tx, self.owner, self.id, &passkey)?;
            ctx.emit(crate::Event::Passkey(Event::Removed { owner: self.owner, passkey: self.id }));
        }
        Ok(crate::Outcome::Done)
    }
}
