//! Creates the cluster's id, its certificate authority, and the first node's certificate.

use anyhow::{Context, Result, bail};
use net::{ClusterId, Pin};
use shop::cluster::{self, CreateJoinToken, DEFAULT_TOKEN_LIFETIME_MS, RegisterNode};
use shop::{Actor, Command, Outcome};
use shopnode_base::clock::{SystemClock, random};
use shopnode_base::config::Config;
use shopnode_base::node_info::own_record;
use shopnode_base::secrets::SealKey;
use shopnode_base::terms::STORE;

use super::authorities::{new_authority, node_validity, signing_authority};
use super::credentials::Credentials;
use super::token::{JoinSecret, JoinTokenText};
use crate::replica::Replica;
use crate::replica::proposer::Proposer;

/// A cluster with an authority and a certified first node.
#[derive(Debug, Clone, Copy)]
pub struct Established {
    pub cluster: ClusterId,
    /// The fingerprint that join tokens pin.
    pub pin: Pin,
}

/// Creates the cluster's id and authority, registers this node, and stores its certificate in `credentials`. Steps that
/// an interrupted attempt has completed are not repeated.
///
/// # Errors
/// When a command fails, when the cluster has other nodes already, or when a file cannot be written.
pub async fn establish(
    replica: &Replica,
    config: &Config,
    node: u64,
    seal: &SealKey,
    clock: &SystemClock,
    credentials: &Credentials,
) -> Result<Established> {
    let known = signing_authority(&replica.store.view().in_scope(STORE), seal)?;
    let (cluster, authority) = match known {
        Some(known) => known,
        None => {
            let cluster = ClusterId(random()?);
            let (authority, command) = new_authority(cluster, seal, clock)?;
            run(&replica.proposer, command).await?;
            (cluster, authority)
        }
    };
    let key = credentials.key()?;
    let register =
        RegisterNode { info: own_record(config, &config.cluster.advertised(None)), key_sha256: key.sha256() };
    match run(&replica.proposer, register).await? {
        Outcome::Cluster(cluster::Outcome::Node { id }) if id == node => {}
        other => bail!("node {node} was registered as a different node: {other:?}"),
    }
    credentials.keep(&authority.issue_for_key(node, &key, node_validity(clock))?)?;
    let pin = Pin { authority_sha256: authority.key_sha256(), cluster };
    Ok(Established { cluster, pin })
}

/// Creates the token with which the next machine joins.
///
/// # Errors
/// When the command fails.
pub async fn first_token(proposer: &Proposer, established: &Established) -> Result<JoinTokenText> {
    let secret = JoinSecret::generate()?;
    let create = CreateJoinToken { secret_sha256: secret.hash(), lifetime_ms: DEFAULT_TOKEN_LIFETIME_MS };
    match run(proposer, create).await? {
        Outcome::Cluster(cluster::Outcome::Token { id, .. }) => {
            Ok(JoinTokenText { id, secret, pin: established.pin })
        }
        other => bail!("unexpected outcome: {other:?}"),
    }
}

async fn run(proposer: &Proposer, command: impl Into<Command>) -> Result<Outcome> {
    let command = command.into();
    let name = command.name();
    let reply = proposer.run(Actor::System, command).await.with_context(|| format!("{name} failed"))?;
    reply
        .result
        .map_err(|rejection| anyhow::anyhow!("{name} was rejected: {}: {}", rejection.code, rejection.detail))
}
