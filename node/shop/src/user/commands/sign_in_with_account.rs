use serde::{Deserialize, Serialize};
use storage::Read;

use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::private::Private;
use crate::rejection::{Halt, Rejection};
use crate::user::{Outcome, OutsideAccounts, open_session};

/// Opens a session for the customer of an account at an identity provider. The node has verified that the
/// person has the account.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SignInWithAccount {
    /// The SHA-256 of issuer and subject.
    pub account: [u8; 32],
    pub user_agent: Private<String>,
}

impl Execute for SignInWithAccount {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        let Some(customer) = ctx.tx.get::<OutsideAccounts>(&self.account)? else {
            return Err(Rejection::new(Code::NotFound, "this account is not linked to a customer").into());
        };
        let session = open_session(ctx, customer, &self.user_agent)?;
        Ok(Outcome::SignedIn { customer, session }.into())
    }
}
