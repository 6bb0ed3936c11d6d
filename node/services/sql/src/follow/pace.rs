//! Decides how long the follower pauses, so that a rush of orders keeps the CPU.

use std::time::{Duration, Instant};

use storage::WatchPosition;

/// A rush is a rate of changes for which the follower would need more than this part of the machine's CPU time.
const SHARE: f64 = 0.025;
/// In a rush, the follower pauses this many times as long as its share demands. Its writes also delay those of the log.
const RESTRAINT: f64 = 3.0;
/// The follower does not pause when it is further behind. A rush that lasts longer must pay for it.
const MAX_LAG: Duration = Duration::from_secs(60);
/// The time over which the rate of changes is measured.
const WINDOW: Duration = Duration::from_millis(250);

pub(super) struct Pace {
    /// [`SHARE`], as a part of the follower's own time.
    duty: f64,
    /// The changed keys per second in the last window.
    rate: f64,
    /// The start of the current window, and the keys that were noted before it.
    window: (Instant, u64),
    is_pausing: bool,
    /// Since when every batch has left keys behind, without a pause.
    backlog_since: Option<Instant>,
}

impl Pace {
    pub fn new() -> Pace {
        let cores = std::thread::available_parallelism().map_or(1, usize::from).max(2);
        Pace {
            duty: (SHARE * cores as f64).min(1.0),
            rate: 0.0,
            window: (Instant::now(), 0),
            is_pausing: false,
            backlog_since: None,
        }
    }

    /// Records whether a batch has left keys behind. It is called after the batch's pause.
    pub fn end_batch(&mut self, has_backlog: bool) {
        self.backlog_since =
            (has_backlog && !self.is_pausing).then(|| self.backlog_since.unwrap_or_else(Instant::now));
    }

    /// Returns whether the follower has worked on a backlog for a whole window. Before that, the backlog may be the
    /// start of a rush, and a large batch would take the CPU from it.
    pub fn allows_large_batch(&self) -> bool {
        self.backlog_since.is_some_and(|since| since.elapsed() >= WINDOW)
    }

    /// Returns the pause after work on `keys` keys that lasted `took`.
    pub fn pause(&mut self, now: WatchPosition, lag: Duration, took: Duration, keys: u64) -> Duration {
        let (since, noted) = self.window;
        if since.elapsed() >= WINDOW {
            self.rate = (now.noted - noted) as f64 / since.elapsed().as_secs_f64();
            self.window = (Instant::now(), now.noted);
        }
        // A rush counts as soon as the current window has enough keys.
        let rate = self.rate.max((now.noted - self.window.1) as f64 / WINDOW.as_secs_f64());
        let is_rush = keys > 0 && rate * took.as_secs_f64() / keys as f64 > self.duty;
        self.is_pausing = is_rush && lag < MAX_LAG && !now.is_half_full;
        if self.is_pausing { took.mul_f64(RESTRAINT * (1.0 / self.duty - 1.0)) } else { Duration::ZERO }
    }
}

#[cfg(test)]
mod tests {
    use std::time::{Duration, Instant};

    use storage::WatchPosition;

    use super::{MAX_LAG, Pace, WINDOW};

    #[test]
    fn the_follower_pauses_only_in_a_rush_that_it_can_make_up_for() {
        let pause = |rate, lag, is_half_full| {
            // A window that starts in the future does not end.
            let mut pace = Pace { duty: 0.25, rate, window: (Instant::now() + MAX_LAG, 0), ..Pace::new() };
            let position = WatchPosition { is_half_full, ..WatchPosition::default() };
            pace.pause(position, lag, Duration::from_secs(1), 10_000).as_secs()
        };
        assert_eq!(pause(2_000.0, Duration::ZERO, false), 0);
        assert_eq!(pause(3_000.0, Duration::ZERO, false), 9);
        assert_eq!(pause(3_000.0, MAX_LAG, false), 0);
        assert_eq!(pause(3_000.0, Duration::ZERO, true), 0);
    }

    #[test]
    fn a_rush_ends_large_batches_before_its_first_window_ends() {
        let mut pace = Pace { duty: 0.25, window: (Instant::now() + MAX_LAG, 0), ..Pace::new() };
        assert!(!pace.allows_large_batch());
        pace.backlog_since = Instant::now().checked_sub(WINDOW);
        for (noted, is_rush) in [(500, false), (750, true)] {
            let position = WatchPosition { noted, ..WatchPosition::default() };
            let pause = pace.pause(position, Duration::ZERO, Duration::from_secs(1), 10_000);
            pace.end_batch(true);
            assert_eq!((pause.is_zero(), pace.allows_large_batch()), (!is_rush, !is_rush));
        }
    }
}
