//! The metrics that a node keeps over time, and how samples are combined. `/metrics` has many more.

mod rollup;

use std::collections::BTreeMap;

use prometheus::proto::{Metric, MetricFamily};
use serde::{Deserialize, Serialize};

use super::metrics::{Metrics, REQUEST_SECONDS};

pub use rollup::Rollup;

pub const SAMPLE_US: u64 = 10_000_000;
pub const ROLLUP_US: u64 = 300_000_000;

/// How the values of several samples become one.
#[derive(Clone, Copy)]
enum Combined {
    /// The growth of a counter in this many seconds: the mean over time, the sum over nodes.
    Rate(f64),
    Highest,
    Lowest,
}

/// A name, which is stored and never changes; how it is combined; and its source.
type Series = (&'static str, Combined, fn(&Reading) -> f64);

const SERIES: [Series; 12] = [
    ("requests_per_second", Combined::Rate(1.0), |it| it.sum("shopnode_http_requests_total", is_traffic)),
    ("errors_per_second", Combined::Rate(1.0), |it| {
        it.sum("shopnode_http_requests_total", |it| is_traffic(it) && label(it, "status") == "5xx")
    }),
    ("orders_per_minute", Combined::Rate(60.0), |it| {
        it.sum("shopnode_commands_total", |it| {
            label(it, "command") == "order.place" && label(it, "outcome") == "done"
        })
    }),
    ("payment_calls_per_minute", Combined::Rate(60.0), |it| it.sum("shopnode_effects_total", is_payment)),
    ("payment_errors_per_minute", Combined::Rate(60.0), |it| {
        it.sum("shopnode_effects_total", |it| is_payment(it) && label(it, "result") != "ok")
    }),
    ("payments_due", Combined::Highest, |it| it.highest("shopnode_payment_orders_due")),
    ("queue_lag_events", Combined::Highest, |it| it.highest("shopnode_queue_lag_events")),
    ("consumer_lag_events", Combined::Highest, |it| it.highest("shopnode_consumer_group_lag_events")),
    ("replication_lag_entries", Combined::Highest, |it| it.highest("shopnode_raft_lag_entries")),
    ("disk_free_bytes", Combined::Lowest, |it| it.highest("shopnode_disk_free_bytes")),
    ("memory_bytes", Combined::Highest, |it| it.highest("process_resident_memory_bytes")),
    ("processor_cores", Combined::Rate(1.0), |it| it.sum("process_cpu_seconds_total", |_| true)),
];
const PERCENTILES: [(&str, f64); 3] =
    [("latency_p50_ms", 0.5), ("latency_p95_ms", 0.95), ("latency_p99_ms", 0.99)];

/// Returns the names of all series.
pub fn names() -> impl Iterator<Item = &'static str> {
    SERIES.iter().map(|(name, ..)| *name).chain(PERCENTILES.map(|(name, _)| name))
}

fn label<'a>(metric: &'a Metric, name: &str) -> &'a str {
    metric.get_label().iter().find(|label| label.name() == name).map_or("", |label| label.value())
}

fn is_traffic(metric: &Metric) -> bool {
    !matches!(label(metric, "route"), "/livez" | "/readyz" | "/metrics")
}

fn is_payment(metric: &Metric) -> bool {
    !["mail", "sms", "label"].iter().any(|other| label(metric, "kind").starts_with(other))
}

/// All metrics at one moment.
pub struct Reading(Vec<MetricFamily>);

impl Reading {
    pub fn of(metrics: &Metrics) -> Reading {
        Reading(metrics.registry.gather())
    }

    fn all(&self, name: &str) -> impl Iterator<Item = &Metric> {
        self.0.iter().filter(move |family| family.name() == name).flat_map(MetricFamily::get_metric)
    }

    fn sum(&self, name: &str, counts: fn(&Metric) -> bool) -> f64 {
        self.all(name).filter(|it| counts(it)).fold(0.0, |sum, it| sum + it.get_counter().get_value())
    }

    fn highest(&self, name: &str) -> f64 {
        self.all(name).map(|it| it.get_gauge().get_value()).fold(0.0, f64::max)
    }

    fn latencies(&self) -> Latencies {
        let mut sums = Latencies::default();
        for metric in self.all("shopnode_http_request_duration_seconds").filter(|it| is_traffic(it)) {
            let histogram = metric.get_histogram();
            let counts = histogram.get_bucket().iter().map(|bucket| bucket.cumulative_count());
            sums.iter_mut()
                .zip(counts.chain([histogram.get_sample_count()]))
                .for_each(|(sum, count)| *sum += count);
        }
        sums
    }

    /// Returns what has happened since an earlier reading.
    pub fn since(&self, earlier: &Reading, seconds: f64) -> Sample {
        let value = |(name, combined, read): &Series| match combined {
            Combined::Rate(per) => {
                ((*name).to_owned(), rounded((read(self) - read(earlier)) / seconds * per))
            }
            _ => ((*name).to_owned(), read(self)),
        };
        let now = self.latencies();
        let before = earlier.latencies();
        let latencies = std::array::from_fn(|at| now[at].saturating_sub(before[at]));
        Sample { values: SERIES.iter().map(value).collect(), latencies }
    }
}

/// The number of requests up to each bound of [`REQUEST_SECONDS`], and of all. Unlike percentiles, they can be added.
type Latencies = [u64; 15];

/// The metrics of a stretch of time. It is stored under the time of its end.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Sample {
    values: BTreeMap<String, f64>,
    latencies: Latencies,
}

impl Sample {
    /// Combines consecutive samples of one node.
    pub fn over_time(samples: &[Sample]) -> Sample {
        Sample::combine(samples, samples.len() as f64)
    }

    /// Combines the samples that several nodes have for one time.
    pub fn over_nodes(samples: &[Sample]) -> Sample {
        Sample::combine(samples, 1.0)
    }

    fn combine(samples: &[Sample], rate_divisor: f64) -> Sample {
        let value = |(name, combined, _): &Series| {
            let values = samples.iter().filter_map(|sample| sample.values.get(*name).copied());
            let value = match combined {
                Combined::Rate(_) => rounded(values.reduce(|sum, value| sum + value)? / rate_divisor),
                Combined::Highest => values.reduce(f64::max)?,
                Combined::Lowest => values.reduce(f64::min)?,
            };
            Some(((*name).to_owned(), value))
        };
        let latencies = std::array::from_fn(|at| samples.iter().map(|sample| sample.latencies[at]).sum());
        Sample { values: SERIES.iter().filter_map(value).collect(), latencies }
    }

    /// Returns the value of each series. Without requests there are no percentiles.
    pub fn values(&self) -> BTreeMap<String, f64> {
        let percentile =
            |(name, share): &(&str, f64)| Some(((*name).to_owned(), self.percentile_ms(*share)?));
        self.values.clone().into_iter().chain(PERCENTILES.iter().filter_map(percentile)).collect()
    }

    /// Interpolates within a bucket, as `histogram_quantile` of Prometheus does.
    fn percentile_ms(&self, share: f64) -> Option<f64> {
        let wanted = *self.latencies.last().filter(|all| **all > 0)? as f64 * share;
        let mut lower = 0.0;
        let mut below = 0.0;
        for (upper, count) in REQUEST_SECONDS.into_iter().zip(self.latencies.map(|count| count as f64)) {
            if count >= wanted {
                return Some(rounded((lower + (upper - lower) * (wanted - below) / (count - below)) * 1e3));
            }
            lower = upper;
            below = count;
        }
        Some(lower * 1e3)
    }
}

fn rounded(value: f64) -> f64 {
    (value * 1e4).round() / 1e4
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use http::{Method, StatusCode};

    use super::{Reading, Sample};
    use crate::Metrics;

    /// Returns a ten-second sample of `requests` requests that each took `took_ms`. Earlier requests do not count.
    fn sample(requests: u64, took_ms: u64, status: StatusCode) -> Sample {
        let metrics = Metrics::new().unwrap();
        let answer =
            |route| metrics.http.answered(route, &Method::GET, status, Duration::from_millis(took_ms));
        answer("/x");
        let earlier = Reading::of(&metrics);
        answer("/readyz");
        (0..requests).for_each(|_| answer("/x"));
        metrics.shop.queue_lag("notifications", requests);
        Reading::of(&metrics).since(&earlier, 10.0)
    }

    #[test]
    fn rates_add_up_over_nodes_and_percentiles_come_from_all_requests() {
        let both = [sample(90, 7, StatusCode::OK), sample(10, 700, StatusCode::BAD_GATEWAY)];
        let of = |sample: Sample| {
            ["requests_per_second", "errors_per_second", "queue_lag_events", "latency_p95_ms"]
                .map(|name| sample.values()[name])
        };
        assert_eq!(of(both[0].clone()), [9.0, 0.0, 90.0, 9.75]);
        assert_eq!(of(Sample::over_nodes(&both)), [10.0, 1.0, 90.0, 750.0]);
        assert_eq!(of(Sample::over_time(&both)), [5.0, 0.5, 90.0, 750.0]);
        assert!(!sample(0, 1, StatusCode::OK).values().contains_key("latency_p50_ms"));
    }
}
