//! The raises of the active version: the release that each needed, and its time. The current version is in
//! the log's own record.

use serde::{Deserialize, Serialize};

use crate::table;
use crate::time::Timestamp;

table!(
    /// Raises, by the active version after them.
    Raises: u32 => Raise,
    audit: Whole(|_| "cluster/upgrade".into()), secrets: None, files: None, personal: None;
);

/// A raise of the active version.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Raise {
    /// The release that proposed the raise. This version and later ones support the new active
    /// version.
    pub program: String,
    pub at: Timestamp,
}

storage::versioned!(Raise, 1);
