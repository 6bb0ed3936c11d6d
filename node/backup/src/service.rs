//! Creates backups with this node's configuration.

use std::sync::Arc;

use shop::Timestamp;
use shopnode_base::config::Backup as Settings;
use shopnode_base::secrets::SealKey;
use storage::{BlobStore, Fault, Store, View};

use super::bucket::{Bucket, RetryPolicy};
use super::create::{BackupOrigin, CapturedState, create};
use super::directory::Directory;
use super::error::BackupError;
use super::manifest::Manifest;
use super::name::Name;
use super::passphrase::{Passphrase, Strength};
use super::store::BackupStore;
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
}

impl BackupService {
    /// Returns the backup store, with short deadlines for a client that waits.
    ///
    /// # Errors
    /// [`BackupError::NotConfigured`], or why the store cannot be used.
    pub fn open_store(&self) -> Result<BackupStore, BackupError> {
        self.open_store_with(RetryPolicy::Request)
    }

    pub(crate) fn open_store_with(&self, retry_policy: RetryPolicy) -> Result<BackupStore, BackupError> {
        match (&self.settings.directory, &self.settings.s3.url) {
            (Some(directory), _) => Ok(BackupStore::directory(Directory::open(directory.as_ref())?)),
            (None, Some(url)) => Ok(BackupStore::bucket(Bucket::open(url, &self.settings.s3, retry_policy)?)),
            (None, None) => Err(BackupError::NotConfigured("neither backup.directory nor backup.s3.url")),
        }
    }

    pub(crate) fn passphrase(&self) -> Result<Passphrase, BackupError> {
        let file = self.settings.passphrase_file.as_ref();
        Passphrase::read(file.ok_or(BackupError::NotConfigured("no backup.passphrase_file"))?)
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

    /// Writes a backup of the current state and the images, then removes backups beyond those to keep.
    ///
    /// `images` is called once the state is captured, so every image that the state names exists by then.
    /// `progress` gets the number of records written and the total; it stops the backup by returning false. The
    /// call blocks.
    ///
    /// # Errors
    /// Why the backup failed.
    pub fn create(
        &self,
        store: &Store,
        images: impl FnOnce() -> Arc<BlobStore>,
        index: impl FnOnce(&View<'_>) -> Result<u64, Fault>,
        active_version: u32,
        now: Timestamp,
        mut progress: impl FnMut(u64, u64) -> bool,
    ) -> Result<(Name, Manifest), BackupError> {
        let (backups, passphrase) = (self.open_store_with(RetryPolicy::Job)?, self.passphrase()?);
        backups.tidy("")?;
        let captured = CapturedState::of(store, index)?.with(&images());
        let origin = self.origin(active_version, now);
        let name = Name::fresh(&origin.created_at, captured.index());
        let manifest = backups.add(&name, |out, what| {
            let each = |records| progress(records, captured.records());
            create(&captured, &origin, &self.seal, &passphrase, Strength::DEFAULT, out, what, each)
        })?;
        // Only logged, because the new backup is complete. Credentials without the right to delete are a good
        // idea.
        if let Err(error) = backups.prune(self.settings.keep as usize) {
            tracing::warn!(code = error.code(), %error, "older backups were not removed");
        }
        Ok((name, manifest))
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
