//! The quarantine of a node: a node whose state is wrong serves no requests.

use std::sync::{Arc, OnceLock};

/// The prefix of a quarantine reason. Other nodes recognise a node in quarantine by it.
pub const REASON_PREFIX: &str = "fenced: ";

/// The reason for the quarantine. `tables` are the prefixes of the differing tables.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Reason {
    /// A majority of the voters has another digest.
    Outvoted { index: u64, tables: Vec<u8> },
    /// The node's records do not match its own digests.
    Damaged { tables: Vec<u8> },
}

impl Reason {
    pub fn tables(&self) -> &[u8] {
        match self {
            Reason::Outvoted { tables, .. } | Reason::Damaged { tables } => tables,
        }
    }
}

/// Returns the names of tables for people.
pub fn named(tables: &[u8]) -> String {
    let names: Vec<String> = tables.iter().map(|prefix| shop::tables::called(*prefix)).collect();
    names.join(", ")
}

impl std::fmt::Display for Reason {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let tables = named(self.tables());
        match self {
            Reason::Outvoted { index, .. } => {
                write!(
                    f,
                    "{REASON_PREFIX}this node's state differs from the majority's at index {index} (tables \
                     {tables})"
                )
            }
            Reason::Damaged { .. } => {
                write!(f, "{REASON_PREFIX}this node's records do not match its digests (tables {tables})")
            }
        }
    }
}

/// The quarantine of this node. It lasts until the node restarts. Clones share it.
#[derive(Debug, Clone, Default)]
pub struct Quarantine(Arc<OnceLock<Reason>>);

impl Quarantine {
    /// Puts this node into quarantine. An earlier reason stays.
    pub fn enter(&self, reason: Reason) -> &Reason {
        self.0.get_or_init(|| reason)
    }

    /// Returns the reason if this node is in quarantine.
    pub fn reason(&self) -> Option<&Reason> {
        self.0.get()
    }
}
