//! Free space on the disks of the log and the state, and the reserve below which the shop rejects commands that add
//! data.

use std::ffi::CString;
use std::io;
use std::mem::MaybeUninit;
use std::os::unix::ffi::OsStrExt;
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use raft::{Consistency, Host, Role};
use shop::apply::is_answered;
use shop::cluster::{DiskSpace, Room};
use shop::{Envelope, Timestamp};
use tokio::time::Instant;

use crate::config::Storage as Settings;
use crate::terms::STORE;

/// The reserve and the warning threshold are at most these fractions of the disk, so that small disks can serve too.
const MAX_RESERVED: u64 = 8;
const MAX_WARNED: u64 = 4;

/// The size of a file system, and its free space.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct FileSystem {
    pub total_bytes: u64,
    /// The bytes that an unprivileged user can still write.
    pub free_bytes: u64,
}

impl FileSystem {
    /// Returns the file system of `directory`.
    ///
    /// # Errors
    /// When the operating system does not report it.
    #[allow(unsafe_code, reason = "statvfs(3) has no safe form in std")]
    pub fn of(directory: &Path) -> io::Result<FileSystem> {
        let path = CString::new(directory.as_os_str().as_bytes())?;
        let mut found = MaybeUninit::<libc::statvfs>::uninit();
        // SAFETY: the path ends in a zero, and statvfs fills the structure in whenever it returns 0.
        let found = unsafe {
            if libc::statvfs(path.as_ptr(), found.as_mut_ptr()) != 0 {
                return Err(io::Error::last_os_error());
            }
            found.assume_init()
        };
        Ok(FileSystem {
            total_bytes: found.f_blocks.saturating_mul(found.f_frsize),
            free_bytes: found.f_bavail.saturating_mul(found.f_frsize),
        })
    }

    /// Returns how much room the disk has. A disk that was short has room again only with a quarter more than the
    /// reserve. Otherwise the shop would accept and reject orders from moment to moment.
    pub fn room(self, settings: &Settings, before: Room) -> Room {
        let bytes = |mb: u64, most: u64| (mb << 20).min(self.total_bytes / most);
        let reserve = bytes(settings.disk_reserve_mb, MAX_RESERVED);
        let needed = if before == Room::Short { reserve + reserve / 4 } else { reserve };
        if self.free_bytes < needed {
            Room::Short
        } else if self.free_bytes < bytes(settings.disk_warning_mb, MAX_WARNED) {
            Room::Low
        } else {
            Room::Enough
        }
    }
}

/// The last measured disk space of this node. Clones share it.
#[derive(Debug, Clone, Default)]
pub struct DiskReserve(Arc<Mutex<Option<DiskSpace>>>);

impl DiskReserve {
    /// Returns the disk space, or `None` before the first measurement.
    pub fn space(&self) -> Option<DiskSpace> {
        *self.lock()
    }

    pub fn set(&self, space: DiskSpace) {
        *self.lock() = Some(space);
    }

    /// Returns whether the shop rejects commands that add data.
    pub fn refuses_data(&self) -> bool {
        self.space().is_some_and(|space| space.refuses)
    }

    /// Returns whether this node, as the leader, rejects a command. The caller asks before it proposes the command.
    pub async fn refuses(&self, host: &Host, envelope: &Envelope, deadline: Instant) -> bool {
        self.refuses_data()
            && envelope.command.properties().adds_data
            && host.status().role == Role::Leader
            && !is_repeated(host, envelope, deadline).await
    }

    fn lock(&self) -> MutexGuard<'_, Option<DiskSpace>> {
        // The lock protects one value that is copied, so a panic cannot leave it half changed.
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Returns whether the request was executed before. Its client then gets the stored answer, and no data is added.
async fn is_repeated(host: &Host, envelope: &Envelope, deadline: Instant) -> bool {
    // Without a majority, the command is not accepted anyway.
    let _ = host.read(Consistency::Lease, None, deadline).await;
    let host = host.clone();
    let envelope = envelope.clone();
    let look = tokio::task::spawn_blocking(move || {
        let status = host.status();
        let now = Timestamp::from_millis(status.last_stamp_ms);
        is_answered(&host.view().in_scope(STORE), &envelope, now)
    });
    // If the state cannot be read, other code ends the node.
    matches!(look.await, Ok(Ok(true)))
}

#[cfg(test)]
mod tests {
    use shop::cluster::Room;

    use super::FileSystem;
    use crate::config::Config;

    #[test]
    fn a_disk_is_low_before_it_is_short() {
        use Room::{Enough, Low, Short};
        let mut settings = Config::default().storage;
        settings.disk_reserve_mb = 512;
        settings.disk_warning_mb = 2_048;
        let check = |total_mb: u64, free_mb: u64, before, expect| {
            let disk = FileSystem { total_bytes: total_mb << 20, free_bytes: free_mb << 20 };
            assert_eq!(disk.room(&settings, before), expect, "{free_mb} of {total_mb} MiB, {before:?}");
        };
        check(100_000, 2_048, Enough, Enough);
        check(100_000, 2_047, Enough, Low);
        check(100_000, 512, Low, Low);
        check(100_000, 511, Low, Short);
        // The disk has room again, with a quarter more than the reserve.
        check(100_000, 639, Short, Short);
        check(100_000, 640, Short, Low);
        // A small disk keeps an eighth free.
        check(64, 40, Enough, Enough);
        check(64, 15, Enough, Low);
        check(64, 8, Low, Low);
        check(64, 7, Low, Short);
        check(64, 0, Low, Short);
        settings.disk_reserve_mb = 0;
        let full = FileSystem { total_bytes: 64 << 20, free_bytes: 0 };
        assert_eq!(full.room(&settings, Short), Low, "without a reserve nothing is refused");
    }

    #[test]
    fn a_file_system_says_how_large_it_is() {
        let found = FileSystem::of(&std::env::temp_dir()).unwrap();
        assert!(found.free_bytes <= found.total_bytes && found.total_bytes > 0, "{found:?}");
        assert!(FileSystem::of("/nowhere/at/all".as_ref()).is_err());
    }
}
