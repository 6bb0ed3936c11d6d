//! Numbers over time, in the result formats that Prometheus and Loki share
//! (<https://prometheus.io/docs/prometheus/latest/querying/api/#expression-query-result-formats>).

use std::collections::BTreeMap;

use serde_json::{Value, json};
use shopnode_base::clock::wall_us;

use super::language::Aggregate;
use super::{Parameters, Refusal};

/// As in Prometheus.
const MAX_STEPS: u64 = 11_000;

pub type Labels = BTreeMap<String, String>;
/// The value at each time, by the labels of its series.
pub type Series = BTreeMap<Labels, BTreeMap<u64, f64>>;

/// The times at which a query is evaluated.
#[derive(Clone, Copy)]
pub struct Steps {
    pub start_us: u64,
    pub end_us: u64,
    /// `None`: an instant query.
    pub step_us: Option<u64>,
}

impl Steps {
    pub fn instant(asked: &Parameters) -> Result<Steps, Refusal> {
        let time_us = asked.time_us("time")?.unwrap_or_else(wall_us);
        Ok(Steps { start_us: time_us, end_us: time_us, step_us: None })
    }

    pub fn range(asked: &Parameters) -> Result<Steps, Refusal> {
        let (start_us, end_us) = asked.range_us()?;
        let length_us = end_us.checked_sub(start_us).ok_or("`end` is before `start`".to_owned())?;
        let step_us = asked.duration_us("step")?.unwrap_or((length_us / 250 + 1).next_multiple_of(1_000_000));
        match length_us.checked_div(step_us) {
            Some(..=MAX_STEPS) => Ok(Steps { start_us, end_us, step_us: Some(step_us) }),
            _ => Err(format!("the time range has more than {MAX_STEPS} steps: increase `step`").into()),
        }
    }

    pub fn times(self) -> impl Iterator<Item = u64> {
        (self.start_us..=self.end_us).step_by(self.step_us.unwrap_or(1) as usize)
    }

    pub fn constant(self, value: f64, is_vector: bool) -> Data {
        if self.step_us.is_none() && !is_vector {
            return Data { result_type: "scalar", result: pair((self.end_us, value)) };
        }
        self.data(Series::from([(Labels::new(), self.times().map(|time_us| (time_us, value)).collect())]))
    }

    pub fn data(self, series: Series) -> Data {
        let one = |(labels, points): (Labels, BTreeMap<u64, f64>)| match self.step_us {
            Some(_) => json!({"metric": labels, "values": Value::from_iter(points.into_iter().map(pair))}),
            None => json!({"metric": labels, "value": points.into_iter().next().map(pair)}),
        };
        let result = series.into_iter().filter(|(_, points)| !points.is_empty()).map(one).collect();
        Data { result_type: if self.step_us.is_some() { "matrix" } else { "vector" }, result }
    }
}

/// Grafana reads the response as a stream, so the type has to come before the result.
#[derive(serde::Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Data {
    pub result_type: &'static str,
    pub result: Value,
}

fn pair((time_us, value): (u64, f64)) -> Value {
    json!([(time_us / 1_000) as f64 / 1e3, value.to_string()])
}

pub fn aggregated(series: Series, aggregate: &Option<(Aggregate, Vec<String>)>) -> Series {
    let Some((aggregate, by)) = aggregate else { return series };
    let mut groups: BTreeMap<Labels, BTreeMap<u64, Vec<f64>>> = BTreeMap::new();
    for (mut labels, points) in series {
        labels.retain(|name, _| by.contains(name));
        let group = groups.entry(labels).or_default();
        points.into_iter().for_each(|(time_us, value)| group.entry(time_us).or_default().push(value));
    }
    let one = |(time_us, values): (u64, Vec<f64>)| match aggregate {
        Aggregate::Sum => (time_us, values.iter().sum()),
        Aggregate::Avg => (time_us, values.iter().sum::<f64>() / values.len() as f64),
        Aggregate::Min => (time_us, values.into_iter().fold(f64::MAX, f64::min)),
        Aggregate::Max => (time_us, values.into_iter().fold(f64::MIN, f64::max)),
    };
    groups.into_iter().map(|(labels, points)| (labels, points.into_iter().map(one).collect())).collect()
}
