//! Reading members.

use storage::{Fault, Read, ReadBytes, Span};

use crate::ids::StaffId;
use crate::pagination::Found;
use crate::staff::{Invitations, Member, Members, MembersByEmail, State, scopes_of};
use crate::time::Timestamp;
use crate::user::{Scopes, spellings};

/// A staff member.
pub fn member(read: &dyn ReadBytes, id: StaffId) -> Result<Option<Member>, Fault> {
    read.get::<Members>(&id)
}

/// Returns what a member may do now, or `None` for one who cannot sign in.
pub fn rights(read: &dyn ReadBytes, id: StaffId) -> Result<Option<Scopes>, Fault> {
    match member(read, id)?.filter(|member| member.state() == State::Active) {
        Some(member) => scopes_of(read, &member.role),
        None => Ok(None),
    }
}

/// The member with this normalised email address.
pub fn by_email(read: &dyn ReadBytes, email: &str) -> Result<Option<(StaffId, Member)>, Fault> {
    for spelling in spellings(email) {
        if let Some(id) = read.get::<MembersByEmail>(&spelling)? {
            return Ok(member(read, id)?.map(|member| (id, member)));
        }
    }
    Ok(None)
}

/// The member whom an invitation is for, while it is good. `secret_sha256` is the hash of its secret.
pub fn by_invitation(
    read: &dyn ReadBytes,
    secret_sha256: [u8; 32],
    now: Timestamp,
) -> Result<Option<(StaffId, Member)>, Fault> {
    let Some(id) = read.get::<Invitations>(&secret_sha256)? else { return Ok(None) };
    let is_good = |member: &Member| {
        member.state() != State::Disabled && member.invitation.is_some_and(|open| now < open.expires_at)
    };
    Ok(member(read, id)?.filter(is_good).map(|member| (id, member)))
}

/// Members in the order in which they were added.
pub fn members(
    read: &dyn ReadBytes,
    after: Option<StaffId>,
    limit: usize,
) -> Result<Found<(StaffId, Member), StaffId>, Fault> {
    let span = after.map_or_else(Span::all, |after| Span::after(&after));
    Found::of(read.scan::<Members>(span), limit)
}
