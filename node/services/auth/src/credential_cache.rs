//! Caches clients and API keys, so that a request does not wait for a read of the state.
//!
//! A revocation still takes effect with its own commit. The state machine calls [`CredentialCache::forget`]
//! before any client learns of that commit. A value that was read before the commit has an older epoch, so the
//! cache does not accept it afterwards.

use std::collections::HashMap;
use std::hash::Hash;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};

use shop::event::Batch;
use shop::ids::{ApiKeyId, ClientId};
use shop::user::{self, ApiKey, Client};
use shop::{Command, Event};
use shopnode_base::clock::random;
use shopnode_base::secrets::TokenSalt;
use shopnode_base::terms::STORE;
use storage::{Fault, Read, Store};

/// The maximum number of clients, and of keys, in the cache. One more clears it, which is rare and simpler than an
/// order of use.
const REMEMBERED: usize = 4_096;

/// An API key, and the client it belongs to. Unknown ids are not cached, because strangers could fill the
/// memory with guesses.
pub type KnownKey = (ApiKey, Option<Client>);

#[derive(Default)]
pub struct CredentialCache {
    memory: Mutex<Memory>,
    /// Counts the commits that changed the signing keys.
    signing: AtomicU64,
    salt: TokenSalt,
}

#[derive(Default)]
struct Memory {
    epoch: u64,
    clients: HashMap<ClientId, Client>,
    keys: HashMap<ApiKeyId, KnownKey>,
}

/// The epoch of a cache miss. A value that is read after the miss may be cached while the epoch lasts.
#[derive(Debug, Clone, Copy)]
pub struct Epoch(u64);

impl CredentialCache {
    pub fn key(&self, id: ApiKeyId) -> Result<KnownKey, Epoch> {
        let memory = self.memory();
        memory.keys.get(&id).cloned().ok_or(Epoch(memory.epoch))
    }

    pub fn client(&self, id: ClientId) -> Result<Client, Epoch> {
        let memory = self.memory();
        memory.clients.get(&id).cloned().ok_or(Epoch(memory.epoch))
    }

    /// Caches a key that was read after the miss at `epoch`.
    pub fn remember_key(&self, epoch: Epoch, id: ApiKeyId, key: KnownKey) {
        let mut memory = self.memory();
        if memory.epoch == epoch.0 {
            remember(&mut memory.keys, id, key);
        }
    }

    /// Caches a client, as [`CredentialCache::remember_key`] does a key.
    pub fn remember_client(&self, epoch: Epoch, id: ClientId, client: Client) {
        let mut memory = self.memory();
        if memory.epoch == epoch.0 {
            remember(&mut memory.clients, id, client);
        }
    }

    /// Clears the cache if these commits changed a credential.
    pub fn committed(&self, batches: &[Batch]) {
        if batches.iter().flat_map(|batch| &batch.events).any(concerns_credentials) {
            self.forget();
        }
    }

    /// Records that a commit changed the signing keys, so that the node reads them again.
    pub fn signing_changed(&self) {
        self.signing.fetch_add(1, Ordering::Release);
    }

    /// Returns how often the signing keys have changed. Keys that are read after this call are at least as new.
    pub fn signing_epoch(&self) -> u64 {
        self.signing.load(Ordering::Acquire)
    }

    /// Returns the salt of tokens, which follows the state.
    pub fn salt(&self) -> TokenSalt {
        self.salt.clone()
    }

    /// Reads the salt of tokens again.
    ///
    /// # Errors
    /// When it cannot be read. The salt is then a random one, so that no ended token works again.
    pub fn read_salt(&self, store: &Store) -> Result<(), Fault> {
        // One reader at a time, so that an older salt cannot replace a newer one.
        let _turn = self.memory();
        let state = store.view().in_scope(STORE);
        let stored = state.get::<user::TokenSalts>(&()).inspect_err(|_| self.salt.set(random().ok()))?;
        self.salt.set(stored.map(|stored| stored.salt));
        Ok(())
    }

    /// Clears the cache.
    pub fn forget(&self) {
        let mut memory = self.memory();
        memory.epoch += 1;
        memory.clients.clear();
        memory.keys.clear();
    }

    fn memory(&self) -> MutexGuard<'_, Memory> {
        self.memory.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl std::fmt::Debug for CredentialCache {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("CredentialCache")
    }
}

fn remember<K: Eq + Hash, V>(map: &mut HashMap<K, V>, id: K, value: V) {
    if map.len() >= REMEMBERED {
        map.clear();
    }
    map.insert(id, value);
}

/// Returns whether a command changes the signing keys or the salt of tokens. Such a command causes no event.
pub fn changes_signing(command: &Command) -> bool {
    use user::Command as User;
    matches!(
        command,
        Command::User(
            User::AddSigningKey(_)
                | User::RetireSigningKey(_)
                | User::RemoveSigningKey(_)
                | User::RenewTokenSalt(_)
        )
    )
}

fn concerns_credentials(event: &Event) -> bool {
    use user::Event as User;
    match event {
        Event::User(event) => match event {
            User::CustomerCreated { .. }
            | User::CustomerUpdated { .. }
            | User::CustomerErased { .. }
            | User::ApplicationSubmitted { .. }
            | User::ApplicationApproved { .. }
            | User::ApplicationDeclined { .. } => false,
            User::ClientCreated { .. }
            | User::ClientRevoked { .. }
            | User::ApiKeyCreated { .. }
            | User::ApiKeyRevoked { .. } => true,
        },
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use shop::Timestamp;
    use shop::ids::ApiKeyId;
    use shop::user::{ApiKey, Scopes};

    use super::{CredentialCache, REMEMBERED};

    fn id(number: u64) -> ApiKeyId {
        ApiKeyId::least_at(Timestamp::from_millis(number))
    }

    fn key() -> ApiKey {
        ApiKey {
            name: "till".to_owned(),
            client: None,
            secret_sha256: [7; 32],
            scopes: Scopes::EVERY,
            created_at: Timestamp::from_millis(1),
            expires_at: None,
            revoked_at: None,
        }
    }

    #[test]
    fn what_was_read_before_a_commit_is_not_remembered_after_it() {
        let known = CredentialCache::default();
        let epoch = known.key(id(1)).unwrap_err();
        // The key is read here as it is; then a commit revokes it.
        known.forget();
        known.remember_key(epoch, id(1), (key(), None));
        let epoch = known.key(id(1)).unwrap_err();
        known.remember_key(epoch, id(1), (key(), None));
        assert_eq!(known.key(id(1)).unwrap(), (key(), None));
        known.forget();
        assert!(known.key(id(1)).is_err());
    }

    #[test]
    fn the_memory_is_bounded() {
        let known = CredentialCache::default();
        for number in 0..3 * REMEMBERED as u64 {
            let epoch = known.key(id(number)).unwrap_err();
            known.remember_key(epoch, id(number), (key(), None));
        }
        assert!(known.memory().keys.len() <= REMEMBERED);
    }
}
