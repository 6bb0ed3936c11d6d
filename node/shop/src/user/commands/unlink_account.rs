use serde::{Deserialize, Serialize};

use crate::command::Execute;
use crate::ctx::Ctx;
use crate::ids::CustomerId;
use crate::rejection::Halt;
use crate::user::outside_account::unlink;

/// Removes an account at an identity provider from a customer. Removing it again changes nothing.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnlinkAccount {
    pub customer: CustomerId,
    /// The SHA-256 of issuer and subject.
    pub account: [u8; 32],
}

impl Execute for UnlinkAccount {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        unlink(ctx.tx, self.customer, self.account)?;
        Ok(crate::Outcome::Done)
    }
}
