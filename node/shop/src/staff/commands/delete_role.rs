use serde::{Deserialize, Serialize};
use storage::{Read, Span};

use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::rejection::{Halt, Rejection};
use crate::staff::role::built_in;
use crate::staff::{Event, MAX_MEMBERS, Members, Roles};
use crate::user::Scopes;

/// Deletes a role of the shop's own that no member has.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeleteRole {
    /// What the sender may do.
    pub by: Scopes,
    pub name: String,
}

impl Execute for DeleteRole {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        let refuse =
            |code, detail: &str| Halt::from(Rejection::new(code, format!("the role {} {detail}", self.name)));
        if built_in(&self.name).is_some() {
            return Err(refuse(Code::Conflict, "is built in"));
        }
        let Some(role) = ctx.tx.get::<Roles>(&self.name)? else {
            return Err(refuse(Code::NotFound, "does not exist"));
        };
        if !self.by.covers(role.scopes) {
            return Err(refuse(Code::Forbidden, "has scopes that you do not have"));
        }
        for record in ctx.tx.scan::<Members>(Span::all()).take(MAX_MEMBERS) {
            if record?.1.role == self.name {
                return Err(refuse(Code::Conflict, "is in use: assign another role to its members first"));
            }
        }
        ctx.tx.delete::<Roles>(&self.name)?;
        ctx.emit(crate::Event::Staff(Event::RoleDeleted { role: self.name.clone() }));
        Ok(crate::Outcome::Done)
    }
}

#[cfg(test)]
mod tests {
    use super::DeleteRole;
    use crate::staff::commands::fixtures::{harness, joined, manager};
    use crate::staff::{AssignRole, PutRole, roles};
    use crate::user::{Scope, Scopes};

    #[test]
    fn a_role_in_use_stays() {
        let mut harness = harness();
        let scopes = Scopes::of(&[Scope::ClusterWrite]);
        harness.ok(PutRole { by: Scopes::EVERY, name: "operator".into(), scopes });
        let (id, _) = joined(&mut harness, 1, "operator");
        let delete = |by, name: &str| DeleteRole { by, name: name.into() };
        assert_eq!(harness.refused(delete(Scopes::EVERY, "operator")).code.as_str(), "conflict");
        assert_eq!(harness.refused(delete(manager(), "operator")).code.as_str(), "forbidden");
        assert_eq!(harness.refused(delete(Scopes::EVERY, "support")).code.as_str(), "conflict");
        harness.ok(AssignRole { by: Scopes::EVERY, id, role: "support".into() });
        harness.ok(delete(Scopes::EVERY, "operator"));
        assert_eq!(harness.refused(delete(Scopes::EVERY, "operator")).code.as_str(), "not_found");
        assert_eq!(roles(&harness.view()).unwrap(), []);
    }
}
