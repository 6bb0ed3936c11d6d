//! Searches the spans of all nodes, and assembles traces.

use std::collections::BTreeMap;

use shop::Code;
use shopnode_api_types::telemetry::{
    MissingNode, OutcomeQuery, SearchQuery, SpanStatus, SpanView, SpansView, TraceView,
};
use shopnode_gateway::{App, Problem};
use shopnode_telemetry::store::{self, Condition, Kind, Test, Wanted};

use super::nodes::{Merged, enrolled, members};
use super::parameters::{order_id, store_query, subject_conditions};
use super::tree::connect;

/// The spans with which a piece of work begins.
pub const ROOT_SPANS: [&str; 5] = ["http.request", "job", "notification", "payment", "text_message"];
/// The maximum number of spans that one node adds to a result.
const MAX_SPANS: usize = 5_000;

/// Returns a page of the spans of all nodes that match.
pub async fn search(app: &App, params: &SearchQuery, outcome: &OutcomeQuery) -> Result<SpansView, Problem> {
    let mut query = store_query(params, Kind::Spans)?;
    query.conditions.extend(subject_conditions(app, params).await?);
    if let Some(status) = outcome.status {
        let is_negated = status != SpanStatus::Failed;
        query.conditions.push(Condition { is_negated, ..Condition::equals("failed", true) });
    }
    let slow = |millis| Condition::of("duration_us", Test::Between(f64::from(millis) * 1e3, f64::MAX));
    query.conditions.extend(outcome.min_ms.map(slow));
    if params.text.is_none() && outcome.status.is_none() {
        query.conditions.push(root_spans());
    }
    let mut merged = Merged::of(app, &members(app, params.node.as_ref())?, &query).await;
    let next_cursor = merged.page(&query.wanted).map(|last_us| last_us.to_string());
    Ok(SpansView {
        data: merged.records.iter().map(SpanView::from).collect(),
        next_cursor,
        missing: merged.missing,
    })
}

pub fn root_spans() -> Condition {
    Condition::of("span", Test::OneOf(ROOT_SPANS.map(str::to_owned).into()))
}

/// Returns the trace for a trace id, a request id, or an order's id or number.
pub async fn find(app: &App, id: &str) -> Result<TraceView, Problem> {
    let id = id.trim().to_ascii_lowercase();
    let mut merged = Merged::default();
    let trace_id = if id.starts_with("req_") {
        let conditions = vec![Condition::equals("request_id", &id)];
        merged
            .add(
                app,
                &members(app, None)?,
                &store::Query { conditions, ..store::Query::newest(Kind::Spans, 1) },
            )
            .await;
        merged.records.drain(..).find_map(|record| record.fields().take("trace_id"))
    } else if id.len() == 32 {
        Some(id)
    } else if let Some(order) = order_id(app, &id).await? {
        let placing = app.read_local(move |view| Ok(shopnode_workers::trace_of_order(view, order)?)).await?;
        placing.value.map(|trace| trace.id_text())
    } else {
        None
    };
    full_traces(app, Vec::from_iter(trace_id), &mut merged).await?.pop().ok_or_else(|| {
        let reasons: String = merged.missing.iter().map(|it| format!("; {}", it.reason)).collect();
        Problem::new(
            Code::NotFound,
            format!("trace not found on any node: it is unknown, too old, or was not sampled{reasons}"),
        )
    })
}

/// Returns those of these traces of which any node has a span. `merged` knows which nodes are missing.
pub async fn full_traces(
    app: &App,
    ids: Vec<String>,
    merged: &mut Merged,
) -> Result<Vec<TraceView>, Problem> {
    let conditions = vec![Condition::of("trace_id", Test::OneOf(ids))];
    let wanted = Wanted::Oldest(MAX_SPANS);
    let nodes = members(app, None)?;
    merged
        .add(app, &nodes, &store::Query { conditions, wanted, ..store::Query::newest(Kind::Spans, 0) })
        .await;
    let has_more =
        |node: &u64| merged.records.iter().filter(|record| record.node == *node).count() >= MAX_SPANS;
    merged.missing.extend(
        nodes
            .into_iter()
            .filter(has_more)
            .map(|node| MissingNode::new(node, "has more spans than are shown")),
    );
    let mut traces: BTreeMap<String, Vec<SpanView>> = BTreeMap::new();
    for span in merged.records.iter().map(SpanView::from) {
        traces.entry(span.trace_id.clone()).or_default().push(span);
    }
    let enrolled = enrolled(app)?;
    let view = |(trace_id, spans): (String, Vec<SpanView>)| {
        let removed = enrolled.iter().filter(|(_, node)| {
            !node.is_member()
                && spans.iter().any(|span| (node.joined_at..=node.changed_at).contains(&span.time))
        });
        let removed =
            removed.map(|(node, _)| MissingNode::new(*node, "was removed, so its spans are unavailable"));
        let missing = merged.missing.iter().cloned().chain(removed).collect();
        TraceView { trace_id, spans: connect(spans), missing }
    };
    Ok(traces.into_iter().map(view).collect())
}
