//! Searches of logs and traces, and one trace as a waterfall.

use serde_json::json;
use shopnode_app::telemetry::{logs, traces};
use shopnode_gateway::{PathId, Problem};
use shopnode_operations as op;

use crate::kit::{Page, Screen};

/// The most rows of a waterfall. An import has more; `shopctl trace` shows them.
const MAX_SPANS: usize = 300;

pub async fn lines(page: Page) -> Result<Screen, Problem> {
    let content = async {
        page.check_query(op::SearchLogs)?;
        logs::search(&page.call.app, &page.query(&[])?, &page.query(&[])?).await
    };
    page.list("system/logs.html", content.await)
}

pub async fn spans(page: Page) -> Result<Screen, Problem> {
    let content = async {
        page.check_query(op::SearchTraces)?;
        traces::search(&page.call.app, &page.query(&[])?, &page.query(&[])?).await
    };
    page.list("system/traces.html", content.await)
}

pub async fn waterfall(page: Page, PathId(id): PathId<String>) -> Result<Screen, Problem> {
    let content = traces::find(&page.call.app, &id).await.map(|trace| {
        let (spans, others) = trace.spans.split_at(trace.spans.len().min(MAX_SPANS));
        let start_us = spans.iter().map(|span| span.time_us).min().unwrap_or(0);
        let length_us = spans.iter().map(|span| span.time_us - start_us + span.duration_us).fold(1, u64::max);
        json!({
            "trace_id": trace.trace_id, "spans": spans, "others": others.len(), "missing": trace.missing,
            "start_us": start_us, "length_us": length_us,
        })
    });
    page.list("system/trace.html", content)
}
