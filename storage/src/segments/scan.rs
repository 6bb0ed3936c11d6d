//! A scan over all layers. It reads chunk by chunk, so it never keeps obsolete files open.

use crate::engine::{Direction, KeyRange, Raw};
use crate::fault::Fault;

use super::lock;
use super::tree::Tree;

/// Most scans need few records, so chunks begin small and grow.
const FIRST_CHUNK: usize = 4;
const MAX_CHUNK: usize = 256;
const CHUNK_BYTES: usize = 256 << 10;
/// This many tombstones in a row are remembered as a gap.
const GAP_TOMBSTONES: usize = 64;

pub(super) struct ChunkedScan<'a> {
    tree: &'a Tree,
    /// The range that is left after the chunk.
    rest: Option<KeyRange>,
    direction: Direction,
    chunk: std::vec::IntoIter<(Raw, Raw)>,
    limit: usize,
}

impl<'a> ChunkedScan<'a> {
    pub(super) fn new(tree: &'a Tree, range: KeyRange, direction: Direction) -> ChunkedScan<'a> {
        ChunkedScan { tree, rest: Some(range), direction, chunk: Vec::new().into_iter(), limit: FIRST_CHUNK }
    }

    fn read_chunk(&mut self, mut range: KeyRange) -> Result<Vec<(Raw, Raw)>, Fault> {
        let ticket = lock(&self.tree.gaps).skip(&mut range, self.direction);
        if range.is_empty() {
            return Ok(Vec::new());
        }
        let layers = self.tree.layers();
        let mut records = Vec::new();
        let mut bytes = 0;
        let mut tombstones = 0;
        let mut stopped_at = None;
        for record in layers.scan(&range, self.direction) {
            let (key, value) = record?;
            if value.is_empty() {
                tombstones += 1;
            } else {
                bytes += value.len();
                tombstones = 0;
                records.push((key.clone(), value));
            }
            if records.len() == self.limit || bytes >= CHUNK_BYTES || tombstones == GAP_TOMBSTONES {
                stopped_at = Some(key);
                break;
            }
        }
        let Some(stopped_at) = stopped_at else { return Ok(records) };
        let rest = self.after(range.clone(), &stopped_at);
        if tombstones == GAP_TOMBSTONES {
            let from = match records.last() {
                Some((last, _)) => self.after(range, last),
                None => range,
            };
            let gap = match self.direction {
                Direction::Forward => Some((from.start, rest.start.clone())),
                Direction::Reverse => from.end.map(|end| (stopped_at.to_vec(), end)),
            };
            if let Some((start, end)) = gap {
                lock(&self.tree.gaps).add(&ticket, start, end);
            }
        } else {
            self.limit = MAX_CHUNK.min(self.limit * 8);
        }
        self.rest = Some(rest);
        Ok(records)
    }

    /// Returns the part of a range that the scan reaches after `key`.
    fn after(&self, range: KeyRange, key: &[u8]) -> KeyRange {
        match self.direction {
            Direction::Forward => KeyRange { start: [key, &[0]].concat(), ..range },
            Direction::Reverse => KeyRange { end: Some(key.to_vec()), ..range },
        }
    }
}

impl Iterator for ChunkedScan<'_> {
    type Item = Result<(Raw, Raw), Fault>;

    fn next(&mut self) -> Option<Self::Item> {
        loop {
            if let Some(record) = self.chunk.next() {
                return Some(Ok(record));
            }
            let range = self.rest.take()?;
            match self.read_chunk(range) {
                Ok(records) => self.chunk = records.into_iter(),
                Err(fault) => return Some(Err(fault)),
            }
        }
    }
}
