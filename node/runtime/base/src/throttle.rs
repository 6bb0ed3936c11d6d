//! The pauses of large background tasks. They work in small pieces with a pause after each, so that buyers notice no
//! delay.

use std::time::Duration;

/// How many times as long as a piece its pause is.
const REST_FACTOR: u32 = 3;
/// The longest pause.
pub const LONGEST_REST: Duration = Duration::from_millis(200);

/// Returns the pause after a piece that took this long.
pub fn rest_after(took: Duration) -> Duration {
    (took * REST_FACTOR).min(LONGEST_REST)
}
