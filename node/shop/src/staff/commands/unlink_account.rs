use serde::{Deserialize, Serialize};
use storage::Read;

use crate::command::Execute;
use crate::ctx::Ctx;
use crate::ids::StaffId;
use crate::rejection::Halt;
use crate::staff::StaffAccountsByMember;
use crate::staff::outside_account::unlink;
use crate::staff::sign_in_methods::keep_one_method;

/// Removes an account at the company's provider from a member. Removing it again changes nothing.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnlinkAccount {
    pub member: StaffId,
    /// The SHA-256 of issuer and subject.
    pub account: [u8; 32],
}

impl Execute for UnlinkAccount {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        if ctx.tx.contains::<StaffAccountsByMember>(&(self.member, self.account))? {
            keep_one_method(&*ctx.tx, self.member)?;
            unlink(ctx.tx, self.member, self.account)?;
        }
        Ok(crate::Outcome::Done)
    }
}
