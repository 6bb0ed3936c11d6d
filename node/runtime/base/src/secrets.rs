//! The seal key: the only secret that a node stores in plain text, in its own file. It encrypts all other secrets, so
//! that the log, the state and snapshots reveal none of them.

mod derived;
mod envelope;
mod salt;

use std::fmt;
use std::path::{Path, PathBuf};

use aws_lc_rs::digest::{SHA256, digest};
use zeroize::Zeroizing;

use crate::clock::{NoRandomness, random};
use crate::config::{SecretFile, SecretFileError};
use crate::data_dir::{DataDirError, write_private};

pub use derived::{DerivedKey, Purpose};
pub use envelope::SealError;
pub use salt::TokenSalt;

/// The key length of both AES-256 and HKDF-SHA256.
pub(super) const KEY_BYTES: usize = 32;

/// The reason why the seal key cannot be read or created.
#[derive(Debug, thiserror::Error)]
pub enum SealKeyError {
    #[error(transparent)]
    File(#[from] SecretFileError),
    #[error(
        "{file} has {found} bytes, but a seal key has {KEY_BYTES}: copy the correct file from another node \
         of the cluster, or restore a backup"
    )]
    Length { file: String, found: usize },
    #[error(transparent)]
    Write(#[from] DataDirError),
    #[error(transparent)]
    Random(#[from] NoRandomness),
}

impl SealKeyError {
    /// The stable code of this error.
    pub fn code(&self) -> &'static str {
        match self {
            SealKeyError::File(_) => SecretFileError::CODE,
            SealKeyError::Length { .. } | SealKeyError::Random(_) => "seal_key_lost",
            SealKeyError::Write(error) => error.code(),
        }
    }
}

/// The id of a seal key. It reveals nothing about the key.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct KeyId(pub(super) [u8; 4]);

/// Encrypts and decrypts secrets in the replicated state, and derives keys for single purposes.
pub struct SealKey {
    key: Zeroizing<[u8; KEY_BYTES]>,
    id: KeyId,
    salt: Option<TokenSalt>,
}

impl SealKey {
    /// Creates a key and stores it in `directory`.
    ///
    /// # Errors
    /// When there is no randomness, or the file cannot be made durable.
    pub fn create(directory: &Path) -> Result<SealKey, SealKeyError> {
        let key = Zeroizing::new(random::<KEY_BYTES>()?);
        write_private(&SealKey::file_in(directory), key.as_slice())?;
        Ok(SealKey::from_bytes(key))
    }

    /// Reads the key from the configured file, else from `directory`.
    ///
    /// # Errors
    /// When the file is missing, readable by everybody, or not a key.
    pub fn load(configured: Option<&SecretFile>, directory: &Path) -> Result<SealKey, SealKeyError> {
        let file = match configured {
            Some(file) => file.clone(),
            None => SecretFile::new(SealKey::file_in(directory).to_string_lossy()),
        };
        let bytes = file.read()?;
        let key = <[u8; KEY_BYTES]>::try_from(bytes.as_slice())
            .map_err(|_| SealKeyError::Length { file: file.to_string(), found: bytes.len() })?;
        Ok(SealKey::from_bytes(Zeroizing::new(key)))
    }

    pub fn from_bytes(key: Zeroizing<[u8; KEY_BYTES]>) -> SealKey {
        // The id is a hash under its own label, so that it reveals nothing about the key.
        let mut labelled = Zeroizing::new(b"shopnode seal key id\0".to_vec());
        labelled.extend_from_slice(key.as_slice());
        let hash = digest(&SHA256, &labelled);
        let mut id = [0; 4];
        id.copy_from_slice(&hash.as_ref()[..4]);
        SealKey { key, id: KeyId(id), salt: None }
    }

    fn file_in(directory: &Path) -> PathBuf {
        directory.join("seal.key")
    }

    /// Stores the key of a backup in `directory`.
    ///
    /// # Errors
    /// When the file cannot be made durable.
    pub fn restore(key: Zeroizing<[u8; KEY_BYTES]>, directory: &Path) -> Result<SealKey, SealKeyError> {
        write_private(&SealKey::file_in(directory), key.as_slice())?;
        Ok(SealKey::from_bytes(key))
    }

    /// Returns the key itself, for a backup, which encrypts it.
    pub fn bytes(&self) -> &[u8; KEY_BYTES] {
        &self.key
    }

    pub fn id(&self) -> KeyId {
        self.id
    }
}

impl fmt::Debug for SealKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SealKey").field("id", &self.id).finish_non_exhaustive()
    }
}

impl fmt::Display for KeyId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:08x}", u32::from_be_bytes(self.0))
    }
}

#[cfg(test)]
mod tests;
