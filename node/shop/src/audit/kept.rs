//! What the trail stores of a record, by the [`Audit`] rule of its table.
//!
//! A redacted record is encoded again: if it gets a new version, it must keep the old one below the active version of the
//! new one, as in its table.

use storage::{Fault, Raw, Value, key_of};

use super::fields::{self, Fields};
use crate::audit::{Change, Kept};
use crate::tables;
use crate::tables::rules::{Audit, Rules};

/// The longest record that is kept, in bytes.
const MAX_RECORD_BYTES: usize = 48 * 1024;

/// An audited table without its types.
pub struct Audited {
    object: fn(&[u8]) -> Result<String, Fault>,
    pub(super) change: fn(&storage::Change<'_>) -> Result<Change, Fault>,
}

impl Audited {
    pub(crate) const fn of<T: Rules>() -> Self {
        Self { object: object_of::<T>, change: change::<T> }
    }
}

/// Returns the name of the object that a record describes: its id, or its path below `/admin/v1`.
pub fn object(prefix: u8, key: &[u8]) -> Result<String, Fault> {
    let audited = tables::of(prefix, key).and_then(|table| table.audit.as_ref());
    audited.map_or_else(|| Ok(tables::called(prefix)), |audited| (audited.object)(key))
}

/// Returns the name of a node.
pub fn node(id: u64) -> String {
    format!("cluster/nodes/{id}")
}

fn object_of<T: Rules>(key: &[u8]) -> Result<String, Fault> {
    match T::AUDIT {
        Audit::None => Ok(T::NAME.to_owned()),
        Audit::Named(name) | Audit::Whole(name) | Audit::Redacted(name, _) | Audit::Compared(name, ..) => {
            key_of::<T>(key).map(name)
        }
    }
}

fn change<T: Rules>(found: &storage::Change<'_>) -> Result<Change, Fault> {
    let personal = |bytes: Option<&Raw>| match (T::AUDIT, bytes) {
        (Audit::Compared(_, fields, _), Some(bytes)) => fields(T::Value::decode(bytes)?),
        _ => Ok(Fields::new()),
    };
    Ok(Change {
        table: found.prefix,
        key: found.key.to_vec(),
        before: keep::<T>(found.before)?,
        after: keep::<T>(found.after)?,
        private: fields::differing(&personal(found.before)?, &personal(found.after)?),
    })
}

fn keep<T: Rules>(bytes: Option<&Raw>) -> Result<Kept, Fault> {
    let Some(bytes) = bytes else { return Ok(Kept::Absent) };
    Ok(match T::AUDIT {
        _ if bytes.len() > MAX_RECORD_BYTES => Kept::Omitted,
        Audit::None | Audit::Named(_) => Kept::Omitted,
        Audit::Whole(_) => Kept::Record(bytes.to_vec()),
        Audit::Redacted(_, redact) | Audit::Compared(_, _, redact) => {
            let mut record = T::Value::decode(bytes)?;
            redact(&mut record);
            Kept::Record(record.encode()?)
        }
    })
}
