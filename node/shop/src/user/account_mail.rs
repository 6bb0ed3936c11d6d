//! Emails about accounts: sign-in codes, and notices to the owner. The node seals each email with the nodes'
//! seal key, so neither the log nor the state shows an address or a code. The notification worker opens and
//! sends it. [`ReportAccountMails`](crate::user::ReportAccountMails) then removes it.

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes, Span};

use crate::ids::AccountMailId;
use crate::table;
use crate::time::Timestamp;

table!(
    /// Emails about accounts that are still to be sent. An email with a sign-in code has the id of the code.
    AccountMails: AccountMailId => AccountMail,
    audit: None, secrets: Delete, files: None, personal: OfAddress;
);

/// An email, sealed with the nodes' seal key.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AccountMail {
    pub sealed: Vec<u8>,
    /// From then on the email would be of no use.
    pub expires_at: Timestamp,
}

storage::versioned!(AccountMail, 1);

/// Returns the emails that are still to be sent, oldest first.
pub fn account_mails(read: &dyn ReadBytes, limit: usize) -> Result<Vec<(AccountMailId, AccountMail)>, Fault> {
    read.scan::<AccountMails>(Span::all()).take(limit).collect()
}
