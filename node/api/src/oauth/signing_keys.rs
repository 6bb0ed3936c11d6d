//! Routes for the keys that sign tokens. A new key replaces the old one without signing anybody out.

use axum::response::Response;
use serde::{Deserialize, Serialize};
use shop::oauth::RetireIdTokenKey;
use shop::user::{AddSigningKey, RemoveSigningKey, RetireSigningKey, Scope, signing_keys};
use shop::{Code, Command, Timestamp};
use shopnode_api_types::Page;
use shopnode_auth::{id_token as tokens, new_signing_key};
use shopnode_gateway::{Call, Json, PathId, Policy, Problem, Routes};
use utoipa::ToSchema;
use utoipa_axum::routes;

use super::id_token;

pub fn routes(routes: Routes) -> Routes {
    routes
        .add(routes!(list), Policy::staff(Scope::ClientsWrite))
        .add(routes!(rotate), Policy::staff(Scope::ClientsWrite).recent())
        .add(routes!(retire), Policy::staff(Scope::ClientsWrite).recent())
}

/// The algorithm of a key: `EdDSA` signs access tokens, and `RS256` signs ID tokens.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub enum SigningAlgorithm {
    #[serde(rename = "EdDSA")]
    EdDsa,
    #[serde(rename = "RS256")]
    Rs256,
}

/// A key that signs tokens.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SigningKeyView {
    /// The key id used in tokens (`kid`).
    pub id: String,
    pub algorithm: SigningAlgorithm,
    /// Whether the key signs new tokens.
    pub signs: bool,
    pub created_at: Timestamp,
    /// When the key was retired. A retired key only verifies tokens that it has already signed.
    pub retired_at: Option<Timestamp>,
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
    let seen = call.read(move |view| Ok(Page { data: all(view, now)?, next_cursor: None }));
    seen.await?.answer()
}

fn all(view: &storage::View<'_>, now: Timestamp) -> Result<Vec<SigningKeyView>, storage::Fault> {
    let of_access_tokens = signing_keys(view)?;
    let open = of_access_tokens.iter().filter(|(_, key)| key.retired_at.is_none());
    let newest = open.max_by_key(|(_, key)| key.created_at).map(|(id, _)| id.clone());
    let of_id_tokens = shop::oauth::id_token_keys(view)?;
    let signer = tokens::signer(&of_id_tokens, now).map(|(id, _)| id.clone());
    let mut keys: Vec<SigningKeyView> = Vec::new();
    keys.extend(of_access_tokens.into_iter().map(|(id, key)| SigningKeyView {
        signs: newest.as_ref() == Some(&id),
        id,
        algorithm: SigningAlgorithm::EdDsa,
        created_at: key.created_at,
        retired_at: key.retired_at,
    }));
    keys.extend(of_id_tokens.into_iter().map(|(id, key)| SigningKeyView {
        signs: signer.as_ref() == Some(&id),
        id,
        algorithm: SigningAlgorithm::Rs256,
        created_at: key.created_at,
        retired_at: key.retired_at,
    }));
    Ok(keys)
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
    let algorithm = body.value.algorithm;
    let now = call.app.clock.now();
    let known = call.read(move |view| Ok(all(view, now)?)).await?.value;
    let command: Command = match algorithm {
        SigningAlgorithm::Rs256 => id_token::new_key(&call.app).await?.into(),
        SigningAlgorithm::EdDsa => {
            let key = new_signing_key(&call.app.keys.seal).map_err(|error| {
                tracing::error!(%error, "failed to generate a signing key");
                Problem::new(Code::Internal, "failed to generate a signing key")
            })?;
            AddSigningKey { key_id: key.id, public_key: key.public, sealed_private_key: key.sealed }.into()
        }
    };
    let done = call.execute(command, body.fingerprint).await?;
    let mut index = done.index;
    // After a repeated request the keys before it are those that the first one has made.
    let old = known.into_iter().filter(|key| key.algorithm == algorithm && key.retired_at.is_none());
    for key in old.filter(|key| !done.replayed && (algorithm == SigningAlgorithm::EdDsa || !key.signs)) {
        index = retired(&call, algorithm, key.id).await?;
    }
    let now = call.app.clock.now();
    let seen =
        call.read_after(index, move |view| Ok(Page { data: all(view, now)?, next_cursor: None })).await?;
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

async fn retired(call: &Call, algorithm: SigningAlgorithm, key_id: String) -> Result<u64, Problem> {
    let done = match algorithm {
        SigningAlgorithm::EdDsa => call.carry_on(RetireSigningKey { key_id }).await?,
        SigningAlgorithm::Rs256 => call.carry_on(RetireIdTokenKey { key_id }).await?,
    };
    Ok(done.index)
}
