//! The data directory of a development shop: `DIR/{dev.json, secrets/, node-1/, pending-*}`.

use std::fs::File;
use std::io;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use shopnode_base::clock::random;
use shopnode_base::config::SecretFile;
use shopnode_base::data_dir::{DataDir, lock, make_directory, write_private};
use zeroize::Zeroizing;

use super::file::DevFile;

const DEV_FILE: &str = "dev.json";
const ADMIN_TOKEN: &str = "secrets/admin-token";

/// The directory of a development shop, locked for this process.
pub struct Home {
    root: PathBuf,
    is_temporary: bool,
    _lock: File,
}

impl Home {
    /// Opens the given directory, and creates it if it does not exist. Without one, creates a temporary directory.
    pub fn open(given: Option<&Path>) -> Result<Home> {
        let (root, is_temporary) = match given {
            Some(root) => (std::path::absolute(root)?, false),
            None => (temporary()?, true),
        };
        make_directory(&root)?;
        let lock = lock(&root)?;
        make_directory(&root.join("secrets"))?;
        // Scripts wait for this file. An old one would name ports that are no longer in use.
        remove_if_there(&root.join(DEV_FILE))
            .with_context(|| format!("cannot remove {DEV_FILE} in {}", root.display()))?;
        Ok(Home { root, is_temporary, _lock: lock })
    }

    pub fn root(&self) -> &Path {
        &self.root
    }

    pub fn is_temporary(&self) -> bool {
        self.is_temporary
    }

    /// Returns a node's directory, and whether the node still has to be created.
    pub fn node(&self, id: u64) -> (PathBuf, bool) {
        let data = self.root.join(format!("node-{id}"));
        let is_new = !DataDir::is_initialised(&data);
        (data, is_new)
    }

    /// Returns how many nodes the directory has.
    pub fn nodes(&self) -> u8 {
        (1..=u8::MAX).take_while(|id| !self.node(u64::from(*id)).1).last().unwrap_or(0)
    }

    /// Returns whether a task of setting up the shop is still to be done.
    pub fn is_pending(&self, task: &str) -> bool {
        self.marker(task).exists()
    }

    pub fn set_pending(&self, task: &str, is_pending: bool) -> Result<()> {
        let path = self.marker(task);
        let changed = if is_pending { std::fs::write(&path, "") } else { remove_if_there(&path) };
        changed.with_context(|| format!("cannot update {}", path.display()))
    }

    fn marker(&self, task: &str) -> PathBuf {
        self.root.join(format!("pending-{task}"))
    }

    /// Stores the admin's API key for the next start, because the state has only its hash.
    pub fn keep_admin_token(&self, token: &str) -> Result<()> {
        Ok(write_private(&self.root.join(ADMIN_TOKEN), token.as_bytes())?)
    }

    pub fn admin_token(&self) -> Result<String> {
        let file = SecretFile::new(self.root.join(ADMIN_TOKEN).to_string_lossy());
        Ok(file.read_line()?.to_string())
    }

    /// Returns the path of `dev.json`, which exists while the shop is ready.
    pub fn dev_file(&self) -> PathBuf {
        self.root.join(DEV_FILE)
    }

    /// Writes `dev.json`, which marks the shop as ready.
    pub fn write_dev_file(&self, file: &DevFile) -> Result<()> {
        let text = serde_json::to_string_pretty(file)? + "\n";
        Ok(write_private(&self.dev_file(), text.as_bytes())?)
    }
}

impl Drop for Home {
    /// Removes a temporary directory. In a given directory, only `dev.json` is removed.
    fn drop(&mut self) {
        let removed = match self.is_temporary {
            true => std::fs::remove_dir_all(&self.root),
            false => remove_if_there(&self.dev_file()),
        };
        if let Err(error) = removed {
            eprintln!("shopnode dev: cannot clean up {}: {error}", self.root.display());
        }
    }
}

fn remove_if_there(path: &Path) -> io::Result<()> {
    match std::fs::remove_file(path) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
        _ => Ok(()),
    }
}

fn temporary() -> Result<PathBuf> {
    let tag = u64::from_be_bytes(random()?);
    Ok(std::env::temp_dir().join(format!("shopnode-dev-{tag:016x}")))
}

/// The secrets that the nodes share with the card processor and the SMS catcher. The nodes' configuration names their
/// files.
pub struct Secrets {
    pub card_processor: Zeroizing<String>,
    pub card_processor_file: PathBuf,
    pub webhook: Zeroizing<String>,
    pub webhook_file: PathBuf,
    pub sms: Zeroizing<String>,
    pub sms_file: PathBuf,
}

impl Secrets {
    /// Loads the secrets of an earlier start, or creates new ones.
    pub fn load_or_make(root: &Path) -> Result<Secrets> {
        let card_processor_file = root.join("secrets/sandbox-key");
        let webhook_file = root.join("secrets/sandbox-webhook");
        let sms_file = root.join("secrets/sms-token");
        Ok(Secrets {
            card_processor: load_or_make(&card_processor_file, "sk_test_")?,
            card_processor_file,
            webhook: load_or_make(&webhook_file, "whsec_")?,
            webhook_file,
            sms: load_or_make(&sms_file, "")?,
            sms_file,
        })
    }
}

fn load_or_make(path: &Path, prefix: &str) -> Result<Zeroizing<String>> {
    if !path.exists() {
        let secret = Zeroizing::new(u128::from_be_bytes(random()?));
        write_private(path, format!("{prefix}{:032x}\n", *secret).as_bytes())?;
    }
    Ok(SecretFile::new(path.to_string_lossy()).read_line()?)
}
