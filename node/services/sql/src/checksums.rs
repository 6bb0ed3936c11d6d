//! Gives each page of the database a checksum, because SQLite returns whatever a damaged page holds.
//!
//! This is a [shim](https://www.sqlite.org/vfs.html#vfs_shims) over SQLite's default file system. The checksum is in the
//! page's [reserved bytes](https://www.sqlite.org/fileformat2.html#reserved_bytes_per_page), in the database and in its
//! journal. SQLite sees zeros there, so the journal's own checksums, which it verifies only after a crash, stay valid.
//! SQLite's `cksumvfs` is not part of the bundled library.

#![expect(unsafe_code, reason = "rusqlite has no interface for file systems")]

use std::ffi::{CStr, c_int, c_void};
use std::fs::File;
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::ptr;
use std::sync::{Once, OnceLock};

use rusqlite::ffi::{self, sqlite3_file, sqlite3_io_methods, sqlite3_vfs};
use rusqlite::{Connection, OpenFlags};
use xxhash_rust::xxh3::xxh3_64;

const NAME: &CStr = c"checksums";
const PAGE: usize = 4096;
const RESERVED: usize = 8;
const USABLE: usize = PAGE - RESERVED;
/// A page of the journal with its header, as SQLite reads it after a crash.
const FRAME: usize = 24 + PAGE;
/// Where the database's header has the number of reserved bytes.
const RESERVED_AT: u64 = 20;

pub(crate) fn open(file: &Path, flags: OpenFlags) -> rusqlite::Result<Connection> {
    static REGISTERED: Once = Once::new();
    // SAFETY: SQLite never frees its default file system, and the copy lives as long as the process. Without either, opening fails.
    REGISTERED.call_once(|| unsafe {
        if let Some(default) = ffi::sqlite3_vfs_find(ptr::null()).as_ref() {
            let shim = sqlite3_vfs { zName: NAME.as_ptr(), xOpen: Some(open_file), ..*default };
            ffi::sqlite3_vfs_register(Box::leak(Box::new(shim)), 0);
        }
    });
    Connection::open_with_flags_and_vfs(file, flags, NAME)
}

/// Makes room for the checksums. The database must be empty.
pub(crate) fn reserve(db: &Connection) -> rusqlite::Result<()> {
    db.pragma_update(None, "page_size", PAGE)?;
    let mut bytes = RESERVED as c_int;
    // SAFETY: This operation takes a pointer to an `int`.
    let code = unsafe {
        ffi::sqlite3_file_control(
            db.handle(),
            ptr::null(),
            ffi::SQLITE_FCNTL_RESERVE_BYTES,
            (&raw mut bytes).cast(),
        )
    };
    if code == ffi::SQLITE_OK {
        Ok(())
    } else {
        Err(rusqlite::Error::SqliteFailure(ffi::Error::new(code), None))
    }
}

/// Returns whether the file is from a release without checksums. No connection may be open, because closing a file drops the process's locks.
pub(crate) fn are_missing(file: &Path) -> bool {
    let mut reserved = [0];
    File::open(file).and_then(|file| file.read_exact_at(&mut reserved, RESERVED_AT)).is_ok()
        && reserved == [0]
}

/// The methods of an open file. SQLite gets a pointer to the first field.
#[repr(C)]
struct Methods {
    shim: sqlite3_io_methods,
    default: sqlite3_io_methods,
}

unsafe extern "C" fn open_file(
    _: *mut sqlite3_vfs,
    name: ffi::sqlite3_filename,
    file: *mut sqlite3_file,
    flags: c_int,
    out_flags: *mut c_int,
) -> c_int {
    // The default file system has one table of methods for databases, and one for files without locks.
    static DATABASE: OnceLock<Methods> = OnceLock::new();
    static JOURNAL: OnceLock<Methods> = OnceLock::new();
    // SAFETY: The arguments are SQLite's, and `file` has the default's size. A file that has opened has methods.
    unsafe {
        let vfs = ffi::sqlite3_vfs_find(ptr::null());
        let code = (*vfs).xOpen.map_or(ffi::SQLITE_MISUSE, |open| open(vfs, name, file, flags, out_flags));
        if code == ffi::SQLITE_OK && flags & (ffi::SQLITE_OPEN_MAIN_DB | ffi::SQLITE_OPEN_WAL) != 0 {
            let default = *(*file).pMethods;
            let shim = sqlite3_io_methods {
                xRead: Some(read),
                xWrite: Some(write),
                xDeviceCharacteristics: Some(characteristics),
                ..default
            };
            let methods = if flags & ffi::SQLITE_OPEN_WAL == 0 { &DATABASE } else { &JOURNAL };
            (*file).pMethods = ptr::from_ref(methods.get_or_init(|| Methods { shim, default })).cast();
        }
        code
    }
}

/// # Safety
/// `open_file` has replaced the methods of `file`.
unsafe fn default_methods(file: *mut sqlite3_file) -> &'static sqlite3_io_methods {
    unsafe { &(*(*file).pMethods.cast::<Methods>()).default }
}

unsafe extern "C" fn read(file: *mut sqlite3_file, buffer: *mut c_void, length: c_int, at: i64) -> c_int {
    // SAFETY: The buffer has `length` bytes, and a read that succeeds has filled it.
    let bytes = unsafe {
        match default_methods(file).xRead.map_or(ffi::SQLITE_MISUSE, |read| read(file, buffer, length, at)) {
            ffi::SQLITE_OK => std::slice::from_raw_parts_mut(buffer.cast::<u8>(), length as usize),
            failure => return failure,
        }
    };
    match bytes.len() {
        PAGE if bytes[USABLE..] != checksum(bytes) => return ffi::SQLITE_CORRUPT,
        // A frame may be torn. If it is not, SQLite reads its page again before it uses it.
        length @ (PAGE | FRAME) => bytes[length - RESERVED..].fill(0),
        _ => {}
    }
    ffi::SQLITE_OK
}

unsafe extern "C" fn write(
    file: *mut sqlite3_file,
    mut buffer: *const c_void,
    length: c_int,
    at: i64,
) -> c_int {
    let mut page: [u8; PAGE];
    // SAFETY: The buffer has `length` bytes.
    unsafe {
        if length as usize == PAGE {
            page = buffer.cast::<[u8; PAGE]>().read();
            let checksum = checksum(&page);
            page[USABLE..].copy_from_slice(&checksum);
            buffer = page.as_ptr().cast();
        }
        default_methods(file).xWrite.map_or(ffi::SQLITE_MISUSE, |write| write(file, buffer, length, at))
    }
}

/// Keeps SQLite from reading parts of pages, which cannot be verified.
unsafe extern "C" fn characteristics(file: *mut sqlite3_file) -> c_int {
    // SAFETY: SQLite passes an open file.
    let default = unsafe { default_methods(file).xDeviceCharacteristics.map_or(0, |ask| ask(file)) };
    default & !ffi::SQLITE_IOCAP_SUBPAGE_READ
}

fn checksum(page: &[u8]) -> [u8; RESERVED] {
    xxh3_64(&page[..USABLE]).to_be_bytes()
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;
    use crate::Error;

    /// Longer than a page, so that SQLite could read parts of it past its cache.
    fn text() -> String {
        format!("{0} needle {0}", "hay".repeat(5_000))
    }

    /// Returns a copy of the files, as a crash would leave them.
    fn crash_after(last: &str) -> tempfile::TempDir {
        let live = tempfile::tempdir().unwrap();
        let copy = tempfile::tempdir().unwrap();
        let db = open(&live.path().join("db"), OpenFlags::default()).unwrap();
        reserve(&db).unwrap();
        db.execute_batch("CREATE TABLE t (text TEXT); PRAGMA journal_mode = WAL").unwrap();
        db.execute("INSERT INTO t VALUES (?)", [text()]).unwrap();
        db.execute_batch(last).unwrap();
        for name in ["db", "db-wal"] {
            fs::copy(live.path().join(name), copy.path().join(name)).unwrap();
        }
        copy
    }

    fn select(db: &Connection) -> Result<String, Error> {
        db.execute_batch("PRAGMA shrink_memory")?;
        Ok(db.query_one("SELECT text FROM t", [], |row| row.get(0))?)
    }

    #[test]
    fn a_flipped_bit_is_damage_in_the_database_and_in_its_journal() {
        for (last, name) in [("PRAGMA wal_checkpoint(TRUNCATE)", "db"), ("", "db-wal")] {
            let directory = crash_after(last);
            let db = open(&directory.path().join("db"), OpenFlags::default()).unwrap();
            assert!(select(&db).unwrap() == text(), "{name}");
            let file = directory.path().join(name);
            let at = fs::read(&file).unwrap().windows(6).position(|word| word == b"needle").unwrap();
            File::options().write(true).open(&file).unwrap().write_all_at(b"o", at as u64).unwrap();
            assert!(select(&db).is_err_and(|error| error.is_damage()), "{name}");
        }
    }

    #[test]
    fn other_programs_can_read_the_database() {
        let directory = crash_after("PRAGMA wal_checkpoint(TRUNCATE)");
        assert!(!are_missing(&directory.path().join("db")));
        assert!(select(&Connection::open(directory.path().join("db")).unwrap()).unwrap() == text());
    }
}
