//! Routes for customers' passkeys, and to sign in with one. `node/shop/src/passkey/` describes what is stored.

use axum::extract::Extension;
use axum::response::Response;
use http::StatusCode;
use http::header::SET_COOKIE;
use shop::ids::PasskeyId;
use shop::passkey::Outcome;
use shop::user::{self, SESSION_MILLIS};
use shopnode_api_types::Page;
use shopnode_api_types::passkey::{
    PasskeyAddedView, PasskeyCreationOptions, PasskeyInput, PasskeyNameInput, PasskeyRequestOptions,
    PasskeySignInInput, PasskeyView,
};
use shopnode_api_types::user::SignedInView;
use shopnode_app::customer::passkeys::{passkey_owner, registration_options, sign_in_with_passkey};
use shopnode_app::customer::sign_in::require_enabled;
use shopnode_app::passkeys;
use shopnode_auth::passkey::People;
use shopnode_gateway::cookies::{self, set_cookie};
use shopnode_gateway::{
    Call, ClientAddress, Json, Media, PathId, Policy, Problem, Routes, json, routes, unexpected,
};

/// The maximum size of a browser's response. An attestation with certificates has a few thousand bytes.
pub(crate) const BODY_BYTES: usize = 64 * 1_024;

pub fn routes(routes: Routes) -> Routes {
    let (open, customer) = (Policy::open(), Policy::customer());
    routes
        .add(routes!(sign_in_options), open)
        .add(routes!(sign_in), open.reads(Media::Json, Some(BODY_BYTES)))
        .add(routes!(list), customer)
        .add(routes!(creation_options), customer)
        .add(routes!(add), customer.reads(Media::Json, Some(BODY_BYTES)))
        .add(routes!(rename), customer)
        .add(routes!(remove), customer)
}

/// Returns the options for `navigator.credentials.get()`.
///
/// The options are valid for 10 minutes, in this browser only.
#[utoipa::path(
    post, path = "/store/v1/session/passkey/options", tag = "store", operation_id = "request_passkey_options",
    responses(
        (status = 200, description = "The options; a cookie binds them to the browser", body = PasskeyRequestOptions),
        (status = 403, description = "The request is cross-site: it did not come from the shop's own pages", body = shopnode_api_types::Problem, content_type = "application/problem+json")
    )
)]
async fn sign_in_options(call: Call) -> Result<Response, Problem> {
    require_enabled(&call)?;
    let (options, cookie) = passkeys::request_options(&call, People::Customers)?;
    let mut response = json(StatusCode::OK, &options, None)?;
    response.headers_mut().append(SET_COOKIE, cookie);
    Ok(response)
}

/// Signs in with a passkey.
///
/// The body contains the result of `navigator.credentials.get()`. A repeated request returns the same session.
#[utoipa::path(
    post, path = "/store/v1/session/passkey", tag = "store", operation_id = "sign_in_with_passkey",
    request_body = PasskeySignInInput,
    responses(
        (status = 201, description = "The session, as a cookie", body = SignedInView),
        (status = 403, description = "The request is cross-site: it did not come from the shop's own pages", body = shopnode_api_types::Problem, content_type = "application/problem+json")
    )
)]
async fn sign_in(
    call: Call,
    Extension(address): Extension<ClientAddress>,
    body: Json<PasskeySignInInput>,
) -> Result<Response, Problem> {
    let done = sign_in_with_passkey(&call, address, &body.value.credential, body.fingerprint).await?;
    let (customer_id, session_id) = match &done.outcome {
        shop::Outcome::User(user::Outcome::SignedIn { customer, session }) => (*customer, *session),
        other => return Err(unexpected(other)),
    };
    let view = SignedInView {
        customer_id,
        session_id,
        expires_at: session_id.created_at().plus_millis(SESSION_MILLIS),
        session_token: None,
        device_token: None,
    };
    let mut response = done.answer(StatusCode::CREATED, &view)?;
    let token = call.app.keys.sign_in.session_token(session_id);
    response.headers_mut().append(SET_COOKIE, set_cookie(cookies::SESSION, &token, SESSION_MILLIS / 1_000)?);
    Ok(response)
}

/// Lists the customer's passkeys in one page, oldest first.
#[utoipa::path(
    get, path = "/store/v1/me/passkeys", tag = "store", operation_id = "list_my_passkeys",
    responses((status = 200, description = "Passkeys", body = Page<PasskeyView>))
)]
async fn list(call: Call) -> Result<Response, Problem> {
    passkeys::list(&call, passkey_owner(&call)?.owner).await?.answer()
}

/// Returns the options for `navigator.credentials.create()`.
///
/// Requires a sign-in within the last 10 minutes.
#[utoipa::path(
    post, path = "/store/v1/me/passkeys/options", tag = "store", operation_id = "create_passkey_options",
    responses((status = 200, description = "The options, valid for 10 minutes in this session", body = PasskeyCreationOptions))
)]
async fn creation_options(call: Call) -> Result<Response, Problem> {
    json(StatusCode::OK, &registration_options(&call).await?, None)
}

/// Adds a passkey.
///
/// The body contains the result of `navigator.credentials.create()`. Requires a sign-in within the last 10 minutes.
#[utoipa::path(
    post, path = "/store/v1/me/passkeys", tag = "store", operation_id = "add_my_passkey",
    request_body = PasskeyInput,
    responses((status = 201, description = "The passkey", body = PasskeyAddedView))
)]
async fn add(call: Call, body: Json<PasskeyInput>) -> Result<Response, Problem> {
    let done = passkeys::add(&call, &passkey_owner(&call)?, body.value, body.fingerprint).await?;
    match &done.outcome {
        shop::Outcome::Passkey(Outcome::Added { id }) => {
            done.created(&format!("/store/v1/me/passkeys/{id}"), &PasskeyAddedView { id: *id })
        }
        other => Err(unexpected(other)),
    }
}

/// Renames a passkey.
#[utoipa::path(
    patch, path = "/store/v1/me/passkeys/{id}", tag = "store", operation_id = "rename_my_passkey",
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

/// Removes a passkey.
///
/// Sessions that were created with it remain valid.
#[utoipa::path(
    delete, path = "/store/v1/me/passkeys/{id}", tag = "store", operation_id = "remove_my_passkey",
    params(("id" = PasskeyId, Path)),
    responses((status = 204, description = "The passkey was removed, by this or an earlier request"))
)]
async fn remove(call: Call, PathId(id): PathId<PasskeyId>) -> Result<Response, Problem> {
    Ok(passkeys::remove(&call, passkey_owner(&call)?.owner, id).await?.no_content())
}
