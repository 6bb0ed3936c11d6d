//! One segment: an immutable file with sorted records of one table.

use std::fs::File;
use std::io::{ErrorKind, Write};
use std::ops::Range;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

use xxhash_rust::xxh3::xxh3_64;

use crate::engine::{Direction, KeyRange, Raw, Scan};
use crate::fault::Fault;

use super::cache::Caches;
use super::files::Files;
use super::format::{Block, Child, Extent, Index, Summary, decode, encode};

/// An index ends at this many blocks or keys. A lookup that misses the cache reads one index, of some 8 KiB.
const INDEX_BLOCKS: usize = 64;
const INDEX_KEYS: usize = 4_096;
/// A file is synced in steps of this size, so that the small writes of the log need not wait long for it.
const STEP_BYTES: usize = 1 << 20;

pub(super) struct Segment {
    pub(super) number: u64,
    pub(super) summary: Summary,
    pub(super) summary_extent: Extent,
    /// See [`Segment::keep_open`].
    kept: OnceLock<Arc<File>>,
    path: PathBuf,
    caches: Arc<Caches>,
}

impl Segment {
    pub(super) fn open(files: &Files, number: u64, summary_extent: Extent) -> Result<Segment, Fault> {
        let path = files.segment(number);
        let caches = files.caches.clone();
        let (summary, kept) = Default::default();
        let mut segment = Segment { number, summary, summary_extent, kept, path, caches };
        segment.summary = segment.read(summary_extent, decode)?;
        Ok(segment)
    }

    /// Call it before the file is removed, so that readers who still have the segment can finish.
    pub(super) fn keep_open(&self) -> Result<(), Fault> {
        let file = self.file()?;
        self.kept.get_or_init(|| file);
        Ok(())
    }

    fn file(&self) -> Result<Arc<File>, Fault> {
        if let Some(file) = self.kept.get().cloned().or_else(|| self.caches.files.get(self.number)) {
            return Ok(file);
        }
        match File::open(&self.path).map(Arc::new) {
            Ok(file) => {
                self.caches.files.insert(self.number, file.clone());
                Ok(file)
            }
            // A merge may have removed it just now.
            Err(error) if error.kind() == ErrorKind::NotFound => {
                self.kept.get().cloned().ok_or_else(|| damaged(&self.path, "is missing"))
            }
            Err(error) => Err(Fault::io("open", &self.path, error)),
        }
    }

    pub(super) fn first_key(&self) -> &[u8] {
        &self.summary.first_key
    }

    pub(super) fn last_key(&self) -> &[u8] {
        self.summary.indexes.last().map_or(&[], |(key, _)| key)
    }

    pub(super) fn size_bytes(&self) -> u64 {
        self.summary_extent.offset + u64::from(self.summary_extent.length)
    }

    /// Returns the only block that can have the key, unless the filter rules it out.
    pub(super) fn block_of(&self, key: &[u8]) -> Result<Option<Extent>, Fault> {
        let child_of = |children: &[Child]| {
            children.get(children.partition_point(|(last, _)| **last < *key)).map(|(_, extent)| *extent)
        };
        let Some(index) = child_of(&self.summary.indexes).filter(|_| key >= self.first_key()) else {
            return Ok(None);
        };
        let index = self.index(index)?;
        Ok(if index.may_contain(key) { child_of(&index.blocks) } else { None })
    }

    /// Returns the value or the tombstone of a key.
    pub(super) fn get(&self, key: &[u8]) -> Result<Option<Raw>, Fault> {
        let Some(block) = self.block_of(key)? else { return Ok(None) };
        let block = self.block(block, true)?;
        let found = (block.seek(key)..block.len()).next().map(|position| block.record(position));
        Ok(found.filter(|(found, _)| *found == key).map(|(_, value)| value.into()))
    }

    /// Scans the values and tombstones of a range.
    pub(super) fn scan<'a>(&'a self, range: &'a KeyRange, direction: Direction) -> Scan<'a> {
        if range.end.as_deref().is_some_and(|end| end <= self.first_key()) {
            return Box::new(std::iter::empty());
        }
        let indexes = &self.summary.indexes;
        let positions = ordered(overlapping(indexes, |(last, _)| last, range), direction);
        Box::new(positions.flat_map(move |position| {
            or_fault(self.index(indexes[position].1).map(|index| self.scan_index(index, range, direction)))
        }))
    }

    fn scan_index<'a>(&'a self, index: Arc<Index>, range: &'a KeyRange, direction: Direction) -> Scan<'a> {
        let positions = ordered(overlapping(&index.blocks, |(last, _)| last, range), direction);
        Box::new(positions.enumerate().flat_map(move |(passed, position)| {
            // A long scan must not evict what lookups and short scans need.
            let block = self.block(index.blocks[position].1, passed == 0);
            or_fault(block.map(|block| scan_block(block, range, direction)))
        }))
    }

    fn index(&self, extent: Extent) -> Result<Arc<Index>, Fault> {
        let place = (self.number, extent.offset);
        if let Some(index) = self.caches.indexes.get(place) {
            return Ok(index);
        }
        let index: Arc<Index> = Arc::new(self.read(extent, decode)?);
        self.caches.indexes.insert(place, index.clone());
        Ok(index)
    }

    fn block(&self, extent: Extent, keep: bool) -> Result<Arc<Block>, Fault> {
        let place = (self.number, extent.offset);
        if let Some(block) = self.caches.blocks.get(place) {
            return Ok(block);
        }
        let block = Arc::new(self.read(extent, Block::decompress)?);
        if keep {
            self.caches.blocks.insert(place, block.clone());
        }
        Ok(block)
    }

    fn read<T>(&self, extent: Extent, decode: fn(&[u8]) -> Option<T>) -> Result<T, Fault> {
        let mut bytes = vec![0; extent.length as usize];
        self.file()?.read_exact_at(&mut bytes, extent.offset).map_err(|error| match error.kind() {
            ErrorKind::UnexpectedEof => damaged(&self.path, "is truncated"),
            _ => Fault::io("read", &self.path, error),
        })?;
        let decoded = if xxh3_64(&bytes) == extent.checksum { decode(&bytes) } else { None };
        decoded.ok_or_else(|| damaged(&self.path, &format!("fails its checksum at byte {}", extent.offset)))
    }
}

impl Drop for Segment {
    fn drop(&mut self) {
        self.caches.files.remove(self.number);
    }
}

fn damaged(path: &Path, how: &str) -> Fault {
    Fault::corrupt("a segment of the state", format!("{} {how}", path.display()))
}

fn scan_block<'a>(block: Arc<Block>, range: &KeyRange, direction: Direction) -> Scan<'a> {
    let positions = block.seek(&range.start)..range.end.as_ref().map_or(block.len(), |end| block.seek(end));
    Box::new(ordered(positions, direction).map(move |position| {
        let (key, value) = block.record(position);
        Ok((key.into(), value.into()))
    }))
}

fn or_fault(scan: Result<Scan<'_>, Fault>) -> Scan<'_> {
    scan.unwrap_or_else(|fault| Box::new(std::iter::once(Err(fault))))
}

/// Returns the positions of the sorted pieces that may have keys of the range.
pub(super) fn overlapping<T>(pieces: &[T], last_key: fn(&T) -> &[u8], range: &KeyRange) -> Range<usize> {
    let below = |key: &[u8]| pieces.partition_point(|piece| last_key(piece) < key);
    below(&range.start)..range.end.as_ref().map_or(pieces.len(), |end| pieces.len().min(below(end) + 1))
}

/// Returns positions in the order of a scan.
pub(super) fn ordered(mut positions: Range<usize>, direction: Direction) -> impl Iterator<Item = usize> {
    std::iter::from_fn(move || match direction {
        Direction::Forward => positions.next(),
        Direction::Reverse => positions.next_back(),
    })
}

/// Writes a segment. Keys must ascend.
pub(super) struct SegmentWriter {
    pub(super) number: u64,
    file: File,
    path: PathBuf,
    block_bytes: usize,
    /// The size of the file with the bytes in `unwritten`.
    pub(super) size_bytes: u64,
    unwritten: Vec<u8>,
    block: Block,
    /// The blocks and the hashes of the keys for the next index.
    blocks: Vec<Child>,
    hashes: Vec<u64>,
    summary: Summary,
}

impl SegmentWriter {
    pub(super) fn create(files: &Files, block_bytes: usize) -> Result<SegmentWriter, Fault> {
        let number = files.next_number();
        let path = files.segment(number);
        let file = File::create_new(&path).map_err(|error| not_written(&path, error))?;
        let (unwritten, block, blocks, hashes, summary) = Default::default();
        Ok(SegmentWriter {
            number,
            file,
            path,
            block_bytes,
            size_bytes: 0,
            unwritten,
            block,
            blocks,
            hashes,
            summary,
        })
    }

    pub(super) fn push(&mut self, key: &[u8], value: &[u8]) -> Result<(), Fault> {
        if self.summary.records == 0 {
            self.summary.first_key = key.to_vec();
        }
        self.summary.records += 1;
        self.summary.tombstones += u64::from(value.is_empty());
        self.hashes.push(xxh3_64(key));
        self.block.push(key, value);
        if self.block.memory_bytes() >= self.block_bytes {
            self.end_block()?;
            if self.blocks.len() >= INDEX_BLOCKS || self.hashes.len() >= INDEX_KEYS {
                self.end_index()?;
            }
        }
        Ok(())
    }

    /// Makes the contents durable, and opens the segment. It must have a record.
    pub(super) fn finish(mut self, files: &Files) -> Result<Segment, Fault> {
        self.end_block()?;
        self.end_index()?;
        let summary = self.append(&encode(&self.summary)?)?;
        self.write()?;
        Segment::open(files, self.number, summary)
    }

    fn end_block(&mut self) -> Result<(), Fault> {
        let block = std::mem::take(&mut self.block);
        let Some(last) = block.len().checked_sub(1) else { return Ok(()) };
        let extent = self.append(&block.compress())?;
        self.blocks.push((block.record(last).0.to_vec(), extent));
        Ok(())
    }

    fn end_index(&mut self) -> Result<(), Fault> {
        let Some((last_key, _)) = self.blocks.last().cloned() else { return Ok(()) };
        let index = Index::new(std::mem::take(&mut self.blocks), &std::mem::take(&mut self.hashes));
        let extent = self.append(&encode(&index)?)?;
        self.summary.indexes.push((last_key, extent));
        Ok(())
    }

    fn append(&mut self, bytes: &[u8]) -> Result<Extent, Fault> {
        if self.unwritten.len() >= STEP_BYTES {
            self.write()?;
        }
        let extent = Extent { offset: self.size_bytes, length: bytes.len() as u32, checksum: xxh3_64(bytes) };
        self.unwritten.extend_from_slice(bytes);
        self.size_bytes += bytes.len() as u64;
        Ok(extent)
    }

    fn write(&mut self) -> Result<(), Fault> {
        let written = self.file.write_all(&self.unwritten).and_then(|()| self.file.sync_data());
        self.unwritten.clear();
        written.map_err(|error| not_written(&self.path, error))
    }
}

/// No manifest lists the file yet, so this is not fatal.
fn not_written(path: &Path, error: std::io::Error) -> Fault {
    Fault::NotRebuilt { detail: format!("{}: {error}", path.display()) }
}
