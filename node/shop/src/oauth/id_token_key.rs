//! The keys that sign ID tokens. Every client of OpenID Connect understands RS256, so they are RSA keys (OpenID Connect
//! Discovery, section 3).

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes, Span};

use crate::table;
use crate::time::Timestamp;

/// The maximum number of keys, retired ones included.
pub(super) const MAX_KEYS: usize = 20;

table!(
    /// Keys that sign ID tokens, by key id.
    IdTokenKeys: String => IdTokenKey,
    audit: Redacted(|key| format!("signing-keys/{key}"), |key| {
        key.modulus.clear();
        key.exponent.clear();
        key.sealed_private_key.clear();
    }),
    secrets: Delete, files: None, personal: None;
);

/// A key pair that signs ID tokens (RSA with 2,048 bits).
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct IdTokenKey {
    /// The public key, as bytes with the highest first.
    pub modulus: Vec<u8>,
    pub exponent: Vec<u8>,
    /// The private key, sealed by the nodes' seal key.
    pub sealed_private_key: Vec<u8>,
    pub created_at: Timestamp,
    /// Since then it signs nothing. It still verifies what it has signed.
    pub retired_at: Option<Timestamp>,
}

storage::versioned!(IdTokenKey, 1);

/// Returns all keys, retired ones included.
pub fn id_token_keys(read: &dyn ReadBytes) -> Result<Vec<(String, IdTokenKey)>, Fault> {
    read.scan::<IdTokenKeys>(Span::all()).take(MAX_KEYS).collect()
}
