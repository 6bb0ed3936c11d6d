//! API clients, their keys, and the keys that sign tokens. Hashes and sealed bytes only, never a secret.

use serde::{Deserialize, Serialize};
use storage::Since;

use crate::ids::{ApiKeyId, ClientId};
use crate::table;
use crate::time::Timestamp;
use crate::user::{ApiVersion, Scopes};

/// The maximum number of API keys that a client has that are not revoked.
pub const MAX_KEYS_PER_CLIENT: usize = 100;

table!(
    /// API clients (OAuth 2 clients).
    Clients: ClientId => Client,
    audit: Redacted(|id| id.to_string(), |client| client.secret_hash.clear()),
    secrets: Change(|client, now| client.revoked_at = client.revoked_at.or(Some(now))),
    files: None, personal: None;

    /// API keys.
    ApiKeys: ApiKeyId => ApiKey,
    audit: Redacted(|id| id.to_string(), |key| key.secret_sha256 = [0; 32]),
    secrets: Change(|key, now| key.revoked_at = key.revoked_at.or(Some(now))), files: None, personal: None;

    /// Keys that sign access tokens, by key id.
    SigningKeys: String => SigningKey,
    audit: Redacted(|key| format!("signing-keys/{key}"), |key| {
        key.public_key = [0; 32];
        key.sealed_private_key.clear();
    }),
    secrets: Delete, files: None, personal: None;
);

/// An API client: a storefront, an app, a partner.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Client {
    pub name: String,
    /// The widest scopes that its tokens and keys may have.
    pub scopes: Scopes,
    /// PHC string (argon2id) of its secret.
    pub secret_hash: String,
    /// Its keys that are not revoked.
    pub keys: Vec<ApiKeyId>,
    pub created_at: Timestamp,
    /// Set once it was revoked, with all its keys.
    pub revoked_at: Option<Timestamp>,
    /// The version of its requests that name none.
    #[serde(default, with = "Since::<11>")]
    pub api_version: Option<ApiVersion>,
}

storage::versioned!(Client, 1);

/// An API key. Its text is `sk_`, the 26 characters of its id, `_` and a secret that only its holder has.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ApiKey {
    /// What it is for.
    pub name: String,
    /// The client it belongs to; `None`: the shop's own staff.
    pub client: Option<ClientId>,
    /// SHA-256 of the secret, which has 256 random bits: a slow hash would add nothing.
    pub secret_sha256: [u8; 32],
    pub scopes: Scopes,
    pub created_at: Timestamp,
    /// `None`: never.
    pub expires_at: Option<Timestamp>,
    pub revoked_at: Option<Timestamp>,
}

storage::versioned!(ApiKey, 1);

impl ApiKey {
    /// Whether it opens anything at this time.
    pub fn is_valid_at(&self, now: Timestamp) -> bool {
        self.revoked_at.is_none() && self.expires_at.is_none_or(|expires_at| now < expires_at)
    }
}

/// A key pair that signs access tokens (Ed25519).
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SigningKey {
    pub public_key: [u8; 32],
    /// The private key, sealed by the nodes' seal key.
    pub sealed_private_key: Vec<u8>,
    pub created_at: Timestamp,
    /// Since then it signs nothing; it verifies what it signed until that has expired.
    pub retired_at: Option<Timestamp>,
}

storage::versioned!(SigningKey, 1);
