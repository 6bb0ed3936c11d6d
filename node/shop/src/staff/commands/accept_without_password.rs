use serde::{Deserialize, Serialize};

use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::passkey::{AddPasskey, Owner};
use crate::private::Private;
use crate::rejection::{Halt, Rejection};
use crate::staff::commands::accept_invitation::join;
use crate::staff::outside_account::link;
use crate::staff::session::open_session;
use crate::staff::{Credentials, Outcome};

/// Joins the staff with a passkey or an account at the company's provider, and opens the first session. The node has verified
/// that the person has it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AcceptWithoutPassword {
    /// SHA-256 of the invitation's secret.
    pub secret_sha256: [u8; 32],
    pub way: FirstWay,
    /// A sealed secret. The secret of a later authenticator app follows from it.
    pub sealed_totp: Vec<u8>,
    /// The tags of the recovery codes: at most [`RECOVERY_CODES`](crate::staff::RECOVERY_CODES).
    pub recovery_codes: Vec<[u8; 32]>,
    pub user_agent: Private<String>,
}

/// How a member without a password signs in at first. Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum FirstWay {
    Passkey(AddPasskey),
    Account {
        /// The SHA-256 of issuer and subject.
        account: [u8; 32],
        issuer: String,
    },
}

impl Execute for AcceptWithoutPassword {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        let credentials = Credentials {
            password_hash: String::new(),
            sealed_totp: self.sealed_totp.clone(),
            last_step: 0,
            recovery_codes: self.recovery_codes.clone(),
            set_at_index: ctx.index,
        };
        let id = join(ctx, self.secret_sha256, credentials)?;
        match &self.way {
            FirstWay::Passkey(passkey) if passkey.owner == Owner::Staff(id) => {
                passkey.execute(ctx)?;
            }
            FirstWay::Passkey(_) => {
                let detail = "the passkey was created for another user";
                return Err(Rejection::new(Code::PasskeyRefused, detail).into());
            }
            FirstWay::Account { account, issuer } => link(ctx, id, *account, issuer)?,
        }
        let session = open_session(ctx, id, self.user_agent.clone())?;
        Ok(Outcome::SignedIn { member: id, session }.into())
    }
}

#[cfg(test)]
mod tests {
    use super::{AcceptWithoutPassword, FirstWay};
    use crate::ids::StaffId;
    use crate::passkey::{AddPasskey, Owner, RemovePasskey, passkeys_of};
    use crate::private::Private;
    use crate::staff::commands::fixtures::{accept, account, harness, invited, joined, session_of};
    use crate::staff::{
        ChangeCredentials, NewCredential, ResetMember, SetStanding, UnlinkAccount, member, session,
        sign_in_methods,
    };
    use crate::testing::Harness;
    use crate::user::Scopes;

    fn passkey(owner: StaffId, credential: u8) -> AddPasskey {
        AddPasskey {
            owner: Owner::Staff(owner),
            credential: vec![credential; 16],
            party: "shop.example".into(),
            public_key: vec![1],
            counter: 0,
            is_backed_up: true,
            transports: Vec::new(),
            name: Private("Phone".into()),
        }
    }

    fn accept_with(number: u8, way: FirstWay) -> AcceptWithoutPassword {
        AcceptWithoutPassword {
            secret_sha256: [number; 32],
            way,
            sealed_totp: vec![number],
            recovery_codes: vec![[number; 32]],
            user_agent: Private("Browser".into()),
        }
    }

    /// Returns whether the member has a password, and the numbers of passkeys and accounts.
    fn found(harness: &Harness, id: StaffId) -> (bool, usize, usize) {
        let member = member(&harness.view(), id).unwrap().unwrap();
        let sign_in_methods = sign_in_methods(&harness.view(), id, &member).unwrap();
        (sign_in_methods.has_password, sign_in_methods.passkeys, sign_in_methods.accounts.len())
    }

    #[test]
    fn a_member_joins_with_a_passkey_of_their_own() {
        let mut harness = harness();
        let ada = invited(&mut harness, 1, "owner");
        let eve = invited(&mut harness, 2, "support");
        let foreign = accept_with(1, FirstWay::Passkey(passkey(eve, 1)));
        assert_eq!(harness.refused(foreign).code.as_str(), "passkey_refused");
        assert_eq!(found(&harness, ada), (false, 0, 0), "a refusal changes nothing");
        let own = accept_with(1, FirstWay::Passkey(passkey(ada, 1)));
        let outcome = harness.ok(own.clone());
        let opened = session_of(outcome);
        assert_eq!(session(&harness.view(), opened, harness.now()).unwrap(), Some((ada, Scopes::EVERY)));
        assert_eq!(found(&harness, ada), (false, 1, 0));
        assert_eq!(harness.refused(own).code.as_str(), "invitation_invalid");
        let too_early = passkey(eve, 2);
        assert_eq!(harness.refused(too_early).code.as_str(), "not_found", "eve has not joined yet");
    }

    #[test]
    fn nobody_removes_the_last_way_in() {
        let mut harness = harness();
        let ada = invited(&mut harness, 1, "owner");
        harness.ok(accept_with(1, FirstWay::Passkey(passkey(ada, 1))));
        let only = passkeys_of(&harness.view(), Owner::Staff(ada)).unwrap()[0].0;
        let remove = RemovePasskey { owner: Owner::Staff(ada), id: only };
        assert_eq!(harness.refused(remove.clone()).code.as_str(), "last_way_in");

        let set_at_index = member(&harness.view(), ada).unwrap().unwrap().credentials.unwrap().set_at_index;
        let credential = NewCredential::PasswordAndApp { hash: "new".into(), sealed_totp: vec![2], step: 7 };
        harness.ok(ChangeCredentials {
            member: ada,
            if_set_at_index: set_at_index,
            credential,
            session: None,
        });
        assert_eq!(found(&harness, ada), (true, 1, 0));
        harness.ok(remove.clone());
        harness.ok(remove);

        let (eve, _) = joined(&mut harness, 2, "support");
        let outside = FirstWay::Account { account: [1; 32], issuer: "https://id.example".into() };
        let mia = invited(&mut harness, 3, "support");
        harness.ok(accept_with(3, outside));
        let unlink = |member| UnlinkAccount { member, account: [1; 32] };
        assert_eq!(harness.refused(unlink(mia)).code.as_str(), "last_way_in");
        harness.ok(unlink(eve));
        assert_eq!(found(&harness, mia), (false, 0, 1), "it is not eve's");
    }

    #[test]
    fn a_reset_ends_passkeys_and_accounts_and_none_comes_before_the_member_has_joined_again() {
        let mut harness = harness();
        let (ada, _) = joined(&mut harness, 1, "owner");
        joined(&mut harness, 2, "owner");
        harness.ok(passkey(ada, 1));
        harness.ok(account(ada, 1));
        assert_eq!(found(&harness, ada), (true, 1, 1));
        harness.ok(ResetMember { by: Scopes::EVERY, id: ada, secret_sha256: [7; 32], mail: None });
        assert_eq!(found(&harness, ada), (false, 0, 0));
        // A request that began before the reset must leave no way in.
        assert_eq!(harness.refused(passkey(ada, 2)).code.as_str(), "not_found");
        assert_eq!(harness.refused(account(ada, 2)).code.as_str(), "not_found");
        harness.ok(accept(7));
        assert_eq!(found(&harness, ada), (true, 0, 0));
        harness.ok(SetStanding { by: Scopes::EVERY, id: ada, is_disabled: true });
        assert_eq!(harness.refused(account(ada, 3)).code.as_str(), "not_found");
    }
}
