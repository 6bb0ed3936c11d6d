//! Reads committed entries out of the log for an archive, and applies them to a restored state.
//!
//! ```text
//! entries  { log id | length u32 | entry }      (see `codec.rs`)
//! ```

use std::{
    ops::RangeInclusive,
    sync::{Arc, PoisonError, atomic::Ordering},
    time::Duration,
};

use bytes::{BufMut, Bytes};
use openraft::{EntryPayload, async_runtime::WatchReceiver};
use storage::{Store, View};

use crate::{
    applier::{AppliedState, Applier, ApplierParts, SupportedVersions},
    codec::{self, Malformed, Reader},
    error::Fault,
    host::Host,
    launch::Inner,
    log::WalLog,
    machine::Machine,
    observer::NoObserver,
    progress::Progress,
    stamp::{Skew, Stamper},
    types::{Action, Command, RaftEntry},
};

/// The number of entries that are read while the log is locked.
const ENTRIES_PER_READ: u64 = 256;
const PURGE_EVERY: Duration = Duration::from_secs(1);

/// A state's place in the log.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Position {
    pub index: u64,
    /// The time of the last command, in milliseconds since the Unix epoch.
    pub now_ms: u64,
    /// The digest of all replicated tables.
    pub digest: u128,
}

impl Position {
    /// Returns the position of a view in the scope of the node.
    ///
    /// # Errors
    /// When raft's records cannot be read.
    pub fn of(view: &View<'_>) -> Result<Position, Fault> {
        let state = AppliedState::read(view)?;
        let index = state.log_id.map_or(0, |id| id.index);
        Ok(Position { index, now_ms: state.now_ms, digest: view.digests().overall() })
    }
}

/// A committed entry.
#[derive(Debug, Clone, PartialEq)]
pub struct ArchivedEntry(RaftEntry);

impl ArchivedEntry {
    pub fn index(&self) -> u64 {
        self.0.log_id.index
    }

    /// Returns the leader's stamp. Entries of a new leader and changes of the members have none.
    pub fn stamp_ms(&self) -> Option<u64> {
        match &self.0.payload {
            EntryPayload::Normal(command) => Some(command.stamp.now_ms),
            EntryPayload::Blank | EntryPayload::Membership(_) => None,
        }
    }

    /// Returns the command for the machine, if the entry has one.
    pub fn command(&self) -> Option<&[u8]> {
        match &self.0.payload {
            EntryPayload::Normal(Command { action: Action::Apply(command), .. }) => Some(command),
            _ => None,
        }
    }

    pub fn encode_all(entries: &[ArchivedEntry]) -> Vec<u8> {
        let mut out = Vec::new();
        for ArchivedEntry(entry) in entries {
            let payload = codec::encode_payload(&entry.payload);
            codec::put_log_id(&mut out, &entry.log_id);
            out.put_u32(payload.len() as u32);
            out.put_slice(&payload);
        }
        out
    }

    /// # Errors
    /// When the bytes are not those of [`ArchivedEntry::encode_all`].
    pub fn decode_all(bytes: Bytes) -> Result<Vec<ArchivedEntry>, Malformed> {
        let mut reader = Reader::new("archived entry", bytes);
        let mut entries = Vec::new();
        while !reader.is_at_end() {
            let log_id = codec::read_log_id(&mut reader)?;
            let length = reader.u32()?;
            let payload = codec::decode_payload(reader.take(length as usize)?)?;
            entries.push(ArchivedEntry(RaftEntry { log_id, payload }));
        }
        Ok(entries)
    }
}

impl Host {
    /// Returns the entries at these indexes, which must be applied. It stops after the entry that reaches
    /// `max_bytes`. Returns `None` if the log no longer has the first one. The call blocks on the disk.
    ///
    /// # Errors
    /// When the log cannot be read, or is closed.
    pub fn read_log(
        &self,
        indexes: RangeInclusive<u64>,
        max_bytes: usize,
    ) -> Result<Option<Vec<ArchivedEntry>>, Fault> {
        let failed = |source| Fault::Log { doing: "reading entries for the archive", source };
        let wal = self.inner.wal().ok_or_else(|| failed(std::io::Error::other("the log is closed")))?;
        let mut next = *indexes.start();
        let end = indexes.end().saturating_add(1);
        let mut entries = Vec::new();
        let mut bytes = 0;
        while next < end && bytes < max_bytes {
            let mut read = wal.entries(next, end.min(next + ENTRIES_PER_READ));
            let before = next;
            while bytes < max_bytes
                && let Some(entry) = read.next().transpose().map_err(failed)?
                && entry.log_id.index == next
            {
                bytes += codec::payload_size(&entry.payload);
                entries.push(ArchivedEntry(entry));
                next += 1;
            }
            if next == before {
                return Ok(None);
            }
        }
        Ok(Some(entries))
    }

    /// Allows a log with [`crate::Config::hold_log_bytes`] to purge the entries up to `index`.
    pub fn release_log(&self, index: u64) {
        self.inner.released.fetch_max(index, Ordering::Relaxed);
    }
}

impl Inner {
    pub(crate) fn wal(&self) -> Option<WalLog> {
        self.wal.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }
}

/// Purges the log as openraft would, except for entries that are not released. A log that is larger than
/// `max_bytes` loses those too.
pub(crate) async fn purge_released(inner: Arc<Inner>, max_bytes: u64) {
    let mut requested = 0;
    loop {
        tokio::time::sleep(PURGE_EVERY).await;
        let durable = inner.raft.metrics().borrow_watched().snapshot.map_or(0, |id| id.index);
        let mut upto = durable.saturating_sub(inner.config.keep_entries);
        if inner.wal().is_some_and(|wal| wal.size_bytes() <= max_bytes) {
            // The last archived entry stays, because the next archiver compares it with the archive.
            upto = upto.min(inner.released.load(Ordering::Relaxed).saturating_sub(1));
        }
        if upto > requested && inner.raft.trigger().purge_log(upto).await.is_ok() {
            requested = upto;
        }
    }
}

/// Applies archived entries to a state on which no host runs.
pub struct Replay(Applier);

impl Replay {
    /// `versions` and `initial_version` are as in [`crate::Config`].
    ///
    /// # Errors
    /// When the state cannot be read, or has another active version.
    pub fn open(
        store: Arc<Store>,
        machine: impl Machine,
        versions: RangeInclusive<u32>,
        initial_version: u32,
    ) -> Result<Replay, Fault> {
        let parts = ApplierParts {
            store,
            progress: Arc::new(Progress::new(u64::MAX)),
            observer: Arc::new(NoObserver),
            versions: SupportedVersions { range: versions, initial: initial_version },
        };
        let stamper = |last_ms| Stamper::new(Skew::default(), last_ms);
        Ok(Replay(Applier::open(Box::new(machine), parts, stamper)?.0))
    }

    /// Applies entries that follow the state without a gap.
    ///
    /// # Errors
    /// A fault of the store or of the machine.
    pub fn apply(&mut self, entries: Vec<ArchivedEntry>) -> Result<(), Fault> {
        self.0.apply(entries.into_iter().map(|entry| (entry.0, None)).collect())
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use openraft::{EntryPayload, vote::RaftLeaderId};

    use super::{ArchivedEntry, RaftEntry};
    use crate::types::{LeaderId, LogId};

    /// Archives are kept for months: a change here needs a new version.
    #[test]
    fn the_bytes_are_pinned_and_fuzzed() {
        let log_id = LogId::new(LeaderId::new(1, 2), 3);
        let entries = vec![ArchivedEntry(RaftEntry { log_id, payload: EntryPayload::Blank }); 2];
        let one = [&1u64.to_be_bytes()[..], &2u64.to_be_bytes(), &3u64.to_be_bytes(), &[0, 0, 0, 2, 1, 0]];
        let bytes = Bytes::from(ArchivedEntry::encode_all(&entries));
        assert_eq!(bytes, one.concat().repeat(2));
        assert_eq!(ArchivedEntry::decode_all(bytes.clone()), Ok(entries));
        assert!(ArchivedEntry::decode_all(bytes.slice(..bytes.len() - 1)).is_err());
        shopnode_fuzz::fuzz(&[bytes], |bytes| ArchivedEntry::decode_all(bytes.to_vec().into()).is_ok());
    }
}
