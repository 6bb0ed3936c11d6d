//! When each device last polled for its user's decision. It is in memory only: a device that polls another node is at worst
//! let through once too often.

use std::collections::HashMap;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use shop::ids::GrantId;

/// The time that a device has to wait between two requests.
pub const INTERVAL: Duration = Duration::from_secs(5);
/// How much earlier a request may come, because its way through the network was faster.
const TOLERANCE: Duration = Duration::from_millis(500);
/// The most devices that are remembered. One more clears the memory.
const REMEMBERED: usize = 4_096;

/// The last request of each device.
#[derive(Debug, Default)]
pub struct Polls(Mutex<HashMap<GrantId, Instant>>);

impl Polls {
    /// Records a request. Returns whether it comes too soon after the last one.
    pub fn is_too_soon(&self, device: GrantId) -> bool {
        let mut asked = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if asked.len() >= REMEMBERED {
            asked.clear();
        }
        asked.insert(device, Instant::now()).is_some_and(|last| last.elapsed() < INTERVAL - TOLERANCE)
    }

    /// Forgets all requests, as if the next came in time.
    pub fn forget(&self) {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).clear();
    }
}
