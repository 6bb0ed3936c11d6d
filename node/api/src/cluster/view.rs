//! The route that shows the cluster's status.

use axum::response::Response;
use http::StatusCode;
use shop::user::Scope;
use shopnode_cluster::view::{ClusterView, NodeView};
use shopnode_gateway::{Call, Policy, Problem, Routes, json, routes};

pub fn routes(routes: Routes) -> Routes {
    routes.add(routes!(get), Policy::only(Scope::ClusterRead).stateless())
}

/// Returns the current status of a node, or `None` if the cluster has no such node.
pub(super) async fn view_of(call: &Call, node: u64) -> Option<NodeView> {
    call.app.cluster.view().await.nodes.into_iter().find(|view| view.id == node)
}

/// Returns the cluster's status, as this node sees it.
///
/// This node queries every other node. A node that does not respond within half a second is reported as `down`. Digests
/// are for the latest index at which all responding nodes have one.
#[utoipa::path(
    get, path = "/admin/v1/cluster", tag = "cluster", operation_id = "get_cluster",
    responses((status = 200, description = "The leader, indexes and nodes", body = ClusterView))
)]
async fn get(call: Call) -> Result<Response, Problem> {
    json(StatusCode::OK, &call.app.cluster.view().await, None)
}
