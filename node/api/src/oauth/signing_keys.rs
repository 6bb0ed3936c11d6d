//! Routes for the keys that sign tokens.

use axum::response::Response;
use serde::{Deserialize, Serialize};
use shop::user::{RemoveSigningKey, Scope};
use shopnode_api_types::Page;
use shopnode_app::oauth::signing_keys::{SigningAlgorithm, SigningKeyView, all_keys, rotate_key};
use shopnode_gateway::{Call, Json, PathId, Policy, Problem, Routes, routes};
use utoipa::ToSchema;

pub fn routes(routes: Routes) -> Routes {
    routes
        .add(routes!(list), Policy::staff(Scope::ClientsWrite))
        .add(routes!(rotate), Policy::staff(Scope::ClientsWrite).recent())
        .add(routes!(retire), Policy::staff(Scope::ClientsWrite).recent())
}

/// The body of `POST /admin/v1/signing-keys`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SigningKeyInput {
    pub algorithm: SigningAlgorithm,
}

/// Lists the token signing keys, in one page.
#[utoipa::path(
    get, path = "/admin/v1/signing-keys", tag = "clients", operation_id = "list_signing_keys",
    responses((status = 200, description = "Keys", body = Page<SigningKeyView>))
)]
async fn list(call: Call) -> Result<Response, Problem> {
    let now = call.app.clock.now();
    let seen = call.read(move |view| Ok(Page { data: all_keys(view, now)?, next_cursor: None }));
    seen.await?.answer()
}

/// Rotates a signing key.
///
/// A new key for access tokens is used immediately, and the previous key is retired. A new key for ID tokens is used
/// after 10 minutes, so that apps can fetch it first; the key in use until then is retired at the next rotation.
#[utoipa::path(
    post, path = "/admin/v1/signing-keys", tag = "clients", operation_id = "rotate_signing_key",
    request_body = SigningKeyInput,
    responses((status = 201, description = "All keys after the rotation", body = Page<SigningKeyView>))
)]
async fn rotate(call: Call, body: Json<SigningKeyInput>) -> Result<Response, Problem> {
    let seen = rotate_key(&call, body.value.algorithm, body.fingerprint).await?;
    shopnode_gateway::json(http::StatusCode::CREATED, &seen.value, Some(seen.index))
}

/// Deletes a signing key that may be compromised.
///
/// Tokens that it signed are rejected immediately, so clients and apps must request new ones.
#[utoipa::path(
    delete, path = "/admin/v1/signing-keys/{id}", tag = "clients", operation_id = "retire_signing_key",
    params(("id" = String, Path)),
    responses((status = 204, description = "The key was deleted"))
)]
async fn retire(call: Call, PathId(id): PathId<String>) -> Result<Response, Problem> {
    Ok(call.execute(RemoveSigningKey { key_id: id }, call.no_body()).await?.no_content())
}
