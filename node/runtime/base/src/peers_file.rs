//! `DIR/peers.toml`: the last known addresses of this node's peers. A node that starts with an old log uses them to
//! find the others. The replicated records are authoritative.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

use crate::config::read_text;
use crate::data_dir::{DataDirError, write_private};

const FILE: &str = "peers.toml";
/// A larger file was not written by a node.
const MAX_FILE_BYTES: u64 = 1024 * 1024;

/// The file in a node's directory.
#[derive(Debug, Clone)]
pub struct PeersFile(PathBuf);

#[derive(Serialize, Deserialize)]
struct Content {
    /// Addresses by node id. TOML keys are text.
    #[serde(default)]
    peers: BTreeMap<String, String>,
}

impl PeersFile {
    pub fn within(root: &Path) -> PeersFile {
        PeersFile(root.join(FILE))
    }

    pub fn path(&self) -> &Path {
        &self.0
    }

    /// Returns the addresses by node id. A missing or damaged file counts as empty: the node learns the addresses
    /// again.
    pub fn read(&self) -> BTreeMap<u64, String> {
        let fits = std::fs::metadata(&self.0).is_ok_and(|metadata| metadata.len() <= MAX_FILE_BYTES);
        let text = fits.then(|| read_text(&self.0).ok()).flatten().unwrap_or_default();
        let content = toml::from_str(&text).unwrap_or_else(|error| {
            tracing::warn!(file = %self.0.display(), error = %error, "cannot read the peer addresses; the node will rediscover them");
            Content { peers: BTreeMap::new() }
        });
        let numbered = |(id, address): (String, String)| Some((id.parse().ok()?, address));
        content.peers.into_iter().filter_map(numbered).collect()
    }

    /// # Errors
    /// When the file cannot be made durable.
    pub fn write(&self, peers: &BTreeMap<u64, String>) -> Result<(), DataDirError> {
        let mut text =
            "# The last known addresses of this node's peers. Written by the node.\n[peers]\n".to_owned();
        for (id, address) in peers {
            text.push_str(&format!("{id} = {}\n", toml::Value::from(address.as_str())));
        }
        write_private(&self.0, text.as_bytes())
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::{FILE, PeersFile};

    #[test]
    fn it_is_read_back_and_may_be_missing() {
        let home = tempfile::tempdir().unwrap();
        let file = PeersFile::within(home.path());
        assert_eq!(file.read(), BTreeMap::new());
        let peers = BTreeMap::from([(1, "10.0.0.1:7080".to_owned()), (22, "[::1]:7080".to_owned())]);
        file.write(&peers).unwrap();
        assert_eq!(file.read(), peers);
        std::fs::write(home.path().join(FILE), "x").unwrap();
        assert_eq!(file.read(), BTreeMap::new());
    }

    #[test]
    fn it_is_read_however_an_editor_saves_it() {
        let home = tempfile::tempdir().unwrap();
        let text = "\u{feff}[peers]\r\n2 = \"10.0.0.2:7080\"\r\n";
        let utf16: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
        for content in [text.as_bytes(), &utf16] {
            std::fs::write(home.path().join(FILE), content).unwrap();
            let peers = BTreeMap::from([(2, "10.0.0.2:7080".to_owned())]);
            assert_eq!(PeersFile::within(home.path()).read(), peers, "{content:?}");
        }
    }
}
