//! Combines the samples of each five minutes into one.

use super::{ROLLUP_US, Sample};
use crate::store::{Kind, Store};

/// The samples of the five minutes that have not ended yet.
#[derive(Default)]
pub struct Rollup {
    samples: Vec<Sample>,
    end_us: u64,
}

impl Rollup {
    /// Keeps a sample. The first one of other five minutes also keeps the rollup of those before.
    pub fn keep(&mut self, store: &Store, time_us: u64, sample: Sample) {
        store.append_object(Kind::Samples, time_us, &sample);
        let ended_us = std::mem::replace(&mut self.end_us, time_us.next_multiple_of(ROLLUP_US));
        if ended_us != self.end_us && !self.samples.is_empty() {
            store.append_object(
                Kind::Rollups,
                ended_us,
                &Sample::over_time(&std::mem::take(&mut self.samples)),
            );
        }
        self.samples.push(sample);
    }
}

#[cfg(test)]
mod tests {
    use crate::store::Query;
    use crate::store::tests::Kept;
    use shopnode_base::config::Telemetry;

    use super::{Kind, ROLLUP_US, Rollup, Sample};
    use crate::samples::SAMPLE_US;

    #[test]
    fn each_five_minutes_get_one_rollup_of_their_own_samples() {
        let kept = Kept::new(&Telemetry::default());
        let mut rollup = Rollup::default();
        for number in 1..=61 {
            let mut sample = serde_json::to_value(Sample::default()).unwrap();
            sample["values"]["orders_per_minute"] = number.into();
            rollup.keep(&kept.store, number * SAMPLE_US, serde_json::from_value(sample).unwrap());
        }
        let orders = |(time_us, json): &(u64, String)| {
            (*time_us, serde_json::from_str::<Sample>(json).unwrap().values()["orders_per_minute"])
        };
        let found = kept.find(&Query::newest(Kind::Rollups, 10));
        assert_eq!(
            Vec::from_iter(found.records.iter().map(orders)),
            [(2 * ROLLUP_US, 45.5), (ROLLUP_US, 15.5)]
        );
    }
}
