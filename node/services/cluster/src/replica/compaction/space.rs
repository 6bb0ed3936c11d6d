//! Checks whether the disk has space for a second copy of the state, or for new segments.

use std::path::Path;

use shopnode_base::disk_space::FileSystem;

use super::measure::Counted;

/// New files take about twice the size of their content (see the figures of storage), and more with few large
/// records.
const COPY_FACTOR: u64 = 3;
/// The space that the log and backups need meanwhile.
const MARGIN_BYTES: u64 = 64 << 20;

/// Returns how much space a copy of the state lacks, as text. Returns `None` if there is enough, or if the free space
/// is unknown. In that case a full disk ends the compaction, and the old files stay in use.
pub fn lacking(directory: &Path, counted: Counted) -> Option<String> {
    let free = match FileSystem::of(directory) {
        Ok(found) => found.free_bytes,
        Err(error) => {
            tracing::debug!(%error, "cannot read the free disk space");
            return None;
        }
    };
    let needed = needed_bytes(counted);
    (free < needed).then(|| {
        let mib = |bytes: u64| bytes >> 20;
        format!("{} MiB are free on the state's disk and {} MiB are needed", mib(free), mib(needed))
    })
}

/// Returns whether the disk can take `bytes` of new segments, and keep as much free. Unknown space counts as enough.
pub fn has_room(directory: &Path, bytes: u64) -> bool {
    let needed = bytes.saturating_mul(2).saturating_add(MARGIN_BYTES);
    !FileSystem::of(directory).is_ok_and(|found| found.free_bytes < needed)
}

/// Returns the space for a copy. A copy is hardly larger than the files that it is made from.
fn needed_bytes(counted: Counted) -> u64 {
    counted.live_bytes.saturating_mul(COPY_FACTOR).min(counted.files_bytes).saturating_add(MARGIN_BYTES)
}

#[cfg(test)]
mod tests {
    use super::{Counted, MARGIN_BYTES, has_room, lacking, needed_bytes};

    #[test]
    fn a_copy_needs_room_beside_what_is_there() {
        let check = |live, files, expect| {
            assert_eq!(needed_bytes(Counted::now(live, 1, files, None)), expect + MARGIN_BYTES);
        };
        check(10, 1_000, 30);
        check(10, 20, 20);
        let here = std::env::temp_dir();
        assert_eq!(lacking(&here, Counted::now(0, 0, 0, None)), None);
        let found = lacking(&here, Counted::now(u64::MAX, 1, u64::MAX, None)).unwrap();
        assert!(found.contains("MiB are needed"), "{found}");
        assert!(has_room(&here, 0) && !has_room(&here, u64::MAX));
    }
}
