//! Purges the log on request, so that old commands leave the disk before the log has grown.

use std::time::Duration;

use openraft::async_runtime::WatchReceiver;

use crate::host::Host;

const ATTEMPTS: u32 = 10;
const PAUSE: Duration = Duration::from_millis(200);

impl Host {
    /// Returns whether the log keeps entries for an archive.
    pub fn has_archive(&self) -> bool {
        self.inner.config.hold_log_bytes.is_some()
    }

    /// Begins a new segment of the log. Returns the index whose purge removes all earlier segments, or `None` if
    /// the log has no open files. The call blocks on the disk. [`Host::faulted`] reports a failed write.
    pub fn roll_log(&self) -> Option<u64> {
        Some(self.inner.wal()?.roll())
    }

    /// Makes the state durable, and purges the log up to `index`. Returns `false` if that has not happened yet,
    /// for example because a peer reads a snapshot. The caller must check that the archive has these entries.
    pub async fn purge_log(&self, index: u64) -> bool {
        let raft = &self.inner.raft;
        for _ in 0..ATTEMPTS {
            let durable = raft.metrics().borrow_watched().snapshot.map_or(0, |id| id.index);
            let requested = if durable < index {
                raft.trigger().snapshot().await
            } else {
                raft.trigger().purge_log(index).await
            };
            if requested.is_err() {
                return false;
            }
            tokio::time::sleep(PAUSE).await;
            if self.status().purged_index >= index {
                return true;
            }
        }
        false
    }
}
