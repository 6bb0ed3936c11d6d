//! Routes for API clients and their keys. Only the response that creates a secret contains it. The client gets it again
//! if it repeats that request with the same `Idempotency-Key`.

use axum::response::Response;
use shop::Code;
use shop::ids::{ApiKeyId, ClientId};
use shop::oauth::SetApp;
use shop::user::{Scope, client};
use shopnode_api_types::Page;
use shopnode_api_types::oauth::AppSettings;
use shopnode_api_types::user::{
    ApiKeyCreated, ApiKeyInput, ClientCreated, ClientInput, ClientView, ClientsQuery,
};
use shopnode_app::clients::{
    check_may_change, create_api_key, create_client, list_clients, revoke_api_key, revoke_client, view_of,
};
use shopnode_gateway::{Call, Json, Policy, Problem, Query, Routes, routes};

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
    list_clients(&call, query).await?.answer()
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
    let (done, created) = create_client(&call, body.value, body.fingerprint).await?;
    done.created(&format!("/admin/v1/clients/{}", created.client_id), &created)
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
    Ok(revoke_client(&call, id).await?.no_content())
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
    let (done, created) = create_api_key(&call, client, body.value, body.fingerprint).await?;
    done.created(&format!("/admin/v1/keys/{}", created.id), &created)
}

/// Revokes an API key immediately.
#[utoipa::path(
    delete, path = "/admin/v1/keys/{id}", tag = "clients", operation_id = "revoke_api_key",
    params(Named<ApiKeyId>),
    responses((status = 204, description = "The key was revoked"))
)]
async fn revoke_key(call: Call, Named(id): Named<ApiKeyId>) -> Result<Response, Problem> {
    Ok(revoke_api_key(&call, id).await?.no_content())
}
