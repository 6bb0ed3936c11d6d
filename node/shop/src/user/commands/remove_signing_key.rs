use serde::{Deserialize, Serialize};
use storage::Read;

use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::oauth::IdTokenKeys;
use crate::rejection::{Halt, Rejection};
use crate::user::SigningKeys;

/// Removes a key of access tokens or of ID tokens that somebody may have copied. What it has signed is no longer accepted.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RemoveSigningKey {
    pub key_id: String,
}

impl Execute for RemoveSigningKey {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        if ctx.tx.contains::<SigningKeys>(&self.key_id)? {
            ctx.tx.delete::<SigningKeys>(&self.key_id)?;
        } else if ctx.tx.contains::<IdTokenKeys>(&self.key_id)? {
            ctx.tx.delete::<IdTokenKeys>(&self.key_id)?;
        } else {
            return Err(Rejection::new(Code::NotFound, "there is no such key").into());
        }
        Ok(crate::Outcome::Done)
    }
}
