//! Keeps an old export from undoing later changes. Each exported record has a stamp with a hash of its content, from which
//! the import tells whether the shop has changed the record since, whether the file has, or both.

use serde::Serialize;
use sha2::{Digest, Sha256};
use shop::detail;
use shop::inventory::queries;
use storage::{Fault, ReadBytes};

use crate::import::Notes;

/// What an import does with the rows of a record.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Verdict {
    Import,
    /// Only the shop has changed the record.
    Keep,
    /// The shop has deleted the record, or both have changed it.
    Conflict,
}

/// Returns the stamp of the record that `key` names in a file.
pub(crate) fn stamp(read: &dyn ReadBytes, key: &str, content: &impl Serialize) -> Result<String, Fault> {
    Ok(prefix(read, key)?.map(|prefix| prefix + digest(content).as_str()).unwrap_or_default())
}

impl Verdict {
    /// Compares what the file has `said` with the shop's record. A stamp does not count if it is another shop's, or was
    /// copied with another record's row.
    pub(crate) fn of<T: Serialize>(
        read: &dyn ReadBytes,
        key: &str,
        stamp: &str,
        known: Option<&T>,
        said: &T,
    ) -> Result<Self, Fault> {
        if stamp.is_empty() {
            return Ok(Self::Import);
        }
        let Some(exported) = prefix(read, key)?.and_then(|prefix| stamp.strip_prefix(prefix.as_str())) else {
            return Ok(Self::Import);
        };
        let Some(known) = known.map(digest) else { return Ok(Self::Conflict) };
        let said = digest(said);
        Ok(if known == exported || known == said {
            Self::Import
        } else if said == exported {
            Self::Keep
        } else {
            Self::Conflict
        })
    }

    /// Says why a record is not imported.
    pub(crate) fn note(self, notes: &mut Notes, row: u32, column: &str) {
        match self {
            Self::Import => {}
            Self::Keep => {
                let detail = detail!(
                    "this record has changed in the shop since the export, and keeps its newer values"
                );
                notes.warn(row, column, detail);
            }
            Self::Conflict => {
                let detail = detail!(
                    "this record was changed or deleted in the shop since the export: export it again, or clear this column in its rows to import them anyway"
                );
                notes.fail(row, column, detail);
            }
        }
    }
}

/// Names the shop and the record. A shop is founded with a location and never deletes one, so the oldest identifies it.
/// The first letter keeps spreadsheets from taking the stamp for a number.
fn prefix(read: &dyn ReadBytes, key: &str) -> Result<Option<String>, Fault> {
    let oldest = queries::locations(read)?.locations.iter().map(|location| location.id.0).min();
    Ok(oldest.map(|shop| format!("s{}-", hash(&[shop.as_slice(), key.as_bytes()].concat()))))
}

/// The stored form stays the same across releases. What cannot be stored is rejected later.
fn digest<T: Serialize>(content: &T) -> String {
    hash(&storage::encode(content).unwrap_or_default())
}

/// Returns twelve hexadecimal digits.
pub(crate) fn hash(bytes: &[u8]) -> String {
    Sha256::digest(bytes).iter().take(6).map(|byte| format!("{byte:02x}")).collect()
}
