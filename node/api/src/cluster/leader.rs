//! The route that transfers leadership.

use axum::response::Response;
use http::StatusCode;
use shop::audit::Operation;
use shopnode_api_types::cluster::{LeaderView, TransferInput};
use shopnode_app::names::{Place, resolve_locally};
use shopnode_cluster::peers::membership::MembershipChange;
use shopnode_gateway::{Call, MaybeJson, Problem, json};
use shopnode_operations as op;

use super::tell;
use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::TransferLeader, transfer);
}

async fn transfer(call: Call, body: MaybeJson<TransferInput>) -> Result<Response, Problem> {
    let to = body
        .value
        .unwrap_or_default()
        .to
        .map(|to| resolve_locally(&call.app, &to, Place::Field("/to")))
        .transpose()?;
    call.app.cluster.change(MembershipChange::Transfer { to }, call.deadline).await?;
    let cluster = call.app.cluster.view().await;
    tell(&call, Operation::TransferLeader, to.or(cluster.leader)).await;
    // This node may learn of the new leader a moment later than the node that transferred leadership.
    json(StatusCode::OK, &LeaderView { leader: to.or(cluster.leader), term: cluster.term }, None)
}
