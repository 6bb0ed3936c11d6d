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

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use serde_json::json;
    use shop::broker::Outcome;
    use shop::job::{CreateJob, FinishJob, JobKind, JobStatus};

    use crate::testing::Harness;

    #[tokio::test]
    async fn the_last_backup_counts() {
        let harness = Harness::new();
        let found = async || harness.admin("GET /admin/v1/cluster/findings", &[], "").await.expect(200);
        assert_eq!(found().await, json!({"data": []}));
        let ends = async |kind, status| {
            // Jobs of the same millisecond have no order.
            tokio::time::sleep(Duration::from_millis(5)).await;
            let id = match harness.run(CreateJob { kind, node: 7, dry_run: false, total: 0 }) {
                shop::Outcome::Broker(Outcome::Job { id }) => id,
                other => panic!("{other:?}"),
            };
            harness.run(FinishJob { id, status, detail: Some("no room".into()) });
        };
        ends(JobKind::Backup, JobStatus::Failed).await;
        ends(JobKind::ProductImport, JobStatus::Completed).await;
        let told = found().await;
        let finding = &told["data"][0];
        assert_eq!((&finding["code"], &finding["node"]), (&json!("backup_failed"), &json!(7)), "{told}");
        assert!(finding["cause"].as_str().unwrap().contains("no room") && finding["since"].is_string());
        ends(JobKind::Backup, JobStatus::Completed).await;
        assert_eq!(found().await, json!({"data": []}));
    }
}
