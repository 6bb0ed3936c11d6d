//! Decides when a replica that has just started is as fresh as the others.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

/// How far a replica may be behind the others when it begins to serve. This is much less than the time that a read
/// waits for its index.
const FRESH: Duration = Duration::from_millis(500);

/// Tracks how a replica catches up after its start. Once it has caught up, it stays so: later entries arrive all the
/// time.
#[derive(Debug, Default)]
pub struct CatchUp {
    /// The commit index at the first contact with the leader, and the time of that contact.
    began: OnceLock<(u64, Instant)>,
    is_done: AtomicBool,
}

impl CatchUp {
    /// Returns how many entries the replica has to apply before it serves.
    pub fn missing(&self, committed: u64, applied: u64) -> u64 {
        if self.is_done.load(Ordering::Relaxed) {
            return 0;
        }
        let (first, at) = *self.began.get_or_init(|| (committed, Instant::now()));
        if applied >= first
            && is_fresh(committed.saturating_sub(applied), committed.saturating_sub(first), at.elapsed())
        {
            self.is_done.store(true, Ordering::Relaxed);
            return 0;
        }
        committed.max(first).saturating_sub(applied).max(1)
    }
}

/// Returns whether the missing entries are recent. It estimates their age by the number of entries that the others
/// `wrote` in `span`.
fn is_fresh(lacks: u64, wrote: u64, span: Duration) -> bool {
    u128::from(lacks) * span.as_millis() <= u128::from(wrote) * FRESH.as_millis()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn who_has_all_serves_and_goes_on_serving() {
        let catch_up = CatchUp::default();
        assert_eq!(catch_up.missing(900, 100), 800);
        assert_eq!(catch_up.missing(900, 899), 1);
        assert_eq!(catch_up.missing(900, 900), 0);
        assert_eq!(catch_up.missing(5_000, 900), 0, "what comes later is in progress");
    }

    #[test]
    fn who_has_what_there_was_and_not_what_came_since_waits() {
        // A hundred entries a second for four seconds. A replica that lacks 370 of them shows the state of three
        // seconds ago.
        assert!(!is_fresh(370, 400, Duration::from_secs(4)));
        assert!(is_fresh(50, 400, Duration::from_secs(4)));
        assert!(is_fresh(0, 0, Duration::from_secs(4)), "nobody writes");
        assert!(!is_fresh(1, 0, Duration::from_secs(4)));
    }
}
