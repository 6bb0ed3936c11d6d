//! Join tokens. Each lets one machine become a node, until the token expires.

use serde::{Deserialize, Serialize};

use crate::ids::JoinTokenId;
use crate::table;
use crate::time::Timestamp;

/// The maximum number of stored tokens.
pub const MAX_JOIN_TOKENS: usize = 200;
/// The shortest life of a token: a minute.
pub const MIN_TOKEN_LIFETIME_MS: u64 = 60_000;
/// The default lifetime of a token: an hour.
pub const DEFAULT_TOKEN_LIFETIME_MS: u64 = 3_600_000;
/// The longest life of a token: a day.
pub const MAX_TOKEN_LIFETIME_MS: u64 = 24 * 3_600_000;
/// How long an ended token is kept, so that a machine that tries it gets the reason: a week.
pub(super) const ENDED_KEPT_MS: u64 = 7 * 24 * 3_600_000;

table!(
    /// Join tokens. Each new one deletes those that expired more than a week ago.
    JoinTokens: JoinTokenId => JoinToken,
    audit: Redacted(|id| id.to_string(), |token| {
        token.secret_sha256 = [0; 32];
        if let Some(redeemed) = &mut token.redeemed {
            redeemed.key_sha256 = [0; 32];
        }
    }),
    secrets: OfMachines, files: None, personal: None;
);

/// A join token, without its secret.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct JoinToken {
    /// SHA-256 of the secret, which has 256 random bits: a slow hash would add nothing.
    pub secret_sha256: [u8; 32],
    pub created_at: Timestamp,
    pub expires_at: Timestamp,
    /// The node that used the token.
    pub redeemed: Option<Redeemed>,
    pub revoked_at: Option<Timestamp>,
}

storage::versioned!(JoinToken, 1);

/// The node that used a token.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Redeemed {
    pub node: u64,
    /// SHA-256 of the node's SubjectPublicKeyInfo. A repetition with the same key gets the same id.
    pub key_sha256: [u8; 32],
}

/// The state of a join token.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum TokenState {
    Open,
    Used,
    Revoked,
    Expired,
}

impl JoinToken {
    /// Returns the token's state at this time. The first event counts: a used token stays used.
    pub fn state(&self, now: Timestamp) -> TokenState {
        if self.redeemed.is_some() {
            TokenState::Used
        } else if self.revoked_at.is_some() {
            TokenState::Revoked
        } else if now >= self.expires_at {
            TokenState::Expired
        } else {
            TokenState::Open
        }
    }
}
