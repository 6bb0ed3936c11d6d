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
    use crate::testing::Bench;
    use crate::user::commands::fixtures::{sign_in_bench, signed_in};
    use crate::user::{self, EndSessions, WhichSessions, sessions_of};

    const DAY: u64 = 24 * 60 * 60 * 1_000;

    fn command(assertion: Assertion) -> SignInWithPasskey {
        SignInWithPasskey { assertion, user_agent: Private("Browser".into()) }
    }

    fn opened(bench: &mut Bench, assertion: Assertion) -> SessionId {
        match bench.ok(command(assertion)) {
            crate::Outcome::User(user::Outcome::SignedIn { session, .. }) => session,
            other => panic!("{other:?}"),
        }
    }

    fn refused(bench: &mut Bench, assertion: Assertion) {
        assert_eq!(bench.refused(command(assertion)).code.as_str(), "passkey_refused");
    }

    fn passkey(bench: &Bench, owner: Owner) -> Passkey {
        passkeys_of(&bench.view(), owner).unwrap().remove(0).1
    }

    #[test]
    fn an_assertion_opens_one_session_however_often_it_comes() {
        let mut bench = sign_in_bench();
        let (ada, by_code) = signed_in(&mut bench, 1);
        let owner = Owner::Customer(ada);
        let id = added(&mut bench, owner, 1);
        let first = assertion(&bench, owner, id, 1, 0);
        let session = opened(&mut bench, first.clone());
        assert_eq!(opened(&mut bench, first.clone()), session);
        assert_eq!(sessions_of(&bench.view(), ada).unwrap().len(), 2);
        let second = assertion(&bench, owner, id, 2, 0);
        assert!(![session, by_code].contains(&opened(&mut bench, second)));

        bench.ok(EndSessions { customer: ada, which: WhichSessions::One(session) });
        refused(&mut bench, first);
    }

    #[test]
    fn a_challenge_expires_and_its_mark_goes() {
        let mut bench = sign_in_bench();
        let owner = Owner::Customer(signed_in(&mut bench, 1).0);
        let id = added(&mut bench, owner, 1);
        for number in 0..20 {
            let now = assertion(&bench, owner, id, number, 0);
            opened(&mut bench, now);
        }
        let late = assertion(&bench, owner, id, 90, 0);
        let early = assertion(&bench, owner, id, 91, 0);
        bench.pass_millis(CHALLENGE_MILLIS - 1);
        opened(&mut bench, early);
        refused(&mut bench, late);
        for number in 100..110 {
            let now = assertion(&bench, owner, id, number, 0);
            opened(&mut bench, now);
        }
        assert_eq!(bench.view().scan::<UsedAssertions>(Span::all()).count(), 10);
    }

    #[test]
    fn a_counter_that_does_not_grow_opens_nothing_and_tells_the_owner() {
        let mut bench = sign_in_bench();
        let owner = Owner::Customer(signed_in(&mut bench, 1).0);
        let id = added(&mut bench, owner, 1);
        let with = |bench: &Bench, number: u8, counter| assertion(bench, owner, id, number, counter);
        let good = with(&bench, 1, 7);
        opened(&mut bench, good);
        for (number, counter) in [(2, 7), (3, 6), (4, 0)] {
            let copied = with(&bench, number, counter);
            assert_eq!(bench.ok(command(copied)), Outcome::CounterWentBack.into());
            assert_eq!(bench.event_kinds().last().unwrap(), "shopnode.passkey.refused.v1");
        }
        assert_eq!(passkey(&bench, owner).counter, 7);
        let good = with(&bench, 5, 8);
        opened(&mut bench, good);
    }

    #[test]
    fn the_last_use_is_written_once_a_day() {
        let mut bench = sign_in_bench();
        let owner = Owner::Customer(signed_in(&mut bench, 1).0);
        let id = added(&mut bench, owner, 1);
        let mut used = Vec::new();
        for number in 0..4 {
            let now = assertion(&bench, owner, id, number, 0);
            opened(&mut bench, now);
            used.push(passkey(&bench, owner).last_used_at.unwrap());
            bench.pass_millis(DAY / 2);
        }
        assert_eq!(used[0], used[1]);
        assert!(used[1] < used[2] && used[2] == used[3], "{used:?}");
    }

    #[test]
    fn a_passkey_that_is_gone_or_another_person_s_opens_nothing() {
        let mut bench = sign_in_bench();
        let ada = Owner::Customer(signed_in(&mut bench, 1).0);
        let eve = Owner::Customer(signed_in(&mut bench, 2).0);
        let id = added(&mut bench, ada, 1);
        let staff = Owner::Staff(joined(&mut bench, 1, "support").0);
        let of_staff = added(&mut bench, staff, 2);
        let foreign = assertion(&bench, eve, id, 1, 0);
        refused(&mut bench, foreign);
        let foreign = assertion(&bench, staff, of_staff, 2, 0);
        refused(&mut bench, foreign);
        let own = assertion(&bench, ada, id, 3, 0);
        bench.ok(RemovePasskey { owner: ada, id });
        refused(&mut bench, own);
    }
}
