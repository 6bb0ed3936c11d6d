//! Nodes and tokens for tests.

use crate::cluster::{CreateJoinToken, NodeInfo, Outcome, RedeemJoinToken, RegisterNode};
use crate::ids::JoinTokenId;
use crate::testing::Harness;

/// The hash of the secret in all tokens here.
pub const SECRET: [u8; 32] = [9; 32];

/// Makes what a node reports about itself.
pub fn info(name: &str) -> NodeInfo {
    NodeInfo {
        name: name.into(),
        zone: "z1".into(),
        cluster: "127.0.0.1:7000".into(),
        http: "127.0.0.1:8080".into(),
        version: "0.1.0".into(),
    }
}

/// Returns the node's id in an outcome.
pub fn id_of(outcome: crate::Outcome) -> u64 {
    match outcome {
        crate::Outcome::Cluster(Outcome::Node { id }) => id,
        other => panic!("{other:?}"),
    }
}

/// Registers the first node.
pub fn first(harness: &mut Harness) -> u64 {
    id_of(harness.ok(RegisterNode { info: info("first"), key_sha256: [1; 32] }))
}

/// Creates a token.
pub fn token(harness: &mut Harness, lifetime_ms: u64) -> JoinTokenId {
    match harness.ok(CreateJoinToken { secret_sha256: SECRET, lifetime_ms }) {
        crate::Outcome::Cluster(Outcome::Token { id, .. }) => id,
        other => panic!("{other:?}"),
    }
}

/// Makes the command that redeems a token, with a key hash of equal bytes.
pub fn redeem(token: JoinTokenId, key: u8) -> RedeemJoinToken {
    RedeemJoinToken { token, secret_sha256: SECRET, info: info(""), key_sha256: [key; 32] }
}
