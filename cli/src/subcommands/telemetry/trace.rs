use serde::{Deserialize, Serialize};
use serde_json::Value;
use shop::Timestamp;
use shopnode_api_types::telemetry::SpanStatus;
use shopnode_operations::{self as op, Operation};

use super::{Missing, Search, warn};
use crate::context::Context;
use crate::failure::Failure;
use crate::output;
use crate::table::{Cell, Table, Tone};

/// Show one trace with the spans of all nodes, or search for traces
#[derive(Debug, clap::Args, Serialize)]
pub struct Trace {
    /// Trace id, request id, or order id or number (default: list the newest traces)
    #[arg(conflicts_with_all = ["Search", "failed", "min_ms"])]
    id: Option<String>,
    #[command(flatten)]
    #[serde(flatten)]
    search: Search,
    /// Only failures
    #[arg(long)]
    #[serde(skip)]
    failed: bool,
    #[arg(skip)]
    status: Option<SpanStatus>,
    /// Minimum duration
    #[arg(long, value_name = "MILLISECONDS")]
    min_ms: Option<u32>,
}

/// A trace, or the result of a search.
#[derive(Deserialize)]
struct Spans {
    #[serde(alias = "data")]
    spans: Vec<Span>,
    missing: Vec<Missing>,
}

#[derive(Deserialize)]
struct Span {
    trace_id: String,
    title: String,
    node: Option<u64>,
    time: Timestamp,
    time_us: u64,
    duration_us: u64,
    failed: bool,
    depth: usize,
    fields: Value,
}

impl Trace {
    pub async fn run(mut self, context: &Context) -> Result<(), Failure> {
        self.status = self.failed.then_some(SpanStatus::Failed);
        let answer = match &self.id {
            Some(id) => context.client.get(&op::GetTrace.at([&id]), &()).await?,
            None => context.client.get(&op::SearchTraces.at([]), &self).await?,
        };
        let tables = if self.id.is_some() { tree } else { list };
        context.output.answer(&answer.body, |found: &Spans| tables(&found.spans))?;
        warn(context, &output::read::<Spans>(&answer.body)?.missing);
        Ok(())
    }
}

fn list(spans: &[Span]) -> Vec<Table> {
    let mut table = Table::new(&["TIME", "NODE", "TOOK MS", "TRACE", "SPAN"]);
    for span in spans {
        table.row(vec![
            Cell::time(span.time),
            Cell::maybe(span.node),
            millis(span.duration_us),
            Cell::text(&span.trace_id),
            title(span),
        ]);
    }
    vec![table]
}

fn tree(spans: &[Span]) -> Vec<Table> {
    let Some(first) = spans.iter().min_by_key(|span| span.time_us) else { return Vec::new() };
    let mut table = Table::new(&["AT MS", "TOOK MS", "NODE", "INDEX", "SPAN"]);
    for span in spans {
        let took = span.node.map_or(Cell::number("-"), |_| millis(span.duration_us));
        table.row(vec![
            millis(span.time_us - first.time_us),
            took,
            Cell::maybe(span.node),
            Cell::maybe(span.fields["index"].as_u64()),
            title(span),
        ]);
    }
    let field = |name| Cell::maybe(spans.iter().find_map(|span| span.fields[name].as_str()));
    let about = [
        ("trace", Cell::text(&first.trace_id)),
        ("began", Cell::time(first.time)),
        ("request", field("request_id")),
        ("order", field("order")),
    ];
    vec![Table::details(about), table]
}

fn title(span: &Span) -> Cell {
    let text =
        format!("{}{}{}", "· ".repeat(span.depth), span.title, if span.failed { " (failed)" } else { "" });
    Cell::text(text).tone(if span.failed || span.node.is_none() { Tone::Bad } else { Tone::Plain })
}

fn millis(micros: u64) -> Cell {
    Cell::number(format!("{:.1}", micros as f64 / 1e3))
}
