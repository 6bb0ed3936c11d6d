//! The console's searches of logs and traces, and one trace as a waterfall.

use axum::response::Response;
use axum::routing::get;
use http::Uri;
use serde_json::json;
use shop::user::Scope;
use shopnode_app::telemetry::{logs, traces};
use shopnode_gateway::{Call, PathId, Policy, Problem, Routes};

use super::frame::{asked, framed};

const FIELDS: [&str; 12] = [
    "since",
    "until",
    "node",
    "request_id",
    "trace_id",
    "order",
    "sku",
    "text",
    "cursor",
    "level",
    "failed",
    "min_ms",
];
/// The most rows of a waterfall. An import has more; `shopctl trace` shows them.
const MAX_SPANS: usize = 300;

pub fn routes(routes: Routes) -> Routes {
    let policy = Policy::only(Scope::LogsRead);
    routes
        .page("/console/logs", &FIELDS, get(lines), policy)
        .page("/console/traces", &FIELDS, get(spans), policy)
        .page("/console/traces/{id}", &[], get(waterfall), policy)
}

async fn lines(call: Call, uri: Uri) -> Result<Response, Problem> {
    let content = async { logs::search(&call.app, &asked(&uri)?, &asked(&uri)?).await };
    framed(&call, &uri, "console/logs.html", content.await)
}

async fn spans(call: Call, uri: Uri) -> Result<Response, Problem> {
    let content = async { traces::search(&call.app, &asked(&uri)?, &asked(&uri)?).await };
    framed(&call, &uri, "console/traces.html", content.await)
}

async fn waterfall(call: Call, uri: Uri, PathId(id): PathId<String>) -> Result<Response, Problem> {
    let content = traces::find(&call.app, &id).await.map(|trace| {
        let (spans, others) = trace.spans.split_at(trace.spans.len().min(MAX_SPANS));
        let start_us = spans.iter().map(|span| span.time_us).min().unwrap_or(0);
        let length_us = spans.iter().map(|span| span.time_us - start_us + span.duration_us).fold(1, u64::max);
        json!({
            "trace_id": trace.trace_id, "spans": spans, "others": others.len(), "missing": trace.missing,
            "start_us": start_us, "length_us": length_us,
        })
    });
    framed(&call, &uri, "console/trace.html", content)
}
