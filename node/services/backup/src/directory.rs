//! Keeps backups in a directory of this machine.

use std::fs::{self, DirBuilder, File, OpenOptions};
use std::io::{self, BufWriter, ErrorKind, Read, Write};
use std::os::unix::fs::{DirBuilderExt, MetadataExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use shopnode_base::clock::random;
use shopnode_base::data_dir::{make_directory, write_private};

use super::error::BackupError;
use super::name::Name;
use super::store::{FILES_PER_PAGE, Listing, Page, Stamp};

/// The bytes between two syncs. One large sync at the end would delay the syncs of the log on the same disk.
const SYNC_EVERY_BYTES: usize = 16 << 20;

/// The extension of a file that is still being written. A crash leaves the file, and the next backup removes
/// it.
const UNFINISHED: &str = "unfinished";
/// Shops may share the top folder. An unfinished file there counts as left behind after this time without a write.
const ABANDONED_AFTER: Duration = Duration::from_secs(3_600);

/// The file in the data directory with two lines: the backup directory, and its mount point.
const MOUNT_FILE: &str = "BACKUP_MOUNT";

/// The file that records where the directory's file system was last mounted.
#[derive(Debug)]
pub(crate) struct MountPoint {
    file: Mutex<PathBuf>,
    is_of_data: AtomicBool,
}

impl MountPoint {
    /// `data` is the node's data directory.
    pub(crate) fn new(data: &Path) -> MountPoint {
        MountPoint { file: Mutex::new(data.join(MOUNT_FILE)), is_of_data: AtomicBool::new(false) }
    }

    /// Returns whether the last check found the directory on the file system of the data directory.
    pub(crate) fn is_of_data(&self) -> bool {
        self.is_of_data.load(Ordering::Relaxed)
    }

    /// Fails if that file system is no longer mounted. Backups would then go to the disk below it, and be lost with the machine.
    pub(crate) fn check(&self, directory: &Path) -> Result<(), BackupError> {
        let Some(existing) = directory.ancestors().find_map(|path| path.canonicalize().ok()) else {
            return Ok(());
        };
        // The mount table would not do: ReadWritePaths= of systemd makes any directory a mount point.
        let device = |path: &Path| fs::metadata(path).ok().map(|metadata| metadata.dev());
        let now = existing
            .ancestors()
            .take_while(|path| device(path) == device(&existing))
            .last()
            .unwrap_or(&existing);
        let file = self.file.lock().unwrap_or_else(PoisonError::into_inner);
        let is_of_data = file.parent().and_then(device).is_some_and(|data| device(&existing) == Some(data));
        self.is_of_data.store(is_of_data, Ordering::Relaxed);
        let record = match fs::read_to_string(&*file) {
            Err(error) if error.kind() == ErrorKind::NotFound => String::new(),
            record => record.map_err(BackupError::io("read", file.display()))?,
        };
        let heading = format!("{}\n", directory.display());
        let before = Path::new(
            record.strip_prefix(heading.as_str()).and_then(|rest| rest.lines().next()).unwrap_or("/"),
        );
        if before == now {
            return Ok(());
        }
        if before.starts_with(now) {
            let cause = format!(
                "{} is no longer mounted: mount it again, or delete {} if it was removed on purpose",
                before.display(),
                file.display()
            );
            return Err(BackupError::io("use", directory.display())(io::Error::other(cause)));
        }
        // Only logged, because a node whose own disk fails needs its backups most.
        if let Err(error) = write_private(&file, format!("{heading}{}\n", now.display()).as_bytes()) {
            tracing::warn!(%error, "the mount point of the backups was not recorded");
        }
        Ok(())
    }
}

/// A directory with backups.
#[derive(Debug, Clone)]
pub(crate) struct Directory {
    directory: PathBuf,
}

impl Directory {
    /// Opens the directory. Creates it if it is missing, readable by its owner only.
    pub(super) fn open(directory: &Path) -> Result<Directory, BackupError> {
        let made = make_directory(directory).map_err(|error| io::Error::other(error.to_string()));
        made.map_err(BackupError::io("create the directory", directory.display()))?;
        Ok(Directory { directory: directory.to_path_buf() })
    }

    /// Uses a directory as it is, for reading.
    pub(super) fn existing(directory: &Path) -> Directory {
        Directory { directory: directory.to_path_buf() }
    }

    pub(super) fn path(&self, file: &str) -> PathBuf {
        self.directory.join(file)
    }

    /// Returns the path of an existing backup.
    pub(super) fn find(&self, name: &Name) -> Result<PathBuf, BackupError> {
        let path = self.path(&name.file());
        // Links are not followed: they may lead anywhere.
        match fs::symlink_metadata(&path) {
            Ok(metadata) if metadata.is_file() => Ok(path),
            _ => Err(BackupError::Unknown(name.to_string())),
        }
    }

    /// Writes a file that appears under its name only when it is whole and durable. After an error, nothing of
    /// it remains.
    pub(super) fn add<T>(
        &self,
        file: &str,
        write: impl FnOnce(&mut dyn Write, &str) -> Result<T, BackupError>,
    ) -> Result<T, BackupError> {
        let path = self.path(file);
        // Two nodes that share the directory may write the same file at once.
        let draft = path.with_extension(format!("{:08x}.{UNFINISHED}", u32::from_be_bytes(random()?)));
        let folder = path.parent().unwrap_or(&self.directory);
        let keep = || -> Result<T, BackupError> {
            self.create_folder(folder).map_err(BackupError::io("create the directory", folder.display()))?;
            let file = OpenOptions::new().write(true).create_new(true).mode(0o600).open(&draft);
            let file = file.map_err(BackupError::io("create", draft.display()))?;
            let mut out = BufWriter::with_capacity(256 * 1024, SyncingFile { file, unsynced: 0 });
            let value = write(&mut out, &draft.display().to_string())?;
            out.flush().map_err(BackupError::io("write", draft.display()))?;
            out.get_ref().file.sync_all().map_err(BackupError::io("sync", draft.display()))?;
            fs::rename(&draft, &path).map_err(BackupError::io("name", path.display()))?;
            sync(folder).map_err(BackupError::io("sync", folder.display()))?;
            Ok(value)
        };
        let kept = keep();
        if kept.is_err() {
            // Ignored, because the file may not exist yet.
            let _ = fs::remove_file(&draft);
        }
        kept
    }

    /// Creates a folder durably. It never creates the directory itself, whose disk may have been unmounted.
    fn create_folder(&self, folder: &Path) -> io::Result<()> {
        let Some(parent) = folder.parent().filter(|_| folder != self.directory && !folder.is_dir()) else {
            return Ok(());
        };
        self.create_folder(parent)?;
        match DirBuilder::new().mode(0o700).create(folder) {
            Err(error) if error.kind() != ErrorKind::AlreadyExists => Err(error),
            _ => sync(parent),
        }
    }

    /// Returns the content of a file, up to `max_bytes`.
    pub(super) fn read(&self, file: &str, max_bytes: u64) -> Result<Option<Vec<u8>>, BackupError> {
        let path = self.path(file);
        let mut bytes = Vec::new();
        match File::open(&path).and_then(|file| file.take(max_bytes).read_to_end(&mut bytes)) {
            Ok(_) => Ok(Some(bytes)),
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
            Err(error) => Err(BackupError::io("read", path.display())(error)),
        }
    }

    pub(super) fn list(&self, folder: &str) -> Result<Listing, BackupError> {
        let path = self.path(folder);
        let mut listing = Listing::default();
        let entries = match fs::read_dir(&path).and_then(Iterator::collect::<io::Result<Vec<_>>>) {
            Err(error) if error.kind() == ErrorKind::NotFound && !folder.is_empty() => Vec::new(),
            entries => entries.map_err(BackupError::io("list", path.display()))?,
        };
        for entry in entries {
            // An entry that was removed meanwhile has no metadata.
            let (Ok(name), Ok(metadata)) = (entry.file_name().into_string(), entry.metadata()) else {
                continue;
            };
            match metadata.is_dir() {
                true => listing.folders.push(name),
                false => listing.files.push((name, metadata.len())),
            }
        }
        Ok(listing)
    }

    /// Adds the files below a folder to the page, from the path `from` on.
    pub(super) fn walk(&self, folder: &str, from: &str, page: &mut Page) -> Result<(), BackupError> {
        let path = self.path(folder);
        let mut entries = match fs::read_dir(&path).and_then(Iterator::collect::<io::Result<Vec<_>>>) {
            Err(error) if error.kind() == ErrorKind::NotFound => Vec::new(),
            entries => entries.map_err(BackupError::io("list", path.display()))?,
        };
        entries.sort_by_cached_key(fs::DirEntry::file_name);
        for entry in entries {
            let file = format!("{folder}/{}", entry.file_name().to_string_lossy());
            if page.files.len() == FILES_PER_PAGE {
                page.has_more = true;
                break;
            }
            if *file < *from && !from.starts_with(&file) {
                continue;
            }
            match entry.metadata() {
                Ok(found) if found.is_dir() => self.walk(&file, from, page)?,
                Ok(found) => {
                    _ = page.files.insert(file, Stamp { bytes: found.len(), modified_s: found.mtime() })
                }
                // It was removed meanwhile.
                Err(_) => {}
            }
        }
        Ok(())
    }

    /// Removes a file, and the folders that this leaves empty, as in a bucket.
    pub(super) fn remove(&self, file: &str) -> Result<(), BackupError> {
        let path = self.path(file);
        fs::remove_file(&path).map_err(BackupError::io("remove", path.display()))?;
        for folder in path.ancestors().skip(1) {
            if folder == self.directory || fs::remove_dir(folder).is_err() {
                break;
            }
        }
        Ok(())
    }

    /// Removes the unfinished files that crashes left in a folder.
    pub(super) fn tidy(&self, folder: &str) -> Result<(), BackupError> {
        for (name, _) in self.list(folder)?.files {
            let path = self.path(folder).join(name);
            let age = || fs::metadata(&path).ok()?.modified().ok()?.elapsed().ok();
            if path.extension().is_some_and(|extension| extension == UNFINISHED)
                && (!folder.is_empty() || age() > Some(ABANDONED_AFTER))
            {
                fs::remove_file(&path).map_err(BackupError::io("remove", path.display()))?;
            }
        }
        Ok(())
    }
}

fn sync(folder: &Path) -> io::Result<()> {
    File::open(folder)?.sync_all()
}

/// A file that is synced as it grows.
struct SyncingFile {
    file: File,
    unsynced: usize,
}

impl Write for SyncingFile {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let written = self.file.write(bytes)?;
        self.unsynced += written;
        if self.unsynced >= SYNC_EVERY_BYTES {
            self.file.sync_data()?;
            self.unsynced = 0;
        }
        Ok(written)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.file.flush()
    }
}

#[cfg(test)]
mod tests {
    use std::process::Command;

    use super::{MOUNT_FILE, MountPoint};

    #[test]
    fn a_directory_on_the_file_system_of_the_data_is_noticed() {
        let data = tempfile::tempdir().unwrap();
        let mount_point = MountPoint::new(data.path());
        mount_point.check(&data.path().join("backups")).unwrap();
        assert!(mount_point.is_of_data());
        mount_point.check("/proc/backups".as_ref()).unwrap();
        assert!(!mount_point.is_of_data());
    }

    #[test]
    fn an_unmounted_share_is_refused_until_it_is_mounted_again() {
        let share = tempfile::tempdir().unwrap();
        let data = tempfile::tempdir().unwrap();
        // Each check is that of a node that has just started.
        let check = || MountPoint::new(data.path()).check(&share.path().join("backups"));
        let run = |command: &mut Command| command.arg(share.path()).status().unwrap().success();
        for _ in 0..2 {
            assert!(run(Command::new("mount").args(["-t", "tmpfs", "tmpfs"])), "mounting needs root");
            // Unwrapped later, so that a failure leaves nothing mounted.
            let mounted = check();
            assert!(run(Command::new("umount").arg("--lazy")));
            mounted.unwrap();
            assert!(check().unwrap_err().to_string().contains("is no longer mounted"));
            assert!(check().is_err(), "a retry accepts the disk below the share");
        }
        std::fs::remove_file(data.path().join(MOUNT_FILE)).unwrap();
        check().unwrap();
    }
}
