//! Routes for an upgrade of the cluster: its progress, and finalizing it.

use axum::response::Response;
use http::StatusCode;
use shop::user::Scope;
use shopnode_app::upgrade::{UpgradeView, finalize_upgrade, upgrade_status};
use shopnode_gateway::{Call, Empty, MaybeJson, Policy, Problem, Routes, json, routes};

pub fn routes(routes: Routes) -> Routes {
    routes
        .add(routes!(get), Policy::only(Scope::ClusterRead).stateless())
        .add(routes!(finalize), Policy::only(Scope::ClusterWrite).recent())
}

/// Returns the progress of the cluster's upgrade: each node's release, and the next step.
///
/// This node queries every other node.
#[utoipa::path(
    get, path = "/admin/v1/cluster/upgrade", tag = "cluster", operation_id = "get_upgrade",
    responses((status = 200, description = "The upgrade status", body = UpgradeView))
)]
async fn get(call: Call) -> Result<Response, Problem> {
    json(StatusCode::OK, &upgrade_status(&call).await?, None)
}

/// Finalizes an upgrade: raises the active version to the newest that every node supports.
///
/// Afterwards, releases that do not support this version can no longer be used. The request is rejected while a node is
/// too old or unreachable. It has no effect if the active version is already the newest.
#[utoipa::path(
    post, path = "/admin/v1/cluster/upgrade/finalize", tag = "cluster", operation_id = "finalize_upgrade",
    request_body = Option<Empty>,
    responses((status = 200, description = "The new upgrade status", body = UpgradeView))
)]
async fn finalize(call: Call, _: MaybeJson<Empty>) -> Result<Response, Problem> {
    json(StatusCode::OK, &finalize_upgrade(&call).await?, None)
}
