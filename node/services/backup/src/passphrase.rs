//! Derives the key of one file from a passphrase, with argon2id (RFC 9106), which makes guessing expensive.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};

use argon2::{Algorithm, Argon2, Params, Version};
use aws_lc_rs::hmac;
use shopnode_base::config::{Backup, SecretFile};
use shopnode_base::secrets::{Purpose, SealKey};
use zeroize::Zeroizing;

use super::error::BackupError;
use super::keys::Keys;

/// AES-256 takes 32 bytes.
pub(crate) const KEY_BYTES: usize = 32;
pub(crate) const SALT_BYTES: usize = 16;
pub(crate) const CHECK_BYTES: usize = 16;
/// The shortest passphrase. Shorter ones are guessed too quickly.
const MIN_BYTES: usize = 12;

/// The cost of deriving a key, and so of every guess.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Strength {
    /// The memory in KiB.
    pub memory_kib: u32,
    pub passes: u32,
    pub lanes: u32,
}

impl Strength {
    /// The second recommendation of RFC 9106, section 4: 64 MiB, 3 passes, 4 lanes.
    pub const DEFAULT: Strength = Strength { memory_kib: 64 * 1024, passes: 3, lanes: 4 };

    pub(crate) fn of_new_backups(settings: &Backup) -> Strength {
        if settings.has_test_keys {
            Strength { memory_kib: 32, passes: 1, lanes: 1 }
        } else {
            Strength::DEFAULT
        }
    }

    /// Returns whether a file may demand this cost. A forged head must not exhaust the machine.
    pub(crate) fn is_bounded(self) -> bool {
        (8..=1024 * 1024).contains(&self.memory_kib)
            && (1..=64).contains(&self.passes)
            && (1..=16).contains(&self.lanes)
    }
}

/// The passphrase that opens backups. It is never shown.
pub struct Passphrase {
    text: Zeroizing<String>,
    /// A restore opens the same file several times.
    last_key: Mutex<Option<([u8; SALT_BYTES], Strength, FileKey)>>,
    /// The keys in the backups that it has opened, by the salt of their shop.
    learned: Mutex<BTreeMap<[u8; SALT_BYTES], Keys>>,
    /// Further passphrases that are tried for reading. Nothing is written with them.
    others: Vec<Passphrase>,
}

impl Passphrase {
    /// Reads the passphrase from a file of one line.
    ///
    /// # Errors
    /// When the file cannot be read, other users may read it, or the passphrase is shorter than 12 bytes.
    pub fn read(file: &SecretFile) -> Result<Passphrase, BackupError> {
        Passphrase::new(file.read_line()?)
    }

    pub fn new(text: Zeroizing<String>) -> Result<Passphrase, BackupError> {
        if text.len() < MIN_BYTES {
            return Err(BackupError::Weak { found: text.len(), least: MIN_BYTES });
        }
        Ok(Passphrase::of(text))
    }

    fn of(text: Zeroizing<String>) -> Passphrase {
        Passphrase { text, last_key: Mutex::default(), learned: Mutex::default(), others: Vec::new() }
    }

    /// Returns a passphrase that also opens what `others` do, for a restore that spans a change.
    #[must_use]
    pub fn with_others(self, others: Vec<Passphrase>) -> Passphrase {
        Passphrase { others, ..self }
    }

    /// Returns this passphrase and the [others](Passphrase::with_others).
    pub(crate) fn candidates(&self) -> impl Iterator<Item = &Passphrase> {
        std::iter::once(self).chain(&self.others)
    }

    pub(crate) fn is_same(&self, other: &Passphrase) -> bool {
        *self.text == *other.text
    }

    /// From now on, the passphrase also opens what these keys of a shop do.
    pub(crate) fn learn(&self, salt: [u8; SALT_BYTES], keys: &Keys) {
        let mut learned = self.learned.lock().unwrap_or_else(PoisonError::into_inner);
        learned.entry(salt).or_default().add_all(keys);
    }

    pub(crate) fn learned(&self, salt: &[u8; SALT_BYTES]) -> Keys {
        let learned = self.learned.lock().unwrap_or_else(PoisonError::into_inner);
        learned.get(salt).cloned().unwrap_or_default()
    }

    /// Returns a text by which the nodes of a shop compare passphrases. Without the seal key, it is of no use for guessing.
    pub(crate) fn fingerprint(&self, seal: &SealKey) -> Result<String, BackupError> {
        let key = seal.derive(Purpose::Passphrase).map_err(|_| BackupError::Crypto)?;
        Ok(key.sign(self.text.as_bytes())[..4].iter().map(|byte| format!("{byte:02x}")).collect())
    }

    /// Returns the passphrase as earlier versions read it from a file with a byte-order mark: they included the
    /// mark.
    pub(crate) fn as_before(&self) -> Passphrase {
        Passphrase::of(Zeroizing::new(format!("\u{feff}{}", self.text.as_str())))
    }

    /// Derives the key of the file with this salt. This takes about a second, and `strength.memory_kib` of
    /// memory.
    pub(crate) fn key(&self, salt: &[u8; SALT_BYTES], strength: Strength) -> Result<FileKey, BackupError> {
        let mut last_key = self.last_key.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some((last_salt, last_strength, key)) = &*last_key
            && last_salt == salt
            && *last_strength == strength
        {
            return Ok(key.clone());
        }
        let refused = |_| BackupError::Crypto;
        let Strength { memory_kib, passes, lanes } = strength;
        let params = Params::new(memory_kib, passes, lanes, Some(KEY_BYTES)).map_err(refused)?;
        let mut key = Zeroizing::new([0; KEY_BYTES]);
        Argon2::new(Algorithm::Argon2id, Version::V0x13, params)
            .hash_password_into(self.text.as_bytes(), salt, key.as_mut_slice())
            .map_err(refused)?;
        let key = FileKey(key);
        *last_key = Some((*salt, strength, key.clone()));
        Ok(key)
    }
}

/// The key of one file, or that of a passphrase, from which the keys of files are derived.
#[derive(Clone)]
pub(crate) struct FileKey(Zeroizing<[u8; KEY_BYTES]>);

impl FileKey {
    pub(crate) fn new(bytes: [u8; KEY_BYTES]) -> FileKey {
        FileKey(Zeroizing::new(bytes))
    }

    /// Returns the key of one file. `head` must be unique to that file.
    pub(crate) fn derive(&self, head: &[u8]) -> FileKey {
        let key = hmac::Key::new(hmac::HMAC_SHA256, self.bytes());
        let mut derived = Zeroizing::new([0; KEY_BYTES]);
        derived.copy_from_slice(hmac::sign(&key, head).as_ref());
        FileKey(derived)
    }

    pub(crate) fn bytes(&self) -> &[u8] {
        self.0.as_slice()
    }

    /// Returns a value that distinguishes the right key from a wrong one before anything is decrypted. It
    /// reveals nothing about the key. It also binds the file to one key, which AES-GCM alone does not do.
    pub(crate) fn check(&self) -> [u8; CHECK_BYTES] {
        let key = hmac::Key::new(hmac::HMAC_SHA256, self.bytes());
        let tag = hmac::sign(&key, b"shopnode backup key check 1");
        let mut check = [0; CHECK_BYTES];
        check.copy_from_slice(&tag.as_ref()[..CHECK_BYTES]);
        check
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_setting_weakens_the_keys() {
        assert_eq!(Strength::of_new_backups(&serde_json::from_str("{}").unwrap()), Strength::DEFAULT);
        assert!(serde_json::from_str::<Backup>(r#"{"has_test_keys": true}"#).is_err());
    }

    #[test]
    fn a_key_does_not_depend_on_the_one_before() {
        let fresh = || Passphrase::new(Zeroizing::new("correct horse battery".to_owned())).unwrap();
        let used = fresh();
        for (salt, passes) in [(1, 1), (1, 1), (2, 1), (2, 2)] {
            let salt = [salt; SALT_BYTES];
            let strength = Strength { memory_kib: 8, passes, lanes: 1 };
            assert_eq!(
                used.key(&salt, strength).unwrap().bytes(),
                fresh().key(&salt, strength).unwrap().bytes()
            );
        }
    }
}
