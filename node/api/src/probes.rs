//! Routes for monitoring: liveness, readiness and metrics.

use std::time::{Duration, Instant};

use axum::extract::State;
use axum::response::{IntoResponse, Response};
use http::StatusCode;
use http::header::CONTENT_TYPE;
use serde::{Deserialize, Serialize};
use shop::Code;
use shopnode_app::backlog::count_backlog;
use shopnode_gateway::{App, Policy, Problem, Routes, json, routes};
use shopnode_telemetry::metrics;
use shopnode_workers::backlog::Part;
use utoipa::ToSchema;

const COUNT_EVERY: Duration = Duration::from_secs(5);
const COUNT_WITHIN: Duration = Duration::from_secs(1);

pub fn routes(routes: Routes) -> Routes {
    routes
        .add(routes!(live), Policy::open().stateless())
        .add(routes!(ready), Policy::open().stateless())
        .add(routes!(scrape), Policy::open().stateless())
}

/// The result of a probe.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ProbeView {
    #[schema(example = "ok")]
    pub status: String,
    /// What the node rejects even though it is ready, and why.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub refuses: Option<String>,
}

impl ProbeView {
    fn ok() -> ProbeView {
        ProbeView { status: "ok".to_owned(), refuses: None }
    }
}

/// Checks whether the process is alive.
///
/// Restart a node that does not respond.
#[utoipa::path(
    get, path = "/livez", tag = "operations", operation_id = "livez",
    responses((status = 200, description = "The process is alive", body = ProbeView))
)]
async fn live() -> Result<Response, Problem> {
    json(StatusCode::OK, &ProbeView::ok(), None)
}

/// Checks whether the node is ready to serve requests.
///
/// While the node is not ready, the response lists the reasons, and load balancers should send requests elsewhere.
#[utoipa::path(
    get, path = "/readyz", tag = "operations", operation_id = "readyz",
    responses((status = 200, description = "The node is ready", body = ProbeView))
)]
async fn ready(State(app): State<App>) -> Result<Response, Problem> {
    let reasons = app.health.unready();
    if reasons.is_empty() {
        let refuses = app
            .health
            .refuses_data()
            .then(|| format!("{}: orders and other new data, until disk space is freed", Code::DiskFull));
        return json(StatusCode::OK, &ProbeView { refuses, ..ProbeView::ok() }, None);
    }
    Err(Problem::new(Code::NotReady, reasons.join("; ")).retry_after(1))
}

/// Counts the backlogs for the metrics that no other code keeps. One scrape counts at a time, and at most every 5 s. A
/// count that takes longer than 1 s is dropped, and the metrics keep their last values.
async fn count(app: &App) {
    let Ok(mut counted) = app.counted.try_lock() else { return };
    if counted.is_some_and(|at| at.elapsed() < COUNT_EVERY) {
        return;
    }
    *counted = Some(Instant::now());
    match tokio::time::timeout(COUNT_WITHIN, count_backlog(app, Part::FIRST)).await {
        Ok(Ok(backlog)) => app.metrics.shop.sample(&backlog),
        ended => {
            tracing::warn!(problem = ?ended.err().map(|_| "timed out"), "failed to count the backlogs")
        }
    }
}

/// Returns the metrics of this node.
#[utoipa::path(
    get, path = "/metrics", tag = "operations", operation_id = "metrics",
    responses((status = 200, description = "Prometheus text format, version 0.0.4", body = String, content_type = "text/plain"))
)]
async fn scrape(State(app): State<App>) -> Result<Response, Problem> {
    count(&app).await;
    if let Some(storefront) = &app.storefront {
        storefront.sample(&app.metrics);
    }
    match app.health.metrics_text() {
        Ok(text) => Ok(([(CONTENT_TYPE, metrics::CONTENT_TYPE)], text).into_response()),
        Err(error) => {
            tracing::error!(%error, "failed to render the metrics");
            Err(Problem::new(Code::Internal, "failed to render the metrics"))
        }
    }
}
