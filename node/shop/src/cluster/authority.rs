//! Certificate authorities of the cluster: nodes trust the certificates that these sign. Two are trusted
//! while a new one replaces the old one.

use serde::{Deserialize, Serialize};

use crate::table;
use crate::time::Timestamp;

/// The longest certificate, in bytes.
pub const MAX_CERTIFICATE_BYTES: usize = 4_096;
/// The longest sealed key, in bytes.
pub const MAX_SEALED_BYTES: usize = 1_024;

table!(
    /// Authorities, by the SHA-256 of their SubjectPublicKeyInfo.
    Authorities: [u8; 32] => Authority,
    audit: Redacted(|hash| format!("cluster/authorities/{}", storage::BlobHash(hash)), |authority| {
        authority.certificate_der.clear();
        authority.sealed_key.clear();
    }),
    secrets: OfMachines, files: None, personal: None;
);

/// A certificate authority. The newest one that is not retired signs.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Authority {
    /// The authority's certificate: X.509, DER.
    pub certificate_der: Vec<u8>,
    /// The authority's private key, sealed by the nodes' seal key.
    pub sealed_key: Vec<u8>,
    pub added_at: Timestamp,
    /// When the authority was retired: nothing that it signed is trusted since then.
    pub retired_at: Option<Timestamp>,
}

storage::versioned!(Authority, 1);
