//! The formats of a segment and of the manifest. The structs are in bincode (varint, little-endian), so the
//! order of their fields is the format.
//!
//! ```text
//! manifest = "statesegments", version u8 (1), Manifest, XXH3-64 of all before it, u64 BE
//! segment  = (block+ Index)+ Summary
//! block    = length u32 LE, LZ4 block of the encoding in `blocks::format`; an empty value is a tombstone
//! ```
//!
//! Each piece of a segment is found through an [`Extent`] with its checksum, starting from the manifest. So
//! a file that was exchanged for another is detected like a damaged one.

use bincode::{Decode, Encode};
use xxhash_rust::xxh3::xxh3_64;

use crate::blocks::format::{Entry, Reader, encode as encode_block};
use crate::fault::Fault;

const MANIFEST_HEAD: &[u8] = b"statesegments\x01";
/// With these, a filter has about 1 false positive in 120.
const FILTER_BITS_PER_KEY: usize = 10;
const FILTER_PROBES: u32 = 7;

/// The files of a generation.
#[derive(Debug, Default, PartialEq, Encode, Decode)]
pub(super) struct Manifest {
    /// The number of the sled that takes writes. 0 is the sled with which the generation began.
    pub(super) active: u64,
    pub(super) frozen: Option<u64>,
    /// The runs of each table, oldest first.
    pub(super) runs: Vec<ListedRun>,
}

#[derive(Debug, PartialEq, Encode, Decode)]
pub(super) struct ListedRun {
    pub(super) table: u8,
    pub(super) hides: u64,
    /// The number and the summary of each segment, in key order.
    pub(super) segments: Vec<(u64, Extent)>,
}

/// A piece of a segment.
#[derive(Debug, Clone, Copy, PartialEq, Encode, Decode)]
pub(super) struct Extent {
    pub(super) offset: u64,
    pub(super) length: u32,
    /// XXH3-64 of the stored bytes.
    pub(super) checksum: u64,
}

/// A piece, and the last key in it.
pub(super) type Child = (Vec<u8>, Extent);

/// The part of a segment that stays in memory.
#[derive(Default, Encode, Decode)]
pub(super) struct Summary {
    pub(super) first_key: Vec<u8>,
    /// The number of records, with the tombstones.
    pub(super) records: u64,
    pub(super) tombstones: u64,
    pub(super) indexes: Vec<Child>,
}

/// Some neighbouring blocks, and a Bloom filter of their keys.
#[derive(Encode, Decode)]
pub(super) struct Index {
    pub(super) blocks: Vec<Child>,
    filter: Vec<u8>,
}

impl Index {
    /// `hashes` has the XXH3-64 of each key.
    pub(super) fn new(blocks: Vec<Child>, hashes: &[u64]) -> Index {
        let mut filter = vec![0; (hashes.len() * FILTER_BITS_PER_KEY).div_ceil(8).max(8)];
        for hash in hashes {
            probes(*hash, filter.len()).for_each(|(byte, bit)| filter[byte] |= bit);
        }
        Index { blocks, filter }
    }

    pub(super) fn may_contain(&self, key: &[u8]) -> bool {
        probes(xxh3_64(key), self.filter.len()).all(|(byte, bit)| self.filter[byte] & bit != 0)
    }

    pub(super) fn memory_bytes(&self) -> usize {
        self.filter.len() + self.blocks.iter().map(|(key, _)| key.len() + size_of::<Child>()).sum::<usize>()
    }
}

/// Returns the bits of a key, from the two halves of its hash (Kirsch and Mitzenmacher, 2006).
fn probes(hash: u64, filter_bytes: usize) -> impl Iterator<Item = (usize, u8)> {
    (0..FILTER_PROBES).map(move |probe| {
        let spread = (hash as u32).wrapping_add(probe.wrapping_mul((hash >> 32) as u32));
        let bit = (u64::from(spread) * filter_bytes as u64 * 8) >> 32;
        ((bit / 8) as usize, 1 << (bit % 8))
    })
}

/// The records of a block, with whole keys for a binary search.
#[derive(Default)]
pub(super) struct Block {
    bytes: Vec<u8>,
    /// Where the key begins, where the value begins, and where it ends.
    records: Vec<[u32; 3]>,
}

impl Block {
    pub(super) fn push(&mut self, key: &[u8], value: &[u8]) {
        let start = self.bytes.len();
        self.bytes.extend_from_slice(key);
        self.bytes.extend_from_slice(value);
        self.records.push([start, start + key.len(), self.bytes.len()].map(|offset| offset as u32));
    }

    pub(super) fn len(&self) -> usize {
        self.records.len()
    }

    pub(super) fn record(&self, position: usize) -> (&[u8], &[u8]) {
        let [key, value, end] = self.records[position].map(|offset| offset as usize);
        (&self.bytes[key..value], &self.bytes[value..end])
    }

    /// Returns the position of the first record that is not below `key`.
    pub(super) fn seek(&self, key: &[u8]) -> usize {
        self.records.partition_point(|[start, end, _]| &self.bytes[*start as usize..*end as usize] < key)
    }

    pub(super) fn memory_bytes(&self) -> usize {
        self.bytes.len() + size_of_val(self.records.as_slice())
    }

    pub(super) fn compress(&self) -> Vec<u8> {
        let mut before: &[u8] = &[];
        let entry = |position| {
            let (key, value) = self.record(position);
            Entry::after(std::mem::replace(&mut before, key), key, value)
        };
        lz4_flex::block::compress_prepend_size(&encode_block(&(0..self.len()).map(entry).collect::<Vec<_>>()))
    }

    pub(super) fn decompress(stored: &[u8]) -> Option<Block> {
        let bytes = lz4_flex::block::decompress_size_prepended(stored).ok()?;
        let mut block = Block { bytes: Vec::with_capacity(bytes.len()), records: Vec::new() };
        let mut reader = Reader::new(&bytes).ok()?;
        while let Some(value) = reader.next_value().ok()? {
            block.push(reader.key(), value);
        }
        block.bytes.shrink_to_fit();
        block.records.shrink_to_fit();
        Some(block)
    }
}

impl Manifest {
    pub(super) fn to_bytes(&self) -> Result<Vec<u8>, Fault> {
        let mut bytes = [MANIFEST_HEAD, &encode(self)?].concat();
        bytes.extend(xxh3_64(&bytes).to_be_bytes());
        Ok(bytes)
    }

    pub(super) fn from_bytes(bytes: &[u8]) -> Option<Manifest> {
        let (body, checksum) = bytes.split_last_chunk()?;
        decode(body.strip_prefix(MANIFEST_HEAD).filter(|_| xxh3_64(body) == u64::from_be_bytes(*checksum))?)
    }
}

pub(super) fn encode(value: &impl Encode) -> Result<Vec<u8>, Fault> {
    bincode::encode_to_vec(value, bincode::config::standard())
        .map_err(|error| Fault::Encode { what: "a segment", detail: error.to_string() })
}

/// Decodes bytes whose checksum was verified, so their lengths need no limit.
pub(super) fn decode<T: Decode<()>>(bytes: &[u8]) -> Option<T> {
    bincode::decode_from_slice(bytes, bincode::config::standard()).ok().map(|(value, _)| value)
}
