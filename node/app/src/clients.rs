//! API clients and their keys. A secret is derived from the request's idempotency key, so a repeated request gets it again.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use shop::Code;
use shop::ids::{ApiKeyId, ClientId};
use shop::oauth::{CreateApp, app};
use shop::user::{Client, Outcome, RevokeApiKey, RevokeClient, Scopes, api_key, client, clients};
use shopnode_api_types::Page;
use shopnode_api_types::user::{
    ApiKeyCreated, ApiKeyInput, ClientCreated, ClientInput, ClientView, ClientsQuery, check_may_grant,
};
use shopnode_auth::{ApiKeySecret, PasswordError};
use shopnode_gateway::{Call, CommandResult, Problem, ReadResult, unexpected};
use shopnode_telemetry::Redacted;
use storage::{Fault, View};
use zeroize::Zeroizing;

/// Returns a page of clients, including revoked ones.
///
/// # Errors
/// `invalid_parameter`, and as [`Call::read`].
pub async fn list_clients(call: &Call, query: ClientsQuery) -> Result<ReadResult<Page<ClientView>>, Problem> {
    let (after, limit) = query.read()?;
    call.read(move |view| {
        let found = clients(view, after, limit)?.try_map(|(id, client)| view_of(view, id, &client))?;
        Ok(Page::of(found, |view| view))
    })
    .await
}

/// Creates a client, and returns its secret.
///
/// # Errors
/// `forbidden` for scopes that the caller lacks, `invalid_value`, and as [`Call::execute`].
pub async fn create_client(
    call: &Call,
    input: ClientInput,
    fingerprint: [u8; 32],
) -> Result<(CommandResult, ClientCreated), Problem> {
    check_may_grant(call.principal.scopes(), input.scopes)?;
    let name = input.name.clone();
    let scopes = input.scopes;
    let app = input.app.clone().map(|app| app.app("/app")).transpose()?;
    let mut client_secret = String::new();
    let mut hash = String::new();
    if !app.as_ref().is_some_and(|app| app.is_public) {
        let secret = URL_SAFE_NO_PAD.encode(minted(call, fingerprint)?.as_slice());
        hash = call.app.keys.passwords.hash(Redacted::new(secret.clone())).await.map_err(busy)?;
        client_secret = secret;
    }
    let client = input.command(hash)?;
    let done = match app {
        Some(app) => call.execute(CreateApp { client, app }, fingerprint).await?,
        None => call.execute(client, fingerprint).await?,
    };
    match &done.outcome {
        shop::Outcome::User(Outcome::Client { id }) => {
            let created = ClientCreated { client_id: *id, client_secret, name, scopes };
            Ok((done, created))
        }
        other => Err(unexpected(other)),
    }
}

/// Revokes a client with its tokens and keys.
///
/// # Errors
/// As [`check_may_change`] and [`Call::execute`].
pub async fn revoke_client(call: &Call, id: ClientId) -> Result<CommandResult, Problem> {
    let found = call.read_records(|view| Ok(client(view, id)?)).await?.value;
    found.map_or(Ok(()), |client| check_may_change(call, "client", client.scopes))?;
    call.execute(RevokeClient { id }, call.no_body()).await
}

/// Creates an API key for a client, and returns it.
///
/// # Errors
/// As [`create_client`].
pub async fn create_api_key(
    call: &Call,
    client: ClientId,
    input: ApiKeyInput,
    fingerprint: [u8; 32],
) -> Result<(CommandResult, ApiKeyCreated), Problem> {
    check_may_grant(call.principal.scopes(), input.scopes)?;
    let ApiKeyInput { name, scopes, expires_at } = input.clone();
    let secret = ApiKeySecret::new(minted(call, fingerprint)?);
    let done = call.execute(input.command(Some(client), secret.hash())?, fingerprint).await?;
    match &done.outcome {
        shop::Outcome::User(Outcome::ApiKey { id }) => {
            let created = ApiKeyCreated { id: *id, key: secret.text(*id), name, scopes, expires_at };
            Ok((done, created))
        }
        other => Err(unexpected(other)),
    }
}

/// Revokes an API key.
///
/// # Errors
/// As [`revoke_client`].
pub async fn revoke_api_key(call: &Call, id: ApiKeyId) -> Result<CommandResult, Problem> {
    let found = call.read_records(|view| Ok(api_key(view, id)?)).await?.value;
    found.map_or(Ok(()), |key| check_may_change(call, "key", key.scopes))?;
    call.execute(RevokeApiKey { id }, call.no_body()).await
}

/// Checks that the caller may change credentials with these scopes.
///
/// # Errors
/// `forbidden` if they may do more than the caller, as the admin's key does.
pub fn check_may_change(call: &Call, subject: &str, scopes: Scopes) -> Result<(), Problem> {
    check_may_grant(call.principal.scopes(), scopes)
        .map_err(|_| Problem::new(Code::Forbidden, format!("this {subject} has scopes that you do not have")))
}

/// Returns a client with its keys.
///
/// # Errors
/// When the state cannot be read.
pub fn view_of(view: &View<'_>, id: ClientId, client: &Client) -> Result<ClientView, Fault> {
    let mut keys = Vec::new();
    for id in &client.keys {
        keys.extend(api_key(view, *id)?.map(|key| (*id, key)));
    }
    Ok(ClientView::of(id, client, &keys, app(view, id)?))
}

pub(crate) fn minted(call: &Call, fingerprint: [u8; 32]) -> Result<Zeroizing<[u8; 32]>, Problem> {
    call.app.keys.derived_secrets.secret(&call.dedupe(fingerprint)).map_err(|error| {
        tracing::error!(%error, "failed to generate a secret");
        Problem::new(Code::Internal, "failed to generate a secret")
    })
}

fn busy(error: PasswordError) -> Problem {
    match error {
        PasswordError::Busy => Problem::new(Code::Overloaded, error.to_string()).retry_after(1),
        PasswordError::Failed => Problem::new(Code::Internal, error.to_string()),
    }
}
