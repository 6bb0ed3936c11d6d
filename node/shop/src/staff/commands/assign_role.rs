use serde::{Deserialize, Serialize};

use crate::command::Execute;
use crate::ctx::Ctx;
use crate::ids::StaffId;
use crate::rejection::Halt;
use crate::staff::commands::invite_member::check_grant;
use crate::staff::member::{changeable, keep_an_owner};
use crate::staff::{Event, Members};
use crate::user::Scopes;

/// Gives a member another role. It counts from the next request on.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AssignRole {
    /// What the sender may do. Neither role may allow more.
    pub by: Scopes,
    pub id: StaffId,
    pub role: String,
}

impl Execute for AssignRole {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        let mut member = changeable(&*ctx.tx, self.id, self.by)?;
        if member.role == self.role {
            return Ok(crate::Outcome::Done);
        }
        check_grant(&*ctx.tx, self.by, &self.role)?;
        keep_an_owner(&*ctx.tx, self.id, &member)?;
        member.role.clone_from(&self.role);
        ctx.tx.put::<Members>(&self.id, &member)?;
        ctx.emit(crate::Event::Staff(Event::RoleAssigned { member: self.id, role: self.role.clone() }));
        Ok(crate::Outcome::Done)
    }
}

#[cfg(test)]
mod tests {
    use super::AssignRole;
    use crate::staff::commands::fixtures::{harness, joined, manager};
    use crate::staff::session;
    use crate::user::{Scope, Scopes};

    #[test]
    fn a_role_counts_at_once_and_an_owner_stays() {
        let mut harness = harness();
        let (ada, _) = joined(&mut harness, 1, "owner");
        let (eve, of_eve) = joined(&mut harness, 2, "warehouse");
        let assign = |by, id, role: &str| AssignRole { by, id, role: role.into() };
        let rights = |harness: &crate::testing::Harness| {
            session(&harness.view(), of_eve, harness.now()).unwrap().unwrap().1
        };
        assert!(!rights(&harness).allows(Scope::PaymentsWrite));
        harness.ok(assign(manager(), eve, "support"));
        assert!(rights(&harness).allows(Scope::PaymentsWrite));

        assert_eq!(harness.refused(assign(manager(), eve, "owner")).code.as_str(), "forbidden");
        assert_eq!(harness.refused(assign(manager(), ada, "support")).code.as_str(), "forbidden");
        assert_eq!(harness.refused(assign(Scopes::EVERY, ada, "support")).code.as_str(), "last_owner");
        harness.ok(assign(Scopes::EVERY, eve, "owner"));
        harness.ok(assign(Scopes::EVERY, ada, "support"));
    }
}
