//! The engine on sled 0.34.7. This is the only file that names sled.
//!
//! sled has defects. This is how each is contained:
//!
//! - `flush` syncs neither the file's metadata nor pages above 128 KB, which sled keeps under `blobs/`.
//!   [`FileSync`] syncs both. A power failure between two flushes could still lose such a page, so keep 16
//!   neighbouring values below that size together.
//! - A partial `snap.N.generating` makes every later open fail. `open` removes it first.
//! - Missing files look like an empty database. A new generation gets its digests first, and a generation
//!   without digests is refused.
//! - A damaged byte in its log looks like the log's end, so sled opens without all later writes. [`Flushes`] notices.
//! - The default cache is 1 GB, and sled flushes by its own timer. `open` sets both.
//! - Each of the cache's 256 shards evicts only after 64 accesses (`lru.rs`), and a scan touches each page once. So a
//!   long scan would overfill the cache by 16,384 pages. `scan` touches the page again for each of its keys.
//! - Files do not shrink. `rebuild` copies the state into new ones.
//! - A leaf splits at 16 keys, however small they are, and each change rewrites part of it. `blocks` puts
//!   many records into one value.
//! - Batches are atomic only within one tree and with one writer. There is one of each.
//! - A reverse scan panics if a leaf begins with the bytes `q i` and another lies above `q (i-1) ff ff ff
//!   ff`. Ascending numbers and UTF-8 never make such keys. Take care with descending numbers.
//! - Closing panics if the last sync fails, which would hide why the node stops. [`Database`] catches that.
//! - Its threads can hold the lock on its file for a moment after it is closed. `open` waits for that.
//! - Opening after a crash reads sled's log, which takes seconds with millions of keys. Drop a store to close
//!   it.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::fs::{self, File, TryLockError};
use std::io::{self, ErrorKind};
use std::ops::Deref;
use std::os::unix::fs::FileExt;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use crate::engine::{Batch, Direction, Engine, KeyRange, Raw, Scan};
use crate::fault::{Fault, is_disk_full};
use crate::removal;

/// The smallest useful page cache, in bytes. Below it, every read goes to the disk.
const MIN_CACHE_BYTES: u64 = 8 << 20;
/// A scan of up to this many values, such as those of apply, cannot overfill the cache.
const SHORT_SCAN: usize = 4;
/// The name of the file of [`Flushes`], of its tree, and of its key.
pub(crate) const FLUSHES: &str = "flushes";

/// Records in one sled tree, so that one batch is one atomic write.
pub struct SledEngine {
    // Fields drop in this order: sled must close its files before they are removed.
    flushes: Flushes,
    db: Database,

    sync: FileSync,
    files: Files,
}

/// An open sled. It is `None` only while it is dropped.
struct Database(Option<sled::Db>);

impl Deref for Database {
    type Target = sled::Db;

    fn deref(&self) -> &sled::Db {
        self.0.as_ref().unwrap_or_else(|| unreachable!("only `drop` takes the database"))
    }
}

impl Drop for Database {
    fn drop(&mut self) {
        if catch_unwind(AssertUnwindSafe(|| drop(self.0.take()))).is_err() {
            tracing::error!("could not sync the state while closing it; the next start replays the log");
        }
    }
}

/// Counts flushes twice: in sled before each, and in a file after it. So sled's count is never the lower one, unless
/// sled has lost durable writes. Earlier releases ignore both.
///
/// ```text
/// file   count u64 | the same with all bits inverted      (big-endian)
/// ```
struct Flushes {
    tree: sled::Tree,
    file: File,
    count: Mutex<u64>,
}

impl Flushes {
    fn open(db: &sled::Db, directory: &Path) -> Result<Flushes, Fault> {
        let failed = |error| fault(directory, "read its count of flushes", &error);
        let tree = db.open_tree(FLUSHES).map_err(failed)?;
        let path = directory.join(FLUSHES);
        let stored = tree.get(FLUSHES).map_err(failed)?;
        let count = stored.and_then(|bytes| bytes.first_chunk().copied()).map_or(0, u64::from_be_bytes);
        let file = File::options().create(true).truncate(false).write(true).open(&path);
        let file = file.map_err(|error| Fault::io("open", &path, error))?;
        let bytes = fs::read(&path).map_err(|error| Fault::io("read", &path, error))?;
        if bytes.is_empty() {
            sync_if_there(directory)?;
        }
        // A damaged count says nothing about sled.
        if let ([seen, inverted], []) = bytes.as_chunks()
            && let seen = u64::from_be_bytes(*seen)
            && seen == !u64::from_be_bytes(*inverted)
            && seen > count
        {
            let file = directory.join("db");
            let detail = format!("{} ends after {count} of its {seen} flushes", file.display());
            return Err(Fault::corrupt("the state", detail));
        }
        Ok(Flushes { tree, file, count: Mutex::new(count) })
    }
}

/// Syncs what sled's own flush leaves out. On Linux sled calls `sync_file_range`, which neither writes the
/// file's metadata nor empties the disk's cache (sync_file_range(2), "Warning"). It does not sync its files
/// of large pages at all.
struct FileSync {
    log: File,
    large_pages: PathBuf,
    /// The names of large pages that are durable. sled writes each of them once.
    durable: Mutex<BTreeSet<OsString>>,
}

impl FileSync {
    fn open(directory: &Path) -> Result<FileSync, Fault> {
        let path = directory.join("db");
        let log = File::open(&path).map_err(|error| Fault::io("open", &path, error))?;
        Ok(FileSync { log, large_pages: directory.join("blobs"), durable: Mutex::default() })
    }

    fn run(&self) -> Result<(), Fault> {
        let mut durable = self.durable.lock().unwrap_or_else(PoisonError::into_inner);
        let mut found = BTreeSet::new();
        let mut is_new = false;
        let listing = |error| Fault::io("list", &self.large_pages, error);
        for entry in fs::read_dir(&self.large_pages).map_err(listing)? {
            let name = entry.map_err(listing)?.file_name();
            if !durable.contains(&name) {
                is_new = true;
                sync_if_there(&self.large_pages.join(&name))?;
            }
            found.insert(name);
        }
        if is_new {
            sync_if_there(&self.large_pages)?;
        }
        *durable = found;
        self.log.sync_all().map_err(|error| Fault::io("sync", self.large_pages.with_file_name("db"), error))
    }
}

/// Syncs a file or directory. sled may have removed it meanwhile.
fn sync_if_there(path: &Path) -> Result<(), Fault> {
    match File::open(path).and_then(|file| file.sync_all()) {
        Err(error) if error.kind() != ErrorKind::NotFound => Err(Fault::io("sync", path, error)),
        _ => Ok(()),
    }
}

/// The directory of the records. It is removed with the last handle if the engine was retired.
struct Files {
    directory: PathBuf,
    retired: AtomicBool,
}

impl Drop for Files {
    fn drop(&mut self) {
        if self.retired.load(Ordering::Relaxed) {
            removal::remove(&self.directory);
        }
    }
}

impl SledEngine {
    /// Opens the records in `directory`, or creates it. `cache_bytes` bounds sled's page cache (at least 8
    /// MiB), not all of its memory. sled's table of pages adds some 31 bytes a key.
    pub fn open(directory: &Path, cache_bytes: u64) -> Result<SledEngine, Fault> {
        fs::create_dir_all(directory).map_err(|error| Fault::io("create", directory, error))?;
        wait_until_closed(directory);
        remove_half_written_snapshots(directory)?;
        let db = sled::Config::new()
            .path(directory)
            .cache_capacity(cache_bytes.max(MIN_CACHE_BYTES))
            .mode(sled::Mode::HighThroughput)
            // The store decides when to flush: it knows what must be durable before what.
            .flush_every_ms(None)
            .open()
            .map_err(|error| fault(directory, "open its files", &error))?;
        let db = Database(Some(db));
        Ok(SledEngine {
            flushes: Flushes::open(&db, directory)?,
            db,
            sync: FileSync::open(directory)?,
            files: Files { directory: directory.to_owned(), retired: AtomicBool::new(false) },
        })
    }

    fn fault(&self, doing: &'static str, error: &sled::Error) -> Fault {
        fault(&self.files.directory, doing, error)
    }
}

/// Waits up to five seconds. sled reports a file that is still locked then.
fn wait_until_closed(directory: &Path) {
    let Ok(file) = File::open(directory.join("db")) else { return };
    for _ in 0..500 {
        if !matches!(file.try_lock(), Err(TryLockError::WouldBlock)) {
            break;
        }
        std::thread::sleep(Duration::from_millis(10));
    }
    // Closing alone would leave the lock with a child process that is being started.
    let _ = file.unlock();
}

impl Engine for SledEngine {
    fn get(&self, key: &[u8]) -> Result<Option<Raw>, Fault> {
        let found = self.db.get(key).map_err(|error| self.fault("read a record", &error))?;
        Ok(found.map(|value| Raw::from(&*value)))
    }

    fn scan<'a>(&'a self, range: KeyRange, direction: Direction) -> Scan<'a> {
        if range.is_empty() {
            return Box::new(std::iter::empty());
        }
        let found = match range.end {
            Some(end) => self.db.range(range.start..end),
            None => self.db.range(range.start..),
        };
        let raw = |(position, item): (usize, sled::Result<(sled::IVec, sled::IVec)>)| {
            let (key, value) = item.map_err(|error| self.fault("scan records", &error))?;
            if position >= SHORT_SCAN {
                // Lets the cache evict: see the list of defects above.
                self.db.contains_key(&key).map_err(|error| self.fault("scan records", &error))?;
            }
            Ok((Raw::from(&*key), Raw::from(&*value)))
        };
        match direction {
            Direction::Forward => Box::new(found.enumerate().map(raw)),
            Direction::Reverse => Box::new(found.rev().enumerate().map(raw)),
        }
    }

    fn write(&self, key: &Raw, value: Option<&Raw>) -> Result<(), Fault> {
        let written = match value {
            Some(value) => self.db.insert(&**key, &**value),
            None => self.db.remove(&**key),
        };
        written.map(drop).map_err(|error| self.fault("write a record", &error))
    }

    fn commit(&self, batch: Batch) -> Result<(), Fault> {
        let mut writes = sled::Batch::default();
        for (key, value) in batch.into_writes() {
            match value {
                Some(value) => writes.insert(&*key, &*value),
                None => writes.remove(&*key),
            }
        }
        self.db.apply_batch(writes).map_err(|error| self.fault("write a batch", &error))
    }

    fn flush(&self) -> Result<(), Fault> {
        let Flushes { tree, file, count } = &self.flushes;
        let mut count = count.lock().unwrap_or_else(PoisonError::into_inner);
        *count += 1;
        tree.insert(FLUSHES, &count.to_be_bytes()).map_err(|error| self.fault("flush", &error))?;
        self.db.flush().map_err(|error| self.fault("flush", &error))?;
        self.sync.run()?;
        file.write_all_at(&[count.to_be_bytes(), (!*count).to_be_bytes()].concat(), 0)
            .and_then(|()| file.sync_data())
            .map_err(|error| Fault::io("write", self.files.directory.join(FLUSHES), error))
    }

    fn size_bytes(&self) -> Result<u64, Fault> {
        self.db.size_on_disk().map_err(|error| self.fault("measure its files", &error))
    }

    fn is_durable(&self) -> bool {
        true
    }

    fn retire(&self) {
        self.files.retired.store(true, Ordering::Relaxed);
    }
}

/// Removes partial snapshots. sled writes `snap.N.generating` when it opens or closes; a partial one makes
/// every later open fail.
fn remove_half_written_snapshots(directory: &Path) -> Result<(), Fault> {
    let entries = fs::read_dir(directory).map_err(|error| Fault::io("list", directory, error))?;
    for entry in entries {
        let path = entry.map_err(|error| Fault::io("list", directory, error))?.path();
        if path.extension().is_some_and(|extension| extension == "generating") {
            tracing::info!(file = %path.display(), "removed a partially written sled snapshot");
            fs::remove_file(&path).map_err(|error| Fault::io("remove", &path, error))?;
        }
    }
    Ok(())
}

/// Converts an error of sled. A full or read-only disk is reported as an I/O error, because it says nothing
/// about the files.
fn fault(directory: &Path, doing: &'static str, error: &sled::Error) -> Fault {
    use ErrorKind::{PermissionDenied, ReadOnlyFilesystem};
    match error {
        sled::Error::Io(source)
            if is_disk_full(source) || matches!(source.kind(), PermissionDenied | ReadOnlyFilesystem) =>
        {
            Fault::io("use", directory, io::Error::new(source.kind(), source.to_string()))
        }
        _ => Fault::Engine { doing, detail: error.to_string() },
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::AtomicBool;

    use super::{Engine, Files, Flushes, Raw, SledEngine};

    #[test]
    fn opening_waits_for_an_engine_that_is_closing() {
        let directory = tempfile::tempdir().unwrap();
        let closing = SledEngine::open(directory.path(), 0).unwrap();
        std::thread::scope(|scope| {
            scope.spawn(move || {
                std::thread::sleep(std::time::Duration::from_millis(100));
                drop(closing);
            });
            assert!(SledEngine::open(directory.path(), 0).is_ok());
        });
    }

    #[test]
    fn a_flipped_bit_does_not_silently_end_the_log() {
        let first = tempfile::tempdir().unwrap();
        let second = tempfile::tempdir().unwrap();
        let engine = SledEngine::open(first.path(), 0).unwrap();
        for key in [&b"earlier"[..], b"damaged", b"later"] {
            engine.write(&Raw::from(key), Some(&Raw::from(key))).unwrap();
            engine.flush().unwrap();
        }
        // A copy, as a crash leaves the files.
        for name in ["db", "conf", "flushes"] {
            let mut bytes = std::fs::read(first.path().join(name)).unwrap();
            if let Some(at) = bytes.windows(7).position(|window| window == b"damaged") {
                bytes[at] ^= 1;
            }
            std::fs::write(second.path().join(name), bytes).unwrap();
        }
        let fault = SledEngine::open(second.path(), 0).err().expect("sled has opened without two writes");
        assert_eq!(fault.code(), "storage_corrupt", "{fault}");
    }

    #[test]
    fn the_count_of_flushes_keeps_its_format_and_may_be_damaged() {
        let home = tempfile::tempdir().unwrap();
        let engine = SledEngine::open(home.path(), 0).unwrap();
        engine.flush().unwrap();
        let path = home.path().join("flushes");
        assert_eq!(std::fs::read(&path).unwrap(), b"\0\0\0\0\0\0\0\x01\xff\xff\xff\xff\xff\xff\xff\xfe");
        for damaged in [&[9; 16][..], &[9; 8], &[]] {
            std::fs::write(&path, damaged).unwrap();
            assert!(Flushes::open(&engine.db, home.path()).is_ok());
        }
    }

    #[test]
    fn only_a_retired_engine_removes_its_files() {
        let home = tempfile::tempdir().unwrap();
        drop(Files { directory: home.path().to_owned(), retired: AtomicBool::new(false) });
        assert!(home.path().exists());
        drop(Files { directory: home.path().to_owned(), retired: AtomicBool::new(true) });
        assert!(!home.path().exists());
    }
}
