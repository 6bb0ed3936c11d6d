//! Writes the options of `init` and `join` into the configuration, together with the new node or not at all.

use std::fs::File;
use std::io::{self, Read};
use std::net::SocketAddr;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use shop::cluster::{ConfigChanges, SharedConfig};
use shop::input::saved_text;
use shopnode_base::config::{Config, ConfigFile, SHIPPED, SecretFile, read_text};
use shopnode_base::data_dir::write_private;

use super::domain;
use super::options::{self, Setting};
use crate::node::external_services::roots;
use crate::subcommands::arguments::InitArguments;
use crate::subcommands::directory_owner::become_owner;

/// A configuration that has been checked, and not written yet.
pub struct Setup {
    pub text: String,
    /// The text, with the environment's overrides and with `shared`.
    pub config: Config,
    /// What a new cluster stores.
    pub shared: ConfigChanges,
    path: PathBuf,
    edit: Option<Edit>,
    acme_ca: Option<(PathBuf, Vec<u8>)>,
}

#[derive(Clone, Copy)]
pub enum Purpose<'a> {
    Init,
    Join { peer: &'a str },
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
    pub fn prepare(arguments: &InitArguments, purpose: Purpose<'_>) -> Result<Setup> {
        let root = &arguments.data;
        let https = &arguments.https;
        let mut settings = options::settings(arguments)?;
        let path = root.join("config.toml");
        let existing = path.exists().then(|| read_text(&path)).transpose();
        let existing = existing.with_context(|| format!("cannot read {}", path.display()))?;
        let merged =
            |settings: &[Setting]| options::merge(&path, existing.as_deref().unwrap_or(SHIPPED), settings);
        let parse = |text: &str| ConfigFile::parse(text, &path, std::env::vars());
        let asked = parse(&merged(&settings)?)?.unchecked()?;
        let (neighbour, shared) = match purpose {
            Purpose::Init => {
                let floating = arguments
                    .floating_addresses
                    .first()
                    .map(|address| SocketAddr::new(*address, 1).to_string());
                (floating, options::take_shared(arguments, &mut settings))
            }
            Purpose::Join { peer } => (Some(peer.to_owned()), ConfigChanges::new()),
        };
        if arguments.cluster.is_none() {
            settings
                .extend(neighbour.and_then(|neighbour| options::cluster_address(&asked.cluster, &neighbour)));
        }
        let text = merged(&settings)?;
        let config = match purpose {
            Purpose::Init => parse(&text)?.over(&SharedConfig::default().with(&shared), None)?,
            Purpose::Join { .. } => parse(&text)?.local()?,
        };
        let acme_ca = https.acme_ca.as_ref().map(|file| roots(&SecretFile::new(file.to_string_lossy())));
        let acme_ca = acme_ca.transpose().context("--acme-ca")?.map(|pem| (options::acme_ca_copy(root), pem));
        if https.domain.is_some() {
            domain::check(&config.http)?;
        }
        let edit = match (existing, purpose) {
            (Some(existing), _) if existing != text => Some(Edit::open(&path, &existing)?),
            // The cluster may send further settings, when this process is no longer root.
            (Some(existing), Purpose::Join { .. }) => Edit::open(&path, &existing).ok(),
            _ => None,
        };
        become_owner(root)?;
        Ok(Setup { text, config, shared, path, edit, acme_ca })
    }

    /// Adds settings during [`Setup::apply`], and returns the new text. It names those that the file cannot take.
    ///
    /// # Errors
    /// When writing fails.
    pub fn extend(&self, settings: &[Setting]) -> Result<String> {
        let mut text = self.text.clone();
        let is_writable = self.edit.is_some() || !self.path.exists();
        for setting @ (key, value) in settings {
            match options::merge(&self.path, &text, std::slice::from_ref(setting)) {
                Ok(merged) if is_writable => text = merged,
                _ => {
                    eprintln!("warning: cannot add {key} = {value} to {}: set it there", self.path.display())
                }
            }
        }
        if let Some(edit) = self.edit.as_ref().filter(|_| text != self.text) {
            edit.write(text.as_bytes()).context("cannot write config.toml")?;
        }
        Ok(text)
    }

    /// Changes an existing configuration, and calls `create`. If that fails, the change is undone, so that the command can
    /// be repeated with other options.
    ///
    /// # Errors
    /// As `create`, and when a file cannot be written.
    pub fn apply<T>(&self, create: impl FnOnce() -> Result<T>) -> Result<T> {
        let changed =
            self.edit.as_ref().filter(|edit| saved_text(&edit.before).is_ok_and(|text| text != self.text));
        let written = changed.map_or(Ok(()), |edit| edit.write(self.text.as_bytes()));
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
