//! A table's rules without its types, so that one list can hold all tables.

use std::collections::BTreeSet;

use storage::{BlobHash, Fault, Read, ReadBytes, Span, TableId, Txn};

use super::rules::{Audit, Files, Personal, Rules, Secrets};
use crate::Timestamp;
use crate::audit::kept::Audited;

type Forget = fn(&mut Txn<'_>, Timestamp) -> Result<(), Fault>;
type AddPieces = fn(&dyn ReadBytes, &mut BTreeSet<BlobHash>) -> Result<(), Fault>;

/// A function is `None` where its rule does not apply.
pub struct TableInfo {
    pub id: TableId,
    pub name: &'static str,
    /// Returns the name of the value's type.
    pub value_type: fn() -> &'static str,
    pub audit: Option<Audited>,
    /// Whether the audit trail stores the content of records.
    pub has_audited_content: bool,
    pub(crate) forget_secrets: Option<Forget>,
    pub(crate) is_of_machines: bool,
    pub has_public_files: bool,
    pub has_private_files: bool,
    /// For private files and for uploads.
    pub add_pieces: Option<AddPieces>,
    #[cfg(test)]
    pub(super) missing_rule: fn(&[u8]) -> Option<&'static str>,
}

impl TableInfo {
    pub(super) const fn of<T: Rules>() -> Self {
        let is_plain = matches!((T::SECRETS, T::PERSONAL), (Secrets::None, [Personal::None]));
        assert!(
            is_plain || !matches!(T::AUDIT, Audit::Whole(_)),
            "the audit trail must not store personal data or secrets: use `Redacted` or `Named`"
        );
        let is_of_machines = matches!(T::SECRETS, Secrets::OfMachines);
        assert!(!is_of_machines || T::NUMBER.is_none(), "`OfMachines` needs a prefix of its own");
        Self {
            id: TableId::of::<T>(),
            name: T::NAME,
            value_type: std::any::type_name::<T::Value>,
            audit: if matches!(T::AUDIT, Audit::None) { None } else { Some(Audited::of::<T>()) },
            has_audited_content: !matches!(T::AUDIT, Audit::None | Audit::Named(_)),
            forget_secrets: match T::SECRETS {
                Secrets::None | Secrets::Keep(_) => None,
                Secrets::Delete | Secrets::Change(_) | Secrets::OfMachines => Some(forget_secrets::<T>),
            },
            is_of_machines,
            has_public_files: matches!(T::FILES, Files::Public(_)),
            has_private_files: matches!(T::FILES, Files::Private(_)),
            add_pieces: match T::FILES {
                Files::None | Files::Public(_) => None,
                Files::Private(_) | Files::Uploading(_) => Some(add_pieces::<T>),
            },
            #[cfg(test)]
            missing_rule: super::tests::missing_rule::<T>,
        }
    }
}

fn forget_secrets<T: Rules>(tx: &mut Txn<'_>, now: Timestamp) -> Result<(), Fault> {
    for (key, mut record) in tx.scan::<T>(Span::all()).collect::<Result<Vec<_>, _>>()? {
        if let Secrets::Change(change) = T::SECRETS {
            change(&mut record, now);
            tx.put::<T>(&key, &record)?;
        } else {
            tx.delete::<T>(&key)?;
        }
    }
    Ok(())
}

fn add_pieces<T: Rules>(read: &dyn ReadBytes, all: &mut BTreeSet<BlobHash>) -> Result<(), Fault> {
    if let Files::Private(pieces) | Files::Uploading(pieces) = T::FILES {
        for record in read.scan::<T>(Span::all()) {
            all.extend(pieces(record?.1).into_iter().map(BlobHash));
        }
    }
    Ok(())
}
