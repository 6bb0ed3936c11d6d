//! Routes for API clients and their keys. Only the response that creates a secret contains it. The client gets it again
//! if it repeats that request with the same `Idempotency-Key`.

use axum::response::Response;
use shop::ids::ClientId;
use shop::oauth::SetApp;
use shop::user::{Client, client};
use shop::{Code, Command, Rejection};
use shopnode_api_types::user::ClientPatch;
use shopnode_app::clients::{
    check_may_change, create_api_key, create_client, list_clients, revoke_api_key, revoke_client, view_of,
};
use shopnode_gateway::{Call, Json, Problem};
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::ListClients, async |call, query| list_clients(&call, query).await?.answer());
    api.add(op::CreateClient, async |call, body| {
        let (done, created) = create_client(&call, body.value, body.fingerprint).await?;
        done.created(&format!("/admin/v1/clients/{}", created.client_id), &created)
    });
    api.add(op::GetClient, async |call, id| {
        let seen = call.read(move |view| {
            let missing = || Problem::new(Code::NotFound, "client not found");
            let client = client(view, id)?.ok_or_else(missing)?;
            Ok(view_of(view, id, &client)?)
        });
        seen.await?.answer()
    });
    api.add(op::RevokeClient, async |call, id| Ok(revoke_client(&call, id).await?.no_content()));
    api.add(op::PatchClient, |call, (id, Json { value, fingerprint })| {
        change_client(
            call,
            id,
            fingerprint,
            move |client| Ok(ClientPatch::command(id, client, value)?.into()),
        )
    });
    api.add(op::SetApp, |call, (id, Json { value, fingerprint })| {
        change_client(call, id, fingerprint, move |_| Ok(SetApp { client: id, app: value.app("")? }.into()))
    });
    api.add(op::CreateApiKey, async |call, (client, body)| {
        let (done, created) = create_api_key(&call, client, body.value, body.fingerprint).await?;
        done.created(&format!("/admin/v1/keys/{}", created.id), &created)
    });
    api.add(op::RevokeApiKey, async |call, id| Ok(revoke_api_key(&call, id).await?.no_content()));
}

/// Executes the command that `change` makes for a client, and responds with the changed client.
async fn change_client(
    call: Call,
    id: ClientId,
    fingerprint: [u8; 32],
    change: impl FnOnce(&Client) -> Result<Command, Rejection>,
) -> Result<Response, Problem> {
    let missing = || Problem::new(Code::NotFound, "client not found");
    let found = call.read_records(|view| client(view, id)?.ok_or_else(missing)).await?.value;
    // An app's settings decide where people's codes go. So nobody changes a client that may do more.
    check_may_change(&call, "client", found.scopes)?;
    let command = change(&found)?;
    let done = call.execute(command, fingerprint).await?;
    let seen = call.read_after(done.index, move |view| {
        let client = client(view, id)?.ok_or_else(missing)?;
        Ok(view_of(view, id, &client)?)
    });
    seen.await?.answer()
}
