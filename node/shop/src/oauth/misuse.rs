//! Emails to people whose refresh token was copied. Apply has no key to seal an email with, so a notice holds
//! only ids. The notification worker reads the address when it sends the email.
//! [`ReportAccountMails`](crate::user::ReportAccountMails) then removes the notice.

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes, Span};

use super::Person;
use crate::ctx::Ctx;
use crate::ids::{AccountMailId, ClientId};
use crate::rejection::Halt;
use crate::table;
use crate::time::Timestamp;

/// How long the email is of use: 7 days.
const USEFUL_MILLIS: u64 = 7 * 24 * 60 * 60 * 1_000;
/// The maximum number of old notices that a command removes when it adds one. A shop without a mail server
/// sends none.
const SWEPT_PER_COMMAND: usize = 4;

table!(
    /// Notices that are still to be sent.
    MisuseNotices: AccountMailId => MisuseNotice,
    audit: None, secrets: None, files: None, personal: None;
);

/// Tells a person that an old refresh token was used again.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MisuseNotice {
    pub person: Person,
    /// The app that the shop has signed out.
    pub client: ClientId,
    /// From then on the email would be of no use.
    pub expires_at: Timestamp,
}

storage::versioned!(MisuseNotice, 1);

/// Returns the notices that are still to be sent, oldest first.
pub fn misuse_notices(
    read: &dyn ReadBytes,
    limit: usize,
) -> Result<Vec<(AccountMailId, MisuseNotice)>, Fault> {
    read.scan::<MisuseNotices>(Span::all()).take(limit).collect()
}

/// Adds a notice, and removes some that are too old.
pub(super) fn tell_owner(ctx: &mut Ctx<'_, '_>, person: Person, client: ClientId) -> Result<(), Halt> {
    for (id, old) in misuse_notices(&*ctx.tx, SWEPT_PER_COMMAND)? {
        if ctx.now >= old.expires_at {
            ctx.tx.delete::<MisuseNotices>(&id)?;
        }
    }
    let notice = MisuseNotice { person, client, expires_at: ctx.now.plus_millis(USEFUL_MILLIS) };
    ctx.tx.insert::<MisuseNotices>(&AccountMailId::fresh(&mut ctx.ids), &notice)?;
    Ok(())
}
