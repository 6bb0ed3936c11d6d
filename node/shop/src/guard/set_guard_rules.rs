use serde::{Deserialize, Serialize};

use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::guard::{Guard, GuardRule, GuardTable, guard};
use crate::rejection::{Halt, Rejection};

/// Replaces all rules of the guard.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetGuardRules {
    /// The revision that the new rules were compared with. Rejected with `precondition_failed` if it is not
    /// the current one.
    pub if_revision: u64,
    pub rules: Vec<GuardRule>,
}

impl Execute for SetGuardRules {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        let before = guard(&*ctx.tx)?;
        if self.if_revision != before.revision {
            let detail = format!("the rules are at revision {}", before.revision);
            return Err(Rejection::new(Code::PreconditionFailed, detail).into());
        }
        let rules = self.rules.clone();
        let revision = before.revision + 1;
        let after = Guard { rules, updated_at: ctx.now, revision, ..before };
        ctx.tx.put::<GuardTable>(&(), &after)?;
        Ok(crate::Outcome::Done)
    }
}

#[cfg(test)]
mod tests {
    use super::SetGuardRules;
    use crate::codes::Code;
    use crate::guard::guard;
    use crate::testing::Harness;

    #[test]
    fn rules_replace_those_that_they_were_compared_with() {
        let mut harness = Harness::new();
        harness.active_version = 8;
        let set = |if_revision| SetGuardRules { if_revision, rules: Vec::new() };
        harness.ok(set(0));
        assert_eq!(harness.refused(set(0)).code, Code::PreconditionFailed);
        harness.ok(set(1));
        assert_eq!(guard(&harness.view()).unwrap().revision, 2);
    }
}
