//! `DIR/before-upgrade/`: the copies to go back to, one for each active version that was left.
//!
//! ```text
//! version-9/README    how to go back
//! version-9/EXPIRES   when the node deletes the copy, which has personal data
//! partial/            a copy that is not complete. The next attempt replaces it
//! removed/            a copy that is being deleted
//! ```
//!
//! The files that `shopnode recover` has moved aside expire in the same way.

use std::fs::File;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result};
use shop::Timestamp;
use shop::cluster::Room;
use shopnode_base::clock::SystemClock;
use shopnode_base::config::Storage;
use shopnode_base::data_dir::{make_directory, write_private};
use shopnode_base::disk_space::FileSystem;
use shopnode_base::exit_error::ExitError;
use shopnode_cluster::replica::fresh_copy;

const DIRECTORY: &str = "before-upgrade";
pub const BEFORE_RECOVERY: &str = "before-recovery";
const PARTIAL: &str = "partial";
const REMOVED: &str = "removed";
const EXPIRES: &str = "EXPIRES";
const KEEP_MS: u64 = 30 * 24 * 3_600_000;
const CHECK_EVERY: Duration = Duration::from_secs(3_600);

/// The copies of one node. All methods but [`Copies::expire`] block.
#[derive(Debug, Clone)]
pub struct Copies(PathBuf);

impl Copies {
    pub fn within(root: &Path) -> Copies {
        Copies(std::path::absolute(root).unwrap_or_else(|_| root.to_owned()).join(DIRECTORY))
    }

    /// Returns the place of the complete copy.
    pub(super) fn of_version(&self, active_version: u32) -> PathBuf {
        self.0.join(format!("version-{active_version}"))
    }

    /// Removes the copy of a version that the cluster has not left. The shop may have changed since it was made.
    pub(super) fn discard(&self, active_version: u32) -> Result<()> {
        self.remove(&self.of_version(active_version))
    }

    /// Returns an empty directory for a new copy.
    pub(super) fn begin(&self) -> Result<PathBuf> {
        let partial = self.0.join(PARTIAL);
        remove_tree(&partial)?;
        make_directory(&partial)?;
        Ok(partial)
    }

    /// Checks that the new copy leaves the disk's reserve free.
    pub(super) fn check_room(&self, copy_bytes: u64, settings: &Storage) -> Result<()> {
        let disk = FileSystem::of(&self.0).with_context(|| format!("cannot measure {}", self.0.display()))?;
        if fits(disk, copy_bytes, settings) {
            return Ok(());
        }
        let text = format!(
            "the copy to go back to needs {} MiB besides the disk's reserve (storage.disk_reserve_mb), and \
             {place} has {} MiB free: free up space, enlarge the disk, or mount another one at {place}",
            copy_bytes.div_ceil(1 << 20),
            disk.free_bytes >> 20,
            place = self.0.display()
        );
        Err(ExitError { code: "upgrade_copy_no_room", text }.into())
    }

    /// Gives the new copy its name. Its files must be durable.
    pub(super) fn finish(&self, active_version: u32, way_back: &str, now: Timestamp) -> Result<()> {
        let partial = self.0.join(PARTIAL);
        let complete = self.of_version(active_version);
        write_private(&partial.join("README"), way_back.as_bytes())?;
        let expires = set_expiry(&partial, now)?;
        std::fs::rename(&partial, &complete)
            .with_context(|| format!("cannot create {}", complete.display()))?;
        for directory in self.0.ancestors().take(2) {
            sync(directory)?;
        }
        tracing::info!(copy = %complete.display(), %expires, way_back, "kept a copy to go back to");
        Ok(())
    }

    /// Deletes each copy when its time is over. It never returns.
    pub async fn expire(self, clock: SystemClock, host: &raft::Host) {
        loop {
            let copies = self.clone();
            if !host.doubts_time()
                && let Ok(Err(error)) =
                    tokio::task::spawn_blocking(move || copies.remove_expired(clock.now())).await
            {
                tracing::error!(
                    error = format!("{error:#}"),
                    "cannot delete an expired copy: delete it by hand"
                );
            }
            tokio::time::sleep(CHECK_EVERY).await;
        }
    }

    fn remove_expired(&self, now: Timestamp) -> Result<()> {
        remove_tree(&self.0.join(REMOVED))?;
        for entry in self.0.read_dir().into_iter().flatten() {
            let copy = entry?.path();
            if has_expired(&copy, now) {
                self.remove(&copy)?;
                tracing::info!(copy = %copy.display(), "deleted an expired copy");
            }
        }
        let recovered = self.0.with_file_name(BEFORE_RECOVERY);
        let removed = recovered.with_extension(REMOVED);
        remove_tree(&removed)?;
        if has_expired(&recovered, now) {
            fresh_copy::remove(&recovered, |path| std::fs::rename(path, &removed))?;
            remove_tree(&removed)?;
            tracing::info!(copy = %recovered.display(), "deleted an expired copy");
        }
        Ok(())
    }

    /// Removes what an interrupted attempt has left.
    pub(super) fn remove_partial(&self) -> Result<()> {
        remove_tree(&self.0.join(PARTIAL))
    }

    /// Renames the copy first, so that a part of one never looks complete.
    fn remove(&self, copy: &Path) -> Result<()> {
        let removed = self.0.join(REMOVED);
        remove_tree(&removed)?;
        fresh_copy::remove(copy, |copy| std::fs::rename(copy, &removed))?;
        remove_tree(&removed)
    }
}

/// Has the node delete this copy after 30 days, and returns when.
pub fn set_expiry(copy: &Path, now: Timestamp) -> Result<Timestamp> {
    let expires = now.plus_millis(KEEP_MS);
    write_private(&copy.join(EXPIRES), format!("{expires}\n").as_bytes())?;
    Ok(expires)
}

/// A copy without a date stays, because its owner was never told that it would go.
fn has_expired(copy: &Path, now: Timestamp) -> bool {
    let expires = std::fs::read_to_string(copy.join(EXPIRES)).unwrap_or_default();
    expires.trim().parse().is_ok_and(|expires: Timestamp| expires <= now)
}

fn fits(disk: FileSystem, copy_bytes: u64, settings: &Storage) -> bool {
    let after = disk.free_bytes.checked_sub(copy_bytes).map(|free_bytes| FileSystem { free_bytes, ..disk });
    after.is_some_and(|after| after.room(settings, Room::Enough) != Room::Short)
}

fn remove_tree(path: &Path) -> Result<()> {
    Ok(fresh_copy::remove(path, |path| std::fs::remove_dir_all(path))?)
}

pub(super) fn sync(path: &Path) -> Result<()> {
    File::open(path)
        .and_then(|file| file.sync_all())
        .with_context(|| format!("cannot sync {}", path.display()))
}

/// Returns a path as one word for `sh`.
pub(super) fn quoted(path: &Path) -> String {
    format!("'{}'", path.display().to_string().replace('\'', r"'\''"))
}

#[cfg(test)]
mod tests {
    use shop::Timestamp;
    use shopnode_base::config::Config;

    use super::{BEFORE_RECOVERY, Copies, FileSystem, KEEP_MS, fits, set_expiry};

    #[test]
    fn a_copy_is_deleted_after_thirty_days() {
        let home = tempfile::tempdir().unwrap();
        let copies = Copies::within(home.path());
        copies.remove_expired(Timestamp::from_millis(0)).unwrap();
        for (version, made_ms) in [(9, 0), (11, 1)] {
            copies.begin().unwrap();
            copies.finish(version, "", Timestamp::from_millis(made_ms)).unwrap();
        }
        let check = |now_ms, expect: [bool; 2]| {
            copies.remove_expired(Timestamp::from_millis(now_ms)).unwrap();
            assert_eq!([9, 11].map(|version| copies.of_version(version).exists()), expect, "{now_ms}");
        };
        check(KEEP_MS - 1, [true, true]);
        check(KEEP_MS, [false, true]);
        check(KEEP_MS + 1, [false, false]);
        assert_eq!(copies.0.read_dir().unwrap().count(), 0);
    }

    #[test]
    fn the_files_from_before_a_recovery_are_deleted_only_if_they_have_a_date() {
        let home = tempfile::tempdir().unwrap();
        let old = home.path().join(BEFORE_RECOVERY);
        std::fs::create_dir(&old).unwrap();
        let is_kept = |now_ms| {
            Copies::within(home.path()).remove_expired(Timestamp::from_millis(now_ms)).unwrap();
            old.exists()
        };
        assert!(is_kept(2 * KEEP_MS));
        set_expiry(&old, Timestamp::from_millis(0)).unwrap();
        assert!(is_kept(KEEP_MS - 1));
        assert!(!is_kept(KEEP_MS));
        assert_eq!(home.path().read_dir().unwrap().count(), 0);
    }

    #[test]
    fn a_copy_must_leave_the_reserve_free() {
        let mut settings = Config::default().storage;
        settings.disk_reserve_mb = 100;
        let disk = FileSystem { total_bytes: 10_000 << 20, free_bytes: 1_000 << 20 };
        assert!(fits(disk, 900 << 20, &settings));
        assert!(!fits(disk, 901 << 20, &settings));
        assert!(!fits(disk, 1_001 << 20, &settings));
    }
}
