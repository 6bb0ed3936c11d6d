//! Sessions of members. A session's id has the time of the sign-in.

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes, Span, Txn};

use crate::ctx::Ctx;
use crate::ids::{StaffId, StaffSessionId};
use crate::oauth::{Person, end_all_grants};
use crate::private::Private;
use crate::staff::queries::rights;
use crate::table;
use crate::tables::Present;
use crate::time::Timestamp;
use crate::user::Scopes;

/// How long a session lasts: 12 hours.
pub const SESSION_MILLIS: u64 = 12 * 60 * 60 * 1_000;
/// The maximum number of sessions of one member. One more ends the oldest.
pub const MAX_SESSIONS: usize = 20;
/// The maximum number of expired sessions that a sign-in removes. It is more than one, so that their number
/// shrinks.
const SWEPT_PER_COMMAND: usize = 4;

table!(
    /// Sessions that have not ended.
    Sessions: StaffSessionId => Session,
    audit: Redacted(|id| id.to_string(), |session| session.user_agent = Private(String::new())),
    secrets: None, files: None, personal: Exempt("removed with the staff member");

    /// The sessions by member, oldest first.
    SessionsByMember: (StaffId, StaffSessionId) => Present,
    audit: None, secrets: None, files: None, personal: None;
);

/// A member's session on one device.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Session {
    pub member: StaffId,
    pub expires_at: Timestamp,
    /// The device's `User-Agent`. It helps the member to recognise the device.
    pub user_agent: Private<String>,
}

storage::versioned!(Session, 1);

/// Returns the member of a session, and what the member may do now. `None` if the session has ended, or the member cannot sign
/// in any more.
pub fn session(
    read: &dyn ReadBytes,
    id: StaffSessionId,
    now: Timestamp,
) -> Result<Option<(StaffId, Scopes)>, Fault> {
    let Some(session) = read.get::<Sessions>(&id)?.filter(|session| now < session.expires_at) else {
        return Ok(None);
    };
    Ok(rights(read, session.member)?.map(|scopes| (session.member, scopes)))
}

/// Returns the sessions of a member, oldest first: at most [`MAX_SESSIONS`].
pub fn sessions_of(read: &dyn ReadBytes, member: StaffId) -> Result<Vec<(StaffSessionId, Session)>, Fault> {
    let listed = read.scan(Span::<SessionsByMember>::prefix(&member)).take(MAX_SESSIONS + 1);
    let mut sessions = Vec::new();
    for entry in listed {
        let ((_, id), _) = entry?;
        sessions.extend(read.get::<Sessions>(&id)?.map(|session| (id, session)));
    }
    Ok(sessions)
}

/// Opens a session for a member who has proven to be one, in whatever way.
pub(crate) fn open_session(
    ctx: &mut Ctx<'_, '_>,
    member: StaffId,
    user_agent: Private<String>,
) -> Result<StaffSessionId, Fault> {
    sweep(ctx.tx, ctx.now)?;
    let before = sessions_of(&*ctx.tx, member)?;
    let too_many = (before.len() + 1).saturating_sub(MAX_SESSIONS);
    for (oldest, _) in before.iter().take(too_many) {
        end_session(ctx.tx, member, *oldest)?;
    }
    let id = StaffSessionId::fresh(&mut ctx.ids);
    let session = Session { member, expires_at: ctx.now.plus_millis(SESSION_MILLIS), user_agent };
    ctx.tx.insert::<Sessions>(&id, &session)?;
    ctx.tx.insert::<SessionsByMember>(&(member, id), &Present)?;
    Ok(id)
}

/// Removes some of the sessions that have expired. All last equally long, so the oldest expire first.
fn sweep(tx: &mut Txn<'_>, now: Timestamp) -> Result<(), Fault> {
    let oldest: Vec<_> =
        tx.scan::<Sessions>(Span::all()).take(SWEPT_PER_COMMAND).collect::<Result<_, _>>()?;
    for (id, session) in oldest.into_iter().filter(|(_, session)| now >= session.expires_at) {
        end_session(tx, session.member, id)?;
    }
    Ok(())
}

pub(super) fn end_session(tx: &mut Txn<'_>, member: StaffId, id: StaffSessionId) -> Result<(), Fault> {
    tx.delete::<Sessions>(&id)?;
    tx.delete::<SessionsByMember>(&(member, id))?;
    Ok(())
}

/// Ends the session that a new one of the same member replaces, if there is one.
pub(super) fn replace(
    tx: &mut Txn<'_>,
    member: StaffId,
    replaced: Option<StaffSessionId>,
) -> Result<(), Fault> {
    match replaced {
        Some(old) if sessions_of(tx, member)?.iter().any(|(id, _)| *id == old) => {
            end_session(tx, member, old)
        }
        _ => Ok(()),
    }
}

/// Ends all sessions of a member but one.
pub(super) fn end_others(
    tx: &mut Txn<'_>,
    member: StaffId,
    kept: Option<StaffSessionId>,
) -> Result<(), Fault> {
    for (id, _) in sessions_of(tx, member)?.into_iter().filter(|(id, _)| Some(*id) != kept) {
        end_session(tx, member, id)?;
    }
    Ok(())
}

/// Signs a member out of all sessions but one, and out of all apps, such as `shopctl login`.
pub(super) fn sign_out(
    tx: &mut Txn<'_>,
    member: StaffId,
    kept: Option<StaffSessionId>,
    now: Timestamp,
) -> Result<(), Fault> {
    end_others(tx, member, kept)?;
    end_all_grants(tx, Person::Staff(member), now)
}
