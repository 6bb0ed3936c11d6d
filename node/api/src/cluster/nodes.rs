//! Routes for single nodes: promote, demote, drain, compact, remove.

use axum::response::Response;
use http::StatusCode;
use shop::Code;
use shop::audit::Operation;
use shop::cluster::{self, SetNodeStanding, Standing};
use shop::user::Scope;
use shopnode_app::names::NodeId;
use shopnode_cluster::peers::membership::MembershipChange;
use shopnode_cluster::view::{NodeRole, NodeState, NodeView};
use shopnode_gateway::{Call, Empty, MaybeJson, Policy, Problem, Routes, json, routes};

use super::tell;
use super::view::view_of;
use crate::names::Named;

pub fn routes(routes: Routes) -> Routes {
    routes
        .add(routes!(promote), Policy::only(Scope::ClusterWrite).recent())
        .add(routes!(demote), Policy::only(Scope::ClusterWrite).recent())
        .add(routes!(drain), Policy::only(Scope::ClusterWrite).recent())
        .add(routes!(undrain), Policy::only(Scope::ClusterWrite).recent())
        .add(routes!(compact), Policy::only(Scope::ClusterWrite).recent())
        .add(routes!(remove), Policy::only(Scope::ClusterWrite).recent())
}

/// Promotes a learner to voter.
///
/// The learner must be reachable, and its lag must be within the autopilot's limit.
#[utoipa::path(
    post, path = "/admin/v1/cluster/nodes/{id}/promote", tag = "cluster", operation_id = "promote_node",
    params(Named<NodeId>),
    request_body = Option<Empty>,
    responses((status = 200, description = "The updated node", body = NodeView))
)]
async fn promote(call: Call, Named(node): Named<NodeId>, _: MaybeJson<Empty>) -> Result<Response, Problem> {
    let settings = call.read(|view| Ok(cluster::autopilot(view)?)).await?;
    let change = MembershipChange::Promote { node, max_lag: settings.value.max_lag };
    change_membership(&call, node, change, Operation::Promote).await
}

/// Demotes a voter to learner.
///
/// The request is rejected if the remaining voters would have no reachable majority.
#[utoipa::path(
    post, path = "/admin/v1/cluster/nodes/{id}/demote", tag = "cluster", operation_id = "demote_node",
    params(Named<NodeId>),
    request_body = Option<Empty>,
    responses((status = 200, description = "The updated node", body = NodeView))
)]
async fn demote(call: Call, Named(node): Named<NodeId>, _: MaybeJson<Empty>) -> Result<Response, Problem> {
    change_membership(&call, node, MembershipChange::Demote { node }, Operation::Demote).await
}

/// Drains a node: it hands over leadership and background work, and load balancers send it no new requests.
///
/// The node still serves requests and votes. The request is rejected if no other voter would be in service.
#[utoipa::path(
    post, path = "/admin/v1/cluster/nodes/{id}/drain", tag = "cluster", operation_id = "drain_node",
    params(Named<NodeId>),
    request_body = Option<Empty>,
    responses((status = 200, description = "The updated node", body = NodeView))
)]
async fn drain(call: Call, Named(node): Named<NodeId>, body: MaybeJson<Empty>) -> Result<Response, Problem> {
    if !another_serves(&call, node).await {
        let detail =
            format!("no other voter is in service: without node {node}, no node would serve requests");
        return Err(Problem::new(Code::LastVoter, detail));
    }
    set_standing(&call, node, Standing::Draining, body.fingerprint).await
}

/// Returns a draining node to service.
#[utoipa::path(
    post, path = "/admin/v1/cluster/nodes/{id}/undrain", tag = "cluster", operation_id = "undrain_node",
    params(Named<NodeId>),
    request_body = Option<Empty>,
    responses((status = 200, description = "The updated node", body = NodeView))
)]
async fn undrain(
    call: Call,
    Named(node): Named<NodeId>,
    body: MaybeJson<Empty>,
) -> Result<Response, Problem> {
    set_standing(&call, node, Standing::Active, body.fingerprint).await
}

/// Asks a node to compact its state into new, smaller files, regardless of the size of the current ones.
///
/// Nodes compact one at a time. The node's metrics and log show when compaction has finished.
#[utoipa::path(
    post, path = "/admin/v1/cluster/nodes/{id}/compact", tag = "cluster", operation_id = "compact_node",
    params(Named<NodeId>),
    request_body = Option<Empty>,
    responses((status = 202, description = "Compaction was requested; the body is the node's current status", body = NodeView))
)]
async fn compact(call: Call, Named(node): Named<NodeId>, _: MaybeJson<Empty>) -> Result<Response, Problem> {
    let view = current_view(&call, node).await?;
    call.app.cluster.compact(node, call.deadline).await?;
    tell(&call, Operation::Compact, Some(node)).await;
    json(StatusCode::ACCEPTED, &view, None)
}

/// Permanently removes a node.
///
/// The other nodes reject its certificate from now on, and its id is never reused.
///
/// The request is rejected if the remaining voters would have no reachable majority.
#[utoipa::path(
    delete, path = "/admin/v1/cluster/nodes/{id}", tag = "cluster", operation_id = "remove_node",
    params(Named<NodeId>),
    responses((status = 204, description = "The node was removed"))
)]
async fn remove(call: Call, Named(node): Named<NodeId>) -> Result<Response, Problem> {
    call.app.cluster.change(MembershipChange::MayRemove { node }, call.deadline).await?;
    // Before the removal, while the other nodes still talk to this one. Afterwards it could not transfer leadership,
    // and of two voters both must agree that one becomes a learner.
    let cluster = call.app.cluster.view().await;
    if cluster.leader == Some(node) {
        call.app.cluster.change(MembershipChange::Transfer { to: None }, call.deadline).await?;
    }
    if cluster.nodes.iter().any(|view| view.id == node && view.role == NodeRole::Voter) {
        call.app.cluster.change(MembershipChange::Demote { node }, call.deadline).await?;
    }
    let done =
        call.execute(SetNodeStanding { id: node, standing: Standing::Removed }, call.no_body()).await?;
    // The node counts as removed even if this fails: the autopilot later takes removed nodes out of the Raft group.
    if let Err(refusal) = call.app.cluster.change(MembershipChange::Remove { node }, call.deadline).await {
        tracing::warn!(node, code = %refusal.code, why = refusal.detail, "node removed, but still in the Raft group");
    } else {
        tell(&call, Operation::RemoveMember, Some(node)).await;
    }
    Ok(done.no_content())
}

/// Returns whether another node is a voter, is reachable and is not draining.
async fn another_serves(call: &Call, node: u64) -> bool {
    let serves = |view: &NodeView| view.role == NodeRole::Voter && view.state == NodeState::Alive;
    call.app.cluster.view().await.nodes.iter().any(|view| view.id != node && serves(view))
}

async fn change_membership(
    call: &Call,
    node: u64,
    change: MembershipChange,
    operation: Operation,
) -> Result<Response, Problem> {
    call.app.cluster.change(change, call.deadline).await?;
    tell(call, operation, Some(node)).await;
    json(StatusCode::OK, &current_view(call, node).await?, None)
}

async fn set_standing(
    call: &Call,
    node: u64,
    standing: Standing,
    fingerprint: [u8; 32],
) -> Result<Response, Problem> {
    let done = call.execute(SetNodeStanding { id: node, standing }, fingerprint).await?;
    // The response shows the new standing, also where this node has not applied the command yet.
    let view = NodeView { standing, ..current_view(call, node).await? };
    done.answer(StatusCode::OK, &view)
}

async fn current_view(call: &Call, node: u64) -> Result<NodeView, Problem> {
    let missing = || Problem::new(Code::NotFound, format!("node {node} not found"));
    view_of(call, node).await.ok_or_else(missing)
}
