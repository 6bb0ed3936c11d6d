//! Routes for a member's own password, authenticator app, recovery codes and sessions.

use axum::response::Response;
use http::StatusCode;
use shop::Code;
use shop::ids::{StaffId, StaffSessionId};
use shop::private::Private;
use shop::settings::settings;
use shop::staff::{
    ChangeCredentials, Credentials, EndSessions, Member, NewCredential, WhichSessions, member, sessions_of,
    ways,
};
use shopnode_api_types::staff::{
    CodeInput, PasswordInput, RecoveryCodesView, StaffSessionView, StaffView, TotpView, TypedCode,
    check_password, read_code,
};
use shopnode_api_types::{Checks, Page};
use shopnode_auth::{Principal, totp};
use shopnode_gateway::{
    Call, CommandResult, Empty, Json, MaybeJson, PathId, Policy, Problem, ReadResult, Routes, json,
};
use shopnode_telemetry::Redacted;
use utoipa_axum::routes;

use super::invitation::prove_app;
use super::{busy, check_passwords, missing, not_made, not_sealed};

pub fn routes(routes: Routes) -> Routes {
    routes
        .add(routes!(get), Policy::member())
        .add(routes!(put_password), Policy::member().recent())
        .add(routes!(get_totp), Policy::member().recent())
        .add(routes!(put_totp), Policy::member().recent())
        .add(routes!(renew_codes), Policy::member().recent())
        .add(routes!(list_sessions), Policy::member())
        .add(routes!(end_other_sessions), Policy::member())
        .add(routes!(end_session), Policy::member())
}

/// Returns the member of the request, and the session if there is one.
///
/// # Errors
/// None on a route for members.
pub fn me(call: &Call) -> Result<(StaffId, Option<StaffSessionId>), Problem> {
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
pub async fn stored(call: &Call) -> Result<ReadResult<Member>, Problem> {
    let (id, _) = me(call)?;
    call.read_records(|view| member(view, id)?.ok_or_else(missing)).await
}

/// Returns the shop's name.
pub(super) fn shop_name(call: &Call) -> Result<String, Problem> {
    Ok(call.app.read_now(|view| Ok(settings(view)?.store_name))?.value)
}

/// Returns a secret as an authenticator app takes it.
pub(super) fn totp_view(call: &Call, secret: &[u8], email: &str) -> Result<TotpView, Problem> {
    let url = totp::address(secret, &shop_name(call)?, email);
    Ok(TotpView { secret: Private(totp::base32(secret)), url: Private(url) })
}

/// Makes recovery codes, and the tags that replace them in the state. A repeated request gets the same ones.
pub(super) fn new_recovery_codes(
    call: &Call,
    id: StaffId,
    fingerprint: [u8; 32],
) -> Result<(Vec<String>, Vec<[u8; 32]>), Problem> {
    let keys = &call.app.keys;
    let seed = keys.derived_secrets.secret(&call.dedupe(fingerprint)).map_err(not_made)?;
    let codes = keys.staff.recovery_codes(&seed);
    let tags = codes.iter().map(|code| keys.staff.recovery_tag(id, code)).collect();
    // People copy five characters at a time.
    let shown = codes.iter().map(|code| format!("{}-{}", &code[..5], &code[5..])).collect();
    Ok((shown, tags))
}

/// Returns the signed-in staff member.
#[utoipa::path(
    get, path = "/admin/v1/staff/me", tag = "staff", operation_id = "get_staff_me",
    responses((status = 200, description = "The staff member", body = StaffView))
)]
async fn get(call: Call) -> Result<Response, Problem> {
    let (id, _) = me(&call)?;
    let seen = call.read(move |view| {
        let member = member(view, id)?.ok_or_else(missing)?;
        Ok(StaffView::whole(id, &member, ways(view, id, &member)?))
    });
    seen.await?.answer()
}

/// Sets the staff member's password, and revokes all other sessions.
#[utoipa::path(
    put, path = "/admin/v1/staff/me/password", tag = "staff", operation_id = "put_staff_password",
    request_body = PasswordInput,
    responses((status = 204, description = "The password was set"))
)]
async fn put_password(call: Call, body: Json<PasswordInput>) -> Result<Response, Problem> {
    let PasswordInput { password, code } = &body.value;
    let code = code.as_ref().map_or("", |code| code.reveal().as_str());
    let done = change_password(&call, password.reveal(), code, body.fingerprint).await?;
    Ok(done.no_content())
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
    check_passwords(call)?;
    let member = stored(call).await?.value;
    let current = credentials(&member)?;
    let mut checks = Checks::new();
    check_password(&mut checks, "/password", password, &member.personal.reveal().email, &shop_name(call)?);
    let is_first = !current.has_password();
    let code = if is_first { read_code(&mut checks, "/code", code) } else { None };
    checks.finish()?;
    let app = if is_first { Some(proven_app(call, &current, code.as_ref())?) } else { None };
    let hash = call.app.keys.passwords.hash(Redacted::new(password.to_owned())).await.map_err(busy)?;
    let credential = match app {
        Some((sealed_totp, step)) => NewCredential::PasswordAndApp { hash, sealed_totp, step },
        None => NewCredential::Password { hash },
    };
    change(call, &current, credential, fingerprint).await
}

/// Returns the secret for setting up a new authenticator app.
///
/// The secret takes effect once it is confirmed with `PUT`.
#[utoipa::path(
    get, path = "/admin/v1/staff/me/totp", tag = "staff", operation_id = "get_staff_totp",
    responses((status = 200, description = "The new secret", body = TotpView))
)]
async fn get_totp(call: Call) -> Result<Response, Problem> {
    json(StatusCode::OK, &next_totp(&call).await?, None)
}

/// Returns the secret for the next authenticator app of the member of the request.
///
/// # Errors
/// As [`Call::read`].
pub async fn next_totp(call: &Call) -> Result<TotpView, Problem> {
    let current = stored(call).await?.value;
    let secret = call.app.keys.staff.next_totp(&credentials(&current)?.sealed_totp);
    totp_view(call, secret.as_slice(), &current.personal.reveal().email)
}

/// Replaces the staff member's authenticator app, and revokes all other sessions.
#[utoipa::path(
    put, path = "/admin/v1/staff/me/totp", tag = "staff", operation_id = "put_staff_totp",
    request_body = CodeInput,
    responses((status = 204, description = "The authenticator app was replaced"))
)]
async fn put_totp(call: Call, body: Json<CodeInput>) -> Result<Response, Problem> {
    Ok(change_totp(&call, body.value.code.reveal(), body.fingerprint).await?.no_content())
}

/// Replaces the authenticator app of the member of the request. `code` is what the new one shows.
///
/// # Errors
/// `invalid_value` and `sign_in_failed` for the code, and as [`Call::submit`].
pub async fn change_totp(call: &Call, code: &str, fingerprint: [u8; 32]) -> Result<CommandResult, Problem> {
    let mut checks = Checks::new();
    let code = read_code(&mut checks, "/code", code);
    checks.finish()?;
    let current = credentials(&stored(call).await?.value)?;
    if !current.has_password() {
        let detail = "an authenticator app requires a password, and this staff member has none: set both with PUT /admin/v1/staff/me/password";
        return Err(Problem::new(Code::Conflict, detail));
    }
    let (sealed, step) = proven_app(call, &current, code.as_ref())?;
    change(call, &current, NewCredential::Totp { sealed, step }, fingerprint).await
}

/// Returns the sealed secret of the next authenticator app, and the time step of the code that it shows.
fn proven_app(
    call: &Call,
    current: &Credentials,
    code: Option<&TypedCode>,
) -> Result<(Vec<u8>, u64), Problem> {
    let keys = &call.app.keys.staff;
    let secret = keys.next_totp(&current.sealed_totp);
    let step = prove_app(call, code, secret.as_slice())?;
    Ok((keys.seal_totp(&secret).map_err(not_sealed)?, step))
}

/// Replaces the staff member's recovery codes.
///
/// The new codes are returned only in this response.
#[utoipa::path(
    post, path = "/admin/v1/staff/me/recovery-codes", tag = "staff", operation_id = "renew_staff_recovery_codes",
    request_body = Option<Empty>,
    responses((status = 201, description = "The new codes; the old ones are no longer valid", body = RecoveryCodesView))
)]
async fn renew_codes(call: Call, body: MaybeJson<Empty>) -> Result<Response, Problem> {
    let (done, codes) = renew_recovery_codes(&call, body.fingerprint).await?;
    done.answer(StatusCode::CREATED, &RecoveryCodesView { recovery_codes: Private(codes) })
}

/// Replaces the recovery codes of the member of the request.
///
/// # Errors
/// As [`Call::submit`].
pub async fn renew_recovery_codes(
    call: &Call,
    fingerprint: [u8; 32],
) -> Result<(CommandResult, Vec<String>), Problem> {
    let current = credentials(&stored(call).await?.value)?;
    let (codes, tags) = new_recovery_codes(call, me(call)?.0, fingerprint)?;
    let done = change(call, &current, NewCredential::RecoveryCodes { tags }, fingerprint).await?;
    Ok((done, codes))
}

fn credentials(member: &Member) -> Result<Credentials, Problem> {
    member.credentials.clone().ok_or_else(missing)
}

async fn change(
    call: &Call,
    current: &Credentials,
    credential: NewCredential,
    fingerprint: [u8; 32],
) -> Result<CommandResult, Problem> {
    let (member, session) = me(call)?;
    let command = ChangeCredentials { member, if_set_at_index: current.set_at_index, credential, session };
    call.execute(command, fingerprint).await
}

/// Lists the staff member's active sessions in one page, oldest first.
#[utoipa::path(
    get, path = "/admin/v1/staff/me/sessions", tag = "staff", operation_id = "list_staff_sessions",
    responses((status = 200, description = "Sessions", body = Page<StaffSessionView>))
)]
async fn list_sessions(call: Call) -> Result<Response, Problem> {
    sessions(&call).await?.answer()
}

/// Returns the open sessions of the member of the request.
///
/// # Errors
/// As [`Call::read`].
pub async fn sessions(call: &Call) -> Result<ReadResult<Page<StaffSessionView>>, Problem> {
    let ((id, current), now) = (me(call)?, call.app.clock.now());
    call.read(move |view| {
        let open = sessions_of(view, id)?.into_iter().filter(|(_, session)| now < session.expires_at);
        let data = open.map(|(id, session)| StaffSessionView::of(id, &session, current)).collect();
        Ok(Page { data, next_cursor: None })
    })
    .await
}

/// Revokes all of the staff member's sessions except the current one.
#[utoipa::path(
    delete, path = "/admin/v1/staff/me/sessions", tag = "staff", operation_id = "end_other_staff_sessions",
    responses((status = 204, description = "All other sessions were revoked"))
)]
async fn end_other_sessions(call: Call) -> Result<Response, Problem> {
    let (_, current) = me(&call)?;
    Ok(end(&call, WhichSessions::AllBut(current)).await?.no_content())
}

/// Revokes one of the staff member's sessions, which signs out its device.
#[utoipa::path(
    delete, path = "/admin/v1/staff/me/sessions/{id}", tag = "staff", operation_id = "end_staff_session",
    params(("id" = StaffSessionId, Path)),
    responses((status = 204, description = "The session was revoked or had already ended"))
)]
async fn end_session(call: Call, PathId(id): PathId<StaffSessionId>) -> Result<Response, Problem> {
    Ok(end(&call, WhichSessions::One(id)).await?.no_content())
}

/// Ends sessions of the member of the request.
///
/// # Errors
/// As [`Call::submit`].
pub async fn end(call: &Call, which: WhichSessions) -> Result<CommandResult, Problem> {
    let (member, _) = me(call)?;
    call.execute(EndSessions { member, which }, call.no_body()).await
}
