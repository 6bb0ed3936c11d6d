use serde::{Deserialize, Serialize};

use crate::cluster::{ConfigChanges, SharedConfig, SharedConfigTable, shared_config};
use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::rejection::{Halt, Rejection};

/// The record must fit into the response to a machine that joins.
const MAX_BYTES: usize = 32 * 1024;

/// Sets and removes keys of the cluster's configuration.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChangeSharedConfig {
    /// The revision against which the nodes have checked the changes.
    pub if_revision: Option<u64>,
    pub changes: ConfigChanges,
}

impl ChangeSharedConfig {
    /// Returns what the command would store.
    pub fn result(&self, before: &SharedConfig) -> Result<SharedConfig, Rejection> {
        if self.if_revision.is_some_and(|revision| revision != before.revision) {
            let detail = "another request has just changed the configuration: check it, and retry";
            return Err(Rejection::new(Code::Conflict, detail));
        }
        let after = before.with(&self.changes);
        if !storage::encode(&after).is_ok_and(|bytes| bytes.len() <= MAX_BYTES) {
            let detail = format!("the cluster's configuration would exceed {} KiB", MAX_BYTES / 1024);
            return Err(Rejection::new(Code::InvalidValue, detail));
        }
        Ok(after)
    }
}

impl Execute for ChangeSharedConfig {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        let before = shared_config(&*ctx.tx)?;
        let after = self.result(&before)?;
        if after != before {
            ctx.tx.put::<SharedConfigTable>(&(), &after)?;
        }
        Ok(crate::Outcome::Done)
    }
}
