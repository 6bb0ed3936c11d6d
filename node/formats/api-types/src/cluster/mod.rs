//! The cluster in the HTTP API: its status, upgrades, join tokens and certificate authorities.

mod alerts;
mod condition;
mod config;
mod floating;
mod health;
mod leader;
mod rewind;
mod upgrade;
mod view;

use serde::{Deserialize, Serialize};
use shop::cluster::{
    CreateJoinToken, DEFAULT_TOKEN_LIFETIME_MS, JoinToken, MAX_TOKEN_LIFETIME_MS, MIN_TOKEN_LIFETIME_MS,
    TokenState,
};
use shop::ids::JoinTokenId;
use shop::rejection::Rejection;
use shop::time::Timestamp;
use utoipa::{IntoParams, ToSchema};

use crate::{Checks, Cursor, Limit};
pub use alerts::*;
pub use condition::*;
pub use config::*;
pub use floating::*;
pub use health::*;
pub use leader::*;
pub use rewind::*;
pub use upgrade::*;
pub use view::*;

/// The id of a node.
pub type NodeId = u64;

/// The body of `POST /admin/v1/cluster/tokens`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, default)]
pub struct JoinTokenInput {
    /// How long the token is valid, in seconds. Defaults to one hour.
    #[schema(minimum = 60, maximum = 86_400, example = 3600)]
    pub expires_in_seconds: Option<u64>,
}

impl JoinTokenInput {
    /// Returns the command that creates the token. `secret_sha256` is the hash of a secret that the node has
    /// made.
    pub fn command(self, secret_sha256: [u8; 32]) -> Result<CreateJoinToken, Rejection> {
        let lifetime_ms = self
            .expires_in_seconds
            .map_or(DEFAULT_TOKEN_LIFETIME_MS, |seconds| seconds.saturating_mul(1_000));
        let mut checks = Checks::new();
        if !(MIN_TOKEN_LIFETIME_MS..=MAX_TOKEN_LIFETIME_MS).contains(&lifetime_ms) {
            checks.fail("/expires_in_seconds", "60 to 86400 are allowed");
        }
        checks.finish()?;
        Ok(CreateJoinToken { secret_sha256, lifetime_ms })
    }
}

/// The response to `POST /admin/v1/cluster/tokens`. The token is returned only in this response.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct JoinTokenCreated {
    pub id: JoinTokenId,
    /// The full token, for `shopnode join HOST:PORT --token`.
    pub token: String,
    pub expires_at: Timestamp,
}

/// A join token as the API shows it, without its secret.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct JoinTokenView {
    pub id: JoinTokenId,
    pub state: TokenState,
    /// The node that used the token.
    pub node: Option<u64>,
    pub created_at: Timestamp,
    pub expires_at: Timestamp,
    pub revoked_at: Option<Timestamp>,
}

impl JoinTokenView {
    /// Makes the view of a token at this time.
    pub fn of(id: JoinTokenId, token: &JoinToken, now: Timestamp) -> Self {
        Self {
            id,
            state: token.state(now),
            node: token.redeemed.map(|redeemed| redeemed.node),
            created_at: token.created_at,
            expires_at: token.expires_at,
            revoked_at: token.revoked_at,
        }
    }
}

/// Whether nodes trust a certificate authority (CA).
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum AuthorityState {
    /// The CA signs new certificates.
    Signing,
    /// The CA's certificates are trusted, but another CA signs new ones.
    Trusted,
    /// The CA's certificates are no longer trusted.
    Retired,
}

/// A certificate authority of the cluster, without its private key.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AuthorityView {
    /// The SHA-256 hash of the CA's public key (SubjectPublicKeyInfo), in hexadecimal. Join tokens pin it.
    pub fingerprint: String,
    pub state: AuthorityState,
    pub added_at: Timestamp,
    pub retired_at: Option<Timestamp>,
    /// The nodes that report a certificate issued by this CA.
    pub nodes: Vec<u64>,
}

/// The response to `GET /admin/v1/cluster/authorities`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AuthoritiesView {
    /// Oldest first.
    pub data: Vec<AuthorityView>,
    /// The members that did not report which CA issued their certificate.
    pub silent: Vec<u64>,
}

/// The body of `POST /admin/v1/cluster/authorities/{fingerprint}/retire`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, default)]
pub struct RetireAuthorityInput {
    /// Retires the CA even if some nodes did not report which CA issued their certificate. A node that still
    /// uses this CA is locked out permanently, and its machine must join the cluster again.
    pub ignore_silent: bool,
}

/// The query of `GET /admin/v1/cluster/tokens`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams, ToSchema)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct JoinTokensQuery {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub limit: Option<Limit>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cursor: Option<Cursor>,
}

impl JoinTokensQuery {
    /// Returns the arguments of [`shop::cluster::join_tokens`]: `after`, limit.
    pub fn read(&self) -> Result<(Option<JoinTokenId>, usize), Rejection> {
        Ok((self.cursor.as_ref().map(Cursor::key).transpose()?, self.limit.unwrap_or_default().get()))
    }
}
