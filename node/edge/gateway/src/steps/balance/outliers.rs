//! Temporarily excludes nodes that fail to serve reads, after Envoy's outlier detection. A node is excluded after several
//! failures in a row, and each time for twice as long. At most half of the nodes are set aside at once. A node that
//! returns is on probation: one failure sets it aside again.

use std::collections::BTreeMap;
use std::time::Duration;

use net::NodeId;
use tokio::time::Instant;

/// How often the time doubles at most.
const MAX_DOUBLINGS: u32 = 5;

pub(super) struct Outliers {
    failures_allowed: u32,
    first_time: Duration,
    nodes: BTreeMap<NodeId, Record>,
}

#[derive(Default)]
struct Record {
    /// Reads that the node has not answered yet.
    asked: u32,
    failures: u32,
    /// How often the node was set aside since it last recovered.
    times: u32,
    aside_until: Option<Instant>,
}

impl Outliers {
    /// A node is set aside after `failures` failures in a row, the first time for `first_time`.
    pub(super) fn new(failures: u32, first_time: Duration) -> Outliers {
        Outliers { failures_allowed: failures.max(1), first_time, nodes: BTreeMap::new() }
    }

    /// Removes nodes that are no longer members.
    pub(super) fn keep(&mut self, is_member: impl Fn(NodeId) -> bool) {
        self.nodes.retain(|node, _| is_member(*node));
    }

    pub(super) fn is_aside(&self, node: NodeId, now: Instant) -> bool {
        self.nodes.get(&node).is_some_and(|record| record.is_aside(now))
    }

    pub(super) fn count_aside(&self, now: Instant) -> usize {
        self.nodes.values().filter(|record| record.is_aside(now)).count()
    }

    /// Returns the load that this node alone causes at `node`, in thousandths of what a node serves at once. The load
    /// report of `node` does not include it yet.
    pub(super) fn asked_per_mille(&self, node: NodeId) -> u32 {
        let asked = self.nodes.get(&node).map_or(0, |record| record.asked);
        asked.saturating_mul(1_000) / crate::MAX_CONCURRENT_REQUESTS as u32
    }

    pub(super) fn asked(&mut self, node: NodeId) {
        self.nodes.entry(node).or_default().asked += 1;
    }

    /// Notes that a read has ended, with or without success.
    pub(super) fn ended(&mut self, node: NodeId) {
        let record = self.nodes.entry(node).or_default();
        record.asked = record.asked.saturating_sub(1);
    }

    pub(super) fn succeeded(&mut self, node: NodeId, now: Instant) {
        let time = |record: &Record| self.first_time * (1 << record.times.saturating_sub(1));
        let Some(record) = self.nodes.get(&node) else { return };
        // After it has worked for as long as it was last set aside, its earlier failures no longer count.
        let is_well = record.aside_until.is_some_and(|until| now >= until + time(record));
        let Some(record) = self.nodes.get_mut(&node) else { return };
        record.failures = 0;
        if is_well {
            record.times = 0;
            record.aside_until = None;
        }
    }

    /// Notes a failure of a node. `peers` is the number of other nodes. Returns for how long the node is now set
    /// aside, if it is.
    pub(super) fn failed(&mut self, node: NodeId, peers: usize, now: Instant) -> Option<Duration> {
        let aside = self.count_aside(now);
        let allowed = self.failures_allowed;
        let first_time = self.first_time;
        let record = self.nodes.entry(node).or_default();
        if record.is_aside(now) {
            // This read was sent before the node was set aside.
            return None;
        }
        record.failures = record.failures.saturating_add(1);
        let patience = if record.aside_until.is_some() { 1 } else { allowed };
        if record.failures < patience || aside >= (peers / 2).max(1) {
            return None;
        }
        let time = first_time * (1 << record.times.min(MAX_DOUBLINGS));
        record.times = (record.times + 1).min(MAX_DOUBLINGS + 1);
        record.failures = 0;
        record.aside_until = Some(now + time);
        Some(time)
    }
}

impl Record {
    fn is_aside(&self, now: Instant) -> bool {
        self.aside_until.is_some_and(|until| now < until)
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use rand::rngs::StdRng;
    use rand::{RngExt, SeedableRng};
    use tokio::time::Instant;

    use super::Outliers;

    const SECOND: Duration = Duration::from_secs(1);

    #[test]
    fn failures_in_a_row_set_aside_and_the_time_grows_to_a_bound() {
        let mut outliers = Outliers::new(3, SECOND);
        let mut now = Instant::now();
        assert_eq!((outliers.failed(1, 4, now), outliers.failed(1, 4, now)), (None, None));
        outliers.succeeded(1, now);
        assert_eq!((outliers.failed(1, 4, now), outliers.failed(1, 4, now)), (None, None), "not in a row");
        for times in [1, 2, 4, 8, 16, 32, 32, 32] {
            // On probation one failure is enough.
            assert_eq!(outliers.failed(1, 4, now), Some(SECOND * times));
            assert!(outliers.is_aside(1, now) && !outliers.is_aside(2, now));
            assert_eq!(outliers.failed(1, 4, now), None, "an answer to an earlier question");
            now += SECOND * times;
            assert!(!outliers.is_aside(1, now));
        }
    }

    #[test]
    fn who_has_done_well_begins_anew() {
        let mut outliers = Outliers::new(1, SECOND);
        let mut now = Instant::now();
        assert_eq!(outliers.failed(1, 4, now), Some(SECOND));
        now += SECOND;
        assert_eq!(outliers.failed(1, 4, now), Some(SECOND * 2));
        now += SECOND * 2;
        outliers.succeeded(1, now);
        assert_eq!(outliers.failed(1, 4, now), Some(SECOND * 4), "it was well for a moment only");
        now += SECOND * 8;
        outliers.succeeded(1, now);
        assert_eq!(outliers.failed(1, 4, now), Some(SECOND));
    }

    #[test]
    fn never_more_than_half_are_aside_whatever_happens() {
        for seed in 0..50 {
            let mut random = StdRng::seed_from_u64(seed);
            let peers = random.random_range(1..=6);
            let mut outliers = Outliers::new(2, SECOND);
            let mut now = Instant::now();
            let mut seen = 0;
            for _ in 0..2_000 {
                let node = random.random_range(1..=peers as u64);
                match random.random_range(0..4) {
                    0 => outliers.succeeded(node, now),
                    1 => now += Duration::from_millis(random.random_range(0..500)),
                    _ => drop(outliers.failed(node, peers, now)),
                }
                let aside = outliers.count_aside(now);
                seen = seen.max(aside);
                assert!(aside <= (peers / 2).max(1), "seed {seed}: {aside} of {peers}");
            }
            assert_eq!(seen, (peers / 2).max(1), "seed {seed}: the bound was never reached");
        }
    }

    #[test]
    fn what_is_in_flight_counts_as_load() {
        let mut outliers = Outliers::new(1, SECOND);
        (0..512).for_each(|_| outliers.asked(1));
        assert_eq!((outliers.asked_per_mille(1), outliers.asked_per_mille(2)), (500, 0));
        (0..600).for_each(|_| outliers.ended(1));
        assert_eq!(outliers.asked_per_mille(1), 0);
        outliers.keep(|node| node != 1);
        assert!(outliers.nodes.is_empty());
    }
}
