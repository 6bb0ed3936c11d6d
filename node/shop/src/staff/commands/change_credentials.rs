use serde::{Deserialize, Serialize};

use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::ids::{StaffId, StaffSessionId};
use crate::rejection::{Halt, Rejection};
use crate::staff::session::sign_out;
use crate::staff::{Members, State, member};

/// Gives a member another password, authenticator app or set of recovery codes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChangeCredentials {
    pub member: StaffId,
    /// [`Credentials::set_at_index`](crate::staff::Credentials::set_at_index) as the node read it.
    pub if_set_at_index: u64,
    pub credential: NewCredential,
    /// The session that asks. A new password or authenticator app ends all others, and signs the member out of apps.
    pub session: Option<StaffSessionId>,
}

/// What a member gets instead of what there was. Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum NewCredential {
    /// The PHC string (argon2id) of a password.
    Password { hash: String },
    /// The sealed secret of an authenticator app, and the time step of the code that proved it.
    Totp { sealed: Vec<u8>, step: u64 },
    /// The tags of recovery codes: at most [`RECOVERY_CODES`](crate::staff::RECOVERY_CODES).
    RecoveryCodes { tags: Vec<[u8; 32]> },
    /// The first password, and the authenticator app that belongs to it, for a member who had neither.
    PasswordAndApp { hash: String, sealed_totp: Vec<u8>, step: u64 },
}

impl Execute for ChangeCredentials {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        let found = member(&*ctx.tx, self.member)?.filter(|member| member.state() == State::Active);
        let mut member = found
            .ok_or_else(|| Rejection::new(Code::NotFound, "there is no such staff member who can sign in"))?;
        let credentials = member.credentials.as_mut().filter(|now| now.set_at_index == self.if_set_at_index);
        let Some(credentials) = credentials else {
            return Err(Rejection::new(
                Code::Conflict,
                "the password or the authenticator app was changed concurrently",
            )
            .into());
        };
        let ends_others = match &self.credential {
            NewCredential::Password { hash } => {
                credentials.password_hash.clone_from(hash);
                true
            }
            NewCredential::Totp { sealed, step } => {
                credentials.sealed_totp.clone_from(sealed);
                credentials.last_step = *step;
                true
            }
            NewCredential::RecoveryCodes { tags } => {
                credentials.recovery_codes.clone_from(tags);
                false
            }
            NewCredential::PasswordAndApp { hash, sealed_totp, step } => {
                credentials.password_hash.clone_from(hash);
                credentials.sealed_totp.clone_from(sealed_totp);
                credentials.last_step = *step;
                true
            }
        };
        if ends_others {
            credentials.set_at_index = ctx.index;
            sign_out(ctx.tx, self.member, self.session, ctx.now)?;
        }
        ctx.tx.put::<Members>(&self.member, &member)?;
        Ok(crate::Outcome::Done)
    }
}

#[cfg(test)]
mod tests {
    use super::{ChangeCredentials, NewCredential};
    use crate::staff::commands::fixtures::{harness, joined, session_of, sign_in};
    use crate::staff::{member, sessions_of};

    #[test]
    fn a_new_password_ends_what_the_old_one_opened() {
        let mut harness = harness();
        let (id, first) = joined(&mut harness, 1, "owner");
        let next = sign_in(&harness, id, 5);
        let outcome = harness.ok(next);
        session_of(outcome);
        let stale = sign_in(&harness, id, 6);
        let set_at_index = stale.compared_with;
        let change = |credential| ChangeCredentials {
            member: id,
            if_set_at_index: set_at_index,
            credential,
            session: Some(first),
        };
        harness.ok(change(NewCredential::RecoveryCodes { tags: vec![[9; 32]] }));
        assert_eq!(sessions_of(&harness.view(), id).unwrap().len(), 2);
        harness.ok(change(NewCredential::Password { hash: "new".into() }));
        assert_eq!(sessions_of(&harness.view(), id).unwrap()[0].0, first);
        assert_eq!(sessions_of(&harness.view(), id).unwrap().len(), 1);
        assert_eq!(harness.refused(stale).code.as_str(), "sign_in_failed", "the old password was compared");
        let late = change(NewCredential::Totp { sealed: vec![7], step: 9 });
        assert_eq!(harness.refused(late).code.as_str(), "conflict");
        let now = member(&harness.view(), id).unwrap().unwrap().credentials.unwrap();
        assert_eq!((now.password_hash.as_str(), now.recovery_codes.len()), ("new", 1));
    }
}
