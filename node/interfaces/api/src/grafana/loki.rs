//! The logs of all nodes, behind the part of Loki's HTTP API that Grafana's Explore needs
//! (<https://grafana.com/docs/loki/latest/reference/loki-http-api/>). A line is its JSON, and filters may name any field.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::json;
use shop::user::Scope;
use shopnode_api_types::telemetry::LogLineView;
use shopnode_app::telemetry::logs::of_levels;
use shopnode_app::telemetry::nodes::{Merged, members};
use shopnode_gateway::{App, Call, PathId, Policy, Routes, get};
use shopnode_telemetry::store::{Condition, Kind, Query, Wanted};

use super::language::{Counted, Expression, Selection, parse};
use super::series::{Data, Labels, Series, Steps, aggregated};
use super::{BASE, Parameters, Refusal, SERVICE, TestResponse, success};

const LABELS: [&str; 4] = ["level", "node", "service_name", "target"];
/// Newer versions of Grafana ask for the level under this name.
const DETECTED_LEVEL: &str = "detected_level";
/// As in Loki.
const MAX_LINES: usize = 5_000;
const MAX_POINTS: usize = 250_000;

pub fn routes(routes: Routes) -> Routes {
    let policy = Policy::only(Scope::LogsRead).takes_any_query();
    let instant = async |call: Call, asked: Parameters| query(&call.app, &asked, Steps::instant).await;
    let range = async |call: Call, asked: Parameters| query(&call.app, &asked, Steps::range).await;
    let series =
        async |call: Call, asked: Parameters| success(streams(&call.app, &asked, "match[]").await?, []);
    // Only a search would know. For zeros Grafana shows no estimate.
    let size = async || axum::Json(json!({"streams": 0, "chunks": 0, "entries": 0, "bytes": 0}));
    let all = [
        ("query", get(instant)),
        ("query_range", get(range)),
        ("series", get(series)),
        ("labels", get(async || success(LABELS, []))),
        ("label/{name}/values", get(values)),
        ("index/stats", get(size)),
    ];
    all.into_iter().fold(routes, |routes, (path, route)| {
        routes.page(&format!("{BASE}/loki/api/v1/{path}"), &[], route, policy)
    })
}

/// Searches the nodes. Labels that lines do not store as they are shown are decided here.
async fn search(
    app: &App,
    conditions: &[Condition],
    (since_us, until_us): (u64, u64),
    wanted: Wanted,
) -> Result<Merged, Refusal> {
    let mut query = Query { kind: Kind::Logs, since_us, until_us, conditions: Vec::new(), wanted };
    let mut nodes = members(app, None)?;
    for condition in conditions {
        let matcher = condition.matcher()?;
        match condition.field.as_deref() {
            Some("node") => nodes.retain(|node| matcher.accepts(&node.to_string())),
            Some("service_name") => nodes.retain(|_| matcher.accepts(SERVICE)),
            Some("level" | DETECTED_LEVEL) => {
                query.conditions.push(of_levels(|level| matcher.accepts(level)))
            }
            _ => query.conditions.push(condition.clone()),
        }
    }
    let mut merged = Merged::of(app, &nodes, &query).await;
    merged.page(&query.wanted);
    Ok(merged)
}

/// Returns the labels of a node's lines that have these values of these fields.
fn labels(node: u64, fields: &[impl AsRef<str>], values: impl IntoIterator<Item = String>) -> Labels {
    let mut labels: Labels = fields.iter().map(|name| name.as_ref().to_owned()).zip(values).collect();
    let level = labels.get("level").map(|level| level.to_lowercase()).unwrap_or_default();
    labels.entry(DETECTED_LEVEL.to_owned()).and_modify(|detected| detected.clone_from(&level));
    let own = [("level", level), ("node", node.to_string()), ("service_name", SERVICE.to_owned())];
    labels.extend(own.map(|(name, value)| (name.to_owned(), value)));
    labels.retain(|_, value| !value.is_empty());
    labels
}

async fn streams(app: &App, asked: &Parameters, selector: &str) -> Result<BTreeSet<Labels>, Refusal> {
    let wanted = Wanted::Counts { by: LABELS.map(str::to_owned).into(), step_us: u64::MAX };
    let merged = search(app, &asked.selector(selector)?, asked.range_us()?, wanted).await?;
    Ok(merged.counts.into_iter().map(|(node, count)| labels(node, &LABELS, count.values)).collect())
}

async fn values(call: Call, PathId(name): PathId<String>, asked: Parameters) -> TestResponse {
    let streams = streams(&call.app, &asked, "query").await?;
    success(BTreeSet::from_iter(streams.iter().filter_map(|labels| labels.get(&name))), [])
}

async fn query(
    app: &App,
    asked: &Parameters,
    steps: fn(&Parameters) -> Result<Steps, Refusal>,
) -> TestResponse {
    match parse(asked.text("query").unwrap_or_default())? {
        Expression::Constant { value, is_vector } => success(steps(asked)?.constant(value, is_vector), []),
        Expression::Selection(selection) => match selection.counted {
            Some(counted) => count(app, &selection, counted, steps(asked)?).await,
            None if selection.aggregate.is_none() => lines(app, asked, &selection).await,
            None => Err("cannot aggregate log lines directly: wrap the selector in count_over_time(… [1m])"
                .to_owned()
                .into()),
        },
    }
}

async fn lines(app: &App, asked: &Parameters, selection: &Selection) -> TestResponse {
    let is_forward =
        asked.text("direction").is_some_and(|direction| direction.eq_ignore_ascii_case("forward"));
    let wanted = if is_forward { Wanted::Oldest } else { Wanted::Newest };
    let range_us = asked.range_us()?;
    let merged = search(app, &selection.conditions, range_us, wanted(asked.limit(100, MAX_LINES)?)).await?;
    let mut streams: BTreeMap<Labels, Vec<[String; 2]>> = BTreeMap::new();
    let mut add = |node, values, time_us: u64, line| {
        streams
            .entry(labels(node, &["level", "target"], values))
            .or_default()
            .push([format!("{time_us}000"), line]);
    };
    for record in merged.records {
        let line = LogLineView::from(&record);
        add(record.node, [line.level, line.target], record.time_us, record.json);
    }
    // Explore shows a line more surely than a warning.
    for missing in &merged.missing {
        let line = json!({"message": missing.reason}).to_string();
        add(missing.node, ["warn".to_owned(), "search".to_owned()], range_us.1.saturating_sub(1), line);
    }
    let result =
        streams.into_iter().map(|(labels, lines)| json!({"stream": labels, "values": lines})).collect();
    success(Data { result_type: "streams", result }, merged.missing)
}

/// Counts for each step the lines of the range that ends with it.
async fn count(app: &App, selection: &Selection, counted: Counted, steps: Steps) -> TestResponse {
    // Nodes count in slices of which both a step and a range consist.
    let slice_us = common_divisor(counted.range_us, steps.step_us.unwrap_or(0));
    let since_us = (steps.start_us + 1)
        .checked_sub(counted.range_us)
        .ok_or("the time range starts before 1970".to_owned())?;
    let mut by = Vec::from(LABELS.map(str::to_owned));
    by.extend(selection.aggregate.iter().flat_map(|(_, by)| by.clone()));
    let wanted = Wanted::Counts { by: by.clone(), step_us: slice_us };
    let merged = search(app, &selection.conditions, (since_us, steps.end_us + 1), wanted).await?;
    let mut slices: BTreeMap<Labels, BTreeMap<u64, u64>> = BTreeMap::new();
    for (node, count) in merged.counts {
        *slices.entry(labels(node, &by, count.values)).or_default().entry(count.step).or_default() +=
            count.records;
    }
    let divisor = if counted.per_second { counted.range_us as f64 / 1e6 } else { 1.0 };
    let mut series = Series::new();
    let mut size = 0;
    for (labels, slices) in slices {
        let sums = window_sums(slices, counted.range_us / slice_us);
        let counts = steps.times().map(|time_us| (time_us, sums((time_us - steps.start_us) / slice_us)));
        let points =
            counts.filter(|(_, lines)| *lines > 0).map(|(time_us, lines)| (time_us, lines as f64 / divisor));
        size += 100 + series.entry(labels).or_insert(points.collect()).len();
        if size > MAX_POINTS {
            return Err("the result is too large: group by fewer labels, or increase `step`"
                .to_owned()
                .into());
        }
    }
    success(steps.data(aggregated(series, &selection.aggregate)), merged.missing)
}

/// Returns a function that sums `length` slices from a first one on.
fn window_sums(mut slices: BTreeMap<u64, u64>, length: u64) -> impl Fn(u64) -> u64 {
    let mut so_far = 0;
    for count in slices.values_mut() {
        so_far += *count;
        *count = so_far;
    }
    let before = move |slice| slices.range(..slice).next_back().map_or(0, |(_, so_far)| *so_far);
    move |first| before(first + length) - before(first)
}

fn common_divisor(a: u64, b: u64) -> u64 {
    if b == 0 { a } else { common_divisor(b, a % b) }
}
