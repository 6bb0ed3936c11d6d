//! The emails that were sent after the point to which the shop was restored. The restored shop does not send them again.

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes, Txn};

use super::{Kind, Notification};
use crate::ids::OrderId;
use crate::table;
use crate::time::Timestamp;

/// An email that is queued later than this after the restore is about a new fact, even if its kind is the same.
const SAME_FACT_MILLIS: u64 = 24 * 60 * 60 * 1_000;

table!(
    /// Written by a restore. Each email stands in for one that the restored shop would send.
    SentBeforeRestore: OrderId => SentEmails,
    audit: None, secrets: None, files: None, personal: None;
);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SentEmails {
    pub kinds: Vec<Kind>,
    pub restored_at: Timestamp,
}

storage::versioned!(SentEmails, 1);

/// Returns whether the recipient has this email already.
pub fn was_sent_before_restore(read: &dyn ReadBytes, email: &Notification) -> Result<bool, Fault> {
    let is_same = |sent: SentEmails| {
        sent.kinds.contains(&email.kind) && email.created_at.since(sent.restored_at) < SAME_FACT_MILLIS
    };
    Ok(read.get::<SentBeforeRestore>(&email.order)?.is_some_and(is_same))
}

/// Forgets an email once it counts as sent in this shop too, so that staff can send it again.
pub(super) fn forget(tx: &mut Txn<'_>, email: &Notification) -> Result<(), Fault> {
    let Some(mut sent) = tx.get::<SentBeforeRestore>(&email.order)? else { return Ok(()) };
    sent.kinds.retain(|kind| *kind != email.kind);
    match sent.kinds.is_empty() {
        true => tx.delete::<SentBeforeRestore>(&email.order).map(drop),
        false => tx.put::<SentBeforeRestore>(&email.order, &sent),
    }
}
