//! The pages for operators. All but the jobs and the last restore work without a quorum.

mod charts;
mod jobs;
mod logs;

use serde_json::json;
use shopnode_api_types::cluster::FindingView;
use shopnode_app::alerts::send_test_alert;
use shopnode_app::backups::last_restore;
use shopnode_app::findings;
use shopnode_gateway::{Problem, Routes};
use shopnode_operations as op;

use crate::kit::{ConsoleRoutes, Form, Page, Screen, with_keyed};

pub fn routes(routes: Routes) -> Routes {
    routes
        .get("/console/cluster", cluster, op::GetCluster)
        .post("/console/cluster", test_alert, op::SendTestAlert)
        .get("/console/restore", restore, op::GetLastRestore)
        .get("/console/charts", charts::show, op::GetMetricsRange)
        .get("/console/logs", logs::lines, op::SearchLogs)
        .get("/console/traces", logs::spans, op::SearchTraces)
        .get("/console/traces/{id}", logs::waterfall, op::GetTrace)
        .get("/console/jobs", jobs::show, op::ListNotifications)
        .post("/console/jobs", jobs::retry, op::RetryNotification)
}

async fn cluster(page: Page) -> Result<Screen, Problem> {
    let (findings, cluster) = tokio::join!(findings::find(&page.call.app), page.call.app.cluster.view());
    let archive = cluster.archive().map(|(_, archive)| archive);
    Ok(page.show(
        "system/cluster.html",
        json!({"findings": keyed_findings(findings?), "cluster": cluster, "archive": archive}),
    ))
}

async fn test_alert(page: Page, form: Form) -> Result<Screen, Problem> {
    let result = send_test_alert(&form.call).await?;
    Ok(cluster(page).await?.and(json!({"test": result})).with_form(&form, None))
}

pub fn keyed_findings(findings: Vec<FindingView>) -> Vec<serde_json::Value> {
    findings.iter().map(|finding| with_keyed(finding, "cause", &finding.cause)).collect()
}

async fn restore(page: Page) -> Result<Screen, Problem> {
    let restore = page.call.read(|view| Ok(last_restore(view)?)).await?.value;
    let sections = restore.iter().flat_map(|restore| restore.report.split("\n\n"));
    let sections = Vec::from_iter(
        sections.map(|section| Vec::from_iter(section.lines().map(|line| line.trim().trim_end_matches(':')))),
    );
    let is_cut = sections.iter().flatten().any(|line| line.starts_with("and ") && line.ends_with(" more"));
    Ok(page.show("system/restore.html", json!({"restore": restore, "parts": sections, "is_cut": is_cut})))
}
