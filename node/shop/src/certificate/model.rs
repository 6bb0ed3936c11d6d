use serde::{Deserialize, Serialize};

use crate::table;
use crate::time::Timestamp;

table!(
    /// The account at the authority that was used last.
    Accounts: () => Account,
    audit: None, secrets: Delete, files: None, personal: None;

    /// The newest certificate for clients.
    Certificates: () => Certificate,
    audit: None, secrets: Delete, files: None, personal: None;

    /// The challenges of the last order, while it is in progress.
    PendingChallenges: () => Challenges,
    audit: None, secrets: None, files: None, personal: None;

    /// How often a certificate was ordered in vain, and when the next order may begin.
    Tries: () => OrderTries,
    audit: None, secrets: None, files: None, personal: None;

    /// The certificate that was requested last, until it is stored.
    RequestedCertificate: () => CertificateRequest,
    audit: None, secrets: Delete, files: None, personal: None;
);

/// An account at an ACME authority.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Account {
    /// The URL of the authority's directory.
    pub directory: String,
    /// The account's address and private key, sealed by the nodes' seal key.
    pub sealed: Vec<u8>,
}

storage::versioned!(Account, 1);

/// A certificate for clients, with its private key.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Certificate {
    /// The URL of the directory of the authority that issued it.
    pub directory: String,
    /// The names that were ordered, sorted.
    pub names: Vec<String>,
    /// The certificate and those of its issuers (PEM).
    pub chain: String,
    /// Sealed by the nodes' seal key.
    pub sealed_key: Vec<u8>,
    pub saved_at: Timestamp,
}

storage::versioned!(Certificate, 1);

/// The challenges of one order.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Challenges(pub Vec<Challenge>);

storage::versioned!(Challenges, 1);

/// What proves to the authority that the shop controls a name (RFC 8555, section 8). None of it is secret.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Challenge {
    pub name: String,
    pub token: String,
    /// The token, a dot, and the thumbprint of the account's key (RFC 8555, section 8.1).
    pub key_authorization: String,
}

/// The orders since the last certificate.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct OrderTries {
    /// How many were begun. The last one may be in progress.
    pub begun: u32,
    pub last_at: Timestamp,
    /// When the next order may begin, if the last one fails.
    pub next_at: Timestamp,
}

storage::versioned!(OrderTries, 1);

/// What it takes to fetch a certificate that the authority may have issued.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CertificateRequest {
    /// The URL of the directory of the authority.
    pub directory: String,
    /// The names that were ordered, sorted.
    pub names: Vec<String>,
    /// The URL of the order.
    pub order: String,
    /// The private key, sealed by the nodes' seal key.
    pub sealed_key: Vec<u8>,
    pub sent_at: Timestamp,
}

storage::versioned!(CertificateRequest, 1);
