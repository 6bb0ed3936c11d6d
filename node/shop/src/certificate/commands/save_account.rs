use serde::{Deserialize, Serialize};

use crate::certificate::{Account, Accounts};
use crate::command::Execute;
use crate::lease::Fence;
use crate::{Ctx, Halt, Outcome};

/// Stores the account at the authority in the place of the one before.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SaveAccount {
    pub fence: Fence,
    pub account: Account,
}

impl Execute for SaveAccount {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        self.fence.check(ctx.tx)?;
        ctx.tx.put::<Accounts>(&(), &self.account)?;
        Ok(Outcome::Done)
    }
}

#[cfg(test)]
mod tests {
    use super::SaveAccount;
    use crate::certificate::commands::fixtures::{fence, harness};
    use crate::certificate::{Account, queries};

    #[test]
    fn an_account_is_good_at_its_own_authority_only() {
        let mut harness = harness();
        let account = Account { directory: "https://a.example/dir".into(), sealed: vec![1] };
        harness.ok(SaveAccount { fence: fence(), account: account.clone() });
        let found = |directory| queries::account(&harness.view(), directory).unwrap();
        assert_eq!(found("https://a.example/dir"), Some(account));
        assert_eq!(found("https://b.example/dir"), None);
    }
}
