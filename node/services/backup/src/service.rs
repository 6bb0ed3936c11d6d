//! Creates backups with this node's configuration.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};

use shop::Timestamp;
use shopnode_base::config::{Backup as Settings, Config, ConfigError, Storage};
use shopnode_base::data_dir::SCRATCH;
use shopnode_base::secrets::SealKey;
use shopnode_base::terms::STORE;
use storage::{BlobStore, Fault, HeldBlobs, Store, View};

use super::archive::Review;
use super::bucket::{Bucket, RetryPolicy};
use super::create::{BackupOrigin, CapturedState, create};
use super::directory::{Directory, MountPoint};
use super::error::BackupError;
use super::manifest::Manifest;
use super::name::Name;
use super::node_keys::NodeKeys;
use super::open::OpenBackup;
use super::passphrase::Strength;
use super::store::{BackupStore, Source, StoredBackup};
use super::verify::verify;

/// Creates, lists and verifies the backups of one node.
#[derive(Debug)]
pub struct BackupService {
    pub settings: Settings,
    pub seal: Arc<SealKey>,
    /// The cluster's name and id.
    pub cluster: String,
    pub cluster_id: String,
    pub node: u64,
    /// The directory for test restores, which take turns, and the settings of their state.
    pub scratch: Mutex<(PathBuf, Storage)>,
    /// The node's settings, for the archive.
    pub(crate) configuration: String,
    pub(crate) keys: NodeKeys,
    pub(crate) review: Mutex<Review>,
    mount_point: MountPoint,
}

impl BackupService {
    /// `data` is the node's data directory.
    ///
    /// # Errors
    /// As [`Config::changed_settings`].
    pub fn new(
        config: &Config,
        data: &Path,
        seal: Arc<SealKey>,
        cluster_id: String,
        node: u64,
    ) -> Result<BackupService, ConfigError> {
        Ok(BackupService {
            settings: config.backup.clone(),
            seal,
            cluster: config.cluster.name.clone(),
            cluster_id,
            node,
            scratch: Mutex::new((data.join(SCRATCH), config.storage.clone())),
            configuration: config.changed_settings()?,
            keys: NodeKeys::default(),
            review: Mutex::default(),
            mount_point: MountPoint::new(data),
        })
    }

    /// Returns a text that is equal on all nodes with the same passphrase; `None` if the passphrase cannot be read.
    pub fn passphrase_fingerprint(&self) -> Option<String> {
        self.passphrase().ok()?.fingerprint(&self.seal).ok()
    }

    /// Returns whether the backups would be lost with the node's data, as far as their last use has shown. It reads no file.
    pub fn shares_disk_with_data(&self) -> bool {
        self.mount_point.is_of_data() && !self.settings.directory_is_copied
    }

    /// Returns the backup store, with short deadlines for a client that waits.
    ///
    /// # Errors
    /// [`BackupError::NotConfigured`], or why the store cannot be used.
    pub fn open_store(&self) -> Result<BackupStore, BackupError> {
        self.open_store_with(RetryPolicy::Request)
    }

    pub(crate) fn open_store_with(&self, retry_policy: RetryPolicy) -> Result<BackupStore, BackupError> {
        match (&self.settings.directory, &self.settings.s3.url) {
            (Some(directory), _) => {
                self.mount_point.check(directory.as_ref())?;
                Ok(BackupStore::directory(Directory::open(directory.as_ref())?))
            }
            (None, Some(url)) => Ok(BackupStore::bucket(Bucket::open(url, &self.settings.s3, retry_policy)?)),
            (None, None) => Err(self.not_configured("neither backup.directory nor backup.s3.url is set")),
        }
    }

    pub(crate) fn not_configured(&self, cause: &'static str) -> BackupError {
        BackupError::NotConfigured(if self.settings.is_rehearsal {
            "a rehearsal ignores [backup]"
        } else {
            cause
        })
    }

    pub(crate) fn origin(&self, active_version: u32, now: Timestamp) -> BackupOrigin {
        BackupOrigin {
            cluster: self.cluster.clone(),
            cluster_id: self.cluster_id.clone(),
            node: self.node,
            active_version,
            created_at: now.to_string(),
        }
    }

    /// Checks whether this node can create a backup.
    ///
    /// # Errors
    /// What is not configured, or cannot be read or reached.
    pub fn check(&self) -> Result<(), BackupError> {
        self.passphrase()?;
        self.open_store()?.check()
    }

    /// Writes a backup of the current state, the images and the private files, then removes this shop's backups beyond those to keep.
    /// Also returns the number of backups that it has left because they may be another shop's.
    ///
    /// `gather` is called once the state is captured. It fetches these pieces into `files`, and returns all images.
    /// `progress` gets the number of records written and the total; it stops the backup by returning false. The
    /// call blocks.
    ///
    /// # Errors
    /// Why the backup failed.
    pub fn create(
        &self,
        store: &Store,
        files: &Arc<BlobStore>,
        gather: impl FnOnce(&HeldBlobs) -> Arc<BlobStore>,
        index: impl FnOnce(&View<'_>) -> Result<u64, Fault>,
        active_version: u32,
        now: Timestamp,
        mut progress: impl FnMut(u64, u64) -> bool,
    ) -> Result<(Name, Manifest, usize), BackupError> {
        let backups = self.open_store_with(RetryPolicy::Job)?;
        backups.tidy("")?;
        let (captured, pieces) = {
            let view = store.view();
            let captured = CapturedState::of_view(&view, index(&view)?)?;
            let view = view.in_scope(STORE);
            (captured, files.hold(shop::catalog::file_pieces(&view)?))
        };
        let passphrase = self.passphrase_for_backup()?;
        let captured = captured.with(&gather(&pieces)).with_files(files, pieces);
        let origin = self.origin(active_version, now);
        let name = Name::fresh(&origin.created_at, captured.index());
        let manifest = backups.add(&name, |out, what| {
            let each = |records| progress(records, captured.records());
            let strength = Strength::of_new_backups(&self.settings);
            create(&captured, &origin, &self.seal, &passphrase, strength, out, what, each)
        })?;
        // A restored shop has another cluster id, but the same seal key.
        let mut clusters = BTreeMap::from([(self.cluster_id.clone(), true)]);
        let is_own = |stored: &StoredBackup| {
            let is_own = || self.is_own(&backups.source(&stored.name.file()));
            stored
                .manifest
                .as_ref()
                .is_some_and(|manifest| *clusters.entry(manifest.cluster_id.clone()).or_insert_with(is_own))
        };
        // Names sort by time, so backups from a clock that was ahead would push the new one out.
        let is_misdated = |other: &Manifest| {
            other.index < manifest.index && other.created_at.parse::<Timestamp>().is_ok_and(|at| at > now)
        };
        // Only logged, because the new backup is complete. Credentials without the right to delete are a good
        // idea.
        let others = backups.prune(self.settings.keep as usize, is_own, is_misdated).inspect_err(|error| {
            tracing::warn!(code = error.code(), %error, "older backups were not removed");
        });
        Ok((name, manifest, others.unwrap_or(0)))
    }

    /// Returns whether a backup opens with this node's passphrase, and has this shop's seal key.
    pub(crate) fn is_own(&self, backup: &Source) -> bool {
        self.has_own_seal(backup) == Some(true)
    }

    /// Returns whether a backup has this shop's seal key; `None` if this node's passphrase does not open it.
    pub(crate) fn has_own_seal(&self, backup: &Source) -> Option<bool> {
        let opened = self.passphrase().and_then(|passphrase| OpenBackup::open(backup, &passphrase)).ok()?;
        Some(*opened.seal_key == *self.seal.bytes())
    }

    /// Reads a whole backup and recomputes its digests. The call blocks.
    ///
    /// # Errors
    /// What is wrong with it.
    pub fn verify(
        &self,
        name: &Name,
        progress: impl FnMut(u64, u64) -> bool,
    ) -> Result<Manifest, BackupError> {
        let source = self.open_store_with(RetryPolicy::Job)?.find(name)?;
        verify(&source, &self.passphrase()?, progress)
    }
}
