use serde::{Deserialize, Serialize};

use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::ids::{StaffId, StaffSessionId};
use crate::private::Private;
use crate::rejection::{Halt, Rejection};
use crate::staff::session::{open_session, replace};
use crate::staff::{Credentials, Members, Outcome, State, member};

/// Opens a session for a member whose password the node has compared. The command decides whether the second factor is used.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SignIn {
    pub member: StaffId,
    /// [`Credentials::set_at_index`] of the credentials that the node compared.
    pub compared_with: u64,
    pub factor: SecondFactor,
    /// The session that this one replaces, because the member proves again who they are.
    pub replaces: Option<StaffSessionId>,
    pub user_agent: Private<String>,
}

/// What a member has proven besides the password. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum SecondFactor {
    /// The code of the authenticator app for this time step.
    Totp { step: u64 },
    /// The tag of a recovery code.
    Recovery { tag: [u8; 32] },
}

impl Execute for SignIn {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        let found = member(&*ctx.tx, self.member)?.filter(|member| member.state() == State::Active);
        let Some(mut member) = found else { return Err(refused("the staff member cannot sign in")) };
        match &mut member.credentials {
            Some(credentials) if credentials.set_at_index == self.compared_with => {
                use_up(credentials, self.factor)?
            }
            _ => return Err(refused("the password has changed")),
        }
        ctx.tx.put::<Members>(&self.member, &member)?;
        replace(ctx.tx, self.member, self.replaces)?;
        let session = open_session(ctx, self.member, self.user_agent.clone())?;
        Ok(Outcome::SignedIn { member: self.member, session }.into())
    }
}

/// Accepts a code if it was not used before, and remembers it as used.
fn use_up(credentials: &mut Credentials, factor: SecondFactor) -> Result<(), Halt> {
    match factor {
        SecondFactor::Totp { step } if step > credentials.last_step => credentials.last_step = step,
        SecondFactor::Totp { .. } => return Err(refused("the code was already used: wait for the next one")),
        SecondFactor::Recovery { tag } => {
            let left = credentials.recovery_codes.len();
            credentials.recovery_codes.retain(|known| *known != tag);
            if credentials.recovery_codes.len() == left {
                return Err(refused("the recovery code is invalid or was already used"));
            }
        }
    }
    Ok(())
}

fn refused(detail: &str) -> Halt {
    Rejection::at(Code::SignInFailed, "/code", detail).into()
}

#[cfg(test)]
mod tests {
    use storage::{Read, Span};

    use super::{SecondFactor, SignIn};
    use crate::staff::commands::fixtures::{harness, joined, session_of, sign_in};
    use crate::staff::{MAX_SESSIONS, SESSION_MILLIS, Sessions, member, session, sessions_of};

    #[test]
    fn no_code_is_good_twice() {
        let mut harness = harness();
        let (id, _) = joined(&mut harness, 1, "owner");
        let by = |factor| SignIn { factor, ..sign_in(&harness, id, 0) };
        let used = by(SecondFactor::Totp { step: 1 });
        let next = sign_in(&harness, id, 5);
        let earlier = sign_in(&harness, id, 4);
        let recovery = by(SecondFactor::Recovery { tag: [3; 32] });
        let unknown = by(SecondFactor::Recovery { tag: [99; 32] });
        assert_eq!(
            harness.refused(used).code.as_str(),
            "sign_in_failed",
            "the invitation was accepted with it"
        );
        harness.ok(next.clone());
        for again in [next, earlier, unknown] {
            assert_eq!(harness.refused(again).errors[0].pointer, "/code");
        }
        harness.ok(recovery.clone());
        harness.refused(recovery);
        assert_eq!(
            member(&harness.view(), id).unwrap().unwrap().credentials.unwrap().recovery_codes.len(),
            9
        );
    }

    #[test]
    fn to_prove_it_again_replaces_the_session() {
        let mut harness = harness();
        let (id, first) = joined(&mut harness, 1, "owner");
        let (_, of_other) = joined(&mut harness, 2, "owner");
        let again = SignIn { replaces: Some(first), ..sign_in(&harness, id, 5) };
        let outcome = harness.ok(again);
        let second = session_of(outcome);
        let open = |harness: &crate::testing::Harness, id| {
            session(&harness.view(), id, harness.now()).unwrap().is_some()
        };
        assert!(!open(&harness, first) && open(&harness, second));
        let foreign = SignIn { replaces: Some(of_other), ..sign_in(&harness, id, 6) };
        harness.ok(foreign);
        assert!(open(&harness, of_other), "a member ends no other member's session");
    }

    #[test]
    fn sessions_are_bounded_and_come_to_an_end() {
        let mut harness = harness();
        let (id, first) = joined(&mut harness, 1, "owner");
        for step in 0..MAX_SESSIONS as u64 {
            let next = sign_in(&harness, id, 10 + step);
            harness.ok(next);
        }
        assert_eq!(sessions_of(&harness.view(), id).unwrap().len(), MAX_SESSIONS);
        assert_eq!(session(&harness.view(), first, harness.now()).unwrap(), None, "the oldest has ended");
        harness.pass_millis(SESSION_MILLIS);
        for step in 0..MAX_SESSIONS as u64 {
            let next = sign_in(&harness, id, 100 + step);
            let outcome = harness.ok(next);
            let newest = session_of(outcome);
            assert!(session(&harness.view(), newest, harness.now()).unwrap().is_some());
        }
        assert_eq!(harness.view().scan::<Sessions>(Span::all()).count(), MAX_SESSIONS);
    }
}
