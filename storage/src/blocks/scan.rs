//! A scan over the records of all blocks in a range.

use crate::engine::{Direction, Engine, KeyRange, Raw, Scan};
use crate::fault::Fault;

use super::format::Reader;
use super::{Block, Blocks, just_after};

/// Returns the records of one block after the other, in scan order.
pub(super) struct BlockScan<'a, E> {
    engine: &'a Blocks<E>,
    /// The range that is left after the current block.
    range: KeyRange,
    direction: Direction,
    blocks: Option<std::iter::Peekable<Scan<'a>>>,
    records: std::vec::IntoIter<(Raw, Raw)>,
    has_ended: bool,
}

impl<'a, E: Engine> BlockScan<'a, E> {
    pub(super) fn new(engine: &'a Blocks<E>, range: KeyRange, direction: Direction) -> BlockScan<'a, E> {
        let has_ended = range.is_empty();
        BlockScan { engine, range, direction, blocks: None, records: Vec::new().into_iter(), has_ended }
    }

    /// Reads the records of the next block, in scan order; `None` at the end.
    fn next_records(&mut self) -> Result<Option<Vec<(Raw, Raw)>>, Fault> {
        match self.direction {
            Direction::Forward => self.next_forward(),
            Direction::Reverse => self.next_reverse(),
        }
    }

    fn next_forward(&mut self) -> Result<Option<Vec<(Raw, Raw)>>, Fault> {
        let blocks = match &mut self.blocks {
            Some(blocks) => blocks,
            None => {
                let blocks = self.engine.inner.scan(self.blocks_of_range()?, Direction::Forward);
                self.blocks.insert(blocks.peekable())
            }
        };
        let Some((_, bytes)) = blocks.next().transpose()? else { return Ok(None) };
        // Records from the next separator on belong to the next block, even while an unfinished split leaves
        // them here.
        let end = match blocks.peek() {
            Some(Ok((next, _))) => Some(next.to_vec()),
            Some(Err(_)) | None => self.range.end.clone(),
        };
        Ok(Some(records_in(&bytes, &self.range.start, end.as_deref())?))
    }

    fn next_reverse(&mut self) -> Result<Option<Vec<(Raw, Raw)>>, Fault> {
        loop {
            if self.range.is_empty() {
                return Ok(None);
            }
            let blocks = match &mut self.blocks {
                Some(blocks) => blocks,
                None => {
                    let blocks = self.engine.inner.scan(self.blocks_of_range()?, Direction::Reverse);
                    self.blocks.insert(blocks.peekable())
                }
            };
            let Some((separator, bytes)) = blocks.next().transpose()? else {
                // The first block of the range may have been split and removed meanwhile.
                let left = self.blocks_of_range()?;
                if self.engine.inner.scan(left, Direction::Forward).next().transpose()?.is_none() {
                    return Ok(None);
                }
                self.blocks = None;
                continue;
            };
            if self.was_passed(&separator)? {
                self.blocks = None;
                continue;
            }
            let mut records = records_in(&bytes, &self.range.start, self.range.end.as_deref())?;
            records.reverse();
            self.range.end = Some(separator.to_vec());
            return Ok(Some(records));
        }
    }

    /// Returns whether a new piece of this block appeared between it and the range that was already scanned.
    fn was_passed(&self, separator: &[u8]) -> Result<bool, Fault> {
        let between = KeyRange { start: just_after(separator), end: self.range.end.clone() };
        Ok(self.engine.inner.scan(between, Direction::Forward).next().transpose()?.is_some())
    }

    /// Returns the range of separators whose blocks may have records of the range. It begins with the block
    /// that contains the first key.
    fn blocks_of_range(&self) -> Result<KeyRange, Fault> {
        let first = self.engine.block_of(&self.range.start)?;
        let start = first.map_or_else(Vec::new, |Block { separator, .. }| separator.to_vec());
        Ok(KeyRange { start, end: self.range.end.clone() })
    }
}

impl<E: Engine> Iterator for BlockScan<'_, E> {
    type Item = Result<(Raw, Raw), Fault>;

    fn next(&mut self) -> Option<Self::Item> {
        loop {
            if let Some(record) = self.records.next() {
                return Some(Ok(record));
            }
            if self.has_ended {
                return None;
            }
            match self.next_records() {
                Ok(Some(records)) => self.records = records.into_iter(),
                Ok(None) => self.has_ended = true,
                Err(fault) => {
                    self.has_ended = true;
                    return Some(Err(fault));
                }
            }
        }
    }
}

/// Returns the records of a block from `start` up to `end`.
fn records_in(block: &[u8], start: &[u8], end: Option<&[u8]>) -> Result<Vec<(Raw, Raw)>, Fault> {
    let mut reader = Reader::new(block)?;
    let mut records = Vec::new();
    while let Some(value) = reader.next_value()? {
        if end.is_some_and(|end| reader.key() >= end) {
            break;
        }
        if reader.key() >= start {
            records.push((reader.key().into(), value.into()));
        }
    }
    Ok(records)
}
