//! `DIR/STARTS`: when the node has started since its last clean shutdown, one Unix time in milliseconds per line.
//!
//! The file only informs `shopctl doctor`. It is not synced, and a node runs without it.

use std::path::{Path, PathBuf};
use std::time::Duration;

use super::HealthRecorder;

const MAX_STARTS: usize = 16;

pub struct StartsFile(PathBuf);

impl StartsFile {
    /// Adds this start, and tells `recorder` of those that followed a crash: all but the first.
    pub fn add(root: &Path, now_ms: u64, recorder: &HealthRecorder) -> StartsFile {
        let path = root.join("STARTS");
        let earlier = std::fs::read_to_string(&path).unwrap_or_default();
        let mut starts: Vec<u64> = earlier.lines().filter_map(|line| line.parse().ok()).collect();
        starts.push(now_ms);
        let starts = &starts[starts.len().saturating_sub(MAX_STARTS)..];
        for ago_ms in starts.iter().skip(1).filter_map(|start| now_ms.checked_sub(*start)) {
            recorder.crashed(Duration::from_millis(ago_ms));
        }
        let text: String = starts.iter().map(|start| format!("{start}\n")).collect();
        if let Err(error) = std::fs::write(&path, text) {
            tracing::warn!(%error, file = %path.display(), "cannot record this start");
        }
        StartsFile(path)
    }

    /// Records a clean shutdown.
    pub fn clear(self) {
        // A file that stays counts as one crash.
        let _ = std::fs::remove_file(self.0);
    }
}

#[cfg(test)]
mod tests {
    use shopnode_telemetry::Metrics;

    use super::{HealthRecorder, StartsFile};

    #[test]
    fn only_recent_starts_after_a_crash_count() {
        let root = tempfile::tempdir().unwrap();
        let start = |minute: u64, crashes| {
            let recorder = HealthRecorder::new(Metrics::new().unwrap());
            let file = StartsFile::add(root.path(), minute * 60_000, &recorder);
            assert_eq!(recorder.report(Vec::new()).crashes, crashes, "at minute {minute}");
            file
        };
        start(1, 0);
        start(2, 1);
        start(3, 2);
        start(30, 1).clear();
        start(31, 0);
    }
}
