//! Routes for monitoring: liveness, readiness and metrics.

use std::time::{Duration, Instant};

use axum::response::{IntoResponse, Response};
use http::StatusCode;
use http::header::CONTENT_TYPE;
use shop::Code;
use shop::user::Scope;
use shopnode_api_types::probe::ProbeView;
use shopnode_app::backlog::count_backlog;
use shopnode_gateway::{App, Call, Problem, json, unauthenticated};
use shopnode_operations as op;
use shopnode_telemetry::metrics;
use shopnode_workers::backlog::for_metrics;

use crate::adapter::Api;

const COUNT_EVERY: Duration = Duration::from_secs(5);
const COUNT_WITHIN: Duration = Duration::from_secs(1);

pub fn routes(api: &mut Api) {
    api.add(op::Livez, async |_, ()| json(StatusCode::OK, &ProbeView::ok(), None));
    api.add(op::Readyz, async |call, ()| {
        let reasons = call.app.health.unready();
        if reasons.is_empty() {
            let refuses = refusal(&call.app);
            return json(StatusCode::OK, &ProbeView { refuses, ..ProbeView::ok() }, None);
        }
        Err(Problem::new(Code::NotReady, reasons.join("; ")).retry_after(1))
    });
    api.add(op::Metrics, |call, ()| scrape(call));
}

/// Returns what a node rejects although it is ready.
fn refusal(app: &App) -> Option<String> {
    if app.health.refuses_clock() {
        let what = "all changes while this node leads, until its clock is corrected or confirmed";
        return Some(format!("{}: {what}", Code::ClockAhead));
    }
    let what = "orders and other new data, until disk space is freed";
    app.health.refuses_data().then(|| format!("{}: {what}", Code::DiskFull))
}

/// Counts the backlogs for the metrics that no other code keeps. One scrape counts at a time, and at most every 5 s. A
/// count that takes longer than 1 s is dropped, and the metrics keep their last values.
async fn count(app: &App) {
    let Ok(mut counted) = app.counted.try_lock() else { return };
    if counted.is_some_and(|at| at.elapsed() < COUNT_EVERY) {
        return;
    }
    *counted = Some(Instant::now());
    match tokio::time::timeout(COUNT_WITHIN, count_backlog(app, for_metrics)).await {
        Ok(Ok(backlog)) => app.metrics.shop.sample(&backlog),
        ended => {
            tracing::warn!(problem = ?ended.err().map(|_| "timed out"), "failed to count the backlogs")
        }
    }
}

async fn scrape(call: Call) -> Result<Response, Problem> {
    // The metrics count orders and refunds.
    if !call.is_internal && !call.principal.has(Scope::ClusterRead) {
        let detail = "the metrics require a token with the scope cluster:read, unless the request comes from a \
             private network and not through a proxy";
        return Err(unauthenticated(detail, ""));
    }
    count(&call.app).await;
    if let Some(storefront) = &call.app.storefront {
        storefront.sample(&call.app.metrics);
    }
    match call.app.health.metrics_text() {
        Ok(text) => Ok(([(CONTENT_TYPE, metrics::CONTENT_TYPE)], text).into_response()),
        Err(error) => {
            tracing::error!(%error, "failed to render the metrics");
            Err(Problem::new(Code::Internal, "failed to render the metrics"))
        }
    }
}
