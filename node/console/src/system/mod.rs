//! The pages for operators. All but the jobs work without a quorum.

mod charts;
mod jobs;
mod logs;

use serde_json::json;
use shop::user::Scope;
use shopnode_app::findings;
use shopnode_gateway::{Policy, Problem, Routes};

use crate::kit::{ConsoleRoutes, Page, Screen};

pub fn routes(routes: Routes) -> Routes {
    routes
        .get("/console/cluster", cluster, Policy::only(Scope::ClusterRead))
        .get("/console/charts", charts::show, Policy::only(Scope::ClusterRead))
        .get("/console/logs", logs::lines, Policy::only(Scope::LogsRead))
        .get("/console/traces", logs::spans, Policy::only(Scope::LogsRead))
        .get("/console/traces/{id}", logs::waterfall, Policy::only(Scope::LogsRead))
        .get("/console/jobs", jobs::show, Policy::only(Scope::OrdersRead))
        .post("/console/jobs", jobs::retry, Policy::only(Scope::OrdersWrite))
}

async fn cluster(page: Page) -> Result<Screen, Problem> {
    let (findings, cluster) = tokio::join!(findings::find(&page.call.app), page.call.app.cluster.view());
    let archive = cluster.archive().map(|(_, archive)| archive);
    Ok(page
        .show("system/cluster.html", json!({"findings": findings?, "cluster": cluster, "archive": archive})))
}
