//! Decides when a node removes the bytes of erased data by itself: from its log, and from a state without segments.

use std::time::{Duration, Instant};

/// Many erasures share one removal, because a node that is down during it needs a whole copy of the state.
const PAUSE: Duration = Duration::from_secs(24 * 3_600);
/// The pause after a start: enough for a rolling restart to end, and short enough for a node that restarts every day.
const FIRST_PAUSE: Duration = Duration::from_secs(3_600);

#[derive(Debug)]
pub(super) struct Erasures {
    /// The index of the last erasure that was handled. A restart forgets erasures, so `None` counts as one.
    handled: Option<u64>,
    earliest: Instant,
}

impl Erasures {
    pub(super) fn starting(now: Instant) -> Erasures {
        Erasures { handled: None, earliest: now + FIRST_PAUSE }
    }

    /// Returns whether a removal must begin now. `last` is the index of the last erasure.
    pub(super) fn take_due(&mut self, now: Instant, last: u64) -> bool {
        let is_due = now >= self.earliest && self.handled != Some(last);
        if is_due {
            *self = Erasures { handled: Some(last), earliest: now + PAUSE };
        }
        is_due
    }
}

#[cfg(test)]
mod tests {
    use std::time::Instant;

    use super::{Erasures, FIRST_PAUSE, PAUSE};

    #[test]
    fn a_node_that_restarts_every_day_removes_erased_data() {
        let start = Instant::now();
        let mut erasures = Erasures::starting(start);
        assert!(!erasures.take_due(start + FIRST_PAUSE / 2, 0));
        assert!(erasures.take_due(start + PAUSE / 2, 0));
    }

    #[test]
    fn a_removal_follows_a_start_or_an_erasure_at_most_once_a_day() {
        let start = Instant::now();
        let mut erasures = Erasures::starting(start);
        for (days, last, expect) in
            [(0, 0, false), (1, 0, true), (1, 7, false), (2, 7, true), (5, 7, false), (5, 9, true)]
        {
            assert_eq!(erasures.take_due(start + PAUSE * days, last), expect, "day {days}, index {last}");
        }
    }
}
