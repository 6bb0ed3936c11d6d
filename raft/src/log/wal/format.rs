//! The bytes of a segment. They are version 2 of `FORMAT`, and the tests below pin them. New kinds of records
//! may be added. All integers are big-endian.
//!
//! ```text
//! segment  batch* | zeros to the end of the file
//! batch    "SNWL" | position u64 | bytes of its records u32 | its empty sectors u32 | crc32 of these 20 u32 | record* | 255 u8
//! record   bytes of kind and body u32 | crc32 of kind and body u32 | kind u8 | body
//!
//! kind 1   entry      log id | payload          (codec.rs)
//! kind 2   vote       vote
//! kind 3   committed  log id
//! kind 4   truncated  index u64: this one and all behind it are gone
//! kind 5   purged     log id: it and all before it are gone
//! kind 6   bounds     1 | vote or none | committed or none | purged or none | last or none
//! ```
//!
//! A *position* counts the bytes of all batches since the log began. The name of a segment is the position of
//! its first byte. Each segment begins with the bounds of the log before it, so that earlier segments can be
//! removed.
//!
//! One write and one fsync make a batch durable, and the next batch is written after that. A program that
//! opens the log makes durable what it has read before it writes more. So only the last batch can be torn.
//!
//! A sector is 512 bytes of the file, or the part of them that belongs to the batch. An *empty* sector has
//! only zeros. A batch with more empty sectors than its head says is torn.

use bytes::{Buf, BufMut, Bytes};
use openraft::storage::LogState;

use crate::{
    codec::{self, Malformed, Reader},
    types::{LogId, Payload, TypeConfig, Vote},
};

/// The first bytes of a batch, and so of every segment.
pub(crate) const MAGIC: [u8; 4] = *b"SNWL";
/// The size of a batch's head, which precedes the records.
pub(super) const HEAD_BYTES: usize = 24;
/// The last byte of a batch.
pub(super) const TAIL: u8 = 0xff;
/// The size of a record's frame, which precedes the kind.
const FRAME_BYTES: usize = 8;
/// The unit that a disk writes completely or not at all.
const SECTOR_BYTES: usize = 512;
const BOUNDS_VERSION: u8 = 1;
/// The highest valid index. No log gets this far, so a higher index is damage.
const LAST_INDEX: u64 = u64::MAX / 4;

const ENTRY: u8 = 1;
const VOTE: u8 = 2;
const COMMITTED: u8 = 3;
const TRUNCATED: u8 = 4;
const PURGED: u8 = 5;
const BOUNDS: u8 = 6;

/// The state of a log besides its entries.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Bounds {
    pub vote: Option<Vote>,
    pub committed: Option<LogId>,
    pub purged: Option<LogId>,
    /// The id of the last entry, or of the last purged one if no entry is left.
    pub last: Option<LogId>,
}

impl Bounds {
    pub(super) fn state(&self) -> LogState<TypeConfig> {
        LogState { last_purged_log_id: self.purged, last_log_id: self.last }
    }
}

/// One change of a log, as it is stored.
#[derive(Debug, Clone)]
pub(super) enum Record {
    Entry(LogId, Payload),
    Vote(Vote),
    Committed(LogId),
    Truncated(u64),
    Purged(LogId),
    Bounds(Bounds),
}

/// Appends the record of an entry to a batch.
pub(super) fn put_entry(out: &mut Vec<u8>, id: &LogId, payload: &Payload) {
    let at = out.len();
    out.put_bytes(0, FRAME_BYTES);
    out.put_u8(ENTRY);
    codec::put_log_id(out, id);
    codec::put_payload(out, payload);
    frame(&mut out[at..]);
}

/// Appends `record` to a batch.
pub(super) fn put_record(out: &mut Vec<u8>, record: &Record) {
    let at = out.len();
    if !matches!(record, Record::Entry(..)) {
        out.put_bytes(0, FRAME_BYTES);
    }
    match record {
        Record::Entry(id, payload) => return put_entry(out, id, payload),
        Record::Vote(vote) => {
            out.put_u8(VOTE);
            codec::put_vote(out, vote);
        }
        Record::Committed(id) => {
            out.put_u8(COMMITTED);
            codec::put_log_id(out, id);
        }
        Record::Truncated(from) => {
            out.put_u8(TRUNCATED);
            out.put_u64(*from);
        }
        Record::Purged(id) => {
            out.put_u8(PURGED);
            codec::put_log_id(out, id);
        }
        Record::Bounds(bounds) => {
            out.put_u8(BOUNDS);
            out.put_u8(BOUNDS_VERSION);
            out.put_u8(bounds.vote.is_some().into());
            if let Some(vote) = &bounds.vote {
                codec::put_vote(out, vote);
            }
            for id in [&bounds.committed, &bounds.purged, &bounds.last] {
                codec::put_optional_log_id(out, id.as_ref());
            }
        }
    }
    frame(&mut out[at..]);
}

/// Fills in the frame of a record.
fn frame(record: &mut [u8]) {
    let (frame, rest) = record.split_at_mut(FRAME_BYTES);
    frame[..4].copy_from_slice(&(rest.len() as u32).to_be_bytes());
    frame[4..].copy_from_slice(&crc32fast::hash(rest).to_be_bytes());
}

/// Completes a batch, whose records follow room for the head. The batch gets `position`, and begins at byte
/// `offset` of its segment.
pub(super) fn seal(batch: &mut Vec<u8>, position: u64, offset: usize) {
    batch.push(TAIL);
    let records = batch.len() - HEAD_BYTES - 1;
    batch[..4].copy_from_slice(&MAGIC);
    // The numbers of the head are still missing, but do not change this count. Each sector of the head also
    // has bytes of the magic or of the first record.
    let empty = empty_sectors(batch, offset, batch.len());
    let mut head = &mut batch[4..];
    head.put_u64(position);
    head.put_u32(records as u32);
    head.put_u32(empty as u32);
    let crc = crc32fast::hash(&batch[..HEAD_BYTES - 4]);
    batch[HEAD_BYTES - 4..HEAD_BYTES].copy_from_slice(&crc.to_be_bytes());
}

/// Reads the head at the beginning of `bytes`, if it is of the batch at `position`. Returns the size of the
/// records and the number of empty sectors.
fn read_head(bytes: &[u8], position: u64) -> Option<(usize, usize)> {
    let head = bytes.get(..HEAD_BYTES)?;
    let mut fields = &head[4..];
    let at = fields.get_u64();
    let records = fields.get_u32();
    let empty = fields.get_u32();
    let is_whole = head[..4] == MAGIC && fields.get_u32() == crc32fast::hash(&head[..HEAD_BYTES - 4]);
    (is_whole && at == position).then_some((records as usize, empty as usize))
}

/// Returns the size of the record at the beginning of `bytes`, if the record is complete.
fn record_bytes(bytes: &[u8]) -> Option<usize> {
    let (mut frame, rest) = bytes.split_at_checked(FRAME_BYTES)?;
    let length = frame.get_u32() as usize;
    let crc = frame.get_u32();
    let body = rest.get(..length).filter(|body| !body.is_empty())?;
    (crc32fast::hash(body) == crc).then_some(FRAME_BYTES + length)
}

/// Reads the record at the beginning of `bytes`. Also returns its size.
pub(super) fn read_record(bytes: &Bytes) -> Result<(Record, usize), Malformed> {
    let bad = |why| Malformed::Bytes { what: "record of the log", why };
    let length = record_bytes(bytes).ok_or_else(|| bad("it is incomplete"))?;
    let record = read_body(bytes.slice(FRAME_BYTES..length))?;
    let indices = match &record {
        Record::Entry(id, _) | Record::Committed(id) | Record::Purged(id) => [Some(id.index), None, None],
        Record::Truncated(from) => [Some(*from), None, None],
        Record::Bounds(bounds) => {
            [bounds.committed, bounds.purged, bounds.last].map(|id| id.map(|id| id.index))
        }
        Record::Vote(_) => [None; 3],
    };
    match indices.into_iter().flatten().all(|index| index <= LAST_INDEX) {
        true => Ok((record, length)),
        false => Err(bad("an index is out of range")),
    }
}

fn read_body(body: Bytes) -> Result<Record, Malformed> {
    let bad = |why| Malformed::Bytes { what: "record of the log", why };
    let mut reader = Reader::new("record of the log", body);
    let record = match reader.u8()? {
        ENTRY => {
            let id = codec::read_log_id(&mut reader)?;
            return Ok(Record::Entry(id, codec::decode_payload(reader.take_rest())?));
        }
        VOTE => Record::Vote(codec::read_vote(&mut reader)?),
        COMMITTED => Record::Committed(codec::read_log_id(&mut reader)?),
        TRUNCATED => Record::Truncated(reader.u64()?),
        PURGED => Record::Purged(codec::read_log_id(&mut reader)?),
        BOUNDS => Record::Bounds(read_bounds(&mut reader)?),
        _ => return Err(bad("a record kind that this binary does not support")),
    };
    reader.end()?;
    Ok(record)
}

fn read_bounds(reader: &mut Reader) -> Result<Bounds, Malformed> {
    match reader.u8()? {
        BOUNDS_VERSION => {}
        found => return Err(Malformed::Newer { what: "bounds of the log", found, known: BOUNDS_VERSION }),
    }
    Ok(Bounds {
        vote: if reader.flag()? { Some(codec::read_vote(reader)?) } else { None },
        committed: codec::read_optional_log_id(reader)?,
        purged: codec::read_optional_log_id(reader)?,
        last: codec::read_optional_log_id(reader)?,
    })
}

/// What follows the last complete batch of a segment.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum End {
    /// Only zeros.
    Clean,
    /// A batch that was being written when the power failed. It was never acknowledged.
    Torn,
    /// Data that was durable and is not readable.
    Damaged(&'static str),
}

/// Reads the batches of the segment that begins at `start`, and gives each record to `take`, with its offset
/// in `bytes` and its size. Returns the offset behind the last complete batch, and what follows it. Only
/// complete batches count. Zeros at the end of `bytes` may be left out.
pub(super) fn read_segment(
    bytes: &Bytes,
    start: u64,
    mut take: impl FnMut(usize, usize, Record) -> Result<(), &'static str>,
) -> (usize, End) {
    let mut at = 0;
    loop {
        let records = match read_batch(&bytes.slice(at..), start + at as u64) {
            Batch::Whole(records) => records,
            Batch::Broken => return (at, classify_end(bytes, start, at)),
            Batch::Unknown => {
                return (at, End::Damaged("a record is intact, but this binary cannot read it"));
            }
        };
        let mut record_at = at + HEAD_BYTES;
        for (record, length) in records {
            if let Err(why) = take(record_at, length, record) {
                return (at, End::Damaged(why));
            }
            record_at += length;
        }
        at = record_at + 1;
    }
}

enum Batch {
    /// The records of a complete batch, each with its size.
    Whole(Vec<(Record, usize)>),
    /// There is no batch, or a part of it is missing or damaged.
    Broken,
    /// The batch is complete, but a newer program wrote it.
    Unknown,
}

/// Reads the batch at the beginning of `bytes`.
fn read_batch(bytes: &Bytes, position: u64) -> Batch {
    let Some((length, _)) = read_head(bytes, position) else { return Batch::Broken };
    let Some(whole) = bytes.get(HEAD_BYTES..=HEAD_BYTES + length) else { return Batch::Broken };
    if whole[length] != TAIL {
        return Batch::Broken;
    }
    let mut rest = bytes.slice_ref(&whole[..length]);
    let mut records = Vec::new();
    let mut is_known = true;
    while !rest.is_empty() {
        let Some(length) = record_bytes(&rest) else { return Batch::Broken };
        match read_record(&rest) {
            Ok(record) => records.push(record),
            Err(_) => is_known = false,
        }
        rest = rest.slice(length..);
    }
    if is_known { Batch::Whole(records) } else { Batch::Unknown }
}

/// Returns why there is no complete batch at `at`.
///
/// A batch is written only when the one before it is durable. So a batch that another one follows was
/// durable, and is now damaged. The last batch is torn if one of its sectors was never written and is
/// therefore empty. Flipped bits do not empty a sector.
fn classify_end(bytes: &[u8], start: u64, at: usize) -> End {
    let rest = &bytes[at..];
    if is_zero(rest) {
        return End::Clean;
    }
    let follows = rest
        .windows(MAGIC.len())
        .enumerate()
        .skip(1)
        .any(|(n, window)| window == MAGIC && read_head(&rest[n..], start + (at + n) as u64).is_some());
    if follows {
        return End::Damaged("a batch is damaged, and others follow it");
    }
    let (length, empty) = match read_head(rest, start + at as u64) {
        Some((records, empty)) => (HEAD_BYTES + records + 1, empty),
        // The size of the batch is not known. The sectors of its head are not empty if they were written.
        None => ((at + HEAD_BYTES).next_multiple_of(SECTOR_BYTES) - at, 0),
    };
    match empty_sectors(rest, at, length) > empty {
        true => End::Torn,
        false => End::Damaged("the last batch is damaged, and not by a torn write"),
    }
}

/// Counts the empty sectors in the first `length` of `bytes`, which begin at byte `offset` of their segment.
/// Missing bytes count as zeros.
fn empty_sectors(bytes: &[u8], offset: usize, length: usize) -> usize {
    let there = &bytes[..length.min(bytes.len())];
    let (first, others) = there.split_at((SECTOR_BYTES - offset % SECTOR_BYTES).min(there.len()));
    let written = [first].into_iter().chain(others.chunks(SECTOR_BYTES)).filter(|sector| !is_zero(sector));
    (offset + length).div_ceil(SECTOR_BYTES) - offset / SECTOR_BYTES - written.count()
}

fn is_zero(bytes: &[u8]) -> bool {
    bytes.iter().all(|byte| *byte == 0)
}

#[cfg(test)]
mod tests {
    use openraft::{EntryPayload, vote::RaftLeaderId};

    use super::*;
    use crate::types::LeaderId;

    fn id(term: u64, index: u64) -> LogId {
        LogId::new(LeaderId::new(term, 2), index)
    }

    fn records() -> Vec<Record> {
        vec![
            Record::Bounds(Bounds { vote: Some(Vote::new(1, 2)), last: Some(id(1, 3)), ..Bounds::default() }),
            Record::Entry(id(1, 4), EntryPayload::Blank),
            Record::Vote(Vote::new_committed(4, 5)),
            Record::Committed(id(1, 4)),
            Record::Truncated(9),
            Record::Purged(id(1, 3)),
        ]
    }

    fn hex(bytes: &[u8]) -> String {
        bytes.iter().map(|byte| format!("{byte:02x}")).collect()
    }

    #[test]
    fn the_bytes_are_pinned() {
        let record = |record: &Record| {
            let mut out = Vec::new();
            put_record(&mut out, record);
            assert_eq!(format!("{:?}", read_record(&out.clone().into()).unwrap().0), format!("{record:?}"));
            hex(&out)
        };
        let mut batch = vec![0; HEAD_BYTES];
        put_record(&mut batch, &Record::Truncated(9));
        seal(&mut batch, 513, 500);
        let lines: Vec<_> = [hex(&batch)].into_iter().chain(records().iter().map(record)).collect();
        assert_eq!(lines.join("\n"), include_str!("golden.txt").trim_end());
    }

    #[test]
    fn fuzz_segments() {
        let mut segment = Vec::new();
        for record in records() {
            let mut batch = vec![0; HEAD_BYTES];
            put_record(&mut batch, &record);
            seal(&mut batch, segment.len() as u64, segment.len());
            segment.extend(batch);
        }
        let written: Vec<String> = records().iter().map(|record| format!("{record:?}")).collect();
        shopnode_fuzz::fuzz(&[&segment], |bytes| {
            let mut read = Vec::new();
            let (_, end) = read_segment(&Bytes::copy_from_slice(bytes), 0, |_, _, record| {
                read.push(format!("{record:?}"));
                Ok(())
            });
            assert!(written.starts_with(&read), "damage has changed a record: {read:?}");
            end == End::Clean
        });
    }

    #[test]
    fn fuzz_records_that_pass_their_checksum() {
        let body = |record| {
            let mut out = Vec::new();
            put_record(&mut out, record);
            out.split_off(FRAME_BYTES)
        };
        let records = records();
        let samples: Vec<_> = records.iter().map(body).collect();
        shopnode_fuzz::fuzz(&samples, |bytes| read_body(Bytes::copy_from_slice(bytes)).is_ok());
    }
}
