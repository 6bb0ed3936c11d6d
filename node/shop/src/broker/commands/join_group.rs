use serde::{Deserialize, Serialize};
use storage::{Read, Span};

use crate::broker::{Group, Groups, MAX_GROUPS, MAX_MEMBERS, Outcome};
use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::rejection::{Halt, Rejection};

/// Makes a consumer a member of a group, and creates the group if it does not exist. The group always gets a
/// new epoch, even if the consumer was a member: its commits from before a restart are then rejected.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct JoinGroup {
    pub group: String,
    pub member: String,
}

impl Execute for JoinGroup {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        let mut group = match ctx.tx.get::<Groups>(&self.group)? {
            Some(group) => group,
            None => self.make(ctx)?,
        };
        if let Err(at) = group.members.binary_search(&self.member) {
            if group.members.len() >= MAX_MEMBERS {
                let detail = format!("group {} has reached the limit of {MAX_MEMBERS} members", self.group);
                return Err(Rejection::new(Code::LimitReached, detail).into());
            }
            group.members.insert(at, self.member.clone());
        }
        group.epoch += 1;
        group.updated_at = ctx.now;
        ctx.tx.put::<Groups>(&self.group, &group)?;
        Ok(Outcome::Membership { epoch: group.epoch }.into())
    }
}

impl JoinGroup {
    fn make(&self, ctx: &mut Ctx<'_, '_>) -> Result<Group, Halt> {
        if ctx.tx.scan::<Groups>(Span::all()).take(MAX_GROUPS).count() >= MAX_GROUPS {
            return Err(Rejection::new(
                Code::LimitReached,
                format!("the limit of {MAX_GROUPS} consumer groups has been reached"),
            )
            .into());
        }
        Ok(Group { epoch: 0, members: Vec::new(), created_at: ctx.now, updated_at: ctx.now })
    }
}

#[cfg(test)]
mod tests {
    use super::JoinGroup;
    use crate::broker::{LeaveGroup, Outcome, queries};
    use crate::testing::Harness;

    #[test]
    fn every_change_is_a_new_epoch() {
        let mut harness = Harness::new();
        let join = |member: &str| JoinGroup { group: "g".into(), member: member.into() };
        let epoch = |epoch| crate::Outcome::Broker(Outcome::Membership { epoch });
        assert_eq!(harness.ok(join("b")), epoch(1));
        assert_eq!(harness.ok(join("a")), epoch(2));
        assert_eq!(harness.ok(join("a")), epoch(3));
        assert_eq!(harness.ok(LeaveGroup { group: "g".into(), member: "b".into() }), epoch(4));
        let before = harness.store.digest();
        assert_eq!(harness.ok(LeaveGroup { group: "g".into(), member: "b".into() }), epoch(4));
        assert_eq!(before, harness.store.digest());
        assert_eq!(queries::group(&harness.view(), "g").unwrap().unwrap().members, ["a"]);
    }
}
