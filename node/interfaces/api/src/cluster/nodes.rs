//! Routes for single nodes: promote, demote, drain, compact, remove.

use axum::response::Response;
use http::StatusCode;
use shop::Code;
use shop::audit::Operation;
use shop::cluster::{self, SetNodeStanding, Standing};
use shopnode_api_types::cluster::{NodeId, NodeRole, NodeState, NodeView};
use shopnode_cluster::peers::membership::MembershipChange;
use shopnode_gateway::{Call, Problem, json};
use shopnode_operations as op;

use super::tell;
use super::view::view_of;
use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::PromoteNode, async |call, (node, _)| {
        let settings = call.read(|view| Ok(cluster::autopilot(view)?)).await?;
        let change = MembershipChange::Promote { node, max_lag: settings.value.max_lag };
        change_membership(&call, node, change, Operation::Promote).await
    });
    api.add(op::DemoteNode, async |call, (node, _)| {
        change_membership(&call, node, MembershipChange::Demote { node }, Operation::Demote).await
    });
    api.add(op::DrainNode, async |call, (node, body)| {
        if !another_serves(&call, node).await {
            let detail =
                format!("no other voter is in service: without node {node}, no node would serve requests");
            return Err(Problem::new(Code::LastVoter, detail));
        }
        set_standing(&call, node, Standing::Draining, body.fingerprint).await
    });
    api.add(op::UndrainNode, async |call, (node, body)| {
        set_standing(&call, node, Standing::Active, body.fingerprint).await
    });
    api.add(op::CompactNode, async |call, (node, _)| {
        let view = current_view(&call, node).await?;
        call.app.cluster.compact(node, call.deadline).await?;
        tell(&call, Operation::Compact, Some(node)).await;
        json(StatusCode::ACCEPTED, &view, None)
    });
    api.add(op::RemoveNode, remove);
}

async fn remove(call: Call, node: NodeId) -> Result<Response, Problem> {
    call.app.cluster.change(MembershipChange::MayRemove { node }, call.deadline).await?;
    // Before the removal, while the other nodes still talk to this one. Afterwards it could not transfer leadership,
    // and of two voters both must agree that one becomes a learner.
    let cluster = call.app.cluster.view().await;
    if cluster.leader == Some(node) {
        call.app.cluster.change(MembershipChange::Transfer { to: None }, call.deadline).await?;
    }
    if cluster.nodes.iter().any(|view| view.id == node && view.role == NodeRole::Voter) {
        call.app.cluster.change(MembershipChange::Demote { node }, call.deadline).await?;
        // Until now, uploads counted this node towards their majority.
        call.app.cluster.change(MembershipChange::MayRemove { node }, call.deadline).await?;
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
