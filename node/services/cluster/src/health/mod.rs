//! Whether this node commits and applies now, and what it has observed of its disk, its elections and its crashes.
//!
//! It only observes: an idle shop writes nothing for it, and nothing here stops the node.

mod recorder;
mod stall;
mod starts;
mod watchdog;

pub use self::recorder::HealthRecorder;
pub use self::starts::StartsFile;
pub use self::watchdog::Watchdog;

/// A disk that needs this long for a write to the log is slow.
pub const SLOW_WRITE_MS: u64 = 100;
