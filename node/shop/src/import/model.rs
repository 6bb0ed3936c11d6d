//! The records of imports.

use serde::{Deserialize, Serialize};
use storage::codec::decode_front;
use storage::{Fault, Value};

use crate::actor::Actor;
use crate::ids::JobId;
use crate::job::JobError;
use crate::table;
use crate::tables::Present;
use crate::time::Timestamp;

/// How long a dry run is kept, in log time: one day. After that, its preview says little about the shop.
pub const PREVIEW_KEPT_MILLIS: u64 = 24 * 60 * 60 * 1_000;
/// How long an import can be undone, in log time: 30 days.
pub const IMPORT_KEPT_MILLIS: u64 = 30 * PREVIEW_KEPT_MILLIS;

table!(
    /// Dry runs, imports and their undos, by job.
    Imports: JobId => Import,
    audit: None, secrets: None, files: None, personal: None;

    /// The items of each import, by [`Part`] and number.
    Items: (JobId, u8, u32) => Item,
    audit: None, secrets: None, files: None, personal: OfAddress;

    /// Imports by the time at which they are deleted, in milliseconds.
    ImportsByExpiry: (u64, JobId) => Present,
    audit: None, secrets: None, files: None, personal: None;
);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Import {
    pub actor: Actor,
    /// The name of the file.
    pub name: Option<String>,
    /// How the file is read, as JSON. Only the node reads it.
    pub options: String,
    pub expires_at: Timestamp,
    /// The job that follows this one: the import of a dry run, or the undo of an import.
    pub next: Option<JobId>,
    /// The number of records that the import has written.
    pub written: u32,
    /// The number of those that no undo has passed yet. An undo goes from the last to the first.
    pub left: u32,
}

storage::versioned!(Import, 1);

/// A list of an import's items. Stored by position: append only.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Part {
    File,
    Changes,
    Errors,
    /// The [`Written::before`] of large changes, each as an [`Item::Piece`] under the number of its change.
    Earlier,
}

/// Stored by position: append only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Item {
    /// A piece of the file, or an item of [`Part::Earlier`].
    Piece(Vec<u8>),
    /// A change that a dry run has found, as JSON. Only the node reads it.
    Preview(String),
    Written(Written),
    /// The job itself has only its first errors.
    Error(JobError),
}

storage::versioned!(Item, 1);

impl Item {
    pub fn part(&self) -> Part {
        match self {
            Self::Piece(_) => Part::File,
            Self::Preview(_) | Self::Written(_) => Part::Changes,
            Self::Error(_) => Part::Errors,
        }
    }
}

/// A record that an import has changed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Written {
    /// The prefix of the record's table.
    pub table: u8,
    /// The encoded key.
    pub key: Vec<u8>,
    /// The stored bytes; `None` if there was no record. They are stored as empty if [`Part::Earlier`] has them, and the
    /// [queries](super::queries) put them back.
    pub before: Option<Vec<u8>>,
    pub after: Option<Vec<u8>>,
}

/// The first fields of [`Written`].
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
pub struct WrittenKey {
    pub table: u8,
    pub key: Vec<u8>,
}

/// How an [`Item`] of version 1 begins.
#[derive(Deserialize)]
enum ItemFront {
    Piece,
    Preview,
    Written(WrittenKey),
    Error,
}

impl WrittenKey {
    /// Reads a stored [`Item`] without its records, which take most of the time. Other items have no key.
    pub(super) fn of_item(bytes: &[u8]) -> Result<Option<Self>, Fault> {
        const { assert!(Item::VERSION == 1, "read the front of the new version too") };
        let Some(body) = bytes.strip_prefix(&[Item::VERSION]) else {
            return Err(Fault::corrupt("an import", "an item has an unknown version"));
        };
        Ok(match decode_front::<ItemFront>(body)?.0 {
            ItemFront::Written(key) => Some(key),
            ItemFront::Piece | ItemFront::Preview | ItemFront::Error => None,
        })
    }
}
