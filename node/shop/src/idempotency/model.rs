use storage::{Fault, Value, codec};

use crate::outcome::Outcome;
use crate::table;
use crate::time::Timestamp;

table!(
    /// Stored responses to requests without an idempotency key, under the request id.
    Replies: [u8; 32] => StoredReply [sought_tail: 32],
    audit: None, secrets: None, files: None, personal: None;

    /// Stored responses to requests with an idempotency key. The key is the epoch of the feed at that time,
    /// and a hash of principal, method, path and idempotency key.
    RepliesByEpoch: (u64, [u8; 32]) => StoredReply [sought_tail: 32],
    audit: None, secrets: None, files: None, personal: None;
);

/// The stored response to a request that a client may repeat.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StoredReply {
    pub at: Timestamp,
    /// The index at which the command was executed.
    pub index: u64,
    /// How long after `at` the response is kept, in milliseconds of log time.
    pub kept_millis: u64,
    pub fingerprint: [u8; 32],
    pub answer: StoredOutcome,
}

/// The place where a response is kept.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum StoredOutcome {
    Here(Outcome),
    /// In the batch of events under this sequence number.
    InBatch(u64),
}

/// Version 1 ends with the outcome, version 2 with the sequence number.
impl Value for StoredReply {
    const VERSION: u8 = 2;

    fn encode(&self) -> Result<Vec<u8>, Fault> {
        let Self { at, index, kept_millis, fingerprint, answer } = self;
        match answer {
            StoredOutcome::Here(outcome) => {
                codec::encode_versioned(1, &(at, index, kept_millis, fingerprint, outcome))
            }
            StoredOutcome::InBatch(seq) => {
                codec::encode_versioned(2, &(at, index, kept_millis, fingerprint, seq))
            }
        }
    }

    fn decode(bytes: &[u8]) -> Result<Self, Fault> {
        let ((at, index, kept_millis, fingerprint), answer) = match codec::split_version(bytes)? {
            (1, body) => {
                storage::decode(body).map(|(front, outcome)| (front, StoredOutcome::Here(outcome)))?
            }
            (2, body) => storage::decode(body).map(|(front, seq)| (front, StoredOutcome::InBatch(seq)))?,
            (found, _) => return Err(codec::unknown_version::<Self>(found, Self::VERSION)),
        };
        Ok(Self { at, index, kept_millis, fingerprint, answer })
    }
}
