//! Decides from the other nodes' clocks whether this node's clock is right. It uses plain values only, so that tests
//! can try any clocks.
//!
//! A clock that is read over a network is known with an error of half the round trip (Cristian, "Probabilistic clock
//! synchronization", 1989): the other node read it at some moment between request and response. The median is right as
//! long as most clocks are, however wrong the others are.

use std::collections::BTreeSet;

use net::NodeId;

/// A clock that is further from the median of all clocks is wrong.
pub const MAX_OFFSET_MS: u64 = 5_000;
/// The smallest number of clocks, this node's own included, that can show which clock is wrong.
pub const FEWEST_CLOCKS: usize = 3;

/// Two clocks that differ by less show the same time. The limit serves to tell a cluster that was off from a wrong
/// clock. It is the hour by which a clock may be ahead of the log anyway. Machines that were off for a year have
/// drifted by minutes, and may start before their time service has set the clock.
pub const SAME_TIME_MS: u64 = 3_600_000;

/// One reading of another node's clock.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Reading {
    pub node: NodeId,
    /// How far that clock is ahead of this node's.
    pub ahead_ms: i64,
    /// The largest error of `ahead_ms`, in either direction.
    pub error_ms: u64,
}

impl Reading {
    /// Returns the reading of a clock that reported `told_ms`. The answer arrived when this node's clock showed
    /// `now_ms`, `round_trip_ms` after the request.
    pub fn new(node: NodeId, told_ms: u64, now_ms: u64, round_trip_ms: u64) -> Reading {
        // Rounded up, because the cut-off fractions of a millisecond count as error.
        let error_ms = round_trip_ms / 2 + 1;
        let ahead_ms = told_ms.saturating_add(round_trip_ms / 2) as i128 - now_ms as i128;
        let ahead_ms = ahead_ms.clamp(i64::MIN.into(), i64::MAX.into()) as i64;
        Reading { node, ahead_ms, error_ms }
    }
}

/// The result of comparing this node's clock with the others.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Comparison {
    /// How far this node's clock is ahead of the median of all clocks.
    pub ahead_ms: i64,
    /// Whether that is too far, even with the largest possible error.
    pub is_wrong: bool,
    /// The nodes whose clocks are certainly right, nearest to the median first.
    pub right: Vec<NodeId>,
}

/// Compares this node's clock with the readings of the other clocks. Returns `None` if there are too few.
pub fn compare(readings: &[Reading]) -> Option<Comparison> {
    let mut offsets: Vec<i64> = readings.iter().map(|reading| reading.ahead_ms).chain([0]).collect();
    if offsets.len() < FEWEST_CLOCKS {
        return None;
    }
    offsets.sort_unstable();
    let low = offsets[(offsets.len() - 1) / 2];
    let high = offsets[offsets.len() / 2];
    let median = low.midpoint(high);
    // The median is one reading or the middle of two, so its error is at most that of the worst reading.
    let error_ms = readings.iter().map(|reading| reading.error_ms).max().unwrap_or(0);
    let from_median = |offset: i64| offset.abs_diff(median);
    let is_right = |reading: &&Reading| {
        from_median(reading.ahead_ms).saturating_add(reading.error_ms + error_ms) <= MAX_OFFSET_MS
    };
    let mut right: Vec<&Reading> = readings.iter().filter(is_right).collect();
    right.sort_by_key(|reading| from_median(reading.ahead_ms));
    Some(Comparison {
        ahead_ms: median.saturating_neg(),
        is_wrong: from_median(0) > MAX_OFFSET_MS.saturating_add(error_ms),
        right: right.into_iter().map(|reading| reading.node).collect(),
    })
}

/// Returns the voters whose clocks agree with those of a majority of all voters. `own` is this node; it counts if it
/// votes. A single voter has no other clock to agree with.
pub fn agreed(own: NodeId, readings: &[Reading], voters: &BTreeSet<NodeId>) -> Vec<NodeId> {
    let own = Reading { node: own, ahead_ms: 0, error_ms: 0 };
    let clocks: Vec<&Reading> =
        readings.iter().chain([&own]).filter(|clock| voters.contains(&clock.node)).collect();
    let same = |a: &Reading, b: &Reading| a.ahead_ms.abs_diff(b.ahead_ms) < SAME_TIME_MS;
    let is_agreed = |clock: &&&Reading| {
        let agreeing = clocks.iter().filter(|other| same(clock, other)).count();
        agreeing > 1 && agreeing > voters.len() / 2
    };
    clocks.iter().filter(is_agreed).map(|clock| clock.node).collect()
}

#[cfg(test)]
mod tests {
    use rand::rngs::StdRng;
    use rand::{RngExt, SeedableRng};

    use super::{Comparison, Reading, SAME_TIME_MS, agreed, compare};

    fn reading(node: u64, ahead_ms: i64) -> Reading {
        Reading { node, ahead_ms, error_ms: 1 }
    }

    fn comparison(ahead: &[i64]) -> Option<Comparison> {
        let readings: Vec<Reading> = (2..).zip(ahead).map(|(node, ahead)| reading(node, *ahead)).collect();
        compare(&readings)
    }

    #[test]
    fn a_reading_is_known_to_half_of_the_round_trip() {
        let expect = Reading { node: 2, ahead_ms: 150, error_ms: 51 };
        assert_eq!(Reading::new(2, 1_100, 1_000, 100), expect);
        assert_eq!(Reading::new(2, 0, u64::MAX, 0).ahead_ms, i64::MIN);
    }

    #[test]
    fn fewer_than_three_clocks_say_nothing() {
        assert_eq!(comparison(&[]), None);
        assert_eq!(comparison(&[1_000_000]), None);
        assert!(comparison(&[1_000_000, 1_000_000]).is_some());
    }

    #[test]
    fn the_majority_is_right() {
        let check = |ahead: &[i64], own_ahead: i64, is_wrong: bool, right: &[u64]| {
            let expect = Comparison { ahead_ms: own_ahead, is_wrong, right: right.to_vec() };
            assert_eq!(comparison(ahead), Some(expect), "{ahead:?}");
        };
        check(&[0, 0], 0, false, &[2, 3]);
        check(&[-20_000, -20_000], 20_000, true, &[2, 3]);
        check(&[20_000, 20_010], -20_000, true, &[2, 3]);
        // Another node's clock is wrong. This node then does not count as wrong, but must not transfer leadership to
        // that node.
        check(&[0, 90_000], 0, false, &[2]);
        check(&[-6_000, 6_000], 0, false, &[]);
        // At the limit, and beyond it by more than the largest error of a reading.
        check(&[5_000, 5_000], -5_000, false, &[2, 3]);
        check(&[5_001, 5_001], -5_001, false, &[2, 3]);
        check(&[5_002, 5_002], -5_002, true, &[2, 3]);
        // Of four clocks, the median is the middle of the two in the middle.
        check(&[4_000, 8_000, 8_000], -6_000, true, &[2, 3, 4]);
        check(&[-10, -30_000, -30_000, -30_020], 30_000, true, &[3, 4, 5]);
        check(&[i64::MIN, i64::MAX], 0, false, &[]);
    }

    #[test]
    fn a_majority_of_all_voters_says_what_time_it_is() {
        // This node is 1. The others are 2, 3, ... and `ahead` has the lead of each clock, or `None` for silence.
        let check = |voters: u64, ahead: &[Option<i64>], expect: &[u64]| {
            let readings: Vec<Reading> =
                (2..).zip(ahead).filter_map(|(node, ahead)| Some(reading(node, (*ahead)?))).collect();
            let mut found = agreed(1, &readings, &(1..=voters).collect());
            found.sort_unstable();
            assert_eq!(found, expect, "{voters} voters, {ahead:?}");
        };
        let minute = 60_000;
        let year = 31_536_000_000;
        check(3, &[Some(0), Some(minute)], &[1, 2, 3]);
        // One clock is far off: this node's, or another's.
        check(3, &[Some(-year), Some(-year + minute)], &[2, 3]);
        check(3, &[Some(year), Some(minute)], &[1, 3]);
        // One node does not answer: two of three are a majority.
        check(3, &[None, Some(minute)], &[1, 3]);
        check(3, &[None, Some(year)], &[]);
        check(3, &[Some(year), Some(2 * year)], &[]);
        check(2, &[Some(minute)], &[1, 2]);
        check(2, &[Some(year)], &[]);
        check(1, &[], &[]);
        // Two of five, or of four, are no majority.
        check(5, &[Some(0), Some(year), Some(2 * year), None], &[]);
        check(5, &[Some(0), Some(0), None, None], &[1, 2, 3]);
        check(4, &[Some(0), Some(year), Some(year)], &[]);
        // Learners are not asked: 4 is a learner.
        check(3, &[Some(year), None, Some(0)], &[]);
        let hour = SAME_TIME_MS as i64;
        check(2, &[Some(hour - 1)], &[1, 2]);
        check(2, &[Some(hour)], &[]);
        check(2, &[Some(i64::MIN)], &[]);
    }

    #[test]
    fn a_right_clock_is_never_called_wrong_and_a_wrong_one_always_by_any_network() {
        for seed in 0..300 {
            let mut random = StdRng::seed_from_u64(seed);
            let clocks = random.random_range(3..=7u64);
            let wrong = random.random_range(0..=(clocks - 1) / 2);
            // The true time, and each node's clock: most are within a second of it, some far off.
            let now: i64 = 1_700_000_000_000;
            let mut offsets: Vec<i64> = (0..clocks).map(|_| random.random_range(-1_000..=1_000)).collect();
            for offset in offsets.iter_mut().take(wrong as usize) {
                let far = random.random_range(10_000..10_000_000);
                *offset = if random.random() { far } else { -far };
            }
            for (own, own_offset) in offsets.iter().enumerate() {
                let others = (1u64..).zip(&offsets).filter(|(node, _)| *node as usize != own + 1);
                let readings: Vec<Reading> = others
                    .map(|(node, offset)| {
                        // The way there and the way back each take a random time.
                        let there = random.random_range(0..400);
                        let back = random.random_range(0..400);
                        let told = now + there + offset;
                        let here = now + there + back + own_offset;
                        Reading::new(node, told as u64, here as u64, (there + back) as u64)
                    })
                    .collect();
                for (reading, offset) in
                    readings.iter().map(|reading| (reading, offsets[reading.node as usize - 1] - own_offset))
                {
                    assert!(
                        reading.ahead_ms.abs_diff(offset) <= reading.error_ms,
                        "seed {seed}: {reading:?}"
                    );
                }
                let comparison = compare(&readings).unwrap();
                let is_off = own < wrong as usize;
                assert_eq!(
                    comparison.is_wrong, is_off,
                    "seed {seed}: {offsets:?} {readings:?} {comparison:?}"
                );
                assert!(comparison.right.iter().all(|node| *node > wrong), "seed {seed}: {comparison:?}");
            }
        }
    }
}
