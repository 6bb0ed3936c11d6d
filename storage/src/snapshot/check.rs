//! Verifies a copy while it arrives: the order of its frames and records, and the digest of all records.

use crate::digest::{DigestBuilder, Digests};
use crate::engine::Raw;
use crate::fault::Fault;
use crate::key::is_replicated;
use crate::snapshot::frame::{Decoder, Frame, damaged};

/// Reads a copy to its end without storing it, to verify a backup. It needs the memory of one frame.
pub struct CopyCheck {
    decoder: Decoder,
    builder: DigestBuilder,
    records: u64,
    last_key: Option<Raw>,
    note: Option<Vec<u8>>,
    trailer: Option<(u64, Digests)>,
}

/// The result of verifying a whole copy.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CheckedCopy {
    /// The number of records.
    pub records: u64,
    /// The digests, which match the ones in the trailer.
    pub digests: Digests,
    /// The note in the header.
    pub note: Vec<u8>,
}

impl CopyCheck {
    /// A check that has read nothing yet.
    pub fn new() -> CopyCheck {
        CopyCheck {
            decoder: Decoder::default(),
            builder: DigestBuilder::new(Digests::default()),
            records: 0,
            last_key: None,
            note: None,
            trailer: None,
        }
    }

    /// Takes the next piece of the stream, of any size.
    pub fn push(&mut self, piece: &[u8]) -> Result<(), Fault> {
        self.push_into(piece, |_| Ok(()))
    }

    /// Takes the next piece of the stream, and passes the records of whole frames to `sink`.
    pub(super) fn push_into(
        &mut self,
        piece: &[u8],
        mut sink: impl FnMut(Vec<(Raw, Raw)>) -> Result<(), Fault>,
    ) -> Result<(), Fault> {
        self.decoder.push(piece);
        while let Some(frame) = self.decoder.next()? {
            match (frame, self.note.is_some(), self.trailer.is_some()) {
                (Frame::Header { note }, false, _) => self.note = Some(note),
                (Frame::Records(records), true, false) => {
                    self.count(&records)?;
                    sink(records)?;
                }
                (Frame::Trailer { records, digests }, true, false) => self.trailer = Some((records, digests)),
                _ => return Err(damaged("its frames are not in order")),
            }
        }
        Ok(())
    }

    /// Returns the number of records that have arrived.
    pub fn records(&self) -> u64 {
        self.records
    }

    /// Returns the note in the header, once it has arrived.
    pub fn note(&self) -> Option<&[u8]> {
        self.note.as_deref()
    }

    pub(super) fn last_key(&self) -> Option<&[u8]> {
        self.last_key.as_deref()
    }

    /// Prepares for a new stream that continues after the last record. The sender repeats the header if no
    /// record has arrived, and always sends the trailer again.
    pub(super) fn restart_frame(&mut self) {
        self.decoder = Decoder::default();
        self.trailer = None;
        if self.last_key.is_none() {
            self.note = None;
        }
    }

    /// Verifies that the whole copy has arrived, unchanged.
    pub fn finish(self) -> Result<CheckedCopy, Fault> {
        let Some((records, expected)) = self.trailer else {
            return Err(Fault::Incomplete { records: self.records });
        };
        if !self.decoder.is_empty() {
            return Err(damaged("data follows its trailer"));
        }
        let found = self.builder.finish();
        if records != self.records || found != expected {
            return Err(damaged(format!(
                "received {} records with digest {found}, but {records} with {expected} were sent",
                self.records
            )));
        }
        Ok(CheckedCopy { records, digests: found, note: self.note.unwrap_or_default() })
    }

    fn count(&mut self, records: &[(Raw, Raw)]) -> Result<(), Fault> {
        for (key, value) in records {
            if !key.first().is_some_and(|prefix| is_replicated(*prefix)) {
                return Err(damaged("a record belongs to no replicated table"));
            }
            if self.last_key.as_ref().is_some_and(|last| *last >= *key) {
                return Err(damaged("its records are not in order"));
            }
            self.builder.add(key, value);
            self.records += 1;
            self.last_key = Some(key.clone());
        }
        Ok(())
    }
}

impl Default for CopyCheck {
    fn default() -> Self {
        CopyCheck::new()
    }
}
