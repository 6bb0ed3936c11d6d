use serde::{Deserialize, Serialize};

use crate::command::Execute;
use crate::ctx::Ctx;
use crate::rejection::Halt;
use crate::user::{StoredSalt, TokenSalts};

/// Ends all links and sessions, because their tokens depend on the salt. The records of sessions stay until they expire.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RenewTokenSalt {
    /// It is part of the command, so that the newer links still work after a restore has repeated it.
    pub salt: [u8; 32],
}

impl Execute for RenewTokenSalt {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        let stored = StoredSalt { salt: self.salt, renewed_at: ctx.now };
        ctx.tx.put::<TokenSalts>(&(), &stored)?;
        Ok(crate::Outcome::Done)
    }
}
