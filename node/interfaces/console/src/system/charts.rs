//! Draws the cluster's samples as SVG paths. The labels are HTML beside them, so they keep their size on a phone.

use std::fmt::Write;

use serde::Serialize;
use serde_json::json;
use shopnode_api_types::telemetry::MetricsRangeView;
use shopnode_app::telemetry::metrics;
use shopnode_gateway::Problem;
use shopnode_operations as op;

use crate::kit::{Page, Screen};

/// The name by which the template finds the title, and the series.
const CHARTS: [(&str, &[&str]); 8] = [
    ("requests", &["requests_per_second"]),
    ("errors", &["errors_per_second"]),
    ("latency", &["latency_p50_ms", "latency_p95_ms", "latency_p99_ms"]),
    ("orders", &["orders_per_minute"]),
    ("payments", &["payment_calls_per_minute", "payment_errors_per_minute"]),
    ("queues", &["payments_due", "queue_lag_events", "consumer_lag_events"]),
    ("replication", &["replication_lag_entries"]),
    ("processor", &["processor_cores"]),
];
/// The width and the height of the `viewBox`.
const SIZE: f64 = 1_000.0;

pub async fn show(page: Page) -> Result<Screen, Problem> {
    let content = async {
        page.check_query(op::GetMetricsRange)?;
        let range = metrics::range(&page.call.app, &page.query(&[])?).await?;
        let charts = CHARTS.map(|(name, series)| chart(name, series, &range));
        Ok(json!({"charts": charts, "since": range.since, "until": range.until, "missing": range.missing}))
    };
    page.list("system/charts.html", content.await)
}

#[derive(Serialize)]
struct Chart {
    name: &'static str,
    /// The value at the upper edge. The lower edge is 0.
    top: f64,
    lines: Vec<Line>,
}

#[derive(Serialize)]
struct Line {
    name: &'static str,
    path: String,
    last: Option<f64>,
    highest: Option<f64>,
}

fn chart(name: &'static str, series: &[&'static str], range: &MetricsRangeView) -> Chart {
    let points = |name: &'static str| {
        range.cluster.iter().filter_map(move |it| Some((it.time, *it.values.get(name)?)))
    };
    let highest = |name| points(name).map(|(_, value)| value).reduce(f64::max);
    let top = round_above(series.iter().copied().filter_map(highest).fold(1.0, f64::max));
    let line = |name| {
        let mut path = String::new();
        let mut before = None;
        for (time, value) in points(name) {
            let x = SIZE * time.min(range.until).since(range.since) as f64
                / range.until.since(range.since).max(1) as f64;
            let y = SIZE - SIZE * value / top;
            // A time without samples stays empty. `h0` makes a single point visible.
            let _ =
                match before.replace(time).is_some_and(|before| time.since(before) <= range.step_s * 1_000) {
                    true => write!(path, "L{x:.0} {y:.0}"),
                    false => write!(path, "M{x:.0} {y:.0}h0"),
                };
        }
        Line { name, path, last: points(name).next_back().map(|(_, value)| value), highest: highest(name) }
    };
    Chart { name, top, lines: series.iter().copied().map(line).collect() }
}

/// Returns the least of 1, 2, 5, 10, 20 and so on that is no less than `value`.
fn round_above(value: f64) -> f64 {
    let power = 10f64.powf(value.log10().floor());
    [1.0, 2.0, 5.0]
        .into_iter()
        .map(|digit| digit * power)
        .find(|round| *round >= value)
        .unwrap_or(10.0 * power)
}

#[cfg(test)]
mod tests {
    use shop::Timestamp;
    use shopnode_api_types::telemetry::{MetricsPointView, MetricsRangeView};

    use super::chart;

    #[test]
    fn a_line_is_scaled_and_has_gaps_where_nothing_is_known() {
        let at = |second: u64| Timestamp::from_millis(second * 1_000);
        let point =
            |(second, value)| MetricsPointView { time: at(second), values: [("a".to_owned(), value)].into() };
        let cluster = [(110, 0.0), (120, 15.0), (150, 10.0)].map(point).into();
        let (nodes, missing) = Default::default();
        let drawn = chart(
            "x",
            &["a"],
            &MetricsRangeView { since: at(100), until: at(200), step_s: 10, cluster, nodes, missing },
        );
        assert_eq!((drawn.top, drawn.lines[0].path.as_str()), (20.0, "M100 1000h0L200 250M500 500h0"));
    }
}
