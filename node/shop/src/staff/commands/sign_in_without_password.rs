use serde::{Deserialize, Serialize};
use storage::{Read, ReadBytes};

use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::ids::{StaffId, StaffSessionId};
use crate::passkey::{self, Assertion, Owner, Verdict, judge, mark_used};
use crate::private::Private;
use crate::rejection::{Halt, Rejection};
use crate::staff::session::{open_session, replace};
use crate::staff::{Outcome, Sessions, StaffAccounts, rights};

/// Opens a session for a member who has proven to be one with a passkey, or at the company's provider.
///
/// The outcome is [`CounterWentBack`](passkey::Outcome::CounterWentBack) if the passkey may have been copied.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SignInWithoutPassword {
    pub proof: Proof,
    /// The session that this one replaces, because the member proves again who they are.
    pub replaces: Option<StaffSessionId>,
    pub user_agent: Private<String>,
}

/// What a member has proven. The node has verified it. Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Proof {
    Passkey(Assertion),
    /// The member has the account with this SHA-256 of issuer and subject.
    Account([u8; 32]),
}

impl Execute for SignInWithoutPassword {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        let member = self.member(&*ctx.tx)?;
        if rights(&*ctx.tx, member)?.is_none() {
            return Err(self.refused("the staff member cannot sign in"));
        }
        if let Proof::Passkey(assertion) = &self.proof {
            match judge(ctx, assertion)? {
                Verdict::Proven => {}
                Verdict::CounterWentBack => return Ok(passkey::Outcome::CounterWentBack.into()),
                Verdict::Used(session) => {
                    let session = StaffSessionId(session);
                    if ctx.tx.contains::<Sessions>(&session)? {
                        return Ok(Outcome::SignedIn { member, session }.into());
                    }
                    return Err(self.refused("the assertion was already used for a session that has ended"));
                }
            }
        }
        replace(ctx.tx, member, self.replaces)?;
        let session = open_session(ctx, member, self.user_agent.clone())?;
        if let Proof::Passkey(assertion) = &self.proof {
            mark_used(ctx, assertion, session.0)?;
        }
        Ok(Outcome::SignedIn { member, session }.into())
    }
}

impl SignInWithoutPassword {
    fn member(&self, read: &dyn ReadBytes) -> Result<StaffId, Halt> {
        let found = match &self.proof {
            Proof::Passkey(Assertion { owner: Owner::Staff(id), .. }) => Some(*id),
            Proof::Passkey(_) => None,
            Proof::Account(account) => read.get::<StaffAccounts>(account)?,
        };
        found.ok_or_else(|| self.refused("no staff member has this sign-in method"))
    }

    fn refused(&self, detail: &str) -> Halt {
        let code = match self.proof {
            Proof::Passkey(_) => Code::PasskeyRefused,
            Proof::Account(_) => Code::SignInFailed,
        };
        Rejection::new(code, detail).into()
    }
}

#[cfg(test)]
mod tests {
    use super::{Proof, SignInWithoutPassword};
    use crate::ids::{CustomerId, StaffId};
    use crate::passkey::{self, AddPasskey, Assertion, Owner, passkeys_of};
    use crate::private::Private;
    use crate::staff::commands::fixtures::{account, harness, joined, session_of};
    use crate::staff::{SetStanding, session};
    use crate::testing::Harness;
    use crate::user::Scopes;

    fn sign_in(proof: Proof) -> SignInWithoutPassword {
        SignInWithoutPassword { proof, replaces: None, user_agent: Private("Browser".into()) }
    }

    fn add_passkey(harness: &mut Harness, member: StaffId) {
        harness.ok(AddPasskey {
            owner: Owner::Staff(member),
            credential: vec![1; 16],
            party: "shop.example".into(),
            public_key: vec![1],
            counter: 5,
            is_backed_up: false,
            transports: Vec::new(),
            name: Private("Key ring".into()),
        });
    }

    /// Returns the proof by a member's only passkey.
    fn by_passkey(harness: &Harness, member: StaffId, challenge: u8, counter: u32) -> Proof {
        let owner = Owner::Staff(member);
        Proof::Passkey(Assertion {
            owner,
            passkey: passkeys_of(&harness.view(), owner).unwrap()[0].0,
            counter,
            is_backed_up: false,
            challenged_at: harness.now(),
            challenge: [challenge; 32],
        })
    }

    #[test]
    fn an_assertion_opens_one_session_which_replaces_the_one_before() {
        let mut harness = harness();
        let (ada, first) = joined(&mut harness, 1, "owner");
        add_passkey(&mut harness, ada);
        let proof = by_passkey(&harness, ada, 1, 6);
        let again = SignInWithoutPassword { replaces: Some(first), ..sign_in(proof) };
        let outcome = harness.ok(again.clone());
        let second = session_of(outcome);
        let is_open = |harness: &Harness, id| session(&harness.view(), id, harness.now()).unwrap().is_some();
        assert!(!is_open(&harness, first) && is_open(&harness, second));
        let outcome = harness.ok(again);
        assert_eq!(session_of(outcome), second);

        let copied = by_passkey(&harness, ada, 2, 6);
        assert_eq!(harness.ok(sign_in(copied)), passkey::Outcome::CounterWentBack.into());
        let Proof::Passkey(assertion) = by_passkey(&harness, ada, 3, 7) else { panic!("no assertion") };
        let customer = Assertion { owner: Owner::Customer(CustomerId([1; 16])), ..assertion };
        assert_eq!(harness.refused(sign_in(Proof::Passkey(customer))).code.as_str(), "passkey_refused");
    }

    #[test]
    fn a_linked_account_does_not_open_a_rehearsal() {
        let mut harness = harness();
        let (ada, _) = joined(&mut harness, 1, "owner");
        harness.ok(account(ada, 1));
        harness.ok(sign_in(Proof::Account([1; 32])));
        let mut tx = harness.store.begin();
        tx.set_scope(storage::Scope(crate::testing::STORE));
        crate::restore::forget_secrets(&mut tx, harness.now()).unwrap();
        harness.store.commit(tx).unwrap();
        assert_eq!(harness.refused(sign_in(Proof::Account([1; 32]))).code.as_str(), "sign_in_failed");
    }

    #[test]
    fn disabled_in_the_shop_means_out() {
        let mut harness = harness();
        let (ada, _) = joined(&mut harness, 1, "owner");
        let (eve, _) = joined(&mut harness, 2, "support");
        add_passkey(&mut harness, eve);
        let by_account = sign_in(Proof::Account([1; 32]));
        assert_eq!(harness.refused(by_account.clone()).code.as_str(), "sign_in_failed");
        harness.ok(account(eve, 1));
        assert_eq!(harness.refused(account(ada, 1)).code.as_str(), "already_exists", "it stays eve's");
        harness.ok(by_account.clone());
        let set = |is_disabled| SetStanding { by: Scopes::EVERY, id: eve, is_disabled };
        harness.ok(set(true));
        let proof = by_passkey(&harness, eve, 1, 6);
        assert_eq!(harness.refused(by_account.clone()).code.as_str(), "sign_in_failed");
        assert_eq!(harness.refused(sign_in(proof.clone())).code.as_str(), "passkey_refused");
        harness.ok(set(false));
        harness.ok(by_account);
        harness.ok(sign_in(proof));
    }
}
