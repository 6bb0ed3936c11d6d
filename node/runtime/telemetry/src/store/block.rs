//! The format of a block of records. Numbers are little-endian.
//!
//! ```text
//! 1 byte   version: 1
//! 8, 8     the earliest and the latest time of its records, in microseconds since 1970
//! 4, 4, 4  the lengths of the filter, of the compressed records, and of the records
//! …        a Bloom filter of the values of `INDEXED`: 8 bits for each, chosen by its XXH3
//! …        the records, as one LZ4 block
//! 4        CRC-32 of all before
//! ```

use bytes::{Buf, BufMut};
use memchr::{memchr, memmem};
use xxhash_rust::xxh3::xxh3_64;

const VERSION: u8 = 1;
pub const RECORD_BEGINS: &[u8] = b"{\"time_us\":";
/// A search for one value of these fields decompresses only the blocks that may have it. The list is part of the format.
pub const INDEXED: [&str; 4] = ["level", "order", "request_id", "trace_id"];
/// A block ends with the first record that reaches this size.
const RECORDS_BYTES: usize = 128 << 10;
/// Less than one block in a thousand is then decompressed in vain.
const FILTER_BYTES_PER_VALUE: usize = 2;
const BITS_SET: u32 = 8;

/// The earliest and the latest time of some records.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Times {
    pub first_us: u64,
    pub last_us: u64,
}

impl Times {
    pub const NONE: Times = Times { first_us: u64::MAX, last_us: 0 };

    pub fn at(time_us: u64) -> Times {
        Times { first_us: time_us, last_us: time_us }
    }

    pub fn with(self, other: Times) -> Times {
        Times { first_us: self.first_us.min(other.first_us), last_us: self.last_us.max(other.last_us) }
    }
}

/// Splits records into those of one block each.
pub fn split(mut rest: &[u8]) -> impl Iterator<Item = &[u8]> {
    std::iter::from_fn(move || {
        let least = RECORDS_BYTES.min(rest.len()).checked_sub(1)?;
        rest.split_off(..least + memchr(b'\n', &rest[least..])? + 1)
    })
}

/// Returns each record with its time.
pub fn records(mut rest: &[u8]) -> impl Iterator<Item = (u64, &[u8])> {
    std::iter::from_fn(move || {
        let record = rest.split_off(..memchr(b'\n', rest)? + 1)?.trim_ascii_end();
        let digits = record.iter().skip(RECORD_BEGINS.len()).take_while(|byte| byte.is_ascii_digit());
        let time_us =
            digits.fold(0u64, |sum, digit| sum.wrapping_mul(10).wrapping_add(u64::from(digit - b'0')));
        Some((time_us, record))
    })
}

pub fn encode(plain: &[u8]) -> Vec<u8> {
    let times = records(plain).map(|(time_us, _)| Times::at(time_us)).fold(Times::NONE, Times::with);
    let filter = filter(plain);
    let compressed = lz4_flex::block::compress(plain);
    let mut block = vec![VERSION];
    block.put_u64_le(times.first_us);
    block.put_u64_le(times.last_us);
    for length in [filter.len(), compressed.len(), plain.len()] {
        block.put_u32_le(length as u32);
    }
    block.reserve(filter.len() + compressed.len() + 4);
    block.extend(filter);
    block.extend(compressed);
    block.put_u32_le(crc32fast::hash(&block));
    block
}

fn filter(plain: &[u8]) -> Vec<u8> {
    let mut hashes = Vec::new();
    for name in INDEXED {
        // Quotes within a value are escaped, so this is always the name of a member.
        let before = format!("\"{name}\":\"");
        let values = memmem::find_iter(plain, &before).map(|at| &plain[at + before.len()..]);
        hashes.extend(values.filter_map(|value| Some(xxh3_64(&value[..memchr(b'"', value)?]))));
    }
    hashes.dedup();
    let mut filter = vec![0; 8 + hashes.len() * FILTER_BYTES_PER_VALUE];
    for hash in hashes {
        bits(hash, filter.len()).for_each(|bit| filter[bit / 8] |= 1 << (bit % 8));
    }
    filter
}

/// Derives the bits of a value from the two halves of its hash (Kirsch and Mitzenmacher, 2006).
fn bits(hash: u64, filter_bytes: usize) -> impl Iterator<Item = usize> {
    let mixed = move |turn: u32| (hash as u32).wrapping_add(turn.wrapping_mul((hash >> 32) as u32));
    (0..BITS_SET).map(move |turn| ((u64::from(mixed(turn)) * filter_bytes as u64 * 8) >> 32) as usize)
}

pub struct Block<'a> {
    pub times: Times,
    filter: &'a [u8],
    compressed: &'a [u8],
    plain_bytes: usize,
}

/// Returns the blocks of a file, up to the first one that is incomplete, damaged, or of another version.
pub fn blocks(mut rest: &[u8]) -> impl Iterator<Item = Block<'_>> {
    std::iter::from_fn(move || {
        let whole = rest;
        rest.try_get_u8().ok().filter(|version| *version == VERSION)?;
        let times = Times { first_us: rest.try_get_u64_le().ok()?, last_us: rest.try_get_u64_le().ok()? };
        let mut length = || rest.try_get_u32_le().ok().map(|length| length as usize);
        let filter_bytes = length()?;
        let compressed_bytes = length()?;
        let plain_bytes = length()?;
        let filter = rest.split_off(..filter_bytes)?;
        let compressed = rest.split_off(..compressed_bytes)?;
        let checksum = crc32fast::hash(&whole[..whole.len() - rest.len()]);
        (rest.try_get_u32_le().ok()? == checksum).then_some(Block { times, filter, compressed, plain_bytes })
    })
}

impl Block<'_> {
    /// Returns false if no record has this value in one of the fields [`INDEXED`].
    pub fn may_have(&self, value: &str) -> bool {
        let is_set = |bit: usize| self.filter.get(bit / 8).is_none_or(|byte| byte & (1 << (bit % 8)) != 0);
        bits(xxh3_64(value.as_bytes()), self.filter.len()).all(is_set)
    }

    /// Decompresses the records into `plain`.
    pub fn read(&self, plain: &mut Vec<u8>) {
        plain.resize(self.plain_bytes, 0);
        let length = lz4_flex::block::decompress_into(self.compressed, plain).unwrap_or(0);
        plain.truncate(length);
    }
}
