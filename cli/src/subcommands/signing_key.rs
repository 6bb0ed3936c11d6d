//! `shopctl signing-key`: the keys that sign tokens.

use serde::Serialize;
use shopnode_operations as op;

use crate::verb::{Layout, Verb};

pub const NOUN: Verb = noun! {
    /// Rotate the keys that sign access tokens and ID tokens
    "signing-key":

    /// List the keys
    "list" => read(op::ListSigningKeys).shows(&[KEYS.of("data")]);
    /// Create a new key. Nobody is signed out
    "rotate"(
        /// What the key signs
        kind: Kind => "algorithm",
    ) => change(op::RotateSigningKey).says("created a new key").shows(&[KEYS.of("data")]);
    /// Retire a key immediately, for example if it may be compromised
    "retire"(
        /// Key id, as shown by `list`
        id: String => path,
    ) => change(op::RetireSigningKey).says("retired key {$id}");
    /// After a leak: end the links of all orders, empty guests' carts, and sign everybody out
    "end-links-and-sessions" => change(op::EndLinksAndSessions).says("ended all links and sessions");
};

#[derive(Clone, Copy, Serialize, clap::ValueEnum)]
enum Kind {
    /// Access tokens for this API (EdDSA)
    #[serde(rename = "EdDSA")]
    AccessTokens,
    /// OpenID Connect ID tokens for apps (RS256)
    #[serde(rename = "RS256")]
    IdTokens,
}

const KEYS: Layout = table! {
    "KEY": text("id"),
    "ALGORITHM": text("algorithm"),
    "STATE": present("retired_at", "retired") | choice("signs", "signs", "waits"),
    "CREATED": time("created_at"),
    "RETIRED": time("retired_at") | dash(),
};
