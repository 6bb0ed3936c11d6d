//! Routes for staff passkeys, and for signing in with one.

use axum::extract::Extension;
use axum::response::Response;
use http::StatusCode;
use http::header::SET_COOKIE;
use shop::ids::PasskeyId;
use shop::passkey::Outcome;
use shopnode_api_types::Page;
use shopnode_api_types::passkey::{
    PasskeyAddedView, PasskeyCreationOptions, PasskeyInput, PasskeyNameInput, PasskeyRequestOptions,
    PasskeySignInInput, PasskeyView,
};
use shopnode_api_types::staff::StaffSignedInView;
use shopnode_app::passkeys;
use shopnode_app::staff::passkeys::{passkey_owner, registration_options, sign_in_with_passkey};
use shopnode_app::staff::require_enabled;
use shopnode_auth::passkey::People;
use shopnode_gateway::{
    Call, ClientAddress, Json, Media, PathId, Policy, Problem, Routes, json, routes, unexpected,
};

use super::sign_in::session_response;
use crate::users::passkeys::BODY_BYTES;

pub fn routes(routes: Routes) -> Routes {
    let (open, member) = (Policy::open(), Policy::member());
    routes
        .add(routes!(sign_in_options), open)
        .add(routes!(sign_in), open.reads(Media::Json, Some(BODY_BYTES)))
        .add(routes!(list), member)
        .add(routes!(creation_options), member.recent())
        .add(routes!(add), member.recent().reads(Media::Json, Some(BODY_BYTES)))
        .add(routes!(rename), member)
        .add(routes!(remove), member.recent())
}

/// Returns the options for `navigator.credentials.get()`.
///
/// The options are valid for 10 minutes, in this browser only.
#[utoipa::path(
    post, path = "/admin/v1/session/passkey/options", tag = "staff", operation_id = "request_staff_passkey_options",
    responses(
        (status = 200, description = "The options; a cookie binds them to the browser", body = PasskeyRequestOptions),
        (status = 403, description = "The request is cross-site: it did not come from the shop's own pages", body = shopnode_api_types::Problem, content_type = "application/problem+json")
    )
)]
async fn sign_in_options(call: Call) -> Result<Response, Problem> {
    require_enabled(&call)?;
    let (options, cookie) = passkeys::request_options(&call, People::Staff)?;
    let mut response = json(StatusCode::OK, &options, None)?;
    response.headers_mut().append(SET_COOKIE, cookie);
    Ok(response)
}

/// Signs in a staff member with a passkey.
///
/// The body contains the result of `navigator.credentials.get()`. The new session replaces the one that the request was
/// sent with, so this also re-authenticates a signed-in member.
#[utoipa::path(
    post, path = "/admin/v1/session/passkey", tag = "staff", operation_id = "sign_in_staff_with_passkey",
    request_body = PasskeySignInInput,
    responses(
        (status = 201, description = "The session, as a cookie", body = StaffSignedInView),
        (status = 403, description = "The request is cross-site: it did not come from the shop's own pages", body = shopnode_api_types::Problem, content_type = "application/problem+json")
    )
)]
async fn sign_in(
    call: Call,
    Extension(address): Extension<ClientAddress>,
    body: Json<PasskeySignInInput>,
) -> Result<Response, Problem> {
    let signed_in = sign_in_with_passkey(&call, address, &body.value.credential, body.fingerprint).await?;
    session_response(&signed_in, false)
}

/// Lists the staff member's passkeys in one page, oldest first.
#[utoipa::path(
    get, path = "/admin/v1/staff/me/passkeys", tag = "staff", operation_id = "list_staff_passkeys",
    responses((status = 200, description = "Passkeys", body = Page<PasskeyView>))
)]
async fn list(call: Call) -> Result<Response, Problem> {
    passkeys::list(&call, passkey_owner(&call)?.owner).await?.answer()
}

/// Returns the options for `navigator.credentials.create()`.
///
/// Requires a sign-in within the last 10 minutes.
#[utoipa::path(
    post, path = "/admin/v1/staff/me/passkeys/options", tag = "staff", operation_id = "create_staff_passkey_options",
    responses((status = 200, description = "The options, valid for 10 minutes in this session", body = PasskeyCreationOptions))
)]
async fn creation_options(call: Call) -> Result<Response, Problem> {
    json(StatusCode::OK, &registration_options(&call).await?, None)
}

/// Adds a passkey.
///
/// The body contains the result of `navigator.credentials.create()`. Requires a sign-in within the last 10 minutes.
#[utoipa::path(
    post, path = "/admin/v1/staff/me/passkeys", tag = "staff", operation_id = "add_staff_passkey",
    request_body = PasskeyInput,
    responses((status = 201, description = "The passkey", body = PasskeyAddedView))
)]
async fn add(call: Call, body: Json<PasskeyInput>) -> Result<Response, Problem> {
    let done = passkeys::add(&call, &passkey_owner(&call)?, body.value, body.fingerprint).await?;
    match &done.outcome {
        shop::Outcome::Passkey(Outcome::Added { id }) => {
            done.created(&format!("/admin/v1/staff/me/passkeys/{id}"), &PasskeyAddedView { id: *id })
        }
        other => Err(unexpected(other)),
    }
}

/// Renames a passkey.
#[utoipa::path(
    patch, path = "/admin/v1/staff/me/passkeys/{id}", tag = "staff", operation_id = "rename_staff_passkey",
    params(("id" = PasskeyId, Path)),
    request_body(content = PasskeyNameInput, content_type = "application/merge-patch+json"),
    responses((status = 204, description = "The passkey was renamed"))
)]
async fn rename(
    call: Call,
    PathId(id): PathId<PasskeyId>,
    body: Json<PasskeyNameInput>,
) -> Result<Response, Problem> {
    let owner = passkey_owner(&call)?.owner;
    Ok(passkeys::rename(&call, owner, id, &body.value, body.fingerprint).await?.no_content())
}

/// Removes a passkey, unless it is the staff member's last sign-in method.
///
/// Sessions that were created with it remain valid.
#[utoipa::path(
    delete, path = "/admin/v1/staff/me/passkeys/{id}", tag = "staff", operation_id = "remove_staff_passkey",
    params(("id" = PasskeyId, Path)),
    responses((status = 204, description = "The passkey was removed, by this or an earlier request"))
)]
async fn remove(call: Call, PathId(id): PathId<PasskeyId>) -> Result<Response, Problem> {
    Ok(passkeys::remove(&call, passkey_owner(&call)?.owner, id).await?.no_content())
}
