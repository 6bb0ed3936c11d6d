//! Counts the calls of the API, and limits their rate for the whole account.
//!
//! Stripe limits operations per second (<https://docs.stripe.com/rate-limits>), but does not publish how long a
//! burst may be. Here it is the calls of one second, as a token bucket.

use serde_json::{Value, json};
use tokio::time::Instant;

#[derive(Default)]
pub(super) struct Traffic {
    calls: u64,
    limited: u64,
    /// The arrival of the first and of the latest call.
    span: Option<(Instant, Instant)>,
    /// The tokens that were missing from the bucket after the latest call.
    taken: f64,
}

impl Traffic {
    /// Counts a call, and returns whether the limit allows it. A limit of 0 allows all.
    pub(super) fn admit(&mut self, per_second: u32, now: Instant) -> bool {
        let (first, latest) = self.span.unwrap_or((now, now));
        self.span = Some((first, now));
        self.calls += 1;
        if per_second == 0 {
            return true;
        }
        let limit = f64::from(per_second);
        self.taken = (self.taken - (now - latest).as_secs_f64() * limit).clamp(0.0, limit);
        if self.taken + 1.0 > limit {
            self.limited += 1;
            return false;
        }
        self.taken += 1.0;
        true
    }

    pub(super) fn counts(&self) -> Value {
        let seconds = self.span.map_or(0.0, |(first, latest)| (latest - first).as_secs_f64());
        json!({"total": self.calls, "limited": self.limited, "seconds": seconds})
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn a_burst_gets_one_second_of_calls_and_refused_calls_take_nothing() {
        let mut traffic = Traffic::default();
        let start = Instant::now();
        let mut admitted = |at_ms| {
            let now = start + Duration::from_millis(at_ms);
            (0..500).filter(|_| traffic.admit(100, now)).count()
        };
        assert_eq!([0, 250, 750, 60_000].map(&mut admitted), [100, 25, 50, 100]);
        assert_eq!(traffic.counts(), json!({"total": 2_000, "limited": 1_725, "seconds": 60.0}));
    }
}
