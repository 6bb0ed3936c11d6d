//! Decides when the files have become too large for their content.

use std::path::Path;
use std::time::{Duration, Instant};

use shopnode_base::config::Storage as Settings;
use shopnode_base::data_dir::write_private;
use storage::RebuildReport;

/// The age after which a count is repeated.
const COUNT_AFTER: Duration = Duration::from_secs(24 * 3_600);

/// The size of keys and values, and when it was counted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Counted {
    pub live_bytes: u64,
    /// The size of the files when the data was counted.
    pub files_bytes: u64,
    records: u64,
    at: Instant,
    /// The sizes right after the last compaction, if this process has made it.
    fresh: Option<Fresh>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Fresh {
    files_bytes: u64,
    live_bytes: u64,
}

impl Counted {
    pub fn now(live_bytes: u64, records: u64, files_bytes: u64, before: Option<Counted>) -> Counted {
        let fresh = before.and_then(|before| before.fresh);
        Counted { live_bytes, files_bytes, records, at: Instant::now(), fresh }
    }

    pub fn rebuilt(rebuilt: &RebuildReport) -> Counted {
        let RebuildReport { bytes, records, size_after, .. } = *rebuilt;
        let fresh = Fresh { files_bytes: size_after, live_bytes: bytes };
        Counted { fresh: Some(fresh), ..Counted::now(bytes, records, size_after, None) }
    }

    /// Keeps the count for the next process, which would otherwise read the whole state soon after its start. The file is only a
    /// hint, so no error matters.
    pub fn save(&self, file: &Path) {
        let _ = write_private(file, format!("1 {} {}\n", self.live_bytes, self.records).as_bytes());
    }

    /// Estimates the count for `records` records from a saved count, unless that is out of date.
    pub fn estimate(file: &Path, records: u64, files_bytes: u64) -> Option<Counted> {
        file.metadata().ok()?.modified().ok()?.elapsed().ok().filter(|age| *age < COUNT_AFTER)?;
        let text = std::fs::read_to_string(file).ok()?;
        let (live_bytes, counted) = text.strip_prefix("1 ")?.trim_end().split_once(' ')?;
        let saved = Counted::now(live_bytes.parse().ok()?, counted.parse().ok()?, files_bytes, None);
        Some(saved.scaled(records))
    }

    fn scaled(&self, records: u64) -> Counted {
        let share = u128::from(self.live_bytes) * u128::from(records) / u128::from(self.records.max(1));
        Counted { live_bytes: u64::try_from(share).unwrap_or(u64::MAX), ..*self }
    }

    /// Returns the same count with the current size of the files.
    pub fn with_files(self, files_bytes: u64) -> Counted {
        Counted { files_bytes, ..self }
    }
}

/// The configured limits.
#[derive(Debug, Clone, Copy)]
pub struct Limits {
    /// The files may be this many times as large as their content. 0 means no limit.
    ratio: u64,
    min_bytes: u64,
}

impl Limits {
    pub fn of(settings: &Settings) -> Limits {
        Limits { ratio: settings.compact_ratio, min_bytes: settings.compact_min_mb << 20 }
    }

    /// Returns whether files are compacted at all without a request.
    pub fn allow_any(&self) -> bool {
        self.ratio > 0
    }

    /// Returns whether files of this size can need a compaction.
    pub fn may_matter(&self, files_bytes: u64) -> bool {
        self.allow_any() && files_bytes >= self.min_bytes
    }

    /// Returns whether the files are too large for the counted content. Files that were too large right after a
    /// compaction must first grow by half. Otherwise they would be rewritten without end.
    pub fn are_outgrown(&self, counted: &Counted, files_bytes: u64) -> bool {
        let grown = counted.fresh.is_none_or(|fresh| {
            !self.exceeds(fresh.files_bytes, fresh.live_bytes)
                || files_bytes > fresh.files_bytes + fresh.files_bytes / 2
        });
        self.may_matter(files_bytes) && grown && self.exceeds(files_bytes, counted.live_bytes)
    }

    fn exceeds(&self, files_bytes: u64, live_bytes: u64) -> bool {
        files_bytes > live_bytes.saturating_mul(self.ratio)
    }

    /// Returns whether the count is out of date. This is so after a day. It is also so if the files may be too large,
    /// and have since grown by an eighth or lost an eighth of their records.
    pub fn must_count(&self, counted: &Counted, files_bytes: u64, records: u64) -> bool {
        if counted.at.elapsed() >= COUNT_AFTER {
            return true;
        }
        let has_changed = files_bytes >= counted.files_bytes + counted.files_bytes / 8
            || records <= counted.records - counted.records / 8;
        has_changed && self.are_outgrown(&counted.scaled(records), files_bytes)
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use storage::RebuildReport;

    use super::{Counted, Limits};

    const MIB: u64 = 1 << 20;

    fn limits() -> Limits {
        Limits { ratio: 4, min_bytes: 100 * MIB }
    }

    #[test]
    fn a_saved_count_gives_an_estimate_for_a_day() {
        let home = tempfile::tempdir().unwrap();
        let file = home.path().join("count");
        let estimate = || Counted::estimate(&file, 30, MIB).map(|counted| counted.live_bytes);
        assert_eq!(estimate(), None);
        Counted::now(1_000, 10, MIB, None).save(&file);
        assert_eq!(
            (std::fs::read_to_string(&file).unwrap().as_str(), estimate()),
            ("1 1000 10\n", Some(3_000))
        );
        let saved = std::fs::File::open(&file).unwrap();
        saved.set_modified(saved.metadata().unwrap().modified().unwrap() - super::COUNT_AFTER).unwrap();
        assert_eq!(estimate(), None);
    }

    #[test]
    fn files_are_outgrown_by_ratio_above_a_size() {
        let check = |live: u64, files: u64, expect: bool| {
            let counted = Counted::now(live * MIB, 1_000, files * MIB, None);
            assert_eq!(limits().are_outgrown(&counted, files * MIB), expect, "{live} {files}");
        };
        check(10, 99, false);
        check(10, 100, true);
        check(25, 100, false);
        check(25, 101, true);
        check(0, 100, true);
        let never = Limits { ratio: 0, ..limits() };
        assert!(!never.are_outgrown(&Counted::now(0, 0, MIB, None), 1_000 * MIB));
    }

    #[test]
    fn new_files_that_could_not_be_smaller_are_left_alone_until_they_have_grown() {
        let rebuilt = |bytes: u64| RebuildReport {
            records: 10,
            bytes: bytes * MIB,
            size_before: 300 * MIB,
            size_after: 110 * MIB,
            paused: Duration::ZERO,
        };
        let full = Counted { live_bytes: MIB, ..Counted::rebuilt(&rebuilt(50)) };
        assert!(limits().are_outgrown(&full, 110 * MIB), "what was in them is gone");
        let counted = Counted::rebuilt(&rebuilt(1));
        assert!(!limits().are_outgrown(&counted, 165 * MIB));
        assert!(limits().are_outgrown(&counted, 166 * MIB));
        // A later count keeps the sizes after the compaction.
        let later = Counted::now(MIB, 10, 120 * MIB, Some(counted));
        assert!(!limits().are_outgrown(&later, 165 * MIB) && limits().are_outgrown(&later, 166 * MIB));
    }

    #[test]
    fn everything_is_counted_again_when_it_may_say_something_else() {
        let counted = Counted::now(50 * MIB, 1_000, 190 * MIB, None);
        let check = |files: u64, records: u64, expect: bool| {
            assert_eq!(limits().must_count(&counted, files * MIB, records), expect, "{files} {records}");
        };
        check(190, 1_000, false);
        // By the last count they are too large already.
        check(201, 1_000, false);
        check(214, 1_000, true);
        // The files have grown with their records.
        check(230, 1_200, false);
        check(190, 900, false);
        check(190, 875, true);
    }
}
