//! `DIR/secrets/{node.key, node.crt, ca.crt}`: the node's key, its certificate, and the CAs that it trusts. All
//! are PEM files with mode 0600. The node creates its key itself and never sends it.

use std::io;
use std::path::{Path, PathBuf};

use net::{ClusterId, Identity, NodeKey, cluster_and_node_in};
use shopnode_base::data_dir::{DataDirError, write_private};
use zeroize::Zeroizing;

use super::pem;

const KEY: &str = "node.key";
const CERTIFICATE: &str = "node.crt";
const AUTHORITIES: &str = "ca.crt";
/// A longer file is none of these.
const MAX_FILE_BYTES: u64 = 64 * 1024;

/// The reason why the node's key or certificate cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum CredentialsError {
    #[error("cannot read {}: {source}", file.display())]
    Unreadable { file: PathBuf, source: io::Error },
    #[error("{} is damaged: {why}", file.display())]
    Damaged { file: PathBuf, why: String },
    #[error("cannot create a key: {0}")]
    Key(#[from] net::IdentityError),
    #[error(transparent)]
    Write(#[from] DataDirError),
}

impl CredentialsError {
    /// The stable code of this error.
    pub fn code(&self) -> &'static str {
        match self {
            CredentialsError::Write(error) => error.code(),
            _ => "credentials_lost",
        }
    }
}

/// The credential files of one directory.
#[derive(Debug, Clone)]
pub struct Credentials {
    directory: PathBuf,
}

impl Credentials {
    /// Returns the credentials in the directory `secrets`.
    pub fn within(secrets: &Path) -> Credentials {
        Credentials { directory: secrets.to_path_buf() }
    }

    /// Returns the paths of the files.
    pub fn files(&self) -> [PathBuf; 3] {
        [KEY, CERTIFICATE, AUTHORITIES].map(|file| self.directory.join(file))
    }

    /// Returns the node's key. Creates and stores one if there is none yet.
    ///
    /// # Errors
    /// When it is damaged, or cannot be made durable.
    pub fn key(&self) -> Result<NodeKey, CredentialsError> {
        let file = self.directory.join(KEY);
        if !file.exists() {
            return self.new_key();
        }
        let der = pem::read_private_key(&read(&file)?).map_err(|error| damaged(&file, error))?;
        NodeKey::from_der(&der).map_err(|error| damaged(&file, error))
    }

    /// Creates a key and stores it in place of a lost one.
    ///
    /// # Errors
    /// When it cannot be made durable.
    pub fn new_key(&self) -> Result<NodeKey, CredentialsError> {
        let key = NodeKey::generate()?;
        let der = Zeroizing::new(key.der());
        write_private(&self.directory.join(KEY), pem::private_key(&der).as_bytes())?;
        Ok(key)
    }

    /// Returns the cluster and node id in the certificate, if there is a readable one.
    pub fn names(&self) -> Option<(ClusterId, u64)> {
        cluster_and_node_in(certificates(&self.directory.join(CERTIFICATE)).ok()?.first()?)
    }

    /// Stores a certificate and the authorities. The key must already be stored.
    ///
    /// # Errors
    /// When a file cannot be made durable.
    pub fn keep(&self, identity: &Identity) -> Result<(), CredentialsError> {
        let authorities = pem::certificates(identity.authorities().iter().map(AsRef::as_ref));
        write_private(&self.directory.join(AUTHORITIES), authorities.as_bytes())?;
        let certificate = pem::certificates([identity.certificate().as_ref()]);
        write_private(&self.directory.join(CERTIFICATE), certificate.as_bytes())?;
        Ok(())
    }

    /// Loads the node's identity. It does not check whether the certificate has expired.
    ///
    /// # Errors
    /// When a file is missing or damaged, or belongs to another node or cluster.
    pub fn load(&self, cluster: ClusterId, node: u64) -> Result<Identity, CredentialsError> {
        let key_file = self.directory.join(KEY);
        let file = self.directory.join(CERTIFICATE);
        let key = pem::read_private_key(&read(&key_file)?).map_err(|error| damaged(&key_file, error))?;
        let authorities = certificates(&self.directory.join(AUTHORITIES))?;
        let certificate = certificates(&file)?.into_iter().next();
        let certificate = certificate.ok_or_else(|| damaged(&file, "it contains no certificate"))?;
        let identity = Identity::from_der(cluster, authorities, certificate, key.to_vec())
            .map_err(|error| damaged(&file, error))?;
        if identity.node() != node {
            let why =
                format!("it belongs to node {}, but this directory belongs to node {node}", identity.node());
            return Err(damaged(&file, why));
        }
        Ok(identity)
    }
}

fn certificates(file: &Path) -> Result<Vec<Vec<u8>>, CredentialsError> {
    pem::read_certificates(&read(file)?).map_err(|error| damaged(file, error))
}

fn read(file: &Path) -> Result<Zeroizing<Vec<u8>>, CredentialsError> {
    let unreadable = |source| CredentialsError::Unreadable { file: file.to_path_buf(), source };
    if std::fs::metadata(file).map_err(unreadable)?.len() > MAX_FILE_BYTES {
        return Err(damaged(file, "the file is too large"));
    }
    std::fs::read(file).map(Zeroizing::new).map_err(unreadable)
}

fn damaged(file: &Path, why: impl ToString) -> CredentialsError {
    CredentialsError::Damaged { file: file.to_path_buf(), why: why.to_string() }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt;
    use std::time::Duration;

    use net::{Authority, ClusterId, Validity};

    use super::{Credentials, KEY};

    #[test]
    fn they_are_private_and_read_back() {
        let home = tempfile::tempdir().unwrap();
        let credentials = Credentials::within(home.path());
        let cluster = ClusterId([1; 16]);
        let validity = Validity::starting(1_800_000_000_000, Duration::from_secs(3_600));
        let authority = Authority::generate(cluster, validity).unwrap();
        let key = credentials.key().unwrap();
        assert_eq!(credentials.key().unwrap().sha256(), key.sha256(), "a key is made once");
        assert!(credentials.load(cluster, 7).is_err(), "there is no certificate yet");
        credentials.keep(&authority.issue_for_key(7, &key, validity).unwrap()).unwrap();
        let read = credentials.load(cluster, 7).unwrap();
        assert_eq!((read.node(), read.authorities()), (7, &[authority.certificate().clone()][..]));
        assert!(credentials.load(cluster, 8).unwrap_err().to_string().contains("belongs to node 7"));
        assert!(credentials.load(ClusterId([2; 16]), 7).is_err());
        for file in home.path().read_dir().unwrap() {
            assert_eq!(file.unwrap().metadata().unwrap().permissions().mode() & 0o777, 0o600);
        }
        std::fs::write(home.path().join(KEY), "no key").unwrap();
        assert!(credentials.key().unwrap_err().to_string().contains("damaged"));
    }
}
