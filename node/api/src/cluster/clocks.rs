//! Routes for the nodes' clocks, and for confirming one of them.

use axum::response::Response;
use http::StatusCode;
use shop::audit::Operation;
use shop::user::Scope;
use shopnode_app::names::NodeId;
use shopnode_cluster::view::ClocksView;
use shopnode_gateway::{Call, Empty, MaybeJson, Policy, Problem, Routes, json, routes};

use super::tell;
use crate::names::Named;

pub fn routes(routes: Routes) -> Routes {
    routes
        .add(routes!(list), Policy::only(Scope::ClusterRead).stateless())
        .add(routes!(confirm), Policy::only(Scope::ClusterWrite).recent())
}

/// Returns the clock of every node.
///
/// This node queries each node, with a timeout of one second.
#[utoipa::path(
    get, path = "/admin/v1/cluster/clocks", tag = "cluster", operation_id = "list_clocks",
    responses((status = 200, description = "The current time on each node", body = ClocksView))
)]
async fn list(call: Call) -> Result<Response, Problem> {
    json(StatusCode::OK, &call.app.cluster.clocks().await, None)
}

/// Confirms that a node's clock is correct, and makes that node the leader.
///
/// Use this when the cluster rejects all commands (`clock_ahead`) because the voters' clocks disagree or too few voters
/// respond. The confirmation lasts until that node stops. The shop's time never moves back before a confirmed time, so
/// check the clock first.
#[utoipa::path(
    post, path = "/admin/v1/cluster/nodes/{id}/confirm-clock", tag = "cluster", operation_id = "confirm_clock",
    params(Named<NodeId>),
    request_body = Option<Empty>,
    responses((status = 200, description = "The current time on each node", body = ClocksView))
)]
async fn confirm(call: Call, Named(node): Named<NodeId>, _: MaybeJson<Empty>) -> Result<Response, Problem> {
    call.app.cluster.confirm_clock(node, call.deadline).await?;
    tell(&call, Operation::ConfirmClock, Some(node)).await;
    json(StatusCode::OK, &call.app.cluster.clocks().await, None)
}
