//! Blobs: large data that never changes, such as images. A blob store is a directory of files, each named by
//! the SHA-256 of its bytes. Equal bytes are therefore one file, and a copy from any node can be verified.
//!
//! A file gets its name only once it is complete and durable, and every read verifies the hash. Unlike
//! elsewhere in this crate, a [`Fault`] here concerns one file and need not end the node: other nodes have
//! the same bytes.

use std::collections::{BTreeSet, VecDeque};
use std::fmt;
use std::fs::{self, File, OpenOptions};
use std::io::{ErrorKind, Read, Seek, Write};
use std::ops::Bound;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::str::FromStr;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};

use sha2::{Digest, Sha256};

use crate::fault::Fault;

/// The largest blob: 5 MiB.
pub const MAX_BLOB_BYTES: usize = 5 * 1024 * 1024;

/// The most new blobs that a store remembers. It forgets the oldest.
const MAX_NEW: usize = 4_096;

/// The suffix of a file that is being written. A crash leaves such a file behind; the next `open` removes it.
const DRAFT: &str = ".new";

/// The SHA-256 of a blob, which is its name. As text: 64 lower-case hexadecimal digits.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct BlobHash(pub [u8; 32]);

impl BlobHash {
    pub fn of(bytes: &[u8]) -> BlobHash {
        BlobHash(Sha256::digest(bytes).into())
    }
}

impl fmt::Display for BlobHash {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let digit = |value: u8| b"0123456789abcdef"[usize::from(value)];
        let pairs = self.0.map(|byte| [digit(byte >> 4), digit(byte & 0xf)]);
        f.write_str(str::from_utf8(pairs.as_flattened()).map_err(|_| fmt::Error)?)
    }
}

impl fmt::Debug for BlobHash {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// A text that is not a blob hash.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("expected the SHA-256 of a blob: 64 lower-case hexadecimal digits")]
pub struct ParseBlobHashError;

impl FromStr for BlobHash {
    type Err = ParseBlobHashError;

    fn from_str(text: &str) -> Result<BlobHash, ParseBlobHashError> {
        let digit = |byte: u8| match byte {
            b'0'..=b'9' => Ok(byte - b'0'),
            b'a'..=b'f' => Ok(byte - b'a' + 10),
            _ => Err(ParseBlobHashError),
        };
        let pairs: &[[u8; 2]; 32] = text
            .as_bytes()
            .as_chunks::<2>()
            .0
            .try_into()
            .ok()
            .filter(|_| text.len() == 64)
            .ok_or(ParseBlobHashError)?;
        let mut hash = [0; 32];
        for (byte, [high, low]) in hash.iter_mut().zip(pairs) {
            *byte = digit(*high)? << 4 | digit(*low)?;
        }
        Ok(BlobHash(hash))
    }
}

/// The blobs of one directory.
#[derive(Debug)]
pub struct BlobStore {
    directory: PathBuf,
    /// The hashes of the files in the directory, so that frequent lookups cost no disk access.
    present: Mutex<BTreeSet<BlobHash>>,
    /// The blobs that [`BlobStore::take_new`] has not returned yet.
    new: Mutex<VecDeque<BlobHash>>,
    /// Held while a file is renamed into place, or a damaged file is removed.
    rename_lock: Mutex<()>,
    drafts: AtomicU64,
    removal: Mutex<Removal>,
}

/// Blobs that a store does not remove while this value exists.
pub type HeldBlobs = Arc<BTreeSet<BlobHash>>;

#[derive(Debug, Default)]
struct Removal {
    /// The blobs that the next sweep may remove.
    marked: BTreeSet<BlobHash>,
    held: Vec<Weak<BTreeSet<BlobHash>>>,
}

impl BlobStore {
    /// Opens an existing directory, and removes files that a crash left half written.
    ///
    /// # Errors
    /// [`Fault::Io`] when the directory cannot be read, cleaned or synced.
    pub fn open(directory: &Path) -> Result<BlobStore, Fault> {
        let listing = |error| Fault::io("list", directory, error);
        let mut present = BTreeSet::new();
        for entry in fs::read_dir(directory).map_err(listing)? {
            let path = entry.map_err(listing)?.path();
            let name = path.file_name().and_then(|name| name.to_str()).unwrap_or_default();
            if name.ends_with(DRAFT) {
                fs::remove_file(&path).map_err(|error| Fault::io("remove", &path, error))?;
            } else if let Ok(hash) = name.parse() {
                present.insert(hash);
            }
        }
        let store = BlobStore {
            directory: directory.to_path_buf(),
            present: Mutex::new(present),
            new: Mutex::default(),
            rename_lock: Mutex::new(()),
            drafts: AtomicU64::new(0),
            removal: Mutex::default(),
        };
        // A file may have been renamed and the directory not synced.
        store.sync()?;
        Ok(store)
    }

    /// Stores these bytes durably. An intact blob with the same hash stays as it is.
    ///
    /// # Errors
    /// [`Fault::TooLarge`], or [`Fault::Io`] when the bytes cannot be written; then nothing of them is left.
    pub fn put(&self, bytes: &[u8]) -> Result<BlobHash, Fault> {
        if bytes.len() > MAX_BLOB_BYTES {
            return Err(Fault::TooLarge { what: "a blob", found: bytes.len(), limit: MAX_BLOB_BYTES });
        }
        let hash = BlobHash::of(bytes);
        if self.claim(hash) && matches!(self.find(hash), Ok(Some(_))) {
            return Ok(hash);
        }
        let number = self.drafts.fetch_add(1, Ordering::Relaxed);
        let draft = self.directory.join(format!("{hash}.{number}{DRAFT}"));
        let kept = write(&draft, bytes).and_then(|()| self.publish(&draft, hash));
        if kept.is_err() {
            // The file may not exist.
            let _ = fs::remove_file(&draft);
        }
        kept.map(|()| hash)
    }

    /// Renames a durable file to its hash, and makes the new name durable.
    fn publish(&self, draft: &Path, hash: BlobHash) -> Result<(), Fault> {
        let path = self.path(hash);
        let _lock = self.lock_renames();
        fs::rename(draft, &path).map_err(|error| Fault::io("rename", &path, error))?;
        self.sync()?;
        self.present().insert(hash);
        let mut new = self.new.lock().unwrap_or_else(PoisonError::into_inner);
        new.truncate(MAX_NEW - 1);
        new.push_front(hash);
        Ok(())
    }

    /// Returns each blob that was added since the store was opened once, the newest first.
    pub fn take_new(&self) -> Option<BlobHash> {
        self.new.lock().unwrap_or_else(PoisonError::into_inner).pop_front()
    }

    fn sync(&self) -> Result<(), Fault> {
        let synced = File::open(&self.directory).and_then(|directory| directory.sync_all());
        synced.map_err(|error| Fault::io("sync", &self.directory, error))
    }

    /// Returns the file of a blob, positioned at its beginning, and its length; `None` if this node does not
    /// have it. The whole file has been read and its hash verified.
    ///
    /// # Errors
    /// [`Fault::Corrupt`] when the file is damaged. It is then removed, and the next call returns `None`.
    /// [`Fault::Io`] when it cannot be read.
    pub fn find(&self, hash: BlobHash) -> Result<Option<(File, u64)>, Fault> {
        if !self.contains(hash) {
            return Ok(None);
        }
        if let FileCheck::Sound(file, length) = self.verify(hash)? {
            return Ok(Some((file, length)));
        }
        // Verify again under the lock, in case an intact file has just been put in place.
        let _lock = self.lock_renames();
        let checked = self.verify(hash)?;
        if let FileCheck::Sound(file, length) = checked {
            return Ok(Some((file, length)));
        }
        self.present().remove(&hash);
        if let FileCheck::Missing = checked {
            return Ok(None);
        }
        let path = self.path(hash);
        fs::remove_file(&path).map_err(|error| Fault::io("remove", &path, error))?;
        Err(Fault::corrupt(
            "a blob",
            format!("the content of {hash} does not match its hash; the file was removed"),
        ))
    }

    /// Returns a blob's first bytes without verifying them, which is enough to tell its format. `None` if they cannot be read.
    pub fn peek(&self, hash: BlobHash, length: u64) -> Option<Vec<u8>> {
        let file = File::open(self.path(hash)).ok()?;
        let mut first = Vec::new();
        file.take(length).read_to_end(&mut first).ok()?;
        Some(first)
    }

    /// Reads a file to its end and compares its hash with its name.
    fn verify(&self, hash: BlobHash) -> Result<FileCheck, Fault> {
        let path = self.path(hash);
        let reading = |error| Fault::io("read", &path, error);
        let mut file = match File::open(&path) {
            Ok(file) => file,
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(FileCheck::Missing),
            Err(error) => return Err(reading(error)),
        };
        let mut digest = Sha256::new();
        let mut piece = vec![0; 64 * 1024];
        let mut length = 0;
        loop {
            let read = file.read(&mut piece).map_err(reading)?;
            if read == 0 {
                break;
            }
            digest.update(&piece[..read]);
            length += read as u64;
        }
        if digest.finalize()[..] != hash.0 {
            return Ok(FileCheck::Damaged);
        }
        file.rewind().map_err(reading)?;
        Ok(FileCheck::Sound(file, length))
    }

    /// Returns the bytes of a blob; `None` if this node does not have it.
    ///
    /// # Errors
    /// As [`BlobStore::find`].
    pub fn get(&self, hash: BlobHash) -> Result<Option<Vec<u8>>, Fault> {
        let Some((mut file, length)) = self.find(hash)? else { return Ok(None) };
        let mut bytes = Vec::with_capacity(usize::try_from(length).unwrap_or(0));
        file.read_to_end(&mut bytes).map_err(|error| Fault::io("read", self.path(hash), error))?;
        Ok(Some(bytes))
    }

    /// Returns whether a file with this name exists. Its content is verified only when it is read.
    pub fn contains(&self, hash: BlobHash) -> bool {
        self.present().contains(&hash)
    }

    /// As [`BlobStore::contains`], for a caller that relies on the answer: the blob is no longer marked.
    pub fn claim(&self, hash: BlobHash) -> bool {
        self.removal().marked.remove(&hash);
        self.contains(hash)
    }

    pub fn hold(&self, hashes: BTreeSet<BlobHash>) -> HeldBlobs {
        let held = Arc::new(hashes);
        let mut removal = self.removal();
        removal.held.retain(|held| held.strong_count() > 0);
        removal.held.push(Arc::downgrade(&held));
        held
    }

    /// Marks all other blobs for [`BlobStore::sweep`], and returns their number. Only one task may mark and sweep.
    pub fn mark_unused(&self, used: &BTreeSet<BlobHash>) -> usize {
        let mut removal = self.removal();
        removal.marked = &*self.present() - used;
        removal.marked.len()
    }

    /// As [`BlobStore::mark_unused`], for those of these blobs that the store has.
    pub fn mark(&self, unwanted: &BTreeSet<BlobHash>) -> usize {
        let mut removal = self.removal();
        removal.marked = &*self.present() & unwanted;
        removal.marked.len()
    }

    /// Removes the marked blobs, except those that are `used` or held, or were stored or claimed since. Returns their number.
    ///
    /// # Errors
    /// [`Fault::Io`] when a file cannot be removed.
    pub fn sweep(&self, used: &BTreeSet<BlobHash>) -> Result<usize, Fault> {
        let mut removed = 0;
        loop {
            let _lock = self.lock_renames();
            let mut removal = self.removal();
            let Some(hash) = removal.marked.pop_first() else { return Ok(removed) };
            if used.contains(&hash)
                || removal.held.iter().filter_map(Weak::upgrade).any(|held| held.contains(&hash))
            {
                continue;
            }
            self.present().remove(&hash);
            drop(removal);
            match fs::remove_file(self.path(hash)) {
                Err(error) if error.kind() != ErrorKind::NotFound => {
                    self.present().insert(hash);
                    return Err(Fault::io("remove", self.path(hash), error));
                }
                _ => removed += 1,
            }
        }
    }

    pub fn directory(&self) -> &Path {
        &self.directory
    }

    pub fn count(&self) -> usize {
        self.present().len()
    }

    /// Returns at most `limit` hashes after `after`, in ascending order.
    pub fn list(&self, after: Option<BlobHash>, limit: usize) -> Vec<BlobHash> {
        let from = after.map_or(Bound::Unbounded, Bound::Excluded);
        self.present().range((from, Bound::Unbounded)).take(limit).copied().collect()
    }

    fn path(&self, hash: BlobHash) -> PathBuf {
        self.directory.join(hash.to_string())
    }

    fn removal(&self) -> MutexGuard<'_, Removal> {
        self.removal.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn lock_renames(&self) -> MutexGuard<'_, ()> {
        self.rename_lock.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn present(&self) -> MutexGuard<'_, BTreeSet<BlobHash>> {
        // Each change is one entry, so a panic leaves the set whole.
        self.present.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The result of verifying a file.
enum FileCheck {
    /// The file, positioned at its beginning, and its length.
    Sound(File, u64),
    Damaged,
    Missing,
}

fn write(draft: &Path, bytes: &[u8]) -> Result<(), Fault> {
    let file = OpenOptions::new().write(true).create_new(true).mode(0o600).open(draft);
    let mut file = file.map_err(|error| Fault::io("create", draft, error))?;
    file.write_all(bytes).map_err(|error| Fault::io("write", draft, error))?;
    file.sync_all().map_err(|error| Fault::io("sync", draft, error))
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::{BlobHash, BlobStore, MAX_BLOB_BYTES};

    fn open() -> (tempfile::TempDir, BlobStore) {
        let home = tempfile::tempdir().unwrap();
        let store = BlobStore::open(home.path()).unwrap();
        (home, store)
    }

    fn files(home: &tempfile::TempDir) -> usize {
        fs::read_dir(home.path()).unwrap().count()
    }

    #[test]
    fn equal_blobs_are_stored_once() {
        let (home, store) = open();
        let hash = store.put(b"abc").unwrap();
        // FIPS 180-2, appendix B.1.
        let known = "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad";
        assert_eq!((hash.to_string().as_str(), known.parse()), (known, Ok(hash)));
        assert_eq!(store.put(b"abc").unwrap(), hash);
        assert_eq!(files(&home), 1);
        let store = BlobStore::open(home.path()).unwrap();
        assert_eq!(store.get(hash).unwrap().as_deref(), Some(&b"abc"[..]));
        assert_eq!(store.get(BlobHash([7; 32])).unwrap(), None);
        assert_eq!(store.put(&[]).unwrap(), BlobHash::of(b""));
    }

    #[test]
    fn only_hashes_parse() {
        let text = BlobHash::of(b"x").to_string();
        for strange in
            ["", "..", &text[1..], &text.to_uppercase(), &format!("{text}0"), &text.replace('2', "g")]
        {
            assert!(strange.parse::<BlobHash>().is_err(), "{strange}");
        }
    }

    #[test]
    fn open_removes_half_written_blobs_and_keeps_foreign_files() {
        let (home, store) = open();
        let hash = store.put(b"whole").unwrap();
        let draft = home.path().join(format!("{}.0.new", BlobHash::of(b"half")));
        fs::write(&draft, b"ha").unwrap();
        fs::write(home.path().join("README"), b"hello").unwrap();
        let store = BlobStore::open(home.path()).unwrap();
        assert!(!draft.exists());
        assert_eq!(files(&home), 2);
        assert_eq!(store.list(None, 10), [hash]);
    }

    #[test]
    fn a_damaged_blob_is_removed() {
        let (home, store) = open();
        for damage in [&b"wholf"[..], b"who", b"whole and more", b""] {
            let hash = store.put(b"whole").unwrap();
            fs::write(home.path().join(hash.to_string()), damage).unwrap();
            assert_eq!(store.get(hash).unwrap_err().code(), "storage_corrupt");
            assert_eq!((store.get(hash).unwrap(), store.contains(hash), files(&home)), (None, false, 0));
            // Storing the same bytes again repairs the file, even if no reader has noticed the damage.
            store.put(b"whole").unwrap();
            fs::write(home.path().join(hash.to_string()), damage).unwrap();
            store.put(b"whole").unwrap();
            assert_eq!(store.get(hash).unwrap().as_deref(), Some(&b"whole"[..]));
        }
        let hash = store.put(b"whole").unwrap();
        fs::remove_file(home.path().join(hash.to_string())).unwrap();
        assert_eq!((store.get(hash).unwrap(), store.contains(hash)), (None, false));
    }

    #[test]
    fn a_blob_above_the_limit_leaves_no_file() {
        let (home, store) = open();
        let mut bytes = vec![1; MAX_BLOB_BYTES + 1];
        assert_eq!(store.put(&bytes).unwrap_err().code(), "storage_too_large");
        assert_eq!(files(&home), 0);
        bytes.pop();
        let hash = store.put(&bytes).unwrap();
        assert_eq!(store.get(hash).unwrap().map(|read| read == bytes), Some(true));
    }

    #[test]
    fn a_list_continues_after_the_last_hash() {
        let (_home, store) = open();
        let mut all: Vec<BlobHash> = (0..10u8).map(|at| store.put(&[at]).unwrap()).collect();
        all.sort();
        let mut listed = Vec::new();
        loop {
            let page = store.list(listed.last().copied(), 3);
            assert!(page.len() <= 3);
            if page.is_empty() {
                break;
            }
            listed.extend(page);
        }
        assert_eq!(listed, all);
    }

    #[test]
    fn concurrent_puts_of_equal_blobs() {
        let (home, store) = open();
        std::thread::scope(|scope| {
            for _ in 0..8 {
                scope.spawn(|| {
                    for at in 0..20u8 {
                        store.put(&[at; 100]).unwrap();
                    }
                });
            }
        });
        assert_eq!((files(&home), store.list(None, 100).len()), (20, 20));
    }

    #[test]
    fn a_sweep_spares_what_is_used_or_held_or_was_stored_or_claimed_after_the_mark() {
        let directory = tempfile::tempdir().unwrap();
        let store = BlobStore::open(directory.path()).unwrap();
        let [unused, used, held, claimed, _] = [1, 2, 3, 4, 5].map(|byte| store.put(&[byte]).unwrap());
        let hold = store.hold([held].into());
        assert_eq!(store.mark_unused(&[].into()), 5);
        assert!(store.claim(claimed));
        store.put(&[5]).unwrap();
        store.put(&[6]).unwrap();
        assert_eq!((store.sweep(&[used].into()).unwrap(), store.contains(unused)), (1, false));
        drop(hold);
        store.mark_unused(&[].into());
        assert_eq!(store.sweep(&[].into()).unwrap(), 5);
        assert_eq!(directory.path().read_dir().unwrap().count(), 0);
    }
}
