use serde::{Deserialize, Serialize};

use crate::command::Execute;
use crate::ctx::Ctx;
use crate::ids::StaffId;
use crate::passkey::{Owner, remove_all};
use crate::rejection::Halt;
use crate::staff::member::{changeable, keep_an_owner, withdraw_invitation};
use crate::staff::outside_account::unlink_all;
use crate::staff::session::sign_out;
use crate::staff::{Event, Members, MembersByEmail};
use crate::user::Scopes;

/// Removes a member with all personal data. Records of what the member did keep the id.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RemoveMember {
    /// What the sender may do.
    pub by: Scopes,
    pub id: StaffId,
}

impl Execute for RemoveMember {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        let mut member = changeable(&*ctx.tx, self.id, self.by)?;
        keep_an_owner(&*ctx.tx, self.id, &member)?;
        withdraw_invitation(ctx.tx, &mut member)?;
        sign_out(ctx.tx, self.id, None, ctx.now)?;
        remove_all(ctx.tx, Owner::Staff(self.id))?;
        unlink_all(ctx.tx, self.id)?;
        ctx.tx.delete::<MembersByEmail>(&member.personal.reveal().email)?;
        ctx.tx.delete::<Members>(&self.id)?;
        ctx.emit(crate::Event::Staff(Event::MemberRemoved { member: self.id }));
        Ok(crate::Outcome::Done)
    }
}

#[cfg(test)]
mod tests {
    use super::RemoveMember;
    use crate::staff::commands::fixtures::{accept, harness, invited, joined};
    use crate::staff::{by_email, session};
    use crate::user::Scopes;

    #[test]
    fn nothing_of_a_member_is_left_and_the_last_owner_stays() {
        let mut harness = harness();
        let (ada, _) = joined(&mut harness, 1, "owner");
        let (eve, of_eve) = joined(&mut harness, 2, "support");
        let mistyped = invited(&mut harness, 3, "owner");
        let remove = |id| RemoveMember { by: Scopes::EVERY, id };
        harness.ok(remove(mistyped));
        assert_eq!(harness.refused(accept(3)).code.as_str(), "invitation_invalid");
        harness.ok(remove(eve));
        assert_eq!(session(&harness.view(), of_eve, harness.now()).unwrap(), None);
        assert_eq!(by_email(&harness.view(), "2@example.com").unwrap(), None);
        assert_eq!(harness.refused(remove(eve)).code.as_str(), "not_found");
        assert_eq!(harness.refused(remove(ada)).code.as_str(), "last_owner");
    }
}
