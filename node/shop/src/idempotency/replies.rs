//! Finds and stores the responses to requests that clients may repeat.
//!
//! A response to a request with an idempotency key is stored under the epoch of the feed at that time, then
//! under the hash. Hashes have no order; the epoch keeps responses of one time in neighbouring pages.

use storage::{Fault, Read, ReadBytes, Span, Txn};

use crate::apply::{KEY_KEPT_MILLIS, REQUEST_KEPT_MILLIS};
use crate::broker::Events;
use crate::command::{Dedupe, Envelope};
use crate::event::Counters;
use crate::idempotency::{Replies, RepliesByEpoch, StoredOutcome, StoredReply};
use crate::outcome::Outcome;

/// An epoch is 2^18 sequence numbers. It is part of keys: a format.
const EPOCH_BITS: u32 = 18;

/// Returns the epoch of a command, from the counters before it.
fn epoch_of(counters: Counters) -> u64 {
    counters.next_seq >> EPOCH_BITS
}

/// The place where a command's response is stored.
pub struct ReplySlot {
    hash: [u8; 32],
    pub fingerprint: [u8; 32],
    pub kept_millis: u64,
    place: Place,
}

enum Place {
    /// In `Replies`, under the hash alone.
    ByHash,
    ByEpoch {
        current: u64,
        /// Whether [`ReplySlot::find`] found this key in the current epoch.
        is_taken: bool,
    },
}

impl ReplySlot {
    /// Returns the place for a command's response; `None` if it needs none. `counters` are those before the
    /// command.
    pub fn of(envelope: &Envelope, counters: Counters) -> Option<Self> {
        match &envelope.dedupe {
            Dedupe::Idempotent => None,
            Dedupe::Request => {
                let mut hash = [0; 32];
                hash[..16].copy_from_slice(&envelope.request.0);
                // Request ids are in time order already, and are kept for minutes only.
                let place = Place::ByHash;
                Some(Self { hash, fingerprint: [0; 32], kept_millis: REQUEST_KEPT_MILLIS, place })
            }
            Dedupe::Key { scope, fingerprint } => {
                let place = Place::ByEpoch { current: epoch_of(counters), is_taken: false };
                Some(Self { hash: *scope, fingerprint: *fingerprint, kept_millis: KEY_KEPT_MILLIS, place })
            }
        }
    }

    /// Returns the newest stored reply, expired or not. Any older one under the same hash has expired,
    /// because a newer one is stored only then.
    pub fn find(&mut self, tx: &dyn ReadBytes) -> Result<Option<StoredReply>, Fault> {
        let Place::ByEpoch { current, is_taken } = &mut self.place else {
            return tx.get::<Replies>(&self.hash);
        };
        let found = newest(tx, *current, self.hash)?;
        *is_taken = found.as_ref().is_some_and(|(epoch, _)| epoch == current);
        Ok(found.map(|(_, stored)| stored))
    }

    /// Stores a reply. Call [`ReplySlot::find`] first. An expired reply may stay in an older epoch: `find`
    /// returns the newest, and a trim deletes the others.
    pub fn store(&self, tx: &mut Txn<'_>, reply: &StoredReply) -> Result<(), Fault> {
        match self.place {
            Place::ByHash => tx.put::<Replies>(&self.hash, reply),
            Place::ByEpoch { current, is_taken: true } => {
                tx.put::<RepliesByEpoch>(&(current, self.hash), reply)
            }
            // The key is known to be new, so nothing needs to be read.
            Place::ByEpoch { current, is_taken: false } => {
                tx.insert::<RepliesByEpoch>(&(current, self.hash), reply)
            }
        }
    }
}

/// Returns the newest reply under a hash, and its epoch.
fn newest(tx: &dyn ReadBytes, current: u64, hash: [u8; 32]) -> Result<Option<(u64, StoredReply)>, Fault> {
    if !tx.may_contain_suffix::<RepliesByEpoch>(&hash)? {
        return Ok(None);
    }
    let oldest = tx.scan::<RepliesByEpoch>(Span::all()).next().transpose()?;
    let Some(((oldest, _), _)) = oldest else { return Ok(None) };
    for epoch in (oldest..=current).rev() {
        if let Some(stored) = tx.get::<RepliesByEpoch>(&(epoch, hash))? {
            return Ok(Some((epoch, stored)));
        }
    }
    Ok(None)
}

/// Reads a response from the place where it is kept.
pub fn kept(tx: &Txn<'_>, answer: StoredOutcome) -> Result<Outcome, Fault> {
    match answer {
        StoredOutcome::Here(outcome) => Ok(outcome),
        StoredOutcome::InBatch(seq) => {
            let batch = tx.get::<Events>(&seq)?.and_then(|batch| batch.answer);
            let missing = || {
                Fault::corrupt("a stored reply", format!("no response is stored with the events at {seq}"))
            };
            batch.ok_or_else(missing)?.outcome()
        }
    }
}

#[cfg(test)]
mod tests;
