//! Customers sign in with a code that the shop emails to them. A new customer signs up the same way.
//!
//! 1. [`RequestSignInCode`](crate::user::RequestSignInCode) stores the tag of a code, and a sealed email (`account_mail.rs`). It
//!    does not check whether a customer has the address, so the response cannot reveal that. A code is valid only on the device
//!    that requested it: a browser or an app.
//! 2. The notification worker sends the email.
//! 3. [`SignIn`](crate::user::SignIn) compares the tag. It counts a wrong code. For the right code it opens a [`Session`],
//!    and creates the customer if there is none.
//! 4. [`EndSessions`](crate::user::EndSessions) signs out. It deletes the session's record, which ends the session on every
//!    node.
//!
//! The node creates the codes, the tags and the session tokens (`node/services/auth/src/sign_in.rs`). The state holds no session token. It holds
//! a code, and the address that a code was requested for, only as a tag or sealed.
//!
//! No account is ever locked. A device that has signed in to an address before has its own limit of codes. The other devices of
//! each network share one, so strangers cannot use up the customer's.

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes, Span, Txn};

use crate::codes::Code;
use crate::ctx::Ctx;
use crate::ids::{AccountMailId, CustomerId, SessionId, SignInCodeId};
use crate::passkey;
use crate::private::Private;
use crate::rejection::{Halt, Rejection};
use crate::table;
use crate::tables::Present;
use crate::time::Timestamp;
use crate::user::AccountMails;
use crate::user::outside_account::unlink_all;

/// How long a code is valid: 10 minutes.
pub const CODE_MILLIS: u64 = 10 * 60 * 1_000;
/// The maximum number of wrong tries for one code. After them the code is invalid.
pub const MAX_WRONG_TRIES: u8 = 5;
/// The maximum number of codes for one address within an hour. Each device that has signed in to the address
/// before has this limit for itself. All other devices of one network share it.
pub const MAX_CODES_PER_HOUR: usize = 5;
/// The maximum number of codes for one address within an hour for all devices that have not signed in to it,
/// so that nobody can flood an emailbox.
pub const MAX_CODES_OF_STRANGERS: usize = 40;
/// The first bytes of a device's id are a tag of the network from which the device requested its first code.
pub const NETWORK_BYTES: usize = 8;
/// How long a session lasts: 90 days.
pub const SESSION_MILLIS: u64 = 90 * 24 * 60 * 60 * 1_000;
/// The maximum number of sessions of one customer. One more ends the oldest.
pub const MAX_SESSIONS: usize = 50;

/// How long codes count against the limit of an hour.
const HOUR_MILLIS: u64 = 60 * 60 * 1_000;
/// The maximum number of codes for one address that a command reads.
const MAX_LOOKED_AT: usize = 100;
/// Each code has at least two keys, so a rewind that finds this many fails as a whole.
const MAX_REWOUND_CODES: usize = 10_000;

table!(
    /// Codes that devices requested within the last hour.
    SignInCodes: SignInCodeId => SignInCode,
    audit: None, secrets: Keep("hashed with the old seal key"),
    files: None, personal: Exempt("a hash that soon expires");

    /// The codes by the tag of the email address, oldest first.
    SignInCodesByAddress: ([u8; 32], SignInCodeId) => Present,
    audit: None, secrets: None, files: None, personal: Index;

    /// Sessions that have not ended.
    Sessions: SessionId => Session,
    audit: Redacted(|id| id.to_string(), |session| session.user_agent = Private(String::new())),
    secrets: None, files: None, personal: OfCustomer;

    /// The sessions by customer, oldest first.
    SessionsByCustomer: (CustomerId, SessionId) => Present,
    audit: None, secrets: None, files: None, personal: None;

    /// Customers that a guest created, and that have never signed in. The guest need not own the email
    /// address. From active version 8 on.
    UnprovenCustomers: CustomerId => Present,
    audit: None, secrets: None, files: None, personal: None;
);

/// A code that a device requested. Its id contains the time of the request.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SignInCode {
    /// The tag of the email address.
    pub address: [u8; 32],
    /// The device that requested the code.
    pub device: [u8; 16],
    /// Whether the device has signed in to this address before.
    pub is_known: bool,
    /// The tag of the code, the address and the device.
    pub tag: [u8; 32],
    pub wrong_tries: u8,
}

storage::versioned!(SignInCode, 1);

/// A customer's session on one device. Its id contains the time of the sign-in.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Session {
    pub customer: CustomerId,
    pub expires_at: Timestamp,
    /// The device's `User-Agent`. It helps the customer to recognise the device.
    pub user_agent: Private<String>,
}

storage::versioned!(Session, 1);

/// Returns a session if it has not ended or expired by `now`.
pub fn session(read: &dyn ReadBytes, id: SessionId, now: Timestamp) -> Result<Option<Session>, Fault> {
    Ok(read.get::<Sessions>(&id)?.filter(|session| now < session.expires_at))
}

/// Returns the sessions of a customer, oldest first: at most [`MAX_SESSIONS`].
pub fn sessions_of(read: &dyn ReadBytes, customer: CustomerId) -> Result<Vec<(SessionId, Session)>, Fault> {
    let listed = read.scan(Span::<SessionsByCustomer>::prefix(&customer)).take(MAX_SESSIONS + 1);
    let mut sessions = Vec::new();
    for entry in listed {
        let ((_, id), _) = entry?;
        sessions.extend(read.get::<Sessions>(&id)?.map(|session| (id, session)));
    }
    Ok(sessions)
}

/// Returns the codes for this address from the last hour, oldest first.
pub(super) fn recent_codes(
    read: &dyn ReadBytes,
    address: [u8; 32],
    now: Timestamp,
) -> Result<Vec<(SignInCodeId, SignInCode)>, Fault> {
    let listed = read.scan(Span::<SignInCodesByAddress>::prefix(&address).reversed()).take(MAX_LOOKED_AT);
    let mut codes = Vec::new();
    for entry in listed {
        let ((_, id), _) = entry?;
        if is_over(id, now) {
            break;
        }
        codes.extend(read.get::<SignInCodes>(&id)?.map(|code| (id, code)));
    }
    codes.reverse();
    Ok(codes)
}

fn is_over(id: SignInCodeId, now: Timestamp) -> bool {
    now.since(id.created_at()) >= HOUR_MILLIS
}

/// Compares the newest code of a device. The right code is used up with all others of the device. Returns the tries that are
/// left after a wrong one, or `None` for the right one.
pub(super) fn use_code(
    ctx: &mut Ctx<'_, '_>,
    address: [u8; 32],
    device: [u8; 16],
    tag: [u8; 32],
) -> Result<Option<u8>, Halt> {
    let mut codes = recent_codes(&*ctx.tx, address, ctx.now)?;
    codes.retain(|(_, code)| code.device == device);
    let is_valid = |id: SignInCodeId, code: &SignInCode| {
        ctx.now.since(id.created_at()) < CODE_MILLIS && code.wrong_tries < MAX_WRONG_TRIES
    };
    let Some((id, mut code)) = codes.last().cloned().filter(|(id, code)| is_valid(*id, code)) else {
        let detail = "this device has no valid sign-in code";
        return Err(Rejection::at(Code::SignInCodeInvalid, "/code", detail).into());
    };
    if code.tag != tag {
        code.wrong_tries += 1;
        ctx.tx.put::<SignInCodes>(&id, &code)?;
        return Ok(Some(MAX_WRONG_TRIES - code.wrong_tries));
    }
    for (id, code) in &codes {
        remove_code(ctx.tx, *id, code)?;
    }
    Ok(None)
}

/// Returns the codes that are no longer counted, oldest first.
pub(super) fn old_codes(
    read: &dyn ReadBytes,
    now: Timestamp,
    limit: usize,
) -> Result<Vec<(SignInCodeId, SignInCode)>, Fault> {
    let oldest = read.scan::<SignInCodes>(Span::all()).take(limit);
    let old = oldest.take_while(|entry| entry.as_ref().map_or(true, |(id, _)| is_over(*id, now)));
    old.collect()
}

/// Removes the codes that were requested after `now`, when the shop's time is set back. They would stay valid, and count
/// against their address, until their date.
pub(crate) fn remove_codes_after(tx: &mut Txn<'_>, now: Timestamp) -> Result<(), Fault> {
    let later = tx.scan(Span::<SignInCodes>::from(&SignInCodeId::least_at(now))).take(MAX_REWOUND_CODES);
    for (id, code) in later.collect::<Result<Vec<_>, _>>()? {
        remove_code(tx, id, &code)?;
    }
    Ok(())
}

pub(super) fn remove_code(tx: &mut Txn<'_>, id: SignInCodeId, code: &SignInCode) -> Result<(), Fault> {
    tx.delete::<SignInCodes>(&id)?;
    tx.delete::<SignInCodesByAddress>(&(code.address, id))?;
    tx.delete::<AccountMails>(&AccountMailId(id.0))?;
    Ok(())
}

/// Opens a session of a customer who has proven themself. Above [`MAX_SESSIONS`] the oldest ends.
pub(crate) fn open_session(
    ctx: &mut Ctx<'_, '_>,
    customer: CustomerId,
    user_agent: &Private<String>,
) -> Result<SessionId, Halt> {
    let before = sessions_of(&*ctx.tx, customer)?;
    let too_many = (before.len() + 1).saturating_sub(MAX_SESSIONS);
    for (oldest, _) in before.iter().take(too_many) {
        end_session(ctx.tx, customer, *oldest)?;
    }
    let id = SessionId::fresh(&mut ctx.ids);
    let expires_at = ctx.now.plus_millis(SESSION_MILLIS);
    let session = Session { customer, expires_at, user_agent: user_agent.clone() };
    ctx.tx.insert::<Sessions>(&id, &session)?;
    ctx.tx.insert::<SessionsByCustomer>(&(customer, id), &Present)?;
    Ok(id)
}

/// Returns the sessions that have expired, oldest first. All sessions last equally long, so the oldest expire first.
pub(super) fn expired_sessions(
    read: &dyn ReadBytes,
    now: Timestamp,
    limit: usize,
) -> Result<Vec<(SessionId, Session)>, Fault> {
    let oldest = read.scan::<Sessions>(Span::all()).take(limit);
    let is_expired = |session: &Session| now >= session.expires_at;
    oldest.take_while(|entry| entry.as_ref().map_or(true, |(_, session)| is_expired(session))).collect()
}

pub(super) fn end_session(tx: &mut Txn<'_>, customer: CustomerId, id: SessionId) -> Result<(), Fault> {
    tx.delete::<Sessions>(&id)?;
    tx.delete::<SessionsByCustomer>(&(customer, id))?;
    Ok(())
}

/// Ends all sessions of a customer but one.
pub(super) fn end_other_sessions(
    tx: &mut Txn<'_>,
    customer: CustomerId,
    kept: SessionId,
) -> Result<(), Fault> {
    for (id, _) in sessions_of(tx, customer)?.into_iter().filter(|(id, _)| *id != kept) {
        end_session(tx, customer, id)?;
    }
    Ok(())
}

/// Ends all sessions of a customer, and removes the passkeys and the outside accounts, because the email
/// address behind them is no longer the customer's.
pub(super) fn end_all_sessions(tx: &mut Txn<'_>, customer: CustomerId) -> Result<(), Fault> {
    for (id, _) in sessions_of(tx, customer)? {
        end_session(tx, customer, id)?;
    }
    passkey::remove_all(tx, passkey::Owner::Customer(customer))?;
    unlink_all(tx, customer)
}
