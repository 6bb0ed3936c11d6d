//! Routes for API clients and their keys. Only the response that creates a secret contains it. The client gets it again
//! if it repeats that request with the same `Idempotency-Key`.

use axum::response::Response;
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use shop::Code;
use shop::ids::{ApiKeyId, ClientId};
use shop::oauth::{CreateApp, SetApp, app};
use shop::user::{Client, Outcome, RevokeApiKey, RevokeClient, Scope, api_key, client, clients};
use shopnode_api_types::Page;
use shopnode_api_types::oauth::AppSettings;
use shopnode_api_types::user::{
    ApiKeyCreated, ApiKeyInput, ClientCreated, ClientInput, ClientView, ClientsQuery, check_may_grant,
};
use shopnode_auth::{ApiKeySecret, PasswordError};
use shopnode_gateway::{Call, Json, Policy, Problem, Query, Routes, unexpected};
use shopnode_telemetry::Redacted;
use storage::View;
use utoipa_axum::routes;
use zeroize::Zeroizing;

use crate::names::Named;

pub fn routes(routes: Routes) -> Routes {
    routes
        .add(routes!(list), Policy::staff(Scope::ClientsWrite))
        .add(routes!(create), Policy::staff(Scope::ClientsWrite).recent())
        .add(routes!(get), Policy::staff(Scope::ClientsWrite))
        .add(routes!(revoke), Policy::staff(Scope::ClientsWrite).recent())
        .add(routes!(create_key), Policy::staff(Scope::ClientsWrite).recent())
        .add(routes!(revoke_key), Policy::staff(Scope::ClientsWrite).recent())
        .add(routes!(set_app), Policy::staff(Scope::ClientsWrite).recent())
}

/// Lists the API clients, including revoked ones.
#[utoipa::path(
    get, path = "/admin/v1/clients", tag = "clients", operation_id = "list_clients",
    params(ClientsQuery),
    responses((status = 200, description = "Clients", body = Page<ClientView>))
)]
async fn list(call: Call, Query(query): Query<ClientsQuery>) -> Result<Response, Problem> {
    let (after, limit) = query.read()?;
    let seen = call.read(move |view| {
        let found = clients(view, after, limit)?.try_map(|(id, client)| view_of(view, id, &client))?;
        Ok(Page::of(found, |view| view))
    });
    seen.await?.answer()
}

/// Creates an API client.
///
/// Its secret is returned only in this response. With `app`, users can sign in to the client.
#[utoipa::path(
    post, path = "/admin/v1/clients", tag = "clients", operation_id = "create_client",
    request_body = ClientInput,
    responses((status = 201, description = "The client and its secret", body = ClientCreated))
)]
async fn create(call: Call, body: Json<ClientInput>) -> Result<Response, Problem> {
    check_may_grant(call.principal.scopes(), body.value.scopes)?;
    let (name, scopes) = (body.value.name.clone(), body.value.scopes);
    let app = body.value.app.clone().map(|app| app.app("/app")).transpose()?;
    let (mut client_secret, mut hash) = (String::new(), String::new());
    if !app.as_ref().is_some_and(|app| app.is_public) {
        let secret = URL_SAFE_NO_PAD.encode(minted(&call, body.fingerprint)?.as_slice());
        hash = call.app.keys.passwords.hash(Redacted::new(secret.clone())).await.map_err(busy)?;
        client_secret = secret;
    }
    let client = body.value.command(hash)?;
    let done = match app {
        Some(app) => call.execute(CreateApp { client, app }, body.fingerprint).await?,
        None => call.execute(client, body.fingerprint).await?,
    };
    match &done.outcome {
        shop::Outcome::User(Outcome::Client { id }) => {
            let created = ClientCreated { client_id: *id, client_secret, name, scopes };
            done.created(&format!("/admin/v1/clients/{id}"), &created)
        }
        other => Err(unexpected(other)),
    }
}

/// Returns an API client with its keys.
#[utoipa::path(
    get, path = "/admin/v1/clients/{id}", tag = "clients", operation_id = "get_client",
    params(Named<ClientId>),
    responses((status = 200, description = "The client", body = ClientView))
)]
async fn get(call: Call, Named(id): Named<ClientId>) -> Result<Response, Problem> {
    let seen = call.read(move |view| {
        let missing = || Problem::new(Code::NotFound, "client not found");
        let client = client(view, id)?.ok_or_else(missing)?;
        Ok(view_of(view, id, &client)?)
    });
    seen.await?.answer()
}

/// Revokes an API client immediately, including its tokens and keys.
#[utoipa::path(
    delete, path = "/admin/v1/clients/{id}", tag = "clients", operation_id = "revoke_client",
    params(Named<ClientId>),
    responses((status = 204, description = "The client was revoked"))
)]
async fn revoke(call: Call, Named(id): Named<ClientId>) -> Result<Response, Problem> {
    let found = call.read_records(|view| Ok(client(view, id)?)).await?.value;
    found.map_or(Ok(()), |client| check_may_change(&call, "client", client.scopes))?;
    Ok(call.execute(RevokeClient { id }, call.no_body()).await?.no_content())
}

/// Replaces a client's app settings, which control how users sign in to it.
///
/// A client that had no app settings becomes an app.
#[utoipa::path(
    put, path = "/admin/v1/clients/{id}/app", tag = "clients", operation_id = "set_app",
    params(Named<ClientId>),
    request_body = AppSettings,
    responses((status = 200, description = "The updated client", body = ClientView))
)]
async fn set_app(
    call: Call,
    Named(id): Named<ClientId>,
    body: Json<AppSettings>,
) -> Result<Response, Problem> {
    let missing = || Problem::new(Code::NotFound, "client not found");
    let found = call.read_records(|view| client(view, id)?.ok_or_else(missing)).await?.value;
    // The settings decide where people's codes go. So nobody sets them for a client that may do more.
    check_may_change(&call, "client", found.scopes)?;
    let command = SetApp { client: id, app: body.value.app("")? };
    let done = call.execute(command, body.fingerprint).await?;
    let seen = call.read_after(done.index, move |view| {
        let client = client(view, id)?.ok_or_else(missing)?;
        Ok(view_of(view, id, &client)?)
    });
    seen.await?.answer()
}

/// Creates an API key for a client.
///
/// The key is returned only in this response.
#[utoipa::path(
    post, path = "/admin/v1/clients/{id}/keys", tag = "clients", operation_id = "create_api_key",
    params(Named<ClientId>),
    request_body = ApiKeyInput,
    responses((status = 201, description = "The key", body = ApiKeyCreated))
)]
async fn create_key(
    call: Call,
    Named(client): Named<ClientId>,
    body: Json<ApiKeyInput>,
) -> Result<Response, Problem> {
    check_may_grant(call.principal.scopes(), body.value.scopes)?;
    let ApiKeyInput { name, scopes, expires_at } = body.value.clone();
    let secret = ApiKeySecret::new(minted(&call, body.fingerprint)?);
    let command = body.value.command(Some(client), secret.hash())?;
    let done = call.execute(command, body.fingerprint).await?;
    match &done.outcome {
        shop::Outcome::User(Outcome::ApiKey { id }) => {
            let created = ApiKeyCreated { id: *id, key: secret.text(*id), name, scopes, expires_at };
            done.created(&format!("/admin/v1/keys/{id}"), &created)
        }
        other => Err(unexpected(other)),
    }
}

/// Revokes an API key immediately.
#[utoipa::path(
    delete, path = "/admin/v1/keys/{id}", tag = "clients", operation_id = "revoke_api_key",
    params(Named<ApiKeyId>),
    responses((status = 204, description = "The key was revoked"))
)]
async fn revoke_key(call: Call, Named(id): Named<ApiKeyId>) -> Result<Response, Problem> {
    let found = call.read_records(|view| Ok(api_key(view, id)?)).await?.value;
    found.map_or(Ok(()), |key| check_may_change(&call, "key", key.scopes))?;
    Ok(call.execute(RevokeApiKey { id }, call.no_body()).await?.no_content())
}

/// Refuses to change credentials that may do more than the caller, such as the admin's key.
fn check_may_change(call: &Call, subject: &str, scopes: shop::user::Scopes) -> Result<(), Problem> {
    check_may_grant(call.principal.scopes(), scopes)
        .map_err(|_| Problem::new(Code::Forbidden, format!("this {subject} has scopes that you do not have")))
}

fn view_of(view: &View<'_>, id: ClientId, client: &Client) -> Result<ClientView, storage::Fault> {
    let mut keys = Vec::new();
    for id in &client.keys {
        keys.extend(api_key(view, *id)?.map(|key| (*id, key)));
    }
    Ok(ClientView::of(id, client, &keys, app(view, id)?))
}

fn minted(call: &Call, fingerprint: [u8; 32]) -> Result<Zeroizing<[u8; 32]>, Problem> {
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

#[cfg(test)]
mod tests {
    use std::sync::atomic::Ordering;

    use serde_json::json;
    use shop::user::{Scope, Scopes};

    use crate::testing::Harness;

    #[tokio::test]
    async fn nobody_sets_the_app_of_a_client_that_may_do_more() {
        let harness = Harness::new();
        harness.core.active_version.store(8, Ordering::Relaxed);
        let (id, _) = harness.client("*");
        let line = format!("PUT /admin/v1/clients/{id}/app");
        let body = json!({"redirect_uris": ["https://app.example/cb"]}).to_string();
        let key = harness.key(None, Scopes::of(&[Scope::ClientsWrite]));
        let answer = harness.call(&line, &[&format!("authorization: Bearer {key}")], &body).await;
        assert_eq!(answer.verdict(), (403, "forbidden".to_owned()));
        harness.admin(&line, &[], &body).await.expect(200);
    }
}
