//! Routes for a member's own password, authenticator app, recovery codes and sessions.

use axum::response::Response;
use http::StatusCode;
use shop::ids::StaffSessionId;
use shop::private::Private;
use shop::staff::{WhichSessions, member, sign_in_methods};
use shopnode_api_types::Page;
use shopnode_api_types::staff::{
    CodeInput, PasswordInput, RecoveryCodesView, StaffSessionView, StaffView, TotpView,
};
use shopnode_app::staff::account::{
    active_sessions, change_password, change_totp, current_member, next_totp, renew_recovery_codes,
    revoke_sessions,
};
use shopnode_app::staff::member_not_found;
use shopnode_gateway::{Call, Empty, Json, MaybeJson, PathId, Policy, Problem, Routes, json, routes};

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

/// Returns the signed-in staff member.
#[utoipa::path(
    get, path = "/admin/v1/staff/me", tag = "staff", operation_id = "get_staff_me",
    responses((status = 200, description = "The staff member", body = StaffView))
)]
async fn get(call: Call) -> Result<Response, Problem> {
    let (id, _) = current_member(&call)?;
    let seen = call.read(move |view| {
        let member = member(view, id)?.ok_or_else(member_not_found)?;
        Ok(StaffView::whole(id, &member, sign_in_methods(view, id, &member)?))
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

/// Replaces the staff member's authenticator app, and revokes all other sessions.
#[utoipa::path(
    put, path = "/admin/v1/staff/me/totp", tag = "staff", operation_id = "put_staff_totp",
    request_body = CodeInput,
    responses((status = 204, description = "The authenticator app was replaced"))
)]
async fn put_totp(call: Call, body: Json<CodeInput>) -> Result<Response, Problem> {
    Ok(change_totp(&call, body.value.code.reveal(), body.fingerprint).await?.no_content())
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

/// Lists the staff member's active sessions in one page, oldest first.
#[utoipa::path(
    get, path = "/admin/v1/staff/me/sessions", tag = "staff", operation_id = "list_staff_sessions",
    responses((status = 200, description = "Sessions", body = Page<StaffSessionView>))
)]
async fn list_sessions(call: Call) -> Result<Response, Problem> {
    active_sessions(&call).await?.answer()
}

/// Revokes all of the staff member's sessions except the current one.
#[utoipa::path(
    delete, path = "/admin/v1/staff/me/sessions", tag = "staff", operation_id = "end_other_staff_sessions",
    responses((status = 204, description = "All other sessions were revoked"))
)]
async fn end_other_sessions(call: Call) -> Result<Response, Problem> {
    let (_, current) = current_member(&call)?;
    Ok(revoke_sessions(&call, WhichSessions::AllBut(current)).await?.no_content())
}

/// Revokes one of the staff member's sessions, which signs out its device.
#[utoipa::path(
    delete, path = "/admin/v1/staff/me/sessions/{id}", tag = "staff", operation_id = "end_staff_session",
    params(("id" = StaffSessionId, Path)),
    responses((status = 204, description = "The session was revoked or had already ended"))
)]
async fn end_session(call: Call, PathId(id): PathId<StaffSessionId>) -> Result<Response, Problem> {
    Ok(revoke_sessions(&call, WhichSessions::One(id)).await?.no_content())
}
