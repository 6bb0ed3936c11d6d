//! Arranges the spans of one trace in tree order.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Map;
use shopnode_api_types::telemetry::SpanView;
use shopnode_telemetry::store::text_of;

use super::nodes::Record;
use super::parameters::timestamp;

/// Its parent is the caller's span, which no node has.
const REQUEST: &str = "http.request";
const MISSING: &str = "missing";
/// The fields that say what a span did.
const TITLED: [&str; 7] = [
    "http.request.method",
    "http.route",
    "http.response.status_code",
    "code",
    "command",
    "operation",
    "kind",
];

impl From<&Record> for SpanView {
    fn from(record: &Record) -> SpanView {
        let mut fields = record.fields();
        let name = fields.take("span").unwrap_or_default();
        let details = TITLED.iter().filter_map(|field| fields.0.get(*field).map(text_of));
        let words: Vec<_> =
            (name != REQUEST).then(|| name.as_str().into()).into_iter().chain(details).collect();
        SpanView {
            title: words.join(" "),
            name,
            trace_id: fields.take("trace_id").unwrap_or_default(),
            span_id: fields.take("span_id").unwrap_or_default(),
            parent_id: fields.take("parent_id"),
            node: Some(record.node),
            time: timestamp(record.time_us),
            time_us: record.time_us,
            duration_us: fields.take("duration_us").and_then(|text| text.parse().ok()).unwrap_or(0),
            failed: fields.take("failed").is_some(),
            depth: 0,
            fields: fields.0,
        }
    }
}

/// Returns each span behind its parent, and siblings by their times. A parent that no node has is added as `missing`,
/// below the trace's first span.
pub(crate) fn connect(mut spans: Vec<SpanView>) -> Vec<SpanView> {
    spans.sort_by_key(|span| span.time_us);
    let mut known: BTreeSet<String> = spans.iter().map(|span| span.span_id.clone()).collect();
    let is_first = |span: &&SpanView| {
        span.parent_id.as_ref().is_none_or(|id| span.name == REQUEST && !known.contains(id))
    };
    let mut first = spans.iter().find(is_first).map(|span| span.span_id.clone());
    let mut children: BTreeMap<Option<String>, Vec<SpanView>> = BTreeMap::new();
    for span in spans {
        if let Some(id) = span.parent_id.clone().filter(|id| span.name != REQUEST && known.insert(id.clone()))
        {
            children.entry(first.clone()).or_default().push(missing(id.clone(), first.clone(), &span));
            first.get_or_insert(id);
        }
        children.entry(span.parent_id.clone().filter(|id| known.contains(id))).or_default().push(span);
    }
    let mut ordered = Vec::new();
    let mut ahead = Vec::from_iter(children.remove(&None).into_iter().flatten().rev());
    while let Some(span) = ahead.pop() {
        let within = children.remove(&Some(span.span_id.clone())).into_iter().flatten().rev();
        ahead.extend(within.map(|child| SpanView { depth: span.depth + 1, ..child }));
        ordered.push(span);
    }
    ordered
}

fn missing(span_id: String, parent_id: Option<String>, child: &SpanView) -> SpanView {
    let name = MISSING.to_owned();
    let title = format!("{MISSING}: parent of {}", child.title);
    SpanView {
        span_id,
        parent_id,
        name,
        title,
        node: None,
        duration_us: 0,
        failed: false,
        fields: Map::new(),
        ..child.clone()
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use shopnode_api_types::telemetry::SpanView;

    use super::{Record, connect};

    /// Takes the id, the parent and the name of each span, in the order of their times.
    fn tree(spans: &[(u8, u8, &str)]) -> Vec<String> {
        let span = |(time_us, (id, parent, name)): (u64, &(u8, u8, &str))| {
            let json = json!({"span_id": id, "parent_id": parent, "span": name}).to_string();
            SpanView::from(&Record { time_us, node: 1, json })
        };
        let spans = connect((0..).zip(spans).map(span).collect());
        spans.iter().map(|span| format!("{}{}", "-".repeat(span.depth), span.name)).collect()
    }

    #[test]
    fn a_trace_stays_connected_without_any_of_its_spans() {
        // The clock of the node that applies is behind.
        let all =
            [(2, 1, "apply"), (1, 9, "http.request"), (3, 1, "payment"), (5, 1, "mail"), (4, 3, "call")];
        let without =
            |gone: &[u8]| tree(&Vec::from_iter(all.into_iter().filter(|span| !gone.contains(&span.0))));
        assert_eq!(without(&[]), ["http.request", "-apply", "-payment", "--call", "-mail"]);
        assert_eq!(without(&[3]), ["http.request", "-apply", "-mail", "-missing", "--call"]);
        assert_eq!(without(&[1, 3]), ["missing", "-apply", "-mail", "-missing", "--call"]);
    }
}
