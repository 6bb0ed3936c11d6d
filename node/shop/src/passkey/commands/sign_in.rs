use serde::{Deserialize, Serialize};
use storage::Read;

use crate::command::Execute;
use crate::ctx::Ctx;
use crate::ids::SessionId;
use crate::passkey::assertion::refused;
use crate::passkey::{Assertion, Outcome, Owner, Verdict, judge, mark_used};
use crate::private::Private;
use crate::rejection::Halt;
use crate::user::{self, Sessions, open_session};

/// Opens a customer's session by a passkey. A repeated command gets the same session while it lasts.
///
/// The outcome is [`CounterWentBack`](Outcome::CounterWentBack) if the passkey may have been copied.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SignInWithPasskey {
    pub assertion: Assertion,
    pub user_agent: Private<String>,
}

impl Execute for SignInWithPasskey {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        let Owner::Customer(customer) = self.assertion.owner else {
            return Err(refused("the passkey does not belong to a customer"));
        };
        match judge(ctx, &self.assertion)? {
            Verdict::Proven => {}
            Verdict::CounterWentBack => return Ok(Outcome::CounterWentBack.into()),
            Verdict::Used(session) => {
                let session = SessionId(session);
                if ctx.tx.contains::<Sessions>(&session)? {
                    return Ok(user::Outcome::SignedIn { customer, session }.into());
                }
                return Err(refused("the assertion was already used for a session that has ended"));
            }
        }
        let session = open_session(ctx, customer, &self.user_agent)?;
        mark_used(ctx, &self.assertion, session.0)?;
        Ok(user::Outcome::SignedIn { customer, session }.into())
    }
}

#[cfg(test)]
mod tests {
    use storage::{Read, Span};

    use super::SignInWithPasskey;
    use crate::ids::SessionId;
    use crate::passkey::commands::fixtures::{added, assertion};
    use crate::passkey::{
        Assertion, CHALLENGE_MILLIS, Outcome, Owner, Passkey, RemovePasskey, UsedAssertions, passkeys_of,
    };
    use crate::private::Private;
    use crate::staff::commands::fixtures::joined;
    use crate::testing::Harness;
    use crate::user::commands::fixtures::{sign_in_bench, signed_in};
    use crate::user::{self, EndSessions, WhichSessions, sessions_of};

    const DAY: u64 = 24 * 60 * 60 * 1_000;

    fn command(assertion: Assertion) -> SignInWithPasskey {
        SignInWithPasskey { assertion, user_agent: Private("Browser".into()) }
    }

    fn opened(harness: &mut Harness, assertion: Assertion) -> SessionId {
        match harness.ok(command(assertion)) {
            crate::Outcome::User(user::Outcome::SignedIn { session, .. }) => session,
            other => panic!("{other:?}"),
        }
    }

    fn refused(harness: &mut Harness, assertion: Assertion) {
        assert_eq!(harness.refused(command(assertion)).code.as_str(), "passkey_refused");
    }

    fn passkey(harness: &Harness, owner: Owner) -> Passkey {
        passkeys_of(&harness.view(), owner).unwrap().remove(0).1
    }

    #[test]
    fn an_assertion_opens_one_session_however_often_it_comes() {
        let mut harness = sign_in_bench();
        let (ada, by_code) = signed_in(&mut harness, 1);
        let owner = Owner::Customer(ada);
        let id = added(&mut harness, owner, 1);
        let first = assertion(&harness, owner, id, 1, 0);
        let session = opened(&mut harness, first.clone());
        assert_eq!(opened(&mut harness, first.clone()), session);
        assert_eq!(sessions_of(&harness.view(), ada).unwrap().len(), 2);
        let second = assertion(&harness, owner, id, 2, 0);
        assert!(![session, by_code].contains(&opened(&mut harness, second)));

        harness.ok(EndSessions { customer: ada, which: WhichSessions::One(session) });
        refused(&mut harness, first);
    }

    #[test]
    fn a_challenge_expires_and_its_mark_goes() {
        let mut harness = sign_in_bench();
        let owner = Owner::Customer(signed_in(&mut harness, 1).0);
        let id = added(&mut harness, owner, 1);
        for number in 0..20 {
            let now = assertion(&harness, owner, id, number, 0);
            opened(&mut harness, now);
        }
        let late = assertion(&harness, owner, id, 90, 0);
        let early = assertion(&harness, owner, id, 91, 0);
        harness.pass_millis(CHALLENGE_MILLIS - 1);
        opened(&mut harness, early);
        refused(&mut harness, late);
        for number in 100..110 {
            let now = assertion(&harness, owner, id, number, 0);
            opened(&mut harness, now);
        }
        assert_eq!(harness.view().scan::<UsedAssertions>(Span::all()).count(), 10);
    }

    #[test]
    fn a_counter_that_does_not_grow_opens_nothing_and_tells_the_owner() {
        let mut harness = sign_in_bench();
        let owner = Owner::Customer(signed_in(&mut harness, 1).0);
        let id = added(&mut harness, owner, 1);
        let with = |harness: &Harness, number: u8, counter| assertion(harness, owner, id, number, counter);
        let good = with(&harness, 1, 7);
        opened(&mut harness, good);
        for (number, counter) in [(2, 7), (3, 6), (4, 0)] {
            let copied = with(&harness, number, counter);
            assert_eq!(harness.ok(command(copied)), Outcome::CounterWentBack.into());
            assert_eq!(harness.event_kinds().last().unwrap(), "shopnode.passkey.refused.v1");
        }
        assert_eq!(passkey(&harness, owner).counter, 7);
        let good = with(&harness, 5, 8);
        opened(&mut harness, good);
    }

    #[test]
    fn the_last_use_is_written_once_a_day() {
        let mut harness = sign_in_bench();
        let owner = Owner::Customer(signed_in(&mut harness, 1).0);
        let id = added(&mut harness, owner, 1);
        let mut used = Vec::new();
        for number in 0..4 {
            let now = assertion(&harness, owner, id, number, 0);
            opened(&mut harness, now);
            used.push(passkey(&harness, owner).last_used_at.unwrap());
            harness.pass_millis(DAY / 2);
        }
        assert_eq!(used[0], used[1]);
        assert!(used[1] < used[2] && used[2] == used[3], "{used:?}");
    }

    #[test]
    fn a_passkey_that_is_gone_or_another_person_s_opens_nothing() {
        let mut harness = sign_in_bench();
        let ada = Owner::Customer(signed_in(&mut harness, 1).0);
        let eve = Owner::Customer(signed_in(&mut harness, 2).0);
        let id = added(&mut harness, ada, 1);
        let staff = Owner::Staff(joined(&mut harness, 1, "support").0);
        let of_staff = added(&mut harness, staff, 2);
        let foreign = assertion(&harness, eve, id, 1, 0);
        refused(&mut harness, foreign);
        let foreign = assertion(&harness, staff, of_staff, 2, 0);
        refused(&mut harness, foreign);
        let own = assertion(&harness, ada, id, 3, 0);
        harness.ok(RemovePasskey { owner: ada, id });
        refused(&mut harness, own);
    }
}
