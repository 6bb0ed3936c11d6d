//! The ways in which a member can sign in. The last one cannot be removed.

use serde::{Deserialize, Serialize};
use storage::{Fault, ReadBytes};

use crate::codes::Code;
use crate::ids::StaffId;
use crate::passkey::{Owner, passkeys_of};
use crate::rejection::{Halt, Rejection};
use crate::staff::{Credentials, Member, accounts_of, member};

/// A staff member's sign-in methods.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[schema(as = StaffWays)]
pub struct SignInMethods {
    /// Whether the staff member has a password, which is always paired with an authenticator app.
    pub has_password: bool,
    /// The number of passkeys that the staff member has.
    pub passkeys: usize,
    /// The issuers of the staff member's linked identity provider accounts.
    pub accounts: Vec<String>,
}

impl SignInMethods {
    fn count(&self) -> usize {
        usize::from(self.has_password) + self.passkeys + self.accounts.len()
    }
}

/// Returns how a member can sign in.
pub fn sign_in_methods(read: &dyn ReadBytes, id: StaffId, member: &Member) -> Result<SignInMethods, Fault> {
    Ok(SignInMethods {
        has_password: member.credentials.as_ref().is_some_and(Credentials::has_password),
        passkeys: passkeys_of(read, Owner::Staff(id))?.len(),
        accounts: accounts_of(read, id)?.into_iter().map(|(_, account)| account.issuer).collect(),
    })
}

/// Refuses to remove a way to sign in if the member has no other one.
pub(crate) fn keep_one_method(read: &dyn ReadBytes, id: StaffId) -> Result<(), Halt> {
    let Some(member) = member(read, id)? else { return Ok(()) };
    if sign_in_methods(read, id, &member)?.count() > 1 {
        return Ok(());
    }
    Err(Rejection::new(Code::LastWayIn, "the staff member would have no sign-in method left").into())
}
