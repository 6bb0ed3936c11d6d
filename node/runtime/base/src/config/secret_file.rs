//! Files with secrets. The configuration contains no secret, only the name of a file or of a systemd credential.

use std::convert::Infallible;
use std::fmt::{self, Display};
use std::os::unix::fs::MetadataExt;
use std::path::PathBuf;
use std::str::FromStr;

use shop::cluster::{SharedConfig, SharedValue};
use shop::input::saved_text;
use zeroize::Zeroizing;

use super::shared::seal_place;
use crate::secrets::SealKey;

/// The size limit of a secret file. A larger file is certainly not a secret.
const SECRET_LIMIT_BYTES: u64 = 64 * 1024;
/// The permission bits that let every user read or write.
const WORLD_BITS: u32 = 0o006;
const CREDENTIAL: &str = "credential:";

/// The path of a secret file, or `credential:NAME` for a file in `$CREDENTIALS_DIRECTORY` (systemd.exec(5),
/// `LoadCredential=`).
#[derive(Clone, PartialEq, Eq)]
pub struct SecretFile {
    name: String,
    /// The content, if the cluster stores it instead of a file.
    shared: Option<Zeroizing<Vec<u8>>>,
}

/// The reason why a secret cannot be read. The text never contains the content of the file.
#[derive(Debug, thiserror::Error)]
pub enum SecretFileError {
    #[error("{named} requires $CREDENTIALS_DIRECTORY: start the service with LoadCredential= in its unit")]
    NoCredentials { named: String },
    #[error("cannot read the secret {named}: {source}")]
    Unreadable { named: String, source: std::io::Error },
    #[error("the secret {named} is accessible to all users (mode {mode:04o}): run chmod 600 on the file")]
    WorldReadable { named: String, mode: u32 },
    #[error("the secret {named} is invalid: it is {found}")]
    Shape { named: String, found: &'static str },
}

impl SecretFileError {
    /// The stable code of all these errors.
    pub const CODE: &'static str = "secret_unusable";
}

impl SecretFile {
    pub fn new(path: impl Into<String>) -> SecretFile {
        SecretFile { name: path.into(), shared: None }
    }

    pub(super) fn of_cluster(key: &str, content: Zeroizing<Vec<u8>>) -> SecretFile {
        SecretFile { name: format!("{key} in the cluster's configuration"), shared: Some(content) }
    }

    /// Returns the secret that the cluster stores under a key now, which may be newer than this node's configuration.
    pub fn stored(key: &str, shared: &SharedConfig, seal: &SealKey) -> Option<SecretFile> {
        let SharedValue::Sealed(sealed) = shared.get(key)? else { return None };
        Some(SecretFile::of_cluster(key, seal.open(&seal_place(key), sealed).ok()?))
    }

    /// Returns whether the secret comes from the cluster's configuration.
    pub fn is_shared(&self) -> bool {
        self.shared.is_some()
    }

    /// Returns the path of the file.
    ///
    /// # Errors
    /// [`SecretFileError::NoCredentials`] when the name is a credential and the service has none.
    pub fn path(&self) -> Result<PathBuf, SecretFileError> {
        match self.name.strip_prefix(CREDENTIAL) {
            Some(name) => std::env::var_os("CREDENTIALS_DIRECTORY")
                .map(|directory| PathBuf::from(directory).join(name))
                .ok_or_else(|| SecretFileError::NoCredentials { named: self.name.clone() }),
            None => Ok(PathBuf::from(&self.name)),
        }
    }

    /// Returns the bytes of the file.
    ///
    /// # Errors
    /// When the file cannot be read, is accessible to every user, is not a regular file, or is larger than 64 KiB.
    pub fn read(&self) -> Result<Zeroizing<Vec<u8>>, SecretFileError> {
        if let Some(content) = &self.shared {
            return Ok(content.clone());
        }
        let named = self.name.clone();
        let path = self.path()?;
        let unreadable = |source| SecretFileError::Unreadable { named: self.name.clone(), source };
        let metadata = std::fs::metadata(&path).map_err(unreadable)?;
        if !metadata.is_file() {
            return Err(SecretFileError::Shape { named, found: "not a file" });
        }
        if metadata.mode() & WORLD_BITS != 0 {
            return Err(SecretFileError::WorldReadable { named, mode: metadata.mode() & 0o7777 });
        }
        if metadata.len() > SECRET_LIMIT_BYTES {
            return Err(SecretFileError::Shape { named, found: "larger than 64 KiB" });
        }
        std::fs::read(&path).map(Zeroizing::new).map_err(unreadable)
    }

    /// Returns the content as one line of text, without the byte-order mark and the line end that editors add.
    ///
    /// # Errors
    /// As [`SecretFile::read`], and when the content is empty, has several lines or is not UTF-8.
    pub fn read_line(&self) -> Result<Zeroizing<String>, SecretFileError> {
        let bytes = self.read()?;
        let shape = |found| SecretFileError::Shape { named: self.name.clone(), found };
        let text = Zeroizing::new(saved_text(&bytes).map_err(|_| shape("not text"))?.into_owned());
        let text = text.trim_end();
        match text.lines().count() {
            0 => Err(shape("empty")),
            1 => Ok(Zeroizing::new(text.to_owned())),
            _ => Err(shape("more than one line")),
        }
    }
}

impl FromStr for SecretFile {
    type Err = Infallible;

    fn from_str(text: &str) -> Result<SecretFile, Infallible> {
        Ok(SecretFile::new(text))
    }
}

impl fmt::Debug for SecretFile {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("SecretFile").field(&self.name).finish()
    }
}

impl Display for SecretFile {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.name)
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt;

    use super::{SecretFile, SecretFileError};

    fn file(mode: u32, content: &[u8]) -> (tempfile::TempDir, SecretFile) {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("key");
        std::fs::write(&path, content).unwrap();
        std::fs::set_permissions(&path, std::fs::Permissions::from_mode(mode)).unwrap();
        (directory, SecretFile::new(path.to_str().unwrap()))
    }

    #[test]
    fn reads_one_line_without_its_end() {
        let (_directory, secret) = file(0o600, b"sk_test_1\n");
        assert_eq!(secret.read_line().unwrap().as_str(), "sk_test_1");
    }

    #[test]
    fn reads_it_however_an_editor_saves_it() {
        let utf16: Vec<u8> = "\u{feff}sk_test_1\r\n".encode_utf16().flat_map(u16::to_le_bytes).collect();
        let marked = "\u{feff}sk_test_1\n".as_bytes();
        for content in [marked, b"sk_test_1\r\n", b"sk_test_1 \t\n\n", &utf16] {
            let (_directory, secret) = file(0o600, content);
            assert_eq!(secret.read_line().unwrap().as_str(), "sk_test_1", "{content:?}");
        }
    }

    #[test]
    fn refuses_what_everybody_can_read() {
        let (_directory, secret) = file(0o644, b"sk_test_1");
        let error = secret.read_line().unwrap_err();
        assert!(matches!(error, SecretFileError::WorldReadable { mode: 0o644, .. }), "{error}");
        assert!(!error.to_string().contains("sk_test_1"));
    }

    #[test]
    fn refuses_what_is_no_secret() {
        for content in [b"".as_slice(), b"one\ntwo\n", &[0xff, 0xfe], &[b'x'; 70_000]] {
            let (_directory, secret) = file(0o600, content);
            assert!(secret.read_line().is_err());
        }
        assert!(SecretFile::new("/").read().is_err());
        assert!(SecretFile::new("/no/such/file").read().is_err());
    }
}
