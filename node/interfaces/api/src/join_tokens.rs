//! Routes for join tokens. Each token lets one machine join the cluster. Only the response that creates a token contains
//! its text. The client gets it again if it repeats that request with the same `Idempotency-Key`.

use axum::response::Response;
use net::{Pin, cluster_of_authority};
use shop::Code;
use shop::cluster::{Outcome, RevokeJoinToken, join_tokens, trusted_authorities};
use shopnode_api_types::Page;
use shopnode_api_types::cluster::{JoinTokenCreated, JoinTokenInput, JoinTokenView};
use shopnode_cluster::enrolment::{JoinSecret, JoinTokenText};
use shopnode_gateway::{Call, Json, Problem, unexpected};
use shopnode_operations as op;
use storage::View;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::ListJoinTokens, async |call, query| {
        let (after, limit) = query.read()?;
        let now = call.app.clock.now();
        let seen = call.read(move |view| {
            let found = join_tokens(view, after, limit)?;
            Ok(Page::of(found, |(id, token)| JoinTokenView::of(id, &token, now)))
        });
        seen.await?.answer()
    });
    api.add(op::CreateJoinToken, create);
    api.add(op::RevokeJoinToken, async |call, id| {
        Ok(call.execute(RevokeJoinToken { id }, call.no_body()).await?.no_content())
    });
}

async fn create(call: Call, body: Json<JoinTokenInput>) -> Result<Response, Problem> {
    let pin = call.app.read_local(pin).await?.value;
    let minted = call.app.keys.derived_secrets.secret(&call.dedupe(body.fingerprint)).map_err(|error| {
        tracing::error!(%error, "failed to generate a secret");
        Problem::new(Code::Internal, "failed to generate a secret")
    })?;
    let secret = JoinSecret(minted);
    let done = call.execute(body.value.command(secret.hash())?, body.fingerprint).await?;
    match &done.outcome {
        shop::Outcome::Cluster(Outcome::Token { id, expires_at, .. }) => {
            let token = JoinTokenText { id: *id, secret, pin }.text();
            let created = JoinTokenCreated { id: *id, token, expires_at: *expires_at };
            done.created(&format!("/admin/v1/cluster/tokens/{id}"), &created)
        }
        other => Err(unexpected(other)),
    }
}

/// Returns the fingerprint that a token pins: that of the signing authority.
fn pin(view: &View<'_>) -> Result<Pin, Problem> {
    let none = || Problem::new(Code::NotReady, "this node has no certificate authority yet").retry_after(1);
    let (authority_sha256, authority) = trusted_authorities(view)?.pop().ok_or_else(none)?;
    let cluster = cluster_of_authority(&authority.certificate_der).ok_or_else(none)?;
    Ok(Pin { authority_sha256, cluster })
}
