use serde::{Deserialize, Serialize};

use crate::command::Execute;
use crate::ctx::Ctx;
use crate::ids::StaffId;
use crate::rejection::Halt;
use crate::staff::member::{changeable, keep_an_owner};
use crate::staff::session::sign_out;
use crate::staff::{Event, Members};
use crate::user::Scopes;

/// Disables a member, which ends all sessions, or enables one again.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetStanding {
    /// What the sender may do.
    pub by: Scopes,
    pub id: StaffId,
    pub is_disabled: bool,
}

impl Execute for SetStanding {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        let mut member = changeable(&*ctx.tx, self.id, self.by)?;
        if member.disabled_at.is_some() == self.is_disabled {
            return Ok(crate::Outcome::Done);
        }
        let event = if self.is_disabled {
            keep_an_owner(&*ctx.tx, self.id, &member)?;
            sign_out(ctx.tx, self.id, None, ctx.now)?;
            Event::MemberDisabled { member: self.id }
        } else {
            Event::MemberEnabled { member: self.id }
        };
        member.disabled_at = self.is_disabled.then_some(ctx.now);
        ctx.tx.put::<Members>(&self.id, &member)?;
        ctx.emit(crate::Event::Staff(event));
        Ok(crate::Outcome::Done)
    }
}

#[cfg(test)]
mod tests {
    use super::SetStanding;
    use crate::staff::commands::fixtures::{harness, invited, joined, manager, sign_in};
    use crate::staff::session;
    use crate::user::Scopes;

    #[test]
    fn a_disabled_member_has_no_session_and_opens_none() {
        let mut harness = harness();
        let (ada, _) = joined(&mut harness, 1, "owner");
        let (eve, of_eve) = joined(&mut harness, 2, "owner");
        let set = |id, is_disabled| SetStanding { by: Scopes::EVERY, id, is_disabled };
        let again = sign_in(&harness, eve, 5);
        assert_eq!(
            harness.refused(SetStanding { by: manager(), ..set(eve, true) }).code.as_str(),
            "forbidden"
        );
        harness.ok(set(eve, true));
        assert_eq!(session(&harness.view(), of_eve, harness.now()).unwrap(), None);
        assert_eq!(harness.refused(again.clone()).code.as_str(), "sign_in_failed");
        assert_eq!(harness.refused(set(ada, true)).code.as_str(), "last_owner");
        invited(&mut harness, 3, "owner");
        assert_eq!(
            harness.refused(set(ada, true)).code.as_str(),
            "last_owner",
            "an invited owner has not joined yet"
        );
        harness.ok(set(eve, false));
        assert_eq!(session(&harness.view(), of_eve, harness.now()).unwrap(), None, "old sessions stay ended");
        harness.ok(again);
    }
}
