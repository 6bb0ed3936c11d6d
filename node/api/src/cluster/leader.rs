//! The route that transfers leadership.

use axum::response::Response;
use http::StatusCode;
use serde::{Deserialize, Serialize};
use shop::audit::Operation;
use shop::user::Scope;
use shopnode_api_types::Reference;
use shopnode_app::names::{NodeId, Place, resolve_locally};
use shopnode_cluster::peers::membership::MembershipChange;
use shopnode_gateway::{Call, MaybeJson, Policy, Problem, Routes, json, routes};
use utoipa::ToSchema;

use super::tell;

pub fn routes(routes: Routes) -> Routes {
    routes.add(routes!(transfer), Policy::only(Scope::ClusterWrite).recent())
}

/// The body of a leadership transfer.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, default)]
pub struct TransferInput {
    /// The voter that should become leader: its id, or its name as a string. Default: the voter best able to take over.
    #[schema(value_type = Option<serde_json::Value>, example = 2)]
    pub to: Option<Reference<NodeId>>,
}

/// The current leader.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LeaderView {
    /// The node id of the leader; null while there is none.
    pub leader: Option<u64>,
    pub term: u64,
}

/// Transfers leadership to another node, and responds once that node is the leader.
#[utoipa::path(
    post, path = "/admin/v1/cluster/leader/transfer", tag = "cluster", operation_id = "transfer_leader",
    request_body = Option<TransferInput>,
    responses((status = 200, description = "The new leader", body = LeaderView))
)]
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
