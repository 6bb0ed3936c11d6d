//! The archive: scheduled backups, and the log between them. Any moment that it spans can be restored.
//!
//! ```text
//! archive/id                                              tells directories apart
//! archive/CLUSTER.node-N                                  a piece with the settings of a node, as TOML
//! archive/TIMELINE/backups/INDEX-TIME.shopbackup          a backup without images
//! archive/TIMELINE/deleted-images/INDEX-TIME              a piece with hashes of `images/` that this backup has deleted
//! archive/TIMELINE/failed-test                            a piece with the last test restore that failed: "TIME CAUSE"
//! archive/TIMELINE/file-lists/INDEX-HASH                  a piece with hashes of `files/` that the state at INDEX needs
//! archive/TIMELINE/files/HASH                             a piece with a part of a private file
//! archive/TIMELINE/images/HASH                            a piece with one image
//! archive/TIMELINE/log/RUN/FOLDER/FIRST-INDEX-TIME.shoplog  a piece with a segment: the entries FIRST to INDEX
//! archive/TIMELINE/proofs/INDEX-TIME                      a test restore that succeeded at TIME
//! archive/TIMELINE/receipts/INDEX-TIME-BYTES              a backup that was written, and its size
//! ```
//!
//! A timeline is one history of a shop. Its name is the cluster's id, so a restored shop has a new one. A run is a
//! stretch of the log without a gap, named after its first index. Times are milliseconds since the Unix epoch.
//!
//! Files are only added and removed, as Object Lock requires. Only committed entries are archived, so two nodes that
//! write at once produce segments that overlap and agree. The end of the archive is found by listing it.

mod check;
mod contents;
mod files;
mod images;
mod inventory;
mod old_timelines;
mod piece;
mod plan;
mod receipts;
mod replay;
mod retention;
mod review;
mod segment;
mod stand_ins;
#[cfg(test)]
mod tests;
mod timeline;
mod writer;

use std::fmt;

use shop::Timestamp;

pub use check::{Checker, OtherTimeline};
pub use contents::{Contents, History};
pub use inventory::{Inventory, Survey};
pub use piece::Keyring;
pub use plan::{Plan, Until};
pub use receipts::LostBackup;
pub use replay::{Discarded, Restored, Step, Witness};
pub use review::Review;
pub use segment::{MAX_SEGMENT_BYTES, MAX_SEGMENT_ENTRIES};
pub use timeline::{Run, Span, Timeline};
pub use writer::ArchiveWriter;

/// A test restore that failed. It counts until one that began later succeeds.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct FailedTest {
    pub ended_at: Timestamp,
    pub cause: String,
}

/// The state after one entry of the log.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Point {
    pub index: u64,
    /// The time of the last command.
    pub at: Timestamp,
}

impl Point {
    fn name(self) -> String {
        format!("{:012}-{}", self.index, self.at.millis())
    }

    fn of_name(name: &str) -> Option<Point> {
        let (index, at) = name.split_once('-')?;
        Some(Point { index: index.parse().ok()?, at: Timestamp::from_millis(at.parse().ok()?) })
    }
}

impl From<raft::Position> for Point {
    fn from(position: raft::Position) -> Point {
        Point { index: position.index, at: Timestamp::from_millis(position.now_ms) }
    }
}

impl fmt::Display for Point {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "index {} ({})", self.index, self.at)
    }
}
