//! Searches of the logs, traces and metrics of all nodes in the HTTP API.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use shop::Timestamp;
use utoipa::{IntoParams, ToSchema};

use crate::Reference;
use crate::cluster::NodeId;

/// The parameters shared by log and trace searches.
#[derive(Debug, Clone, Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub struct SearchQuery {
    /// The start of the range: RFC 3339, a date, or a duration before now, such as `90s`, `15m`, `2h` or `7d`.
    #[serde(rename = "created_at[gte]")]
    pub since: Option<String>,
    /// The end of the range (exclusive), in the same formats.
    #[serde(rename = "created_at[lt]")]
    pub until: Option<String>,
    /// Only data recorded by this node, specified by id or name.
    #[param(value_type = Option<String>)]
    pub node: Option<Reference<NodeId>>,
    /// A request id, as in the `Shopnode-Request-Id` header.
    pub request_id: Option<String>,
    pub trace_id: Option<String>,
    /// The id or the number of an order.
    pub order: Option<String>,
    /// A SKU that was ordered.
    pub sku: Option<String>,
    /// Text to search for in any field. Case-insensitive for ASCII letters.
    pub text: Option<String>,
    /// The maximum number of results. Default: 100.
    #[param(minimum = 1, maximum = 1000)]
    pub limit: Option<usize>,
    pub oldest_first: Option<bool>,
    /// The `next_cursor` of the previous page, or the `time_us` after which to continue.
    pub cursor: Option<u64>,
}

/// A node whose results are missing or incomplete.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema)]
pub struct MissingNode {
    pub node: u64,
    #[schema(example = "node 2 does not respond")]
    pub reason: String,
}

impl MissingNode {
    pub fn new(node: u64, why: &str) -> MissingNode {
        MissingNode { node, reason: format!("node {node} {why}") }
    }
}

#[derive(Debug, Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub struct LevelQuery {
    /// The minimum level: `error`, `warn`, `info`, `debug` or `trace`.
    pub level: Option<String>,
}

#[derive(Debug, Default, Serialize, ToSchema)]
pub struct LogsView {
    pub data: Vec<LogLineView>,
    /// Null on the last page.
    pub next_cursor: Option<String>,
    pub missing: BTreeSet<MissingNode>,
}

#[derive(Debug, Serialize, ToSchema)]
pub struct LogLineView {
    /// When the line was logged, by the clock of its node.
    pub time: Timestamp,
    /// The same time, in microseconds since the Unix epoch.
    pub time_us: u64,
    /// The node that logged the line.
    pub node: u64,
    #[schema(example = "warn")]
    pub level: String,
    /// The module that logged the line.
    pub target: String,
    pub message: String,
    pub trace_id: Option<String>,
    /// The line's other fields, and those of its enclosing spans.
    #[schema(value_type = Object)]
    pub fields: Map<String, Value>,
}

#[derive(Debug, Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub struct OutcomeQuery {
    /// Only spans that have ended this way.
    #[param(inline)]
    pub status: Option<SpanStatus>,
    /// Only spans that took at least this many milliseconds.
    pub min_ms: Option<u32>,
}

/// How a span has ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum SpanStatus {
    Failed,
    Succeeded,
}

#[derive(Debug, Default, Serialize, ToSchema)]
pub struct SpansView {
    pub data: Vec<SpanView>,
    /// Null on the last page.
    pub next_cursor: Option<String>,
    pub missing: BTreeSet<MissingNode>,
}

#[derive(Debug, Serialize, ToSchema)]
pub struct TraceView {
    pub trace_id: String,
    /// Each span follows its parent.
    pub spans: Vec<SpanView>,
    pub missing: BTreeSet<MissingNode>,
}

#[derive(Debug, Clone, Serialize, ToSchema)]
pub struct SpanView {
    pub trace_id: String,
    pub span_id: String,
    pub parent_id: Option<String>,
    #[schema(example = "apply")]
    pub name: String,
    /// A human-readable description of the span.
    #[schema(example = "apply order.place")]
    pub title: String,
    /// Null for a missing span.
    pub node: Option<u64>,
    /// The start time, by the clock of the span's node.
    pub time: Timestamp,
    /// The same time, in microseconds since the Unix epoch.
    pub time_us: u64,
    pub duration_us: u64,
    pub failed: bool,
    /// The number of ancestors of the span, when a full trace is returned.
    pub depth: usize,
    /// Attributes such as `request_id`, `order` and `index` (the log index of the span's command).
    #[schema(value_type = Object)]
    pub fields: Map<String, Value>,
}

#[derive(Debug, Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub struct RangeQuery {
    /// The start of the range: RFC 3339, or a duration before now, such as `15m` or `30d`. Default: one hour before its end.
    #[serde(rename = "created_at[gte]")]
    pub since: Option<String>,
    /// The end of the range, in the same formats. Default: now.
    #[serde(rename = "created_at[lt]")]
    pub until: Option<String>,
    /// The minimum number of seconds between points. It is rounded up to the stored resolution, and increased so that
    /// there are at most 2,000 points.
    pub step_s: Option<u32>,
    /// Only data recorded by this node, specified by id or name.
    #[param(value_type = Option<String>)]
    pub node: Option<Reference<NodeId>>,
}

#[derive(Debug, Serialize, ToSchema)]
pub struct MetricsRangeView {
    pub since: Timestamp,
    pub until: Timestamp,
    pub step_s: u64,
    /// Aggregated over all nodes: rates are summed, percentiles cover all requests, and other metrics show the worst value.
    pub cluster: Vec<MetricsPointView>,
    /// The points of each node, by node id.
    pub nodes: BTreeMap<String, Vec<MetricsPointView>>,
    pub missing: BTreeSet<MissingNode>,
}

/// The values for the step that ends at `time`. There is no point for a step in which the node was not running.
#[derive(Debug, Serialize, ToSchema)]
pub struct MetricsPointView {
    pub time: Timestamp,
    #[schema(example = json!({"requests_per_second": 12.5, "latency_p99_ms": 9.1}))]
    pub values: BTreeMap<String, f64>,
}
