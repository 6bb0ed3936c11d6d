//! Writes the options of `init` and `join` into the configuration, together with the new node or not at all.

use std::fs::File;
use std::io::{self, Read};
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use shop::input::saved_text;
use shopnode_base::config::{Config, SHIPPED, SecretFile, read_text, text_with};
use shopnode_base::data_dir::write_private;

use super::{domain, options};
use crate::node::external_services::roots;
use crate::subcommands::arguments::InitArguments;
use crate::subcommands::directory_owner::become_owner;

/// A configuration that has been checked, and not written yet.
pub struct Setup {
    pub text: String,
    /// The text, with the environment's overrides.
    pub config: Config,
    edit: Option<Edit>,
    acme_ca: Option<(PathBuf, Vec<u8>)>,
}

/// An existing config.toml that the options change. It is written in place, because the package's is a link to a file
/// that only root may replace.
struct Edit {
    file: File,
    before: Vec<u8>,
}

impl Setup {
    /// Checks the options, and changes no file. From here on, the process runs as the owner of the data directory.
    ///
    /// # Errors
    /// When an option conflicts with the configuration, a file cannot be used, or a port of the domain is in use.
    pub fn prepare(arguments: &InitArguments) -> Result<Setup> {
        let (root, https, settings) = (&arguments.data, &arguments.https, options::settings(arguments)?);
        let path = root.join("config.toml");
        let existing = path.exists().then(|| read_text(&path)).transpose();
        let existing = existing.with_context(|| format!("cannot read {}", path.display()))?;
        let text = match &existing {
            Some(existing) => options::merge(&path, existing, &settings)?,
            None => text_with(SHIPPED, &settings).map_err(anyhow::Error::msg)?,
        };
        let config = Config::parse(&text, &path, std::env::vars())?;
        let acme_ca = https.acme_ca.as_ref().map(|file| roots(&SecretFile::new(file.to_string_lossy())));
        let acme_ca = acme_ca.transpose().context("--acme-ca")?.map(|pem| (options::acme_ca_copy(root), pem));
        if https.domain.is_some() {
            domain::check(&config.http)?;
        }
        let edit = existing.filter(|existing| *existing != text).map(|existing| Edit::open(&path, &existing));
        let edit = edit.transpose()?;
        become_owner(root)?;
        Ok(Setup { text, config, edit, acme_ca })
    }

    /// Changes an existing configuration, and calls `create`. If that fails, the change is undone, so that the command can
    /// be repeated with other options.
    ///
    /// # Errors
    /// As `create`, and when a file cannot be written.
    pub fn apply<T>(&self, create: impl FnOnce() -> Result<T>) -> Result<T> {
        let written = self.edit.as_ref().map_or(Ok(()), |edit| edit.write(self.text.as_bytes()));
        let created = written.context("cannot write config.toml").and_then(|()| create());
        if let (Err(error), Some(edit)) = (&created, &self.edit) {
            edit.write(&edit.before).with_context(|| format!("{error:#}; config.toml cannot be restored"))?;
        }
        if let (Ok(_), Some((path, pem))) = (&created, &self.acme_ca) {
            write_private(path, pem)?;
        }
        created
    }
}

impl Edit {
    fn open(path: &Path, expected: &str) -> Result<Edit> {
        let opened = File::options().read(true).write(true).open(path);
        let mut file = opened.map_err(|error| {
            let advice = match error.kind() {
                io::ErrorKind::PermissionDenied => ": run this command as root",
                _ => "",
            };
            let target = path.canonicalize().unwrap_or_else(|_| path.to_path_buf());
            anyhow::anyhow!("cannot write the options into {}: {error}{advice}", target.display())
        })?;
        let mut before = Vec::new();
        file.read_to_end(&mut before)?;
        // The directory's owner could have pointed the link at another of root's files.
        let is_same = saved_text(&before).is_ok_and(|text| text == expected);
        ensure!(is_same, "{} has just changed: run this command again", path.display());
        Ok(Edit { file, before })
    }

    fn write(&self, content: &[u8]) -> io::Result<()> {
        self.file.write_all_at(content, 0)?;
        self.file.set_len(content.len() as u64)?;
        self.file.sync_all()
    }
}
