//! What a rewind of the shop's time does to the sign-in of staff.

use storage::{Fault, Read, Span, Txn};

use super::session::end_session;
use super::{MAX_MEMBERS, Members, sessions_of};
use crate::time::Timestamp;

/// The length of an authenticator app's time step (RFC 6238).
const TOTP_STEP_MILLIS: u64 = 30_000;

/// Ends the sessions that began after `now`, which would count as fresh sign-ins until their date. A member whose last
/// code was for a later time can use the app again.
pub(crate) fn rewind(tx: &mut Txn<'_>, now: Timestamp) -> Result<(), Fault> {
    // A code of the next step is accepted too, so it may be used already.
    let last_step = now.millis() / TOTP_STEP_MILLIS + 1;
    let members = tx.scan::<Members>(Span::all()).take(MAX_MEMBERS).collect::<Result<Vec<_>, _>>()?;
    for (id, mut member) in members {
        for (session, _) in sessions_of(&*tx, id)? {
            if session.created_at() > now {
                end_session(tx, id, session)?;
            }
        }
        if let Some(credentials) = &mut member.credentials
            && credentials.last_step > last_step
        {
            credentials.last_step = last_step;
            tx.put::<Members>(&id, &member)?;
        }
    }
    Ok(())
}
