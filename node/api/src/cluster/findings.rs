//! The route that lists what needs an operator's attention.

use axum::response::Response;
use http::StatusCode;
use serde::{Deserialize, Serialize};
use shop::user::Scope;
use shopnode_app::findings::find;
use shopnode_cluster::peers::ArchiveCondition;
use shopnode_cluster::view::FindingView;
use shopnode_gateway::{Call, Policy, Problem, Routes, json, routes};
use utoipa::ToSchema;

pub fn routes(routes: Routes) -> Routes {
    routes.add(routes!(list), Policy::only(Scope::ClusterRead).stateless())
}

/// Problems that need an operator's attention.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct FindingsView {
    /// Empty if no problems were found.
    pub data: Vec<FindingView>,
    /// What a restore would lose now, and when one was last proven. Absent if no node is archiving.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub archive: Option<ArchiveCondition>,
}

/// Lists problems across the cluster that need an operator's attention, each with a command to fix it.
///
/// This node queries every other node, with a timeout of one second. An unreachable node is itself reported as a finding.
#[utoipa::path(
    get, path = "/admin/v1/cluster/findings", tag = "cluster", operation_id = "list_findings",
    responses((status = 200, description = "The findings", body = FindingsView))
)]
async fn list(call: Call) -> Result<Response, Problem> {
    let (data, cluster) = tokio::join!(find(&call.app), call.app.cluster.view());
    let archive = cluster.archive().map(|(_, archive)| archive.clone());
    json(StatusCode::OK, &FindingsView { data: data?, archive }, None)
}
