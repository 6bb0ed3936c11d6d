//! The node id and cluster of a data directory: `DIR/identity.toml`, written once.

use std::path::{Path, PathBuf};

use net::ClusterId;
use serde::{Deserialize, Serialize};

use crate::config::read_text;
use crate::data_dir::{DataDirError, write_private};

const FILE: &str = "identity.toml";

/// The identity of a node. Its id comes from the log and is never reused. If a directory is lost, its machine joins as
/// a new node, because the other nodes rely on this node to remember its votes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Identity {
    pub node: u64,
    /// The cluster id. `None` for a first node without one: its directory is of an earlier version or was restored from
    /// a backup. `run` then creates the id.
    pub cluster: Option<ClusterId>,
}

/// The content of the file.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Content {
    node: u64,
    cluster: Option<String>,
}

/// The reason why the identity cannot be read or written.
#[derive(Debug, thiserror::Error)]
pub enum IdentityError {
    #[error("cannot read {}: {source}; the certificate in secrets/ does not identify the node either: if this \
         was the only node, restore a backup (`shopnode restore`), otherwise remove the node (`shopctl \
         member remove`) and join as a new node", file.display())]
    Unreadable { file: PathBuf, source: std::io::Error },
    #[error("{} is damaged: {message}", file.display())]
    Damaged { file: PathBuf, message: String },
    #[error(transparent)]
    Write(#[from] DataDirError),
}

impl IdentityError {
    /// The stable code of this error.
    pub fn code(&self) -> &'static str {
        match self {
            IdentityError::Unreadable { .. } | IdentityError::Damaged { .. } => "identity_lost",
            IdentityError::Write(error) => error.code(),
        }
    }
}

impl Identity {
    /// The identity of a cluster's first node.
    pub const FIRST: Identity = Identity { node: 1, cluster: None };

    /// # Errors
    /// When the file is missing or damaged.
    pub fn load(directory: &Path) -> Result<Identity, IdentityError> {
        let file = directory.join(FILE);
        let text =
            read_text(&file).map_err(|source| IdentityError::Unreadable { file: file.clone(), source })?;
        let damaged = |message: String| IdentityError::Damaged { file: file.clone(), message };
        let content: Content = toml::from_str(&text).map_err(|error| damaged(error.message().to_owned()))?;
        let cluster = content.cluster.map(|cluster| cluster.parse()).transpose();
        let cluster = cluster.map_err(|error: net::IdentityError| damaged(error.0))?;
        Ok(Identity { node: content.node, cluster })
    }

    /// # Errors
    /// When the file cannot be made durable.
    pub fn store(&self, directory: &Path) -> Result<(), IdentityError> {
        let mut text = format!(
            "# The node and cluster that this directory belongs to. Never change or copy this file.\nnode \
             = {}\n",
            self.node
        );
        if let Some(cluster) = self.cluster {
            text.push_str(&format!("cluster = \"{cluster}\"\n"));
        }
        Ok(write_private(&directory.join(FILE), text.as_bytes())?)
    }
}

#[cfg(test)]
mod tests {
    use super::{FILE, Identity};

    #[test]
    fn it_is_read_back_and_never_made_up() {
        let home = tempfile::tempdir().unwrap();
        assert!(Identity::load(home.path()).is_err());
        for cluster in [None, Some(net::ClusterId([0xab; 16]))] {
            let identity = Identity { node: 7, cluster };
            identity.store(home.path()).unwrap();
            assert_eq!(Identity::load(home.path()).unwrap(), identity);
        }
        std::fs::write(home.path().join(FILE), "node = 7\ncluster = \"x\"\n").unwrap();
        assert!(Identity::load(home.path()).unwrap_err().to_string().contains("damaged"));
        std::fs::write(home.path().join(FILE), "node = 7\nvotes = 2\n").unwrap();
        assert!(Identity::load(home.path()).unwrap_err().to_string().contains("damaged"));
    }
}
