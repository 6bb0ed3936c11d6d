//! The keys of a shop's passphrases.
//!
//! From active version [`PASSPHRASE_KEYS_SINCE`], each passphrase gives one key for all backups and pieces of a shop. A backup
//! holds the keys of the earlier passphrases too. So the newest passphrase opens everything, and an old one nothing that was
//! written after its change, although it reveals the seal key.

use std::fmt;
use std::io::ErrorKind;
use std::path::Path;

use shopnode_base::data_dir::{DataDirError, write_private};
use shopnode_base::secrets::{Purpose, SealKey};
use zeroize::Zeroizing;

use super::error::BackupError;
use super::passphrase::{FileKey, KEY_BYTES, SALT_BYTES};

/// Earlier releases cannot read what these keys encrypt.
pub const PASSPHRASE_KEYS_SINCE: u32 = 12;
/// Their number is one byte in a backup.
const MAX_KEYS: usize = 255;
/// The file among a node's secrets with the keys that it has known. The node has no earlier passphrase to derive them from.
const FILE: &str = "backup.keys";

/// Returns the salt with which all nodes of a shop derive the key of a passphrase.
pub(crate) fn shop_salt(seal: &SealKey) -> Result<[u8; SALT_BYTES], BackupError> {
    let key = seal.derive(Purpose::Archive).map_err(|_| BackupError::Crypto)?;
    key.sign(b"salt of the passphrases").first_chunk().copied().ok_or(BackupError::Crypto)
}

/// Keys of one shop, in the order in which they became known.
#[derive(Clone, Default)]
pub struct Keys(Vec<FileKey>);

impl Keys {
    /// Returns whether the key is new.
    pub(crate) fn add(&mut self, key: &FileKey) -> bool {
        if self.0.iter().any(|known| known.bytes() == key.bytes()) {
            return false;
        }
        if self.0.len() == MAX_KEYS {
            self.0.remove(0);
        }
        self.0.push(key.clone());
        true
    }

    /// Returns whether any of the keys is new.
    pub(crate) fn add_all(&mut self, keys: &Keys) -> bool {
        let mut has_grown = false;
        for key in &keys.0 {
            has_grown |= self.add(key);
        }
        has_grown
    }

    /// Returns the key with this [check](FileKey::check).
    pub(crate) fn find(&self, check: &[u8]) -> Option<&FileKey> {
        self.0.iter().find(|key| key.check() == check)
    }

    pub(crate) fn count(&self) -> u8 {
        self.0.len() as u8
    }

    pub(crate) fn encode(&self) -> Zeroizing<Vec<u8>> {
        let mut bytes = Zeroizing::new(Vec::with_capacity(self.0.len() * KEY_BYTES));
        for key in &self.0 {
            bytes.extend_from_slice(key.bytes());
        }
        bytes
    }

    pub(crate) fn decode(bytes: &[u8]) -> Keys {
        let (keys, _) = bytes.as_chunks::<KEY_BYTES>();
        Keys(keys.iter().take(MAX_KEYS).map(|key| FileKey::new(*key)).collect())
    }

    /// Reads the keys that a node has stored in its directory of `secrets`.
    pub(crate) fn load(secrets: &Path, seal: &SealKey) -> Result<Keys, BackupError> {
        let path = secrets.join(FILE);
        let sealed = match std::fs::read(&path) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(Keys::default()),
            read => read.map_err(BackupError::io("read", path.display()))?,
        };
        let opened = seal.open(FILE, &sealed).map_err(|_| BackupError::Piece(path.display().to_string()))?;
        Ok(Keys::decode(&opened))
    }

    /// Stores the keys in a node's directory of `secrets`.
    ///
    /// # Errors
    /// When the file cannot be made durable.
    pub fn save(&self, secrets: &Path, seal: &SealKey) -> Result<(), BackupError> {
        let sealed = seal.seal(FILE, &self.encode()).map_err(|_| BackupError::Crypto)?;
        let failed = |error: DataDirError| BackupError::Io {
            action: "store",
            what: "the keys of the backups".to_owned(),
            source: std::io::Error::other(error.to_string()),
        };
        write_private(&secrets.join(FILE), &sealed).map_err(failed)
    }
}

impl fmt::Debug for Keys {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Keys").field(&self.0.len()).finish()
    }
}
