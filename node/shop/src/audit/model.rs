//! The records of the trail.

use std::net::IpAddr;

use serde::{Deserialize, Serialize};

use crate::actor::Actor;
use crate::ids::RequestId;
use crate::table;
use crate::tables::Present;
use crate::time::Timestamp;

/// The maximum number of changed records that an entry shows; it counts the others.
pub const MAX_CHANGES: u8 = 10;
/// How long the address that a request came from is kept: 90 days.
pub const ADDRESS_MILLIS: u64 = 90 * 24 * 60 * 60 * 1_000;
/// How long an entry is kept, unless staff set another number of days.
pub const DEFAULT_DAYS: u32 = 730;

table!(
    /// The entries, by the index of their first command in the log.
    Trail: u64 => Entry,
    audit: None, secrets: None, files: None, personal: Exempt("staff's IP addresses, for 90 days");

    /// The records that an entry keeps, by the entry and their number, from 0.
    Changes: (u64, u8) => Change,
    audit: None, secrets: None, files: None, personal: None;

    /// The deletions of products, categories and pages, the changes of redirects, and staff's changes of products that
    /// [`Changes`] has no room for, by the entry and their number among its records.
    FurtherChanges: (u64, u32) => Change,
    audit: None, secrets: None, files: None, personal: None;

    /// The entries by actor and by object.
    TrailBySubject: (u8, String, u64) => Present,
    audit: None, secrets: None, files: None, personal: None;

    /// How long the trail is kept: one record.
    RetentionTable: () => Retention,
    audit: Whole(|()| "audit/retention".into()), secrets: None, files: None, personal: None;
);

/// What one request changed by commands of one name.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Entry {
    /// Log time of the first command.
    pub at: Timestamp,
    /// Log time of the last command.
    pub until: Timestamp,
    pub actor: Actor,
    pub request: RequestId,
    pub trace: Option<[u8; 16]>,
    /// The address that the request came from. It is cut after [`ADDRESS_MILLIS`].
    pub address: Option<IpAddr>,
    /// The name of the commands, like `catalog.update_product`.
    pub command: String,
    /// The number of commands.
    pub commands: u32,
    /// The number of changed records. The first [`MAX_CHANGES`] are in [`Changes`].
    pub records: u32,
    /// The objects of the records in [`Changes`], each once.
    pub objects: Vec<String>,
}

storage::versioned!(Entry, 1);

impl Entry {
    /// Returns the number of records in [`Changes`].
    pub fn kept(&self) -> u8 {
        u8::try_from(self.records).map_or(MAX_CHANGES, |records| records.min(MAX_CHANGES))
    }
}

/// A record that a command changed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Change {
    /// The prefix of the record's table.
    pub table: u8,
    /// The encoded key.
    pub key: Vec<u8>,
    pub before: Kept,
    pub after: Kept,
    /// The personal members that differ, by their names in the API.
    pub private: Vec<String>,
}

storage::versioned!(Change, 1);

/// A record before or after a change. Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Kept {
    /// There was no record.
    Absent,
    /// The record is too large for the trail.
    Omitted,
    /// The stored bytes, without personal data, secrets and hashes.
    Record(Vec<u8>),
}

/// What the trail can be searched for.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Subject {
    Actor(String),
    Object(String),
}

impl Subject {
    /// Returns the front of the subject's keys in [`TrailBySubject`].
    pub fn key(self) -> (u8, String) {
        match self {
            Self::Actor(id) => (0, id),
            Self::Object(name) => (1, name),
        }
    }
}

/// How long the trail is kept, and how far its addresses are cut.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Retention {
    pub days: u32,
    /// The last entry whose address was cut.
    pub cut_up_to: u64,
    /// The trail may lack changes up to this time, because their entries were deleted.
    #[serde(with = "storage::Since::<12>")]
    pub trimmed_until: Option<Timestamp>,
}

storage::versioned!(Retention, 1);

impl Default for Retention {
    fn default() -> Self {
        Self { days: DEFAULT_DAYS, cut_up_to: 0, trimmed_until: None }
    }
}
