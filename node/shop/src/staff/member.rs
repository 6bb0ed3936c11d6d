//! Staff members: their data, their role, and the credentials with which they sign in.

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes, Span, Txn};

use crate::codes::Code;
use crate::ids::StaffId;
use crate::private::Private;
use crate::rejection::{Halt, Rejection};
use crate::staff::role::{OWNER, scopes_of};
use crate::table;
use crate::time::Timestamp;
use crate::user::Scopes;

/// The maximum number of members, disabled ones included.
pub const MAX_MEMBERS: usize = 1_000;
/// How long an invitation is good: 7 days.
pub const INVITATION_MILLIS: u64 = 7 * 24 * 60 * 60 * 1_000;
/// The number of recovery codes that a member gets at once.
pub const RECOVERY_CODES: usize = 10;

table!(
    /// Members of staff.
    Members: StaffId => Member,
    audit: Redacted(|id| id.to_string(), |member| {
        member.personal = Private(Personal { email: String::new(), name: None });
        member.invitation = None;
        member.credentials = None;
    }),
    secrets: Change(|member, _| (member.credentials, member.invitation) = (None, None)),
    files: None, personal: Exempt("removed with the staff member");

    /// Members by normalised email address.
    MembersByEmail: String => StaffId,
    audit: None, secrets: None, files: None, personal: Index;

    /// Members by the hash of their open invitation's secret.
    Invitations: [u8; 32] => StaffId,
    audit: None, secrets: Delete, files: None, personal: None;
);

/// A staff member.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Member {
    pub personal: Private<Personal>,
    /// The name of the role.
    pub role: String,
    /// When the newest invitation was made.
    pub invited_at: Timestamp,
    /// When the member first accepted one.
    pub joined_at: Option<Timestamp>,
    pub disabled_at: Option<Timestamp>,
    /// The invitation that is not accepted yet. It may have expired. The last owner can have one and credentials.
    pub invitation: Option<Invitation>,
    /// `None` until an invitation is accepted.
    pub credentials: Option<Credentials>,
}

storage::versioned!(Member, 1);

/// The personal data of a member.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Personal {
    /// Normalised before it is proposed.
    pub email: String,
    pub name: Option<String>,
}

/// An invitation that is still to be accepted.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Invitation {
    /// SHA-256 of its secret, which has 256 random bits.
    pub secret_sha256: [u8; 32],
    pub expires_at: Timestamp,
}

/// Password, authenticator app and recovery codes of a member.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Credentials {
    /// PHC string (argon2id) of the password. It is empty for a member who has none.
    pub password_hash: String,
    /// The secret of the authenticator app, sealed by the nodes' seal key. Without a password, no app has it.
    pub sealed_totp: Vec<u8>,
    /// The time step of the last accepted code. It only grows, so no code is good twice.
    pub last_step: u64,
    /// The tags of the recovery codes that are left: at most [`RECOVERY_CODES`].
    pub recovery_codes: Vec<[u8; 32]>,
    /// The index of the log entry that last set the password or the secret. A sign-in names it, so that a password which was
    /// compared before a change opens nothing after it.
    pub set_at_index: u64,
}

/// Whether a staff member can sign in.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
#[schema(as = StaffState)]
pub enum State {
    /// The invitation has not been accepted yet.
    Invited,
    Active,
    Disabled,
}

impl Credentials {
    /// Returns whether the member can sign in with a password.
    pub fn has_password(&self) -> bool {
        !self.password_hash.is_empty()
    }
}

impl Member {
    pub fn state(&self) -> State {
        if self.disabled_at.is_some() {
            State::Disabled
        } else if self.joined_at.is_none() || self.is_locked_out() {
            State::Invited
        } else {
            State::Active
        }
    }

    /// Returns whether only the open invitation lets the member in. The last owner keeps the old credentials beside it.
    fn is_locked_out(&self) -> bool {
        self.invitation.is_some() && self.credentials.is_none()
    }

    fn is_acting_owner(&self) -> bool {
        self.role == OWNER && self.state() == State::Active
    }
}

/// Returns the member, if a caller with these scopes may change it: nobody changes a member who may do more.
pub(super) fn changeable(read: &dyn ReadBytes, id: StaffId, by: Scopes) -> Result<Member, Halt> {
    let missing = || Rejection::new(Code::NotFound, format!("there is no staff member {id}"));
    let member = read.get::<Members>(&id)?.ok_or_else(missing)?;
    if by.covers(scopes_of(read, &member.role)?.unwrap_or_default()) {
        return Ok(member);
    }
    Err(Rejection::new(Code::Forbidden, "this staff member has scopes that you do not have").into())
}

/// Refuses to take the rights of the last owner who can sign in.
pub(super) fn keep_an_owner(read: &dyn ReadBytes, id: StaffId, member: &Member) -> Result<(), Halt> {
    if is_last_owner(read, id, member)? {
        return Err(Rejection::new(Code::LastOwner, "there is no other owner who can sign in").into());
    }
    Ok(())
}

/// Returns whether the member is the only owner who can sign in.
pub(super) fn is_last_owner(read: &dyn ReadBytes, id: StaffId, member: &Member) -> Result<bool, Fault> {
    if !member.is_acting_owner() {
        return Ok(false);
    }
    for record in read.scan::<Members>(Span::all()).take(MAX_MEMBERS) {
        let (other, record) = record?;
        if other != id && record.is_acting_owner() {
            return Ok(false);
        }
    }
    Ok(true)
}

/// Gives the member an invitation instead of the one before.
pub(super) fn invite(
    tx: &mut Txn<'_>,
    id: StaffId,
    member: &mut Member,
    secret_sha256: [u8; 32],
    now: Timestamp,
) -> Result<(), Fault> {
    withdraw_invitation(tx, member)?;
    tx.insert::<Invitations>(&secret_sha256, &id)?;
    member.invitation = Some(Invitation { secret_sha256, expires_at: now.plus_millis(INVITATION_MILLIS) });
    member.invited_at = now;
    Ok(())
}

pub(super) fn withdraw_invitation(tx: &mut Txn<'_>, member: &mut Member) -> Result<(), Fault> {
    if let Some(invitation) = member.invitation.take() {
        tx.delete::<Invitations>(&invitation.secret_sha256)?;
    }
    Ok(())
}
