//! The random value on which all links and the tokens of all sessions depend, beside the seal key.

use serde::{Deserialize, Serialize};

use crate::table;
use crate::time::Timestamp;

table!(
    /// One record, if the shop has ever ended its links and sessions.
    TokenSalts: () => StoredSalt,
    audit: Named(|()| "links-and-sessions".to_owned()), secrets: None, files: None, personal: None;
);

/// It is worth nothing without the seal key.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoredSalt {
    pub salt: [u8; 32],
    pub renewed_at: Timestamp,
}

storage::versioned!(StoredSalt, 1);
