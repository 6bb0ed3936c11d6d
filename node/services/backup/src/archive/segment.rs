//! A segment: consecutive entries of the log.
//!
//! ```text
//! segment = has digest u8, digest u128, hashes, length u32 (little-endian), LZ4 block of the entries
//! ```
//!
//! The entries are those of `raft/src/archive.rs`.

use raft::ArchivedEntry;
use storage::BlobHash;

use crate::images::{decode_hashes, encode_hashes};

/// The size at which a segment ends.
pub const MAX_SEGMENT_BYTES: usize = 1 << 20;
pub const MAX_SEGMENT_ENTRIES: u64 = 10_000;
/// The most images that one segment names. The next segment names the rest.
pub(super) const MAX_SEGMENT_IMAGES: usize = 10_000;

#[derive(Debug, Clone, PartialEq)]
pub(super) struct Segment {
    /// The digest of the cluster's state after the last entry. A segment that was cut at its limit has none.
    pub digest: Option<u128>,
    /// The images that were archived since the segment before. A restore reports those that it cannot find.
    pub images: Vec<BlobHash>,
    pub entries: Vec<ArchivedEntry>,
}

impl Segment {
    pub(super) fn encode(&self) -> Vec<u8> {
        let entries = lz4_flex::block::compress_prepend_size(&ArchivedEntry::encode_all(&self.entries));
        let digest = self.digest.unwrap_or(0).to_be_bytes();
        [&[u8::from(self.digest.is_some())][..], &digest, &encode_hashes(&self.images), &entries].concat()
    }

    pub(super) fn decode(bytes: &[u8]) -> Option<Segment> {
        let (has_digest, rest) = bytes.split_first()?;
        let (digest, mut rest) = rest.split_first_chunk()?;
        let images = decode_hashes(|length| rest.split_off(..length).map(<[u8]>::to_vec).ok_or(())).ok()?;
        let entries = lz4_flex::block::decompress_size_prepended(rest).ok()?;
        Some(Segment {
            digest: (*has_digest == 1).then(|| u128::from_be_bytes(*digest)),
            images,
            entries: ArchivedEntry::decode_all(entries.into()).ok()?,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::{BlobHash, Segment};

    /// Archives are kept for months: a change here needs a new version of the piece.
    #[test]
    fn golden_bytes() {
        let segment = Segment { digest: Some(5), images: vec![BlobHash([7; 32])], entries: Vec::new() };
        let bytes = [&[1][..], &5u128.to_be_bytes(), &[0, 0, 0, 1], &[7; 32], &[0, 0, 0, 0, 0]].concat();
        assert_eq!(segment.encode(), bytes);
        assert_eq!(Segment::decode(&bytes), Some(segment));
        assert!((0..bytes.len()).all(|end| Segment::decode(&bytes[..end]).is_none()));
    }
}
