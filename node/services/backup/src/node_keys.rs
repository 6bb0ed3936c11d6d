//! The passphrase with which a node encrypts, and the keys of those that it had before.

use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use shop::cluster::shared_config;
use shopnode_base::config::SecretFile;
use shopnode_base::terms::STORE;
use storage::Store;

use super::archive::Keyring;
use super::error::BackupError;
use super::keys::{Keys, PASSPHRASE_KEYS_SINCE, shop_salt};
use super::passphrase::{FileKey, Passphrase, Strength};
use super::service::BackupService;

/// The setting that names the passphrase.
pub const PASSPHRASE_SETTING: &str = "backup.passphrase_file";

#[derive(Default)]
pub(crate) struct NodeKeys {
    /// The node's state, and its directory of secrets. A service that only writes one copy has neither.
    node: Option<(Arc<Store>, PathBuf)>,
    known: Mutex<Known>,
}

#[derive(Default)]
struct Known {
    /// The passphrase that was read last, which caches its key.
    current: Option<Passphrase>,
    all: Keys,
    is_unsaved: bool,
}

impl NodeKeys {
    fn lock(&self) -> MutexGuard<'_, Known> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl fmt::Debug for NodeKeys {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("NodeKeys")
    }
}

impl BackupService {
    /// Makes this the service of the node with this state and this directory of secrets.
    #[must_use]
    pub fn of_node(mut self, state: Arc<Store>, secrets: &Path) -> BackupService {
        // Only logged, because the newest backup has the keys too.
        let all = Keys::load(secrets, &self.seal).unwrap_or_else(|error| {
            tracing::warn!(%error, "the keys of earlier passphrases were not read");
            Keys::default()
        });
        let known = Mutex::new(Known { all, ..Known::default() });
        self.keys = NodeKeys { node: Some((state, secrets.to_owned())), known };
        self
    }

    /// Returns the passphrase as it is now. It opens only what was written with it.
    pub(crate) fn passphrase(&self) -> Result<Passphrase, BackupError> {
        let file = self.settings.passphrase_file.as_ref();
        let file = file.ok_or_else(|| self.not_configured("no backup.passphrase_file is set"))?;
        // A change of the cluster's passphrase cannot wait for a restart: its own entry in the log reveals the new one.
        if file.is_shared()
            && let Some(state) = self.state_with_keys()?
        {
            let shared = shared_config(&state.view().in_scope(STORE))?;
            let stored = SecretFile::stored(PASSPHRASE_SETTING, &shared, &self.seal);
            return Passphrase::read(stored.as_ref().unwrap_or(file));
        }
        Passphrase::read(file)
    }

    /// Returns whether this node has a passphrase of its own that is not `text`.
    pub fn has_other_own_passphrase(&self, text: &str) -> bool {
        let own = self.settings.passphrase_file.as_ref().filter(|file| !file.is_shared());
        let own = own.and_then(|file| file.read_line().ok());
        own.is_some_and(|own| own.as_str() != text.trim_start_matches('\u{feff}').trim_end())
    }

    /// Returns the passphrase for a new backup, with the earlier keys. Call it after capturing the state, which may hold
    /// a new passphrase.
    pub(crate) fn passphrase_for_backup(&self) -> Result<Passphrase, BackupError> {
        // The keys come first, so that none of them is newer than the passphrase.
        let earlier = self.keys.lock().all.clone();
        let passphrase = self.passphrase()?;
        passphrase.learn(shop_salt(&self.seal)?, &earlier);
        Ok(passphrase)
    }

    /// Keeps the key of the current passphrase for the time after its change. The first call for a passphrase takes a second.
    pub fn remember_key(&self) {
        // Whatever needs the passphrase reports why it cannot be read.
        let _ = self.current_key();
    }

    fn current_key(&self) -> Result<FileKey, BackupError> {
        let mut known = self.keys.lock();
        let read = self.passphrase()?;
        known.current.take_if(|last| !last.is_same(&read));
        let strength = Strength::of_new_backups(&self.settings);
        let key = known.current.get_or_insert(read).key(&shop_salt(&self.seal)?, strength)?;
        let is_new = known.all.add(&key);
        self.save_keys(&mut known, is_new);
        Ok(key)
    }

    /// Adds the keys in a backup, for a node that has joined after a change.
    pub(crate) fn learn_keys(&self, keys: &Keys) {
        let mut known = self.keys.lock();
        let has_grown = known.all.add_all(keys);
        self.save_keys(&mut known, has_grown);
    }

    /// A failure is only logged, because a node whose own disk fails needs its backups most. The next call tries again.
    fn save_keys(&self, known: &mut Known, has_grown: bool) {
        let Some((_, secrets)) = self.keys.node.as_ref().filter(|_| has_grown || known.is_unsaved) else {
            return;
        };
        let saved = known.all.save(secrets, &self.seal);
        known.is_unsaved = saved.is_err();
        if has_grown && let Err(error) = saved {
            tracing::warn!(%error, "the keys of the backups were not stored");
        }
    }

    /// Returns all that this node can open pieces with.
    pub(crate) fn keyring(&self) -> Result<Keyring, BackupError> {
        self.remember_key();
        let all = self.keys.lock().all.clone();
        Keyring::new(&self.seal, all)
    }

    /// Encrypts a piece. It reads the passphrase each time, so that nothing after a change gets the old key.
    pub(crate) fn seal_piece(&self, path: &str, content: Vec<u8>) -> Result<Vec<u8>, BackupError> {
        let key = self.state_with_keys()?.map(|_| self.current_key()).transpose()?;
        Keyring::new(&self.seal, Keys::default())?.seal(key.as_ref(), path, content)
    }

    /// Returns the node's state, if its active version has keys for passphrases.
    fn state_with_keys(&self) -> Result<Option<&Store>, BackupError> {
        let Some((state, _)) = &self.keys.node else { return Ok(None) };
        let version = raft::active_version(&state.view())?;
        Ok((version >= PASSPHRASE_KEYS_SINCE).then_some(state.as_ref()))
    }
}
