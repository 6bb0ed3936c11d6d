//! `DIR/secrets/cluster-config.toml`: a node needs the cluster's configuration before it has opened or received its state.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use shop::cluster::SharedConfig;

use crate::config::{ConfigError, read_text};
use crate::data_dir::write_private;

const HEADING: &str =
    "# The node writes this copy of the cluster's configuration. Change it with `shopctl config`.";

#[derive(Debug)]
pub struct SharedConfigCopy(PathBuf);

impl SharedConfigCopy {
    pub fn within(root: &Path) -> SharedConfigCopy {
        SharedConfigCopy(root.join("secrets/cluster-config.toml"))
    }

    /// Returns an empty configuration if there is no copy.
    ///
    /// # Errors
    /// When the file is unreadable or damaged.
    pub fn read(&self) -> Result<SharedConfig, ConfigError> {
        let read = match read_text(&self.0) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(SharedConfig::default()),
            Err(error) => Err(error.to_string()),
            Ok(text) => toml::from_str(&text).map_err(|error| error.message().to_owned()),
        };
        read.map_err(|cause| {
            let advice = "copy it from another node, or delete it, and the node writes it again when it runs. \
                          For that one start, unset keys that need it, such as http.tls.redirect_listen";
            ConfigError::one(format!("{} cannot be read ({cause}): {advice}", self.0.display()))
        })
    }

    /// Replaces the copy, unless it is as new: a node that replays the log passes through earlier revisions.
    ///
    /// # Errors
    /// When the file cannot be made durable.
    pub fn update(&self, shared: &SharedConfig) -> std::io::Result<()> {
        if shared.revision <= self.read().map_or(0, |copy| copy.revision) {
            return Ok(());
        }
        let text = format!("{HEADING}\n{}", toml::to_string(shared).map_err(std::io::Error::other)?);
        write_private(&self.0, text.as_bytes()).map_err(std::io::Error::other)
    }
}
