//! An engine that packs many records into one value of an inner engine. sled's leaves hold at most 16 values,
//! however small, and every value costs a search through its tree of pages. A block is like a leaf of a
//! B-tree (Comer 1979), with shared key prefixes as in the tables of LevelDB.
//!
//! The key of a block in the inner engine is its *separator*. A block holds the records from its separator up
//! to the next separator; the last block holds all records after its separator. A separator stays when the
//! record that it was made from is removed.
//!
//! **Readers beside the writer.** A block that grows too large is split. The writer writes the pieces from
//! right to left, and the shortened left piece last. Records therefore move only to the right, and exist
//! twice for a while. Readers ignore records of a block that are not below the next separator.
//!
//! - A forward scan misses nothing.
//! - A reverse scan may pass the place of a new piece before that piece exists, and then find the left block
//!   already shortened. It therefore checks whether a block appeared in between, and goes back if so.
//! - A reader may see an old value of a key that is being written. `write_behind` above keeps these changes
//!   in memory until all of them are written.
//!
//! **Crashes.** A change is atomic only within its block. After a crash the redo file writes the same changes
//! again, which repairs a partial write. Other records must survive too: a shortened block must never exist
//! without its pieces. It cannot, because the inner engine loses only the latest unflushed writes. A crash
//! may leave both the pieces and the whole block. Their records then exist twice until the block changes or
//! the next one is removed.
//!
//! Blocks that shrink are not merged; only an empty block is removed. A rebuild of the generation writes full
//! blocks.

pub(crate) mod format;
mod scan;

#[cfg(test)]
mod tests;

use std::ops::Range;

use crate::engine::{Batch, Direction, Engine, KeyRange, Raw, Scan};
use crate::fault::Fault;

use format::{Entry, Reader, encode};
use scan::BlockScan;

/// The approximate size limit of a block with more than one record, in bytes. Larger blocks make each change
/// more expensive. Smaller blocks make it more expensive to change neighbouring records.
const MAX_BLOCK_BYTES: usize = 1_536;
/// A block may have this many records despite [`MAX_BLOCK_BYTES`], up to [`FEW_RECORDS_BYTES`]. Otherwise each order would be a
/// value of its own. 16 such blocks stay below the size at which sled moves a page into a file.
const FEW_RECORDS: usize = 6;
const FEW_RECORDS_BYTES: usize = 4_096;
/// The size of the pieces of a split block. It leaves room for later changes.
const SPLIT_BYTES: usize = MAX_BLOCK_BYTES / 4 * 3;
/// The writer skips at most this many unchanged blocks before it searches for the next changed one.
const MAX_SKIPPED_BLOCKS: usize = 4;

/// A change: a value to set, or `None` to remove the record.
type Change<'a> = (&'a Raw, Option<&'a Raw>);

/// An engine that stores records in blocks of another engine. A node uses it only below `write_behind`.
pub struct Blocks<E> {
    inner: E,
}

/// A block that was read from the inner engine.
struct Block {
    separator: Raw,
    bytes: Raw,
}

impl<E: Engine> Blocks<E> {
    /// Stores blocks in this engine.
    pub fn new(inner: E) -> Blocks<E> {
        Blocks { inner }
    }

    /// Returns the block whose range contains a key.
    fn block_of(&self, key: &[u8]) -> Result<Option<Block>, Fault> {
        let upto = KeyRange { start: Vec::new(), end: Some(just_after(key)) };
        let found = self.inner.scan(upto, Direction::Reverse).next().transpose()?;
        Ok(found.map(|(separator, bytes)| Block { separator, bytes }))
    }

    /// Scans the blocks after a key, from left to right.
    fn blocks_after(&self, key: &[u8]) -> Scan<'_> {
        self.inner.scan(KeyRange { start: just_after(key), end: None }, Direction::Forward)
    }

    /// Returns whether a separator lies after `behind` and not after `upto`.
    fn has_block_between(&self, behind: &[u8], upto: &[u8]) -> Result<bool, Fault> {
        let between = KeyRange { start: just_after(behind), end: Some(just_after(upto)) };
        Ok(self.inner.scan(between, Direction::Forward).next().transpose()?.is_some())
    }

    /// Applies changes to a block, or to a new one if `found` is `None`, and splits it if it grows too large.
    /// `next` is the separator of the next block.
    fn rewrite(
        &self,
        found: Option<&Block>,
        next: Option<&[u8]>,
        changes: &[Change<'_>],
    ) -> Result<(), Fault> {
        let mut keys = Vec::new();
        let old = match found {
            Some(block) => records(&block.bytes, next, &mut keys)?,
            None => Vec::new(),
        };
        let old = || old.iter().map(|(key, value)| (&keys[key.clone()], *value));
        let is_appended =
            old().next_back().is_none_or(|(last, _)| changes.first().is_some_and(|(key, _)| last < &***key));
        let entries = merge(old(), changes);
        let Some((first, _)) = changes.first() else { return Ok(()) };
        let separator = found.map_or(*first, |block| &block.separator);
        let pieces = split(&entries, is_appended);
        for (number, piece) in pieces.iter().enumerate().rev() {
            let separator = match piece.first() {
                Some(first) if number > 0 => Raw::from(first.separator()),
                _ => separator.clone(),
            };
            self.inner.write(&separator, Some(&encode(piece).into()))?;
        }
        if pieces.is_empty() && found.is_some() {
            self.remove(separator)?;
        }
        Ok(())
    }

    /// Removes an empty block. The block on its left takes over its range. An interrupted split may have left
    /// outdated records there, which would become visible again, so they are removed first.
    fn remove(&self, separator: &Raw) -> Result<(), Fault> {
        let before = KeyRange { start: Vec::new(), end: Some(separator.to_vec()) };
        let left = self.inner.scan(before, Direction::Reverse).next().transpose()?;
        if let Some((left, bytes)) = left {
            let mut keys = Vec::new();
            let all = records(&bytes, None, &mut keys)?;
            let is_below = |(key, _): &&Record<'_>| keys[key.clone()] < **separator;
            let below: Vec<_> = all.iter().take_while(is_below).collect();
            if below.is_empty() {
                self.remove(&left)?;
            } else if below.len() < all.len() {
                let below = below.iter().map(|(key, value)| (&keys[key.clone()], *value));
                self.inner.write(&left, Some(&encode(&merge(below, &[])).into()))?;
            }
        }
        self.inner.write(separator, None)
    }
}

impl<E: Engine> Engine for Blocks<E> {
    fn get(&self, key: &[u8]) -> Result<Option<Raw>, Fault> {
        loop {
            let found = self.block_of(key)?;
            if let Some(value) = found.as_ref().map_or(Ok(None), |block| value_of(key, &block.bytes))? {
                return Ok(Some(value));
            }
            if !self.has_block_between(found.as_ref().map_or(&[], |block| &block.separator), key)? {
                return Ok(None);
            }
        }
    }

    fn scan<'a>(&'a self, range: KeyRange, direction: Direction) -> Scan<'a> {
        Box::new(BlockScan::new(self, range, direction))
    }

    fn write(&self, key: &Raw, value: Option<&Raw>) -> Result<(), Fault> {
        self.write_sorted(&[(key, value)])
    }

    fn write_sorted(&self, changes: &[Change<'_>]) -> Result<(), Fault> {
        let mut rest = changes;
        while let Some((first, _)) = rest.first() {
            let mut block = self.block_of(first)?;
            let mut behind = self.blocks_after(block.as_ref().map_or(*first, |block| &block.separator));
            let mut passed = 0;
            while !rest.is_empty() && passed < MAX_SKIPPED_BLOCKS {
                let next = behind.next().transpose()?.map(|(separator, bytes)| Block { separator, bytes });
                let end = next.as_ref().map(|next| &*next.separator);
                let here = end.map_or(rest.len(), |end| rest.partition_point(|(key, _)| &***key < end));
                let (here, behind_it) = rest.split_at(here);
                if here.is_empty() {
                    passed += 1;
                } else {
                    self.rewrite(block.as_ref(), end, here)?;
                    passed = 0;
                }
                block = next;
                rest = behind_it;
            }
        }
        Ok(())
    }

    /// Applies a batch. It is atomic for each block, not as a whole.
    fn commit(&self, batch: Batch) -> Result<(), Fault> {
        let mut writes: Vec<_> = batch.into_writes().collect();
        writes.sort_unstable();
        self.write_sorted(&writes.iter().map(|(key, value)| (key, value.as_ref())).collect::<Vec<_>>())
    }

    fn flush(&self) -> Result<(), Fault> {
        self.inner.flush()
    }

    fn size_bytes(&self) -> Result<u64, Fault> {
        self.inner.size_bytes()
    }

    fn is_durable(&self) -> bool {
        self.inner.is_durable()
    }

    fn retire(&self) {
        self.inner.retire();
    }
}

/// Returns the value of a key in a block.
fn value_of(key: &[u8], block: &[u8]) -> Result<Option<Raw>, Fault> {
    let mut reader = Reader::new(block)?;
    while let Some(value) = reader.next_value()? {
        if reader.key() >= key {
            return Ok((reader.key() == key).then(|| value.into()));
        }
    }
    Ok(None)
}

/// The position of a key in a buffer of keys, and the value.
type Record<'b> = (Range<usize>, &'b [u8]);

/// Reads the records of a block that are below the next separator. Their keys go into `keys`.
fn records<'b>(block: &'b [u8], next: Option<&[u8]>, keys: &mut Vec<u8>) -> Result<Vec<Record<'b>>, Fault> {
    let mut reader = Reader::new(block)?;
    let mut found = Vec::new();
    while let Some(value) = reader.next_value()? {
        if next.is_some_and(|next| reader.key() >= next) {
            break;
        }
        let start = keys.len();
        keys.extend_from_slice(reader.key());
        found.push((start..keys.len(), value));
    }
    Ok(found)
}

/// Merges old records with changes, in key order.
fn merge<'a>(old: impl Iterator<Item = (&'a [u8], &'a [u8])>, changes: &'a [Change<'a>]) -> Vec<Entry<'a>> {
    let mut entries: Vec<Entry<'a>> = Vec::with_capacity(old.size_hint().0 + changes.len());
    let mut add = |key: &'a [u8], value: &'a [u8]| {
        let before = entries.last().map_or(&[][..], |entry| entry.key);
        entries.push(Entry::after(before, key, value));
    };
    let mut old = old.peekable();
    for (key, change) in changes {
        while let Some((key, value)) = old.next_if(|(old, _)| *old < &***key) {
            add(key, value);
        }
        old.next_if(|(old, _)| *old == &***key);
        if let Some(value) = change {
            add(key, value);
        }
    }
    old.for_each(|(key, value)| add(key, value));
    entries
}

/// Splits entries into blocks. When records are appended in key order, the blocks left of the last one are
/// full.
fn split<'e, 'a>(entries: &'e [Entry<'a>], is_appended: bool) -> Vec<&'e [Entry<'a>]> {
    let total: usize = entries.iter().map(Entry::bytes).sum();
    let most = match total <= MAX_BLOCK_BYTES || is_appended {
        true => MAX_BLOCK_BYTES,
        false => total.div_ceil(total.div_ceil(SPLIT_BYTES)),
    };
    let mut pieces = Vec::new();
    let mut start = 0;
    let mut bytes = 0;
    for (number, entry) in entries.iter().enumerate() {
        bytes += entry.bytes();
        let are_few = number - start < FEW_RECORDS && bytes <= FEW_RECORDS_BYTES;
        if bytes > most && number > start && !are_few {
            pieces.push(&entries[start..number]);
            start = number;
            bytes = entry.bytes_as_first();
        }
    }
    if start < entries.len() {
        pieces.push(&entries[start..]);
    }
    pieces
}

/// Returns the smallest key after `key`.
fn just_after(key: &[u8]) -> Vec<u8> {
    [key, &[0]].concat()
}
