//! Returns the samples of all nodes over time.

use std::collections::BTreeMap;

use shopnode_api_types::telemetry::{MetricsPointView, MetricsRangeView, RangeQuery};
use shopnode_base::clock::wall_us;
use shopnode_gateway::{App, Problem};
use shopnode_telemetry::samples::{ROLLUP_US, SAMPLE_US, Sample};
use shopnode_telemetry::store::{self, DAY_US, Kind};

use super::nodes::{Merged, members};
use super::parameters::{moment, timestamp};

const DEFAULT_POINTS: u64 = 360;
const MAX_POINTS: u64 = 2_000;
/// More than a node keeps of each kind.
const MAX_SAMPLES: usize = 12_000;

/// Returns the metrics of the requested time range.
pub async fn range(app: &App, params: &RangeQuery) -> Result<MetricsRangeView, Problem> {
    let until_us = moment("until", &params.until)?.unwrap_or_else(wall_us);
    let since_us = moment("since", &params.since)?.unwrap_or(until_us.saturating_sub(DAY_US / 24));
    let usual_us = until_us.saturating_sub(since_us) / DEFAULT_POINTS;
    let step_us = params.step_s.map_or(usual_us, |seconds| u64::from(seconds) * 1_000_000);
    Ok(between(app, &members(app, params.node.as_ref())?, since_us, until_us, step_us).await)
}

pub async fn between(
    app: &App,
    nodes: &[u64],
    since_us: u64,
    until_us: u64,
    step_us: u64,
) -> MetricsRangeView {
    let (kind, step_us) = resolution(since_us, until_us, step_us, wall_us());
    let all = store::Query::newest(kind, MAX_SAMPLES);
    let merged =
        Merged::of(app, nodes, &store::Query { since_us, until_us: until_us.saturating_add(1), ..all }).await;
    let mut steps: BTreeMap<(u64, u64), Vec<&str>> = BTreeMap::new();
    for record in &merged.records {
        steps.entry((record.time_us.next_multiple_of(step_us), record.node)).or_default().push(&record.json);
    }
    let point =
        |time_us, sample: &Sample| MetricsPointView { time: timestamp(time_us), values: sample.values() };
    let mut nodes = BTreeMap::<_, Vec<_>>::new();
    let mut of_all = BTreeMap::<_, Vec<_>>::new();
    for ((time_us, node), records) in steps {
        let samples: Vec<Sample> =
            records.iter().filter_map(|json| serde_json::from_str(json).ok()).collect();
        let sample = Sample::over_time(&samples);
        nodes.entry(node.to_string()).or_default().push(point(time_us, &sample));
        of_all.entry(time_us).or_default().push(sample);
        // A month of several nodes is more work than other requests should wait for.
        tokio::task::coop::consume_budget().await;
    }
    let cluster =
        of_all.iter().map(|(time_us, samples)| point(*time_us, &Sample::over_nodes(samples))).collect();
    let since = timestamp(since_us);
    let until = timestamp(until_us);
    let step_s = step_us / 1_000_000;
    MetricsRangeView { since, until, step_s, cluster, nodes, missing: merged.missing }
}

/// Returns which samples cover a range, and a step that is a multiple of theirs.
fn resolution(since_us: u64, until_us: u64, step_us: u64, now_us: u64) -> (Kind, u64) {
    let step_us = step_us.max(until_us.saturating_sub(since_us) / MAX_POINTS).clamp(1, 30 * DAY_US);
    if step_us < ROLLUP_US && now_us.saturating_sub(since_us) < DAY_US {
        (Kind::Samples, step_us.next_multiple_of(SAMPLE_US))
    } else {
        (Kind::Rollups, step_us.next_multiple_of(ROLLUP_US))
    }
}

#[cfg(test)]
mod tests {
    use super::{DAY_US, Kind, resolution};

    #[test]
    fn long_and_old_ranges_come_from_rollups() {
        let now = 100 * DAY_US;
        let hour = DAY_US / 24;
        assert_eq!(resolution(now - hour, now, 0, now), (Kind::Samples, 10_000_000));
        assert_eq!(resolution(now - hour, now, 15_000_000, now), (Kind::Samples, 20_000_000));
        assert_eq!(resolution(now - 26 * hour, now - 25 * hour, 0, now), (Kind::Rollups, 300_000_000));
        assert_eq!(resolution(now - 30 * DAY_US, now, 0, now), (Kind::Rollups, 1_500_000_000));
    }
}
