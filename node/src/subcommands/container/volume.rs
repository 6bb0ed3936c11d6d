//! The files in a container's volume. The data directory is one level down, because it must belong to the node's user,
//! and the top of a Kubernetes volume belongs to root.

use std::fs::File;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, anyhow, bail};
use shopnode_base::config::{SecretFile, read_text, text_with};
use shopnode_base::data_dir::{DataDir, DataDirError, lock, write_private};
use toml::Value;

use crate::subcommands::init::options::Setting;

pub struct Volume(pub PathBuf);

impl Volume {
    pub fn node(&self) -> PathBuf {
        self.0.join("node")
    }

    pub fn admin_key(&self) -> PathBuf {
        self.0.join("admin.key")
    }

    /// Returns the file with the owner's link.
    pub fn welcome(&self) -> PathBuf {
        self.0.join("welcome.txt")
    }

    /// Keeps other containers out until the returned file is dropped.
    pub fn lock(&self) -> Result<File> {
        if DataDir::is_initialised(&self.0) {
            bail!(
                "{} is a node's data directory: move its files into {}",
                self.0.display(),
                self.node().display()
            );
        }
        lock(&self.0).map_err(|error| match error {
            DataDirError::Io { source, .. } => anyhow!(
                "cannot write to {}: {source}: mount a volume there that the container's user can write to \
                 (in the image, user 10001)",
                self.0.display()
            ),
            other => other.into(),
        })
    }

    /// Writes the settings into the node's config.toml, where other subcommands find them too.
    pub fn configure(&self, settings: &[Setting]) -> Result<()> {
        let file = self.node().join("config.toml");
        let text = read_text(&file).with_context(|| format!("cannot read {}", file.display()))?;
        let text = text_with(&text, settings)
            .map_err(|missing| anyhow!("{}: {missing}: add that key to its section", file.display()))?;
        write_changed(&file, &text)
    }

    /// Points shopctl at `server`, with the admin key if the volume has it.
    pub fn write_profile(&self, server: &str) -> Result<()> {
        let mut text = format!(
            "# Each start of the container rewrites this file.\ndefault = \"shop\"\n\n[profiles.shop]\nservers = [{}]\n",
            Value::from(server)
        );
        if let Ok(key) = SecretFile::new(self.admin_key().to_string_lossy()).read_line() {
            text.push_str(&format!("token = {}\n", Value::from(key.as_str())));
        }
        write_changed(&self.0.join("shopctl.toml"), &text)
    }
}

/// Writes only a change, so that a node also starts on a full disk.
fn write_changed(file: &Path, text: &str) -> Result<()> {
    if !read_text(file).is_ok_and(|present| present == text) {
        write_private(file, text.as_bytes())?;
    }
    Ok(())
}
