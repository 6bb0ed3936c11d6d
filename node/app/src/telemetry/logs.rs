//! Searches the log lines of all nodes.

use std::collections::BTreeSet;

use shopnode_api_types::telemetry::{LevelQuery, LogLineView, LogsView, SearchQuery};
use shopnode_gateway::{App, Problem};
use shopnode_telemetry::store::{self, Condition, Kind, Test};

use super::nodes::{Merged, Record, members};
use super::parameters::{invalid, store_query, subject_conditions, timestamp};

const LEVELS: [&str; 5] = ["ERROR", "WARN", "INFO", "DEBUG", "TRACE"];
/// A search for an order or a SKU follows the traces of this many recent spans on each node.
const MAX_SPANS: usize = 100;
/// How long before its log lines such a span may have begun.
const EARLIER_US: u64 = 600_000_000;

impl From<&Record> for LogLineView {
    fn from(record: &Record) -> LogLineView {
        let mut fields = record.fields();
        LogLineView {
            time: timestamp(record.time_us),
            time_us: record.time_us,
            node: record.node,
            level: fields.take("level").unwrap_or_default().to_lowercase(),
            target: fields.take("target").unwrap_or_default(),
            message: fields.take("message").unwrap_or_default(),
            trace_id: fields.take("trace_id"),
            fields: fields.0,
        }
    }
}

/// Returns a page of the log lines of all nodes that match.
pub async fn search(app: &App, params: &SearchQuery, level: &LevelQuery) -> Result<LogsView, Problem> {
    let mut query = store_query(params, Kind::Logs)?;
    let nodes = members(app, params.node.as_ref())?;
    query.conditions.extend(level.level.as_deref().map(at_least).transpose()?);
    let with =
        |more: &[Condition]| store::Query { conditions: [&query.conditions, more].concat(), ..query.clone() };
    let subjects = subject_conditions(app, params).await?;
    let mut merged = Merged::default();
    if !subjects.is_empty() {
        let spans = store::Query::newest(Kind::Spans, MAX_SPANS);
        let spans = store::Query {
            conditions: subjects.clone(),
            since_us: query.since_us.saturating_sub(EARLIER_US),
            until_us: query.until_us,
            ..spans
        };
        merged.add(app, &members(app, None)?, &spans).await;
        let traces: BTreeSet<_> =
            merged.records.drain(..).filter_map(|it| it.fields().take("trace_id")).collect();
        merged
            .add(app, &nodes, &with(&[Condition::of("trace_id", Test::OneOf(Vec::from_iter(traces)))]))
            .await;
    }
    merged.add(app, &nodes, &with(&subjects)).await;
    let next_cursor = merged.page(&query.wanted).map(|last_us| last_us.to_string());
    Ok(LogsView {
        data: merged.records.iter().map(LogLineView::from).collect(),
        next_cursor,
        missing: merged.missing,
    })
}

fn at_least(level: &str) -> Result<Condition, Problem> {
    let place = LEVELS.iter().position(|known| known.eq_ignore_ascii_case(level));
    let place = place.ok_or_else(|| invalid("level", level, "error, warn, info, debug or trace"))?;
    Ok(of_levels(|level| LEVELS[..=place].iter().any(|severe| severe.eq_ignore_ascii_case(level))))
}

/// Returns the condition for the levels that `is_wanted` takes, by their names in lower case.
pub fn of_levels(is_wanted: impl Fn(&str) -> bool) -> Condition {
    let levels = LEVELS.into_iter().filter(|level| is_wanted(&level.to_lowercase()));
    Condition::of("level", Test::OneOf(levels.map(str::to_owned).collect()))
}
