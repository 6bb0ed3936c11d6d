//! Commands that a cluster's only node submits before it serves: when a shop is founded, restored or recovered.

use anyhow::{Result, bail};
use shop::user::{self, AddSigningKey, CreateApiKey, Scopes};
use shop::{Command, Outcome};
use shopnode_auth::{ApiKeySecret, new_signing_key};
use shopnode_base::secrets::SealKey;

use super::proposer::Proposer;

/// Submits a command as the system. A rejection is an error.
pub async fn run(proposer: &Proposer, command: impl Into<Command>) -> Result<Outcome> {
    let command = command.into();
    let name = command.name();
    let reply = proposer.run_offline(command).await?;
    reply
        .result
        .map_err(|rejection| anyhow::anyhow!("{name} was rejected: {}: {}", rejection.code, rejection.detail))
}

/// Creates the key that signs access tokens. The private key is encrypted before it leaves this function.
pub fn signing_key(seal: &SealKey) -> Result<AddSigningKey> {
    let key = new_signing_key(seal)?;
    Ok(AddSigningKey { key_id: key.id, public_key: key.public, sealed_private_key: key.sealed })
}

pub async fn create_admin_key(proposer: &Proposer) -> Result<String> {
    let secret = ApiKeySecret::generate()?;
    let command = CreateApiKey {
        name: "admin".to_owned(),
        client: None,
        secret_sha256: secret.hash(),
        scopes: Scopes::EVERY,
        expires_at: None,
    };
    match run(proposer, command).await? {
        Outcome::User(user::Outcome::ApiKey { id }) => Ok(secret.text(id)),
        other => bail!("unexpected outcome: {other:?}"),
    }
}
