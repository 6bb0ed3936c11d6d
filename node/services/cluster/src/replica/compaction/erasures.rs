//! Decides when a node removes the bytes of erased data by itself: from its log, and from a state without segments.

use std::time::{Duration, Instant};

/// Many erasures share one removal, because a node that is down during it needs a whole copy of the state.
const PAUSE: Duration = Duration::from_secs(24 * 3_600);
/// The pause after a start: enough for a rolling restart to end, and short enough for a node that restarts every day.
const FIRST_PAUSE: Duration = Duration::from_secs(3_600);
/// Data also goes without an erasure that this node sees: old carts expire, and a snapshot can take the place of the command.
const MAX_PAUSE: Duration = Duration::from_secs(7 * 24 * 3_600);

#[derive(Debug)]
pub(super) struct Erasures {
    /// The index of the last erasure that was handled.
    handled: u64,
    earliest: Instant,
    latest: Instant,
}

impl Erasures {
    /// A restart forgets erasures, so the first removal comes early.
    pub(super) fn starting(now: Instant) -> Erasures {
        Erasures { handled: 0, earliest: now + FIRST_PAUSE, latest: now + FIRST_PAUSE }
    }

    /// Returns whether a removal must begin now. `last` is the index of the last erasure.
    pub(super) fn take_due(&mut self, now: Instant, last: u64) -> bool {
        let is_due = now >= if self.handled == last { self.latest } else { self.earliest };
        if is_due {
            *self = Erasures { handled: last, earliest: now + PAUSE, latest: now + MAX_PAUSE };
        }
        is_due
    }
}

#[cfg(test)]
mod tests {
    use std::time::Instant;

    use super::{Erasures, FIRST_PAUSE, MAX_PAUSE, PAUSE};

    #[test]
    fn a_node_that_restarts_every_day_removes_erased_data() {
        let start = Instant::now();
        let mut erasures = Erasures::starting(start);
        assert!(!erasures.take_due(start + FIRST_PAUSE / 2, 0));
        assert!(erasures.take_due(start + PAUSE / 2, 0));
    }

    #[test]
    fn without_erasures_a_removal_comes_once_a_week() {
        let first = Instant::now() + FIRST_PAUSE;
        let mut erasures = Erasures::starting(first - FIRST_PAUSE);
        assert!(erasures.take_due(first, 0));
        assert!(!erasures.take_due(first + MAX_PAUSE - PAUSE, 0));
        assert!(erasures.take_due(first + MAX_PAUSE, 0));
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
