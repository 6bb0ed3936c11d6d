use serde::{Deserialize, Serialize};
use storage::Read;

use crate::command::Execute;
use crate::ctx::Ctx;
use crate::ids::{StaffId, StaffSessionId};
use crate::rejection::Halt;
use crate::staff::SessionsByMember;
use crate::staff::session::{end_session, sign_out};

/// Ends sessions of a member. Ending a session again changes nothing.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EndSessions {
    pub member: StaffId,
    pub which: WhichSessions,
}

/// Which sessions of a member. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum WhichSessions {
    One(StaffSessionId),
    /// All sessions, except the one that is named, and all apps, such as `shopctl login`.
    AllBut(Option<StaffSessionId>),
}

impl Execute for EndSessions {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        match self.which {
            WhichSessions::One(id) => {
                if ctx.tx.contains::<SessionsByMember>(&(self.member, id))? {
                    end_session(ctx.tx, self.member, id)?;
                }
            }
            WhichSessions::AllBut(kept) => sign_out(ctx.tx, self.member, kept, ctx.now)?,
        }
        Ok(crate::Outcome::Done)
    }
}

#[cfg(test)]
mod tests {
    use super::{EndSessions, WhichSessions};
    use crate::oauth::commands::fixtures::{code, create_app, web_app};
    use crate::oauth::{Person, grants_of};
    use crate::staff::commands::fixtures::{harness, joined, session_of, sign_in};
    use crate::staff::sessions_of;

    #[test]
    fn a_member_ends_one_session_or_the_others_and_never_another_s() {
        let mut harness = harness();
        let (ada, first) = joined(&mut harness, 1, "owner");
        let (eve, of_eve) = joined(&mut harness, 2, "support");
        let next = sign_in(&harness, ada, 5);
        let outcome = harness.ok(next);
        let second = session_of(outcome);
        let open = |harness: &crate::testing::Harness, member| {
            sessions_of(&harness.view(), member).unwrap().into_iter().map(|(id, _)| id).collect::<Vec<_>>()
        };
        let app = create_app(&mut harness, web_app());
        let person = Person::Staff(ada);
        let code = code(&harness, 1, app, person);
        harness.ok(code);
        harness.ok(EndSessions { member: eve, which: WhichSessions::One(first) });
        assert_eq!(grants_of(&harness.view(), person, harness.now()).unwrap().len(), 1);
        assert_eq!(open(&harness, ada), [first, second]);
        harness.ok(EndSessions { member: ada, which: WhichSessions::AllBut(Some(second)) });
        assert_eq!(grants_of(&harness.view(), person, harness.now()).unwrap(), []);
        assert_eq!((open(&harness, ada), open(&harness, eve)), (vec![second], vec![of_eve]));
        harness.ok(EndSessions { member: ada, which: WhichSessions::AllBut(None) });
        assert_eq!(open(&harness, ada), []);
    }
}
