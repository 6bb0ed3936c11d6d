//! The content of a log in memory, and the records that wait for the disk.

use std::{collections::VecDeque, io, sync::Arc, time::Instant};

use openraft::{entry::RaftEntry as _, storage::IOFlushed};
use tokio::sync::oneshot;

use super::{
    format::{Bounds, HEAD_BYTES, Record, put_entry, put_record, seal},
    segment::Segment,
};
use crate::{
    codec::payload_size,
    types::{LogId, Payload, RaftEntry, TypeConfig, Vote},
};

/// The limit of the payloads kept in memory. Older payloads are read from the disk.
const CACHE_BYTES: usize = 64 * 1024 * 1024;

/// The limit of the records that wait for a disk that accepts no writes. The limit of waiting commands is far
/// below it.
const PENDING_BYTES: usize = 1 << 30;

/// A larger buffer is freed after its batch, and not used again.
const SPARE_BYTES: usize = 1024 * 1024;

/// A caller that waits until all records up to now are durable.
pub(super) enum Waiter {
    Append { flushed: IOFlushed<TypeConfig>, entries: u64, bytes: u64, since: Instant },
    Reply(oneshot::Sender<io::Result<()>>),
}

/// An entry of the log. `payload` is `None` if it is only on the disk.
#[derive(Debug)]
struct CachedEntry {
    id: LogId,
    payload: Option<Payload>,
    /// The position of the entry's record. While the record is in `pending`, this counts from the beginning
    /// of `pending`.
    at: u64,
    bytes: usize,
}

/// The location of an entry's record.
#[derive(Debug, Clone)]
pub(super) struct RecordLocation {
    pub id: LogId,
    /// `None` if no segment has this position.
    pub segment: Option<Arc<Segment>>,
    pub at: u64,
    pub bytes: usize,
}

/// The records that one write and one fsync make durable.
pub(super) struct Batch {
    pub bytes: Vec<u8>,
    pub waiters: Vec<Waiter>,
    /// The largest index among its entries.
    pub largest: u64,
    /// The index up to which the log is purged, once this batch is durable.
    pub purged: Option<u64>,
    /// The position behind the batch.
    end: u64,
}

#[derive(Default)]
pub(super) struct State {
    bounds: Bounds,
    /// The index of the next entry. 0 if the log never had an entry: then the first one may have any index.
    next: u64,
    /// The entries without gaps. The index of the first one is in its id.
    entries: VecDeque<CachedEntry>,
    /// Entries from this index on are in `pending`.
    first_pending: u64,
    /// Entries from this index on were read when the log was opened.
    begin: u64,
    /// How many of the first entries have their payload only on the disk. `cached_bytes` is the size of the
    /// other payloads.
    evicted: usize,
    cached_bytes: usize,
    /// Batches up to this position are on the disk.
    written: u64,

    /// Records that wait to be written, behind room for the head of a batch.
    pending: Vec<u8>,
    largest_pending: u64,
    waiters: Vec<Waiter>,
    /// The bounds when the last batch was taken.
    bounds_taken: Bounds,
    spare: Vec<u8>,

    /// Whether the waiting records are to be written now.
    pub due: bool,
    pub closing: bool,
    pub failed: Option<String>,
    pub segments: Vec<Arc<Segment>>,
}

impl State {
    pub(super) fn bounds(&self) -> &Bounds {
        &self.bounds
    }

    fn first(&self) -> u64 {
        self.entries.front().map_or(self.next, |cached| cached.id.index)
    }

    // -- changes

    /// # Errors
    /// The entry does not follow the last one, or too much waits for the disk.
    pub(super) fn append(&mut self, entry: RaftEntry) -> io::Result<()> {
        let id = entry.log_id();
        self.follows(&id)?;
        if self.pending.len() > PENDING_BYTES {
            return Err(io::Error::new(
                io::ErrorKind::TimedOut,
                "writes to the disk have been stalled for too long",
            ));
        }
        let at = self.pending().len();
        put_entry(&mut self.pending, &id, &entry.payload);
        let bytes = self.pending.len() - at;
        self.largest_pending = self.largest_pending.max(id.index);
        self.push(CachedEntry { id, payload: Some(entry.payload), at: at as u64, bytes });
        Ok(())
    }

    pub(super) fn save_vote(&mut self, vote: Vote) {
        self.put(&Record::Vote(vote));
        self.bounds.vote = Some(vote);
    }

    pub(super) fn save_committed(&mut self, id: LogId) {
        self.put(&Record::Committed(id));
        self.bounds.committed = Some(id);
    }

    pub(super) fn truncate(&mut self, from: u64) {
        if from < self.next {
            self.put(&Record::Truncated(from));
            self.forget_from(from);
        }
    }

    pub(super) fn purge(&mut self, upto: LogId) {
        self.put(&Record::Purged(upto));
        self.forget_upto(upto);
    }

    pub(super) fn wait(&mut self, waiter: Waiter) {
        self.waiters.push(waiter);
        self.due = true;
    }

    pub(super) fn take_waiters(&mut self) -> Vec<Waiter> {
        std::mem::take(&mut self.waiters)
    }

    fn put(&mut self, record: &Record) {
        put_record(self.pending(), record);
    }

    fn pending(&mut self) -> &mut Vec<u8> {
        if self.pending.is_empty() {
            self.pending = std::mem::take(&mut self.spare);
            self.pending.resize(HEAD_BYTES, 0);
        }
        &mut self.pending
    }

    fn follows(&self, id: &LogId) -> io::Result<()> {
        if self.next > 0 && id.index != self.next {
            let why = format!("entry {} does not follow entry {}", id.index, self.next.saturating_sub(1));
            return Err(io::Error::new(io::ErrorKind::InvalidInput, why));
        }
        Ok(())
    }

    fn push(&mut self, cached: CachedEntry) {
        self.bounds.last = Some(cached.id);
        self.next = cached.id.index + 1;
        self.cached_bytes += cached.payload.as_ref().map_or(0, payload_size);
        self.entries.push_back(cached);
    }

    fn forget_from(&mut self, from: u64) {
        let keep = from.saturating_sub(self.first()).min(self.entries.len() as u64) as usize;
        for cached in self.entries.drain(keep..) {
            self.cached_bytes -= cached.payload.as_ref().map_or(0, payload_size);
        }
        self.evicted = self.evicted.min(keep);
        self.first_pending = self.first_pending.min(from);
        self.next = self.next.min(from);
        self.bounds.last = self.last();
    }

    fn forget_upto(&mut self, upto: LogId) {
        let drop = (upto.index + 1).saturating_sub(self.first()).min(self.entries.len() as u64) as usize;
        for cached in self.entries.drain(..drop) {
            self.cached_bytes -= cached.payload.as_ref().map_or(0, payload_size);
        }
        self.evicted = self.evicted.saturating_sub(drop);
        self.bounds.purged = self.bounds.purged.max(Some(upto));
        self.next = self.next.max(upto.index + 1);
        self.bounds.last = self.last();
    }

    /// Returns the id of the last entry in memory, or else of the last purged one. While the log is being
    /// opened, entries may be missing that a later record purges.
    fn last(&self) -> Option<LogId> {
        self.entries.back().map(|cached| cached.id).or(self.bounds.purged)
    }

    // -- to the disk

    /// Returns the size of the batch that [`State::take`] would return.
    pub(super) fn batch_bytes(&self) -> u64 {
        self.pending.len() as u64 + 1
    }

    pub(super) fn has_records(&self) -> bool {
        !self.pending.is_empty()
    }

    /// Returns the waiting records as the batch at `position`, which begins at byte `offset` of its segment.
    /// The first batch of a segment starts with the bounds of the log before it.
    pub(super) fn take(&mut self, position: u64, offset: u64, begins: bool) -> Batch {
        let mut bytes = std::mem::take(self.pending());
        let mut records_at = position;
        if begins {
            let records = bytes.split_off(HEAD_BYTES);
            put_record(&mut bytes, &Record::Bounds(self.bounds_taken));
            records_at += (bytes.len() - HEAD_BYTES) as u64;
            bytes.extend_from_slice(&records);
        }
        seal(&mut bytes, position, offset as usize);
        let placed = self.first_pending.saturating_sub(self.first()).min(self.entries.len() as u64) as usize;
        for cached in self.entries.range_mut(placed..) {
            cached.at += records_at;
        }
        self.first_pending = self.next;
        self.bounds_taken = self.bounds;
        self.due = false;
        Batch {
            end: position + bytes.len() as u64,
            bytes,
            waiters: self.take_waiters(),
            largest: std::mem::take(&mut self.largest_pending),
            purged: self.bounds.purged.map(|id| id.index),
        }
    }

    /// Reuses the buffer of a batch that is on the disk, and evicts the oldest payloads.
    pub(super) fn written(&mut self, batch: &mut Batch) {
        self.written = batch.end;
        self.evict();
        if self.spare.is_empty() && batch.bytes.capacity() <= SPARE_BYTES {
            self.spare = std::mem::take(&mut batch.bytes);
            self.spare.clear();
        }
    }

    fn evict(&mut self) {
        while self.cached_bytes > CACHE_BYTES
            && let Some(cached) = self.entries.get_mut(self.evicted)
            && cached.id.index < self.first_pending
            && cached.at < self.written
        {
            self.cached_bytes -= cached.payload.take().as_ref().map_or(0, payload_size);
            self.evicted += 1;
        }
    }

    // -- from the disk

    /// Applies a record that was read at position `at` while the log is opened. `anew` is set for the first
    /// record of the log, and for the first record behind a gap. It discards everything read before.
    ///
    /// # Errors
    /// The record cannot follow the records before it.
    pub(super) fn replay(
        &mut self,
        at: u64,
        bytes: usize,
        record: Record,
        anew: bool,
    ) -> Result<(), &'static str> {
        if anew {
            let Record::Bounds(bounds) = record else { return Err("a segment starts without bounds") };
            let next = bounds.last.map_or(0, |id| id.index + 1);
            *self = State { bounds, begin: next, next, ..State::default() };
            return Ok(());
        }
        match record {
            Record::Entry(id, payload) => {
                self.follows(&id).map_err(|_| "an entry does not follow the one before it")?;
                self.push(CachedEntry { id, payload: Some(payload), at, bytes });
                self.first_pending = self.next;
                self.written = at + bytes as u64;
                self.evict();
            }
            Record::Vote(vote) => self.bounds.vote = Some(vote),
            Record::Committed(id) => self.bounds.committed = Some(id),
            Record::Truncated(from) => self.forget_from(from),
            Record::Purged(upto) => self.forget_upto(upto),
            // Only the index of the last entry is compared. Its term is not known if the entry is missing.
            Record::Bounds(bounds) => {
                let next = bounds.last.map_or(0, |id| id.index + 1);
                if (Bounds { last: None, ..bounds }, next)
                    != (Bounds { last: None, ..self.bounds }, self.next)
                {
                    return Err("the bounds of a segment do not match the segments before it");
                }
            }
        }
        Ok(())
    }

    /// Finishes the opening of the log. Returns whether all entries are there, except for purged ones.
    pub(super) fn opened(&mut self, segments: Vec<Arc<Segment>>) -> bool {
        self.first_pending = self.next;
        self.bounds.last = self.last();
        self.bounds_taken = self.bounds;
        self.segments = segments;
        self.begin.min(self.next) <= self.bounds.purged.map_or(0, |id| id.index + 1)
    }

    // -- reading

    /// Returns the entries of `from..to` that exist. If a payload is not in memory, its location is returned.
    pub(super) fn read(&self, from: u64, to: u64) -> Vec<Result<RaftEntry, RecordLocation>> {
        let first = self.first();
        let count = self.entries.len() as u64;
        let from = from.saturating_sub(first).min(count) as usize;
        let to = to.saturating_sub(first).min(count) as usize;
        self.entries.range(from..to.max(from)).map(|cached| self.entry(cached)).collect()
    }

    fn entry(&self, cached: &CachedEntry) -> Result<RaftEntry, RecordLocation> {
        let CachedEntry { id, payload, at, bytes } = cached;
        if let Some(payload) = payload {
            return Ok(RaftEntry { log_id: *id, payload: payload.clone() });
        }
        let after = self.segments.partition_point(|segment| segment.start <= *at);
        let segment = after.checked_sub(1).and_then(|before| self.segments.get(before)).cloned();
        Err(RecordLocation { id: *id, segment, at: *at, bytes: *bytes })
    }
}
