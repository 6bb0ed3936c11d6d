//! A signed-in staff member's own password, authenticator app, recovery codes and sessions.

use shop::Code;
use shop::ids::{StaffId, StaffSessionId};
use shop::private::Private;
use shop::settings::settings;
use shop::staff::{
    ChangeCredentials, Credentials, EndSessions, Member, NewCredential, WhichSessions, member, sessions_of,
};
use shopnode_api_types::staff::{StaffSessionView, TotpView, TypedCode, check_password, read_code};
use shopnode_api_types::{Checks, Page};
use shopnode_auth::{Principal, totp};
use shopnode_gateway::{Call, CommandResult, Problem, ReadResult};
use shopnode_telemetry::Redacted;

use super::invitation::verify_first_totp;
use super::{busy, encryption_failed, member_not_found, no_randomness, require_passwords};

/// Returns the member of the request, and the session if there is one.
///
/// # Errors
/// None on a route for members.
pub fn current_member(call: &Call) -> Result<(StaffId, Option<StaffSessionId>), Problem> {
    match call.principal {
        Principal::Staff { id, session, .. } => Ok((id, session)),
        _ => {
            Err(Problem::new(Code::Internal, "the route's policy admits callers that are not staff members"))
        }
    }
}

/// Returns the member of the request as it is stored.
///
/// # Errors
/// As [`Call::read`].
pub async fn load_member(call: &Call) -> Result<ReadResult<Member>, Problem> {
    let (id, _) = current_member(call)?;
    call.read_records(|view| member(view, id)?.ok_or_else(member_not_found)).await
}

/// Returns the shop's name.
pub(crate) fn shop_name(call: &Call) -> Result<String, Problem> {
    Ok(call.app.read_now(|view| Ok(settings(view)?.store_name))?.value)
}

/// Returns a secret as an authenticator app takes it.
pub(crate) fn totp_view(call: &Call, secret: &[u8], email: &str) -> Result<TotpView, Problem> {
    let url = totp::address(secret, &shop_name(call)?, email);
    Ok(TotpView { secret: Private(totp::base32(secret)), url: Private(url) })
}

/// Makes recovery codes, and the tags that replace them in the state. A repeated request gets the same ones.
pub(crate) fn new_recovery_codes(
    call: &Call,
    id: StaffId,
    fingerprint: [u8; 32],
) -> Result<(Vec<String>, Vec<[u8; 32]>), Problem> {
    let keys = &call.app.keys;
    let seed = keys.derived_secrets.secret(&call.dedupe(fingerprint)).map_err(no_randomness)?;
    let codes = keys.staff.recovery_codes(&seed);
    let tags = codes.iter().map(|code| keys.staff.recovery_tag(id, code)).collect();
    // People copy five characters at a time.
    let shown = codes.iter().map(|code| format!("{}-{}", &code[..5], &code[5..])).collect();
    Ok((shown, tags))
}

/// Sets the password of the member of the request. A member who has none gets an authenticator app with it: `code` is what the app
/// shows for the secret of [`next_totp`].
///
/// # Errors
/// `invalid_value` for a password that is easy to guess, `sign_in_failed` for the code, and as [`Call::submit`].
pub async fn change_password(
    call: &Call,
    password: &str,
    code: &str,
    fingerprint: [u8; 32],
) -> Result<CommandResult, Problem> {
    require_passwords(call)?;
    let member = load_member(call).await?.value;
    let current = credentials(&member)?;
    let mut checks = Checks::new();
    check_password(&mut checks, "/password", password, &member.personal.reveal().email, &shop_name(call)?);
    let is_first = !current.has_password();
    let code = if is_first { read_code(&mut checks, "/code", code) } else { None };
    checks.finish()?;
    let app = if is_first { Some(verified_totp(call, &current, code.as_ref())?) } else { None };
    let hash = call.app.keys.passwords.hash(Redacted::new(password.to_owned())).await.map_err(busy)?;
    let credential = match app {
        Some((sealed_totp, step)) => NewCredential::PasswordAndApp { hash, sealed_totp, step },
        None => NewCredential::Password { hash },
    };
    change_credential(call, &current, credential, fingerprint).await
}

/// Returns the secret for the next authenticator app of the member of the request.
///
/// # Errors
/// As [`Call::read`].
pub async fn next_totp(call: &Call) -> Result<TotpView, Problem> {
    let current = load_member(call).await?.value;
    let secret = call.app.keys.staff.next_totp(&credentials(&current)?.sealed_totp);
    totp_view(call, secret.as_slice(), &current.personal.reveal().email)
}

/// Replaces the authenticator app of the member of the request. `code` is what the new one shows.
///
/// # Errors
/// `invalid_value` and `sign_in_failed` for the code, and as [`Call::submit`].
pub async fn change_totp(call: &Call, code: &str, fingerprint: [u8; 32]) -> Result<CommandResult, Problem> {
    let mut checks = Checks::new();
    let code = read_code(&mut checks, "/code", code);
    checks.finish()?;
    let current = credentials(&load_member(call).await?.value)?;
    if !current.has_password() {
        let detail = "an authenticator app requires a password, and this staff member has none: set both with PUT /admin/v1/staff/me/password";
        return Err(Problem::new(Code::Conflict, detail));
    }
    let (sealed, step) = verified_totp(call, &current, code.as_ref())?;
    change_credential(call, &current, NewCredential::Totp { sealed, step }, fingerprint).await
}

/// Returns the sealed secret of the next authenticator app, and the time step of the code that it shows.
fn verified_totp(
    call: &Call,
    current: &Credentials,
    code: Option<&TypedCode>,
) -> Result<(Vec<u8>, u64), Problem> {
    let keys = &call.app.keys.staff;
    let secret = keys.next_totp(&current.sealed_totp);
    let step = verify_first_totp(call, code, secret.as_slice())?;
    Ok((keys.seal_totp(&secret).map_err(encryption_failed)?, step))
}

/// Replaces the recovery codes of the member of the request.
///
/// # Errors
/// As [`Call::submit`].
pub async fn renew_recovery_codes(
    call: &Call,
    fingerprint: [u8; 32],
) -> Result<(CommandResult, Vec<String>), Problem> {
    let current = credentials(&load_member(call).await?.value)?;
    let (codes, tags) = new_recovery_codes(call, current_member(call)?.0, fingerprint)?;
    let done = change_credential(call, &current, NewCredential::RecoveryCodes { tags }, fingerprint).await?;
    Ok((done, codes))
}

fn credentials(member: &Member) -> Result<Credentials, Problem> {
    member.credentials.clone().ok_or_else(member_not_found)
}

async fn change_credential(
    call: &Call,
    current: &Credentials,
    credential: NewCredential,
    fingerprint: [u8; 32],
) -> Result<CommandResult, Problem> {
    let (member, session) = current_member(call)?;
    let command = ChangeCredentials { member, if_set_at_index: current.set_at_index, credential, session };
    call.execute(command, fingerprint).await
}

/// Returns the open sessions of the member of the request.
///
/// # Errors
/// As [`Call::read`].
pub async fn active_sessions(call: &Call) -> Result<ReadResult<Page<StaffSessionView>>, Problem> {
    let (id, current) = current_member(call)?;
    let now = call.app.clock.now();
    call.read(move |view| {
        let open = sessions_of(view, id)?.into_iter().filter(|(_, session)| now < session.expires_at);
        let data = open.map(|(id, session)| StaffSessionView::of(id, &session, current)).collect();
        Ok(Page { data, next_cursor: None })
    })
    .await
}

/// Ends sessions of the member of the request.
///
/// # Errors
/// As [`Call::submit`].
pub async fn revoke_sessions(call: &Call, which: WhichSessions) -> Result<CommandResult, Problem> {
    let (member, _) = current_member(call)?;
    call.execute(EndSessions { member, which }, call.no_body()).await
}
