//! The signing keys for ID tokens. The first is created when an app needs it.

use std::sync::Arc;
use std::time::Instant;

use shop::oauth::{AddIdTokenKey, Grant, id_token_keys};
use shop::{Actor, Code};
use shopnode_auth::id_token::{self, IdClaims, Keys};
use shopnode_base::secrets::SealError;
use shopnode_base::terms::{Consistency, READ_TIMEOUT, SUBMIT_TIMEOUT};
use shopnode_gateway::{App, Problem};

/// Returns all keys that this node knows.
///
/// # Errors
/// When the state cannot be read.
pub async fn keys(app: &App) -> Result<Keys, Problem> {
    Ok(app.read_local(|view| Ok(id_token_keys(view)?)).await?.value)
}

/// Returns all keys, and makes one if none can sign.
///
/// # Errors
/// When the new key cannot be made or committed.
pub async fn ensure(app: &App) -> Result<Keys, Problem> {
    let known = keys(app).await?;
    if id_token::signer(&known, app.clock.now()).is_some() {
        return Ok(known);
    }
    // Two nodes may do this concurrently, which creates two keys.
    let command = new_key(app).await?;
    let deadline = Instant::now() + SUBMIT_TIMEOUT;
    let reply = app.submit_as(Actor::System, app.fresh_request()?, command, deadline).await?;
    reply.result?;
    app.core.barrier(Consistency::Local, Some(reply.index), Instant::now() + READ_TIMEOUT).await?;
    keys(app).await
}

/// Makes a new key, and returns the command that adds it.
///
/// # Errors
/// When the key cannot be made.
pub(crate) async fn new_key(app: &App) -> Result<AddIdTokenKey, Problem> {
    let seal = Arc::clone(&app.keys.seal);
    let made = tokio::task::spawn_blocking(move || id_token::new_key(&seal)).await;
    made.unwrap_or(Err(SealError::Refused)).map_err(not_signed)
}

/// Returns the ID token of a grant.
pub(crate) async fn issue(app: &App, grant: &Grant, nonce: Option<String>) -> Result<String, Problem> {
    let keys = ensure(app).await?;
    let now = app.clock.now();
    let missing = || Problem::new(Code::NotReady, "this shop has no signing key yet").retry_after(1);
    let key = id_token::signer(&keys, now).ok_or_else(missing)?;
    let now_s = now.millis() / 1_000;
    let claims = IdClaims {
        iss: app.public_base.clone(),
        sub: grant.person.to_string(),
        aud: grant.client.to_string(),
        exp: now_s + id_token::LIFETIME_S,
        iat: now_s,
        auth_time: grant.signed_in_at.millis() / 1_000,
        nonce,
    };
    id_token::issue(&app.keys.seal, key, &claims).map_err(not_signed)
}

fn not_signed(error: SealError) -> Problem {
    tracing::error!(%error, "failed to sign an ID token");
    Problem::new(Code::Internal, "failed to sign an ID token")
}
