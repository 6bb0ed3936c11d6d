use serde::{Deserialize, Serialize};
use storage::{Read, Span};

use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::rejection::{Halt, Rejection};
use crate::staff::role::built_in;
use crate::staff::{Event, MAX_ROLES, Role, Roles};
use crate::user::Scopes;

/// Makes a role of the shop's own, or changes what it allows. A change counts for its members from the next request on.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PutRole {
    /// What the sender may do. The role may allow no more, neither before nor after.
    pub by: Scopes,
    pub name: String,
    pub scopes: Scopes,
}

impl Execute for PutRole {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        if built_in(&self.name).is_some() {
            let detail = format!("the role {} is built in: choose another name", self.name);
            return Err(Rejection::new(Code::Conflict, detail).into());
        }
        let before = ctx.tx.get::<Roles>(&self.name)?;
        let allowed = before.as_ref().map(|role| role.scopes).unwrap_or_default();
        if !self.by.covers(allowed) || !self.by.covers(self.scopes) {
            return Err(Rejection::at(
                Code::Forbidden,
                "/scopes",
                "you cannot grant scopes that you do not have",
            )
            .into());
        }
        if before.as_ref().is_some_and(|role| role.scopes == self.scopes) {
            return Ok(crate::Outcome::Done);
        }
        if before.is_none() && ctx.tx.scan::<Roles>(Span::all()).take(MAX_ROLES).count() >= MAX_ROLES {
            let detail = format!("the limit of {MAX_ROLES} roles has been reached: delete one first");
            return Err(Rejection::new(Code::LimitReached, detail).into());
        }
        ctx.tx.put::<Roles>(&self.name, &Role { scopes: self.scopes, updated_at: ctx.now })?;
        ctx.emit(crate::Event::Staff(Event::RoleUpdated { role: self.name.clone() }));
        Ok(crate::Outcome::Done)
    }
}

#[cfg(test)]
mod tests {
    use super::PutRole;
    use crate::staff::commands::fixtures::{harness, joined, manager};
    use crate::staff::{MAX_ROLES, session};
    use crate::user::{Scope, Scopes};

    #[test]
    fn a_role_of_the_shop_s_own_counts_for_its_members_at_once() {
        let mut harness = harness();
        let put = |by, name: &str, scope| PutRole { by, name: name.into(), scopes: Scopes::of(&[scope]) };
        harness.ok(put(Scopes::EVERY, "buyer", Scope::CatalogWrite));
        let (_, open) = joined(&mut harness, 1, "buyer");
        harness.ok(put(manager(), "buyer", Scope::StockWrite));
        let now = session(&harness.view(), open, harness.now()).unwrap().unwrap().1;
        assert_eq!(now, Scopes::of(&[Scope::StockWrite]));

        harness.ok(put(Scopes::EVERY, "admin", Scope::ClusterWrite));
        assert_eq!(harness.refused(put(manager(), "admin", Scope::StockRead)).code.as_str(), "forbidden");
        assert_eq!(harness.refused(put(manager(), "buyer", Scope::ClusterWrite)).code.as_str(), "forbidden");
        assert_eq!(harness.refused(put(Scopes::EVERY, "owner", Scope::StockRead)).code.as_str(), "conflict");
        for number in 2..MAX_ROLES {
            harness.ok(put(Scopes::EVERY, &format!("role-{number}"), Scope::StockRead));
        }
        assert_eq!(
            harness.refused(put(Scopes::EVERY, "more", Scope::StockRead)).code.as_str(),
            "limit_reached"
        );
    }
}
