//! The traces of all nodes, behind the JSON API of Jaeger's query service. Jaeger does not specify it; the form is the
//! `TraceResponse` that Grafana's data source reads.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Map, Value, json};
use shop::user::Scope;
use shopnode_api_types::telemetry::{SpanView, TraceView};
use shopnode_app::telemetry::nodes::{Merged, members};
use shopnode_app::telemetry::traces;
use shopnode_app::telemetry::traces::ROOT_SPANS;
use shopnode_gateway::{Call, PathId, Policy, Routes, get};
use shopnode_telemetry::store::{Condition, Kind, Query, Test, text_of};

use super::{BASE, Parameters, SERVICE, TestResponse, success};

const MAX_TRACES: usize = 100;
/// Several spans of one trace may meet the conditions.
const SPANS_PER_TRACE: usize = 8;

pub fn routes(routes: Routes) -> Routes {
    let policy = Policy::only(Scope::LogsRead).takes_any_query();
    let all = [
        ("services", get(async || success([SERVICE], []))),
        ("services/{name}/operations", get(async || success(ROOT_SPANS, []))),
        ("traces", get(search)),
        ("traces/{id}", get(one)),
    ];
    all.into_iter()
        .fold(routes, |routes, (path, route)| routes.page(&format!("{BASE}/api/{path}"), &[], route, policy))
}

/// Grafana reads the first trace without checking, so the response has one trace or is a 404.
async fn one(call: Call, PathId(id): PathId<String>) -> TestResponse {
    success([trace(&traces::find(&call.app, &id).await?)], [])
}

async fn search(call: Call, asked: Parameters) -> TestResponse {
    if asked.text("service").is_some_and(|service| service != SERVICE) {
        return success(json!([]), []);
    }
    let tags = asked.read("tags", "a JSON object", |text| serde_json::from_str::<Map<_, _>>(text).ok())?;
    let mut nodes = members(&call.app, None)?;
    let mut conditions = Vec::new();
    for (name, value) in tags.into_iter().flatten() {
        let value = text_of(&value);
        match name.as_str() {
            "node" => nodes.retain(|node| node.to_string() == value),
            "error" => {
                conditions
                    .push(Condition { is_negated: value == "false", ..Condition::equals("failed", true) });
            }
            _ => conditions.push(Condition::equals(&name, value)),
        }
    }
    match asked.text("operation") {
        Some(name) => conditions.push(Condition::equals("span", name)),
        None if conditions.is_empty() => conditions.push(traces::root_spans()),
        None => {}
    }
    let least = asked.duration_us("minDuration")?;
    let most = asked.duration_us("maxDuration")?;
    conditions.push(Condition::of(
        "duration_us",
        Test::Between(least.unwrap_or(0) as f64, most.unwrap_or(u64::MAX) as f64),
    ));
    let since_us = asked.time_us("start")?.unwrap_or(0);
    let until_us = asked.time_us("end")?.unwrap_or(u64::MAX);
    let limit = asked.limit(20, MAX_TRACES)?;
    let query =
        Query { since_us, until_us, conditions, ..Query::newest(Kind::Spans, limit * SPANS_PER_TRACE) };
    let mut merged = Merged::of(&call.app, &nodes, &query).await;
    merged.page(&query.wanted);
    let mut seen = BTreeSet::new();
    let ids = merged.records.drain(..).filter_map(|record| record.fields().take("trace_id"));
    let ids = ids.filter(|id| seen.insert(id.clone())).take(limit).collect();
    let found = traces::full_traces(&call.app, ids, &mut merged).await?;
    success(Vec::from_iter(found.iter().map(trace)), merged.missing)
}

fn trace(trace: &TraceView) -> Value {
    let warnings: Vec<&str> = trace.missing.iter().map(|missing| missing.reason.as_str()).collect();
    let process = |span: &SpanView| {
        let tags = Vec::from_iter(span.node.map(|node| tag("node", &node.into())));
        (process_id(span), json!({"serviceName": SERVICE, "tags": tags}))
    };
    let spans: Vec<Value> =
        trace.spans.iter().map(|it| span(it, if it.depth == 0 { &warnings } else { &[] })).collect();
    let processes = BTreeMap::from_iter(trace.spans.iter().map(process));
    json!({"traceID": trace.trace_id, "spans": spans, "processes": processes, "warnings": warnings})
}

fn process_id(span: &SpanView) -> String {
    format!("p{}", span.node.unwrap_or(0))
}

fn span(span: &SpanView, warnings: &[&str]) -> Value {
    let child_of = |id| json!({"refType": "CHILD_OF", "traceID": span.trace_id, "spanID": id});
    let tags = span.fields.iter().map(|(name, value)| tag(name, value));
    json!({
        "traceID": span.trace_id,
        "spanID": span.span_id,
        "processID": process_id(span),
        "operationName": span.title,
        "references": Vec::from_iter(span.parent_id.iter().filter(|_| span.depth > 0).map(child_of)),
        "startTime": span.time_us,
        "duration": span.duration_us,
        "tags": Vec::from_iter(tags.chain(span.failed.then(|| tag("error", &true.into())))),
        "logs": [],
        "flags": 1,
        "warnings": warnings,
    })
}

fn tag(name: &str, value: &Value) -> Value {
    let kind = match value {
        Value::Bool(_) => "bool",
        Value::Number(number) if number.is_f64() => "float64",
        Value::Number(_) => "int64",
        _ => "string",
    };
    json!({"key": name, "type": kind, "value": value})
}
