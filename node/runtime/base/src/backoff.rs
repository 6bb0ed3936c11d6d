//! The delay before a failed operation is retried.

use std::time::Duration;

use crate::clock;

/// Returns the delay after a number of consecutive failures. It doubles from `min` to `max`. A random part of up to half is
/// taken off, so that operations that failed together do not all retry at the same moment.
pub fn delay(failures: u32, min: Duration, max: Duration) -> Duration {
    let full = min.saturating_mul(1u32 << failures.saturating_sub(1).min(20)).min(max);
    // Without randomness the full delay is used: it only loses the spread.
    let share = clock::random::<1>().map_or(255, |[byte]| u32::from(byte));
    full / 2 + full / 2 * share / 255
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::delay;

    #[test]
    fn it_doubles_within_its_bounds() {
        let min = Duration::from_millis(100);
        let max = Duration::from_secs(10);
        for (failures, full) in [(1, 100), (2, 200), (4, 800), (30, 10_000), (u32::MAX, 10_000)] {
            let full = Duration::from_millis(full);
            let chosen = delay(failures, min, max);
            assert!(chosen >= full / 2 && chosen <= full, "{failures}: {chosen:?}");
        }
    }
}
