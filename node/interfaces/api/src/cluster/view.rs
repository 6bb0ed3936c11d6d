//! The route that shows the cluster's status.

use http::StatusCode;
use shopnode_api_types::cluster::NodeView;
use shopnode_gateway::{Call, json};
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::GetCluster, async |call, ()| json(StatusCode::OK, &call.app.cluster.view().await, None));
}

/// Returns the current status of a node, or `None` if the cluster has no such node.
pub(super) async fn view_of(call: &Call, node: u64) -> Option<NodeView> {
    call.app.cluster.view().await.nodes.into_iter().find(|view| view.id == node)
}
