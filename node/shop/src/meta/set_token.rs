use serde::{Deserialize, Serialize};

use super::{MetaAccount, MetaAccountTable, account};
use crate::command::Execute;
use crate::{Ctx, Halt, Outcome};

/// Replaces or removes the access token.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetMetaToken {
    pub sealed_token: Option<Vec<u8>>,
}

impl Execute for SetMetaToken {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let before = account(&*ctx.tx)?;
        if before.sealed_token != self.sealed_token {
            let sealed_token = self.sealed_token.clone();
            let revision = before.revision + 1;
            ctx.tx.put::<MetaAccountTable>(
                &(),
                &MetaAccount { sealed_token, revision, ..MetaAccount::default() },
            )?;
        }
        Ok(Outcome::Done)
    }
}
