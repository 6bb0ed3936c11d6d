//! The redo file: all changes of one memtable, complete or absent.
//!
//! ```text
//! file   = "stateredo", version u8 (1), changes u64 BE, change*, XXH3-128 of all before it, u128 BE
//! change = key length u32 BE, key, 1, value length u32 BE, value    a value to set
//!        | key length u32 BE, key, 0                                a record to remove
//! ```
//!
//! The file is written under another name, synced and then renamed. An unreadable redo file is therefore
//! damaged, not half written.

use std::fs::{self, File};
use std::io::{self, BufWriter, ErrorKind, IntoInnerError, Write};
use std::path::{Path, PathBuf};

use xxhash_rust::xxh3::{Xxh3, xxh3_128};

use crate::engine::Raw;
use crate::fault::Fault;

use super::memtable::Memtable;
use super::pending::Change;

const HEAD: &[u8] = b"stateredo\x01";
/// A large file is synced in steps of this size, so that the small writes of the log need not wait long for
/// it.
const STEP_BYTES: usize = 1 << 20;

pub(super) struct Redo {
    directory: PathBuf,
    path: PathBuf,
}

impl Redo {
    pub(super) fn in_directory(directory: &Path) -> Redo {
        Redo { directory: directory.to_owned(), path: directory.join("redo") }
    }

    pub(super) fn exists(&self) -> bool {
        self.path.exists()
    }

    pub(super) fn size_bytes(&self) -> u64 {
        fs::metadata(&self.path).map_or(0, |file| file.len())
    }

    /// Writes the changes. They are durable when it returns.
    pub(super) fn write(&self, changes: &Memtable) -> Result<(), Fault> {
        let beside = self.directory.join("redo.new");
        let written = File::create(&beside).and_then(|mut file| {
            encode(changes, SyncedWriter(&mut file))?;
            file.sync_all()
        });
        written.map_err(|error| Fault::io("write", &beside, error))?;
        fs::rename(&beside, &self.path).map_err(|error| Fault::io("rename", &beside, error))?;
        self.sync_directory()
    }

    /// Reads the changes that a crash left, in key order; `None` if there is no file.
    pub(super) fn read(&self) -> Result<Option<Vec<Change>>, Fault> {
        match fs::read(&self.path) {
            Ok(bytes) => match decode(&bytes) {
                Some(changes) => Ok(Some(changes)),
                None => Err(Fault::corrupt(
                    "the redo file of the state",
                    format!("{} fails its checksum or is malformed", self.path.display()),
                )),
            },
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
            Err(error) => Err(Fault::io("read", &self.path, error)),
        }
    }

    pub(super) fn remove(&self) -> Result<(), Fault> {
        fs::remove_file(&self.path).map_err(|error| Fault::io("remove", &self.path, error))?;
        self.sync_directory()
    }

    fn sync_directory(&self) -> Result<(), Fault> {
        let synced = File::open(&self.directory).and_then(|directory| directory.sync_all());
        synced.map_err(|error| Fault::io("sync", &self.directory, error))
    }
}

/// Syncs each write before it accepts the next one.
struct SyncedWriter<'a>(&'a mut File);

impl Write for SyncedWriter<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let written = self.0.write(bytes)?;
        self.0.sync_data()?;
        Ok(written)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Computes the checksum of everything written through it.
struct ChecksumWriter<W> {
    to: W,
    sum: Xxh3,
}

impl<W: Write> Write for ChecksumWriter<W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let written = self.to.write(bytes)?;
        self.sum.update(&bytes[..written]);
        Ok(written)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.to.flush()
    }
}

/// Encodes the changes as a stream. A memtable has megabytes, and allocating a second copy costs more than
/// writing the file.
fn encode(changes: &Memtable, to: impl Write) -> io::Result<()> {
    let mut out = BufWriter::with_capacity(STEP_BYTES, ChecksumWriter { to, sum: Xxh3::new() });
    out.write_all(HEAD)?;
    out.write_all(&(changes.len() as u64).to_be_bytes())?;
    for (key, value) in changes.iter() {
        out.write_all(&(key.len() as u32).to_be_bytes())?;
        out.write_all(key)?;
        match value {
            Some(value) => {
                out.write_all(&[1])?;
                out.write_all(&(value.len() as u32).to_be_bytes())?;
                out.write_all(value)?;
            }
            None => out.write_all(&[0])?,
        }
    }
    let ChecksumWriter { mut to, sum } = out.into_inner().map_err(IntoInnerError::into_error)?;
    to.write_all(&sum.digest128().to_be_bytes())
}

fn decode(bytes: &[u8]) -> Option<Vec<Change>> {
    let (covered, sum) = bytes.split_last_chunk::<16>()?;
    if xxh3_128(covered) != u128::from_be_bytes(*sum) {
        return None;
    }
    let mut rest = covered.strip_prefix(HEAD)?;
    let (count, behind) = rest.split_first_chunk::<8>()?;
    rest = behind;
    let mut changes = Vec::new();
    for _ in 0..u64::from_be_bytes(*count) {
        let key = field(&mut rest)?;
        let (is_put, behind) = rest.split_first()?;
        rest = behind;
        let value = match is_put {
            0 => None,
            1 => Some(field(&mut rest)?),
            _ => return None,
        };
        changes.push((key, value));
    }
    rest.is_empty().then_some(changes)
}

fn field(rest: &mut &[u8]) -> Option<Raw> {
    let (length, behind) = rest.split_first_chunk::<4>()?;
    let (bytes, behind) = behind.split_at_checked(u32::from_be_bytes(*length) as usize)?;
    *rest = behind;
    Some(Raw::from(bytes))
}

#[cfg(test)]
mod tests {
    use super::{Redo, decode};
    use crate::write_behind::memtable::Memtable;

    fn changes() -> Memtable {
        let put = |key: &[u8], value: &[u8]| (key.into(), Some(value.into()));
        [put(b"a", b"one"), (b"b".as_slice().into(), None), put(b"c", b"")].into_iter().collect()
    }

    fn encoded() -> Vec<u8> {
        let mut bytes = Vec::new();
        super::encode(&changes(), &mut bytes).unwrap();
        bytes
    }

    #[test]
    fn golden_bytes() {
        let golden = "73746174657265646f01000000000000000300000001610100000003\
                      6f6e6500000001620000000001630100000000";
        let bytes = encoded();
        let hex: String = bytes.iter().map(|byte| format!("{byte:02x}")).collect();
        assert_eq!(hex[..golden.len()], *golden);
        assert_eq!(hex[golden.len()..], *"680a911570d17e666a614e739f0a2b4b");
        let changes = changes();
        let decoded = decode(&bytes).unwrap();
        assert!(changes.iter().eq(decoded.iter().map(|(key, value)| (key, value))));
    }

    #[test]
    fn any_damage_is_detected() {
        let bytes = encoded();
        for at in 0..bytes.len() {
            let mut damaged = bytes.clone();
            damaged[at] ^= 1;
            assert!(decode(&damaged).is_none(), "byte {at}");
            assert!(decode(&bytes[..at]).is_none(), "cut at {at}");
        }
    }

    #[test]
    fn a_large_redo_file_is_written_in_steps() {
        let directory = tempfile::tempdir().unwrap();
        let redo = Redo::in_directory(directory.path());
        let value = |number: u32| Some(vec![number as u8; 1_000].as_slice().into());
        let large: Memtable =
            (0..3_000u32).map(|number| (number.to_be_bytes().as_slice().into(), value(number))).collect();
        redo.write(&large).unwrap();
        assert!(redo.size_bytes() > 2 * super::STEP_BYTES as u64);
        let read = redo.read().unwrap().unwrap();
        assert!(large.iter().eq(read.iter().map(|(key, value)| (key, value))));
    }

    #[test]
    fn a_half_written_file_is_ignored_and_a_damaged_one_is_a_fault() {
        let directory = tempfile::tempdir().unwrap();
        let redo = Redo::in_directory(directory.path());
        std::fs::write(directory.path().join("redo.new"), b"statere").unwrap();
        assert!(redo.read().unwrap().is_none());
        redo.write(&changes()).unwrap();
        assert_eq!(redo.read().unwrap().unwrap().len(), 3);
        std::fs::write(directory.path().join("redo"), b"statere").unwrap();
        assert_eq!(redo.read().unwrap_err().code(), "storage_corrupt");
        redo.remove().unwrap();
        assert!(!redo.exists());
    }
}
