//! The place where a node keeps its backups: a directory or a bucket. HTTP clients name a backup, never a
//! place.

use std::collections::BTreeMap;
use std::fmt;
use std::fs::File;
use std::io::{Read, Write};
use std::path::{Path, PathBuf};

use super::bucket::{Bucket, Object};
use super::directory::Directory;
use super::error::BackupError;
use super::manifest::Manifest;
use super::name::Name;
use super::open::manifest_of;

/// A stored backup.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StoredBackup {
    pub name: Name,
    pub bytes: u64,
    /// `None`: the manifest cannot be read.
    pub manifest: Option<Manifest>,
}

/// The content of a folder, sorted by name.
#[derive(Debug, Default)]
pub(crate) struct Listing {
    pub folders: Vec<String>,
    /// With their sizes in bytes.
    pub files: Vec<(String, u64)>,
}

/// The most that S3 lists in one response.
pub(crate) const FILES_PER_PAGE: usize = 1_000;

/// Consecutive files of a folder and the folders below it, by their paths.
#[derive(Debug, Default)]
pub(crate) struct Page {
    pub files: BTreeMap<String, Stamp>,
    pub has_more: bool,
}

/// What changes when a file is written.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Stamp {
    pub bytes: u64,
    pub modified_s: i64,
}

/// All backups of a node. Every call blocks.
#[derive(Debug, Clone)]
pub struct BackupStore(Place);

#[derive(Debug, Clone)]
enum Place {
    Directory(Directory),
    Bucket(Bucket),
}

/// The location of one backup.
#[derive(Debug, Clone)]
pub enum Source {
    File(PathBuf),
    Object(Object),
}

impl Source {
    /// Opens the backup at its beginning.
    ///
    /// # Errors
    /// When it cannot be opened.
    pub fn open(&self) -> Result<Box<dyn Read + Send>, BackupError> {
        match self {
            Source::File(path) => {
                let file = File::open(path).map_err(BackupError::io("open", path.display()))?;
                Ok(Box::new(file))
            }
            Source::Object(object) => Ok(Box::new(object.download()?)),
        }
    }

    /// Returns the directory or prefix in which the backup lies.
    pub(crate) fn parent(&self) -> BackupStore {
        match self {
            Source::File(path) => {
                let parent = path.parent().filter(|parent| !parent.as_os_str().is_empty());
                BackupStore::existing_directory(parent.unwrap_or(Path::new(".")))
            }
            Source::Object(object) => BackupStore::bucket(object.parent()),
        }
    }
}

impl fmt::Display for Source {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Source::File(path) => path.display().fmt(f),
            Source::Object(object) => object.fmt(f),
        }
    }
}

impl BackupStore {
    pub(crate) fn directory(directory: Directory) -> BackupStore {
        BackupStore(Place::Directory(directory))
    }

    /// Uses a directory as it is, to restore from it.
    pub fn existing_directory(path: &Path) -> BackupStore {
        BackupStore::directory(Directory::existing(path))
    }

    pub fn bucket(bucket: Bucket) -> BackupStore {
        BackupStore(Place::Bucket(bucket))
    }

    /// Checks whether the store can be reached.
    ///
    /// # Errors
    /// Why the store cannot be used.
    pub fn check(&self) -> Result<(), BackupError> {
        match &self.0 {
            Place::Directory(_) => Ok(()),
            Place::Bucket(bucket) => bucket.check(),
        }
    }

    /// Returns the location of this backup.
    ///
    /// # Errors
    /// [`BackupError::Unknown`] if the backup does not exist.
    pub fn find(&self, name: &Name) -> Result<Source, BackupError> {
        match &self.0 {
            Place::Directory(directory) => directory.find(name).map(Source::File),
            Place::Bucket(bucket) => bucket.find(name).map(Source::Object),
        }
    }

    /// Writes a backup that appears under its name only when it is whole and durable.
    ///
    /// # Errors
    /// What `write` returns, or why the backup could not be stored. Nothing of it remains then.
    pub fn add<T>(
        &self,
        name: &Name,
        write: impl FnOnce(&mut dyn Write, &str) -> Result<T, BackupError>,
    ) -> Result<T, BackupError> {
        self.write(&name.file(), write)
    }

    /// Returns up to `limit` backups older than `before`, newest first, with their manifests.
    ///
    /// # Errors
    /// When the place cannot be read.
    pub fn list(&self, before: Option<&Name>, limit: usize) -> Result<Vec<StoredBackup>, BackupError> {
        let mut wanted = self.all()?;
        wanted.retain(|(name, _)| before.is_none_or(|before| name < before));
        wanted.reverse();
        wanted.truncate(limit);
        let manifests: Vec<Option<Manifest>> = match &self.0 {
            Place::Directory(directory) => {
                let of = |name: &Name| manifest_of(&Source::File(directory.path(&name.file()))).ok();
                wanted.iter().map(|(name, _)| of(name)).collect()
            }
            Place::Bucket(bucket) => bucket.manifests(wanted.iter().map(|(name, _)| name))?,
        };
        let stored = |((name, bytes), manifest)| StoredBackup { name, bytes, manifest };
        Ok(wanted.into_iter().zip(manifests).map(stored).collect())
    }

    /// Removes unfinished files that crashes left, where they cannot belong to a running backup.
    ///
    /// # Errors
    /// When the place cannot be read or a file not be removed.
    pub fn tidy(&self, folder: &str) -> Result<(), BackupError> {
        match &self.0 {
            Place::Directory(directory) => directory.tidy(folder),
            // No client sees the parts of an interrupted upload; the bucket's lifecycle rule removes them.
            Place::Bucket(_) => Ok(()),
        }
    }

    /// Removes all but the newest `keep` of the backups that `is_own` selects (0: removes none). Returns how many others
    /// there are. Those that `is_misdated` selects count as the oldest.
    ///
    /// # Errors
    /// When the place cannot be read or a backup not be removed.
    pub fn prune(
        &self,
        keep: usize,
        is_own: impl FnMut(&StoredBackup) -> bool,
        is_misdated: impl Fn(&Manifest) -> bool,
    ) -> Result<usize, BackupError> {
        if keep == 0 {
            return Ok(0);
        }
        let (mut own, others): (Vec<_>, Vec<_>) = self.list(None, usize::MAX)?.into_iter().partition(is_own);
        own.sort_by_key(|stored| stored.manifest.as_ref().is_some_and(&is_misdated));
        self.remove(&own.iter().skip(keep).map(|old| old.name.file()).collect::<Vec<_>>())?;
        Ok(others.len())
    }

    /// Returns all backups with their sizes, oldest first.
    fn all(&self) -> Result<Vec<(Name, u64)>, BackupError> {
        let files = self.folder("")?.files.into_iter();
        let mut all: Vec<_> =
            files.filter_map(|(file, bytes)| Some((Name::of_file(&file)?, bytes))).collect();
        all.sort();
        Ok(all)
    }
}

/// Files by their paths, which have `/` between folders.
impl BackupStore {
    pub(crate) fn source(&self, file: &str) -> Source {
        match &self.0 {
            Place::Directory(directory) => Source::File(directory.path(file)),
            Place::Bucket(bucket) => Source::Object(bucket.object_of(file)),
        }
    }

    /// Lists a folder. One that does not exist is empty.
    pub(crate) fn folder(&self, folder: &str) -> Result<Listing, BackupError> {
        let mut listing = match &self.0 {
            Place::Directory(directory) => directory.list(folder)?,
            Place::Bucket(bucket) => bucket.list(folder)?,
        };
        listing.folders.sort();
        listing.files.sort();
        Ok(listing)
    }

    /// Lists the files below a folder from the path `from` on. In a bucket, this is one request.
    pub(crate) fn page(&self, folder: &str, from: &str) -> Result<Page, BackupError> {
        match &self.0 {
            Place::Directory(directory) => {
                let mut page = Page::default();
                directory.walk(folder, from, &mut page).map(|()| page)
            }
            Place::Bucket(bucket) => bucket.page(folder, from),
        }
    }

    pub(crate) fn has(&self, file: &str) -> Result<bool, BackupError> {
        Ok(self.read(&[file.to_owned()], 0)?.pop().flatten().is_some())
    }

    /// Returns whether each request may cost money.
    pub(crate) fn is_bucket(&self) -> bool {
        matches!(self.0, Place::Bucket(_))
    }

    /// Writes a file of any size, as [`BackupStore::add`] does.
    pub(crate) fn write<T>(
        &self,
        file: &str,
        write: impl FnOnce(&mut dyn Write, &str) -> Result<T, BackupError>,
    ) -> Result<T, BackupError> {
        match &self.0 {
            Place::Directory(directory) => directory.add(file, write),
            Place::Bucket(bucket) => bucket.add(file, write),
        }
    }

    /// Writes a small file. Returns whether the place keeps versions, so that removing the file will only hide it.
    pub(crate) fn put(&self, file: &str, bytes: Vec<u8>) -> Result<bool, BackupError> {
        match &self.0 {
            Place::Directory(directory) => {
                directory
                    .add(file, |out, what| out.write_all(&bytes).map_err(BackupError::io("write", what)))?;
                Ok(false)
            }
            Place::Bucket(bucket) => bucket.put(file, bytes),
        }
    }

    /// Reads small files, each up to about `max_bytes`; `None` for one that is missing.
    pub(crate) fn read(&self, files: &[String], max_bytes: u64) -> Result<Vec<Option<Vec<u8>>>, BackupError> {
        match &self.0 {
            Place::Directory(directory) => files.iter().map(|file| directory.read(file, max_bytes)).collect(),
            Place::Bucket(bucket) => bucket.read(files, max_bytes),
        }
    }

    pub(crate) fn remove(&self, files: &[String]) -> Result<(), BackupError> {
        match &self.0 {
            Place::Directory(directory) => files.iter().try_for_each(|file| directory.remove(file)),
            Place::Bucket(bucket) => bucket.remove(files),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{BackupError, BackupStore, Directory, Name};

    #[test]
    fn a_file_appears_whole_or_not_at_all_and_old_ones_go() {
        let home = tempfile::tempdir().unwrap();
        let directory = Directory::open(&home.path().join("backups")).unwrap();
        let backups = BackupStore::directory(directory.clone());
        let name = |index| Name::fresh("2027-01-31T10:20:30Z", index);
        for index in 1..=4 {
            backups
                .add(&name(index), |out, what| out.write_all(b"x").map_err(BackupError::io("write", what)))
                .unwrap();
        }
        let failed = backups.add(&name(9), |_, _| Err::<(), _>(BackupError::Stopped));
        assert_eq!(failed.unwrap_err().code(), "backup_stopped");
        std::fs::write(home.path().join("backups/x.unfinished"), b"half").unwrap();
        std::os::unix::fs::symlink("/etc/hostname", directory.path(&name(0).file())).unwrap();
        assert_eq!(backups.find(&name(0)).unwrap_err().code(), "backup_unknown");
        std::fs::remove_file(directory.path(&name(0).file())).unwrap();
        backups.tidy("").unwrap();
        // Another shop may still be writing it.
        let half = std::fs::File::open(home.path().join("backups/x.unfinished")).unwrap();
        half.set_modified(std::time::UNIX_EPOCH).unwrap();
        backups.tidy("").unwrap();
        backups.prune(0, |_| true, |_| false).unwrap();
        assert_eq!(backups.prune(2, |stored| stored.name != name(1), |_| false).unwrap(), 1);
        assert!(backups.find(&name(1)).is_ok() && backups.find(&name(2)).is_err());
        backups.prune(2, |_| true, |_| false).unwrap();
        let left: Vec<_> = backups.list(None, 10).unwrap().into_iter().map(|stored| stored.name).collect();
        assert_eq!(left, [name(4), name(3)]);
        assert_eq!(backups.list(Some(&name(4)), 10).unwrap().len(), 1);
        assert!(backups.find(&name(1)).is_err() && backups.find(&name(4)).is_ok());
        assert_eq!(std::fs::read_dir(home.path().join("backups")).unwrap().count(), 2);
    }
}
