use serde::{Deserialize, Serialize};

use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::ids::StaffId;
use crate::rejection::{Halt, Rejection};
use crate::staff::outside_account::link;
use crate::staff::rights;

/// Lets a member sign in with an account at the company's provider. The member is signed in, and has just proven to have the
/// account.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LinkAccount {
    pub member: StaffId,
    /// The SHA-256 of issuer and subject.
    pub account: [u8; 32],
    pub issuer: String,
}

impl Execute for LinkAccount {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        if rights(&*ctx.tx, self.member)?.is_none() {
            return Err(
                Rejection::new(Code::NotFound, "there is no such staff member who can sign in").into()
            );
        }
        link(ctx, self.member, self.account, &self.issuer)?;
        Ok(crate::Outcome::Done)
    }
}
