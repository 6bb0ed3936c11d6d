//! The samples that nodes store, behind a part of Prometheus' HTTP API
//! (<https://prometheus.io/docs/prometheus/latest/querying/api/>). Each is a gauge with the label `node`.

use std::collections::BTreeSet;

use serde_json::json;
use shop::user::Scope;
use shopnode_app::telemetry::metrics;
use shopnode_app::telemetry::nodes::members;
use shopnode_gateway::{App, Call, PathId, Policy, Routes, get};
use shopnode_telemetry::samples::{self, ROLLUP_US};
use shopnode_telemetry::store::Condition;

use super::language::{Expression, NAME, parse};
use super::series::{Labels, Series, Steps, aggregated};
use super::{BASE, Parameters, Refusal, TestResponse, success};

/// With a colon, as Prometheus names series that are computed from others.
const PREFIX: &str = "shopnode:";

pub fn routes(routes: Routes) -> Routes {
    let policy = Policy::only(Scope::ClusterRead).takes_any_query().form();
    let instant =
        async |call: Call, asked: Parameters| query(&call.app, &asked, Steps::instant(&asked)?).await;
    let range = async |call: Call, asked: Parameters| query(&call.app, &asked, Steps::range(&asked)?).await;
    let series = async |call: Call, asked: Parameters| success(matching(&call.app, &asked)?, []);
    let labels = async || success([NAME, "node"], []);
    let none = async || success(json!([]), []);
    let all = [
        ("query", get(instant).post(instant)),
        ("query_range", get(range).post(range)),
        ("series", get(series).post(series)),
        ("labels", get(labels).post(labels)),
        ("label/{name}/values", get(values)),
        ("query_exemplars", get(none).post(none)),
        ("metadata", get(async || success(json!({}), []))),
        ("rules", get(async || success(json!({"groups": []}), []))),
        ("status/buildinfo", get(async || success(json!({"version": env!("CARGO_PKG_VERSION")}), []))),
    ];
    all.into_iter().fold(routes, |routes, (path, route)| {
        routes.page(&format!("{BASE}/api/v1/{path}"), &[], route, policy)
    })
}

/// Returns the labels of the series that meet all conditions.
fn selected(app: &App, conditions: &[Condition]) -> Result<Vec<Labels>, Refusal> {
    let labels = |name, node: u64| {
        Labels::from([(NAME.into(), format!("{PREFIX}{name}")), ("node".into(), node.to_string())])
    };
    let nodes = members(app, None)?.into_iter();
    let mut all: Vec<Labels> =
        nodes.flat_map(|node| samples::names().map(move |name| labels(name, node))).collect();
    for condition in conditions {
        let matcher = condition.matcher()?;
        let label =
            condition.field.as_ref().ok_or("line filters are not supported for metrics".to_owned())?;
        all.retain(|labels| matcher.accepts(labels.get(label).map_or("", String::as_str)));
    }
    Ok(all)
}

fn matching(app: &App, asked: &Parameters) -> Result<Vec<Labels>, Refusal> {
    selected(app, &asked.selector("match[]")?)
}

async fn values(call: Call, PathId(name): PathId<String>, asked: Parameters) -> TestResponse {
    success(
        BTreeSet::from_iter(matching(&call.app, &asked)?.iter().filter_map(|labels| labels.get(&name))),
        [],
    )
}

async fn query(app: &App, asked: &Parameters, steps: Steps) -> TestResponse {
    let selection = match parse(asked.text("query").unwrap_or_default())? {
        Expression::Constant { value, is_vector } => return success(steps.constant(value, is_vector), []),
        Expression::Selection(selection) if selection.counted.is_none() => selection,
        _ => {
            return Err(format!(
                "nodes store rates, not counters: query a rate directly, such as {PREFIX}requests_per_second"
            )
            .into());
        }
    };
    let step_us = steps.step_us.unwrap_or(0);
    let since_us = steps.start_us.saturating_sub(2 * step_us.max(ROLLUP_US));
    let kept = metrics::between(app, &members(app, None)?, since_us, steps.end_us, step_us).await;
    let mut series = Series::new();
    for labels in selected(app, &selection.conditions)? {
        let Some(points) = kept.nodes.get(&labels["node"]) else { continue };
        let at = |time_us: u64| {
            let time_ms = time_us / 1_000;
            let last = points[..points.partition_point(|point| point.time.millis() <= time_ms)].last()?;
            let value = *last.values.get(labels[NAME].strip_prefix(PREFIX)?)?;
            (time_ms - last.time.millis() < 2_000 * kept.step_s).then_some((time_us, value))
        };
        let points = steps.times().filter_map(at).collect();
        series.insert(labels, points);
    }
    success(steps.data(aggregated(series, &selection.aggregate)), kept.missing)
}
