//! The keys that sign tokens. A new key replaces the old one without signing anybody out.

use shop::oauth::RetireIdTokenKey;
use shop::user::{AddSigningKey, RenewTokenSalt, RetireSigningKey, signing_keys};
use shop::{Code, Command, Timestamp};
use shopnode_api_types::Page;
use shopnode_api_types::oauth::{SigningAlgorithm, SigningKeyView};
use shopnode_auth::{id_token as tokens, new_signing_key};
use shopnode_base::clock::random;
use shopnode_gateway::{Call, Problem, ReadResult};

use super::id_token;

/// Returns the keys for access tokens, then the keys for ID tokens.
pub fn all_keys(view: &storage::View<'_>, now: Timestamp) -> Result<Vec<SigningKeyView>, storage::Fault> {
    let of_access_tokens = signing_keys(view)?;
    let open = of_access_tokens.iter().filter(|(_, key)| key.retired_at.is_none());
    let newest = open.max_by_key(|(_, key)| key.created_at).map(|(id, _)| id.clone());
    let of_id_tokens = shop::oauth::id_token_keys(view)?;
    let signer = tokens::signer(&of_id_tokens, now).map(|(id, _)| id.clone());
    let mut keys: Vec<SigningKeyView> = Vec::new();
    keys.extend(of_access_tokens.into_iter().map(|(id, key)| SigningKeyView {
        signs: newest.as_ref() == Some(&id),
        id,
        algorithm: SigningAlgorithm::EdDsa,
        created_at: key.created_at,
        retired_at: key.retired_at,
    }));
    keys.extend(of_id_tokens.into_iter().map(|(id, key)| SigningKeyView {
        signs: signer.as_ref() == Some(&id),
        id,
        algorithm: SigningAlgorithm::Rs256,
        created_at: key.created_at,
        retired_at: key.retired_at,
    }));
    Ok(keys)
}

/// Returns the command that ends all links and sessions.
///
/// # Errors
/// When the operating system gives no randomness.
pub fn fresh_salt() -> Result<RenewTokenSalt, Problem> {
    let salt = random().map_err(|error| {
        tracing::error!(%error, "failed to generate a salt");
        Problem::new(Code::Internal, "failed to generate a salt")
    })?;
    Ok(RenewTokenSalt { salt })
}

/// Adds a key, and retires the keys that it replaces. Returns all keys after the rotation.
///
/// # Errors
/// As [`Call::execute`].
pub async fn rotate_key(
    call: &Call,
    algorithm: SigningAlgorithm,
    fingerprint: [u8; 32],
) -> Result<ReadResult<Page<SigningKeyView>>, Problem> {
    let now = call.app.clock.now();
    let known = call.read(move |view| Ok(all_keys(view, now)?)).await?.value;
    let command: Command = match algorithm {
        SigningAlgorithm::Rs256 => id_token::new_key(&call.app).await?.into(),
        SigningAlgorithm::EdDsa => {
            let key = new_signing_key(&call.app.keys.seal).map_err(|error| {
                tracing::error!(%error, "failed to generate a signing key");
                Problem::new(Code::Internal, "failed to generate a signing key")
            })?;
            AddSigningKey { key_id: key.id, public_key: key.public, sealed_private_key: key.sealed }.into()
        }
    };
    let done = call.execute(command, fingerprint).await?;
    let mut index = done.index;
    // After a repeated request the keys before it are those that the first one has made.
    let old = known.into_iter().filter(|key| key.algorithm == algorithm && key.retired_at.is_none());
    for key in old.filter(|key| !done.replayed && (algorithm == SigningAlgorithm::EdDsa || !key.signs)) {
        index = retire_key(call, algorithm, key.id).await?;
    }
    let now = call.app.clock.now();
    call.read_after(index, move |view| Ok(Page { data: all_keys(view, now)?, next_cursor: None })).await
}

async fn retire_key(call: &Call, algorithm: SigningAlgorithm, key_id: String) -> Result<u64, Problem> {
    let done = match algorithm {
        SigningAlgorithm::EdDsa => call.execute_further(RetireSigningKey { key_id }).await?,
        SigningAlgorithm::Rs256 => call.execute_further(RetireIdTokenKey { key_id }).await?,
    };
    Ok(done.index)
}
