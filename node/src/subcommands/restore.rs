//! `shopnode restore`: creates a new cluster of one node with the shop of a backup.
//!
//! The state is that of the backup, without the records of the old cluster's machines: nodes, join tokens and
//! certificate authorities. The new cluster therefore knows none of the old nodes. Its log is empty and continues after
//! the backup's index. It has its own id, so its nodes and the old ones reject each other.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, anyhow, bail};
use net::Isolated;
use shop::job::{FinishJob, JobKind, JobStatus};
use shop::{Actor, tables};
use shopnode_backup::bucket::{Bucket, RetryPolicy};
use shopnode_backup::error::BackupError;
use shopnode_backup::manifest::{Manifest, tables as digests_by_table};
use shopnode_backup::open::{OpenBackup, frame_error};
use shopnode_backup::passphrase::Passphrase;
use shopnode_backup::store::Source;
use shopnode_base::clock::SystemClock;
use shopnode_base::config::{BucketUrl, Config, SecretFile};
use shopnode_base::data_dir::{DataDir, READ_MODEL, write_private};
use shopnode_base::identity::Identity;
use shopnode_base::node_info::node_info;
use shopnode_base::secrets::SealKey;
use shopnode_base::terms::STORE;
use shopnode_base::version;
use shopnode_cluster::replica::Replica;
use shopnode_cluster::replica::compaction::segments::open_state;
use shopnode_cluster::replica::fresh_copy;
use shopnode_cluster::replica::proposer::Proposer;
use shopnode_telemetry::Metrics;
use storage::{BlobStore, Received, Store};
use zeroize::Zeroizing;

use crate::subcommands::arguments::RestoreArguments;
use crate::subcommands::init;

/// The result of jobs that were running when the backup was made.
const JOB_ENDED: &str = "the shop was restored from a backup made while this job was running: start it again";
/// The number of pages of jobs that are read at most.
const MAX_PIECES: usize = 1_000;
/// The limit for the node to elect itself, which takes a second.
const READY_WITHIN: Duration = Duration::from_secs(30);

/// Creates the data directory of the new cluster's first node.
///
/// # Errors
/// When the backup cannot be used, or the directory contains files already.
pub fn restore(arguments: &RestoreArguments) -> Result<()> {
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().worker_threads(1).build()?;
    let text = init::configuration(&arguments.founding())?;
    let passphrase =
        Passphrase::read(&SecretFile::new(arguments.passphrase_file.to_string_lossy())).map_err(with_code)?;
    let manifest = runtime.block_on(async {
        let from = source(arguments)?;
        Restoring { from, root: arguments.data.clone(), text, passphrase }.run().await
    })?;
    let Manifest { cluster, index, records, created_at, .. } = &manifest;
    eprintln!(
        "restored {records} records of {cluster} as of index {index} ({created_at}) to {}",
        arguments.data.display()
    );
    eprintln!(
        "the nodes of the old cluster must never serve again: both clusters would charge cards and send \
         email"
    );
    eprintln!("start the node with: shopnode run --data {}", arguments.data.display());
    Ok(())
}

/// Returns the location of the backup. Must be called in a runtime.
fn source(arguments: &RestoreArguments) -> Result<Source> {
    if !BucketUrl::is_meant(&arguments.from) {
        return Ok(Source::File(PathBuf::from(&arguments.from)));
    }
    let url: BucketUrl = arguments.from.parse().with_context(|| arguments.from.clone())?;
    let bucket = Bucket::open(&url, &arguments.bucket.settings(), RetryPolicy::Job).map_err(with_code)?;
    Ok(Source::Object(bucket.object().map_err(with_code)?))
}

pub(crate) struct Restoring {
    pub from: Source,
    pub root: PathBuf,
    /// The text of the new configuration.
    pub text: String,
    pub passphrase: Passphrase,
}

impl Restoring {
    /// Creates the directory. Only the last step turns it into a node's.
    pub(crate) async fn run(self) -> Result<Manifest> {
        let Restoring { from, root, text, passphrase } = self;
        let config = Config::parse(&text, &root.join("config.toml"), std::env::vars())?;
        let opened = tokio::task::spawn_blocking({
            let from = from.clone();
            move || OpenBackup::open(&from, &passphrase)
        });
        // Opened first, so that an unusable backup leaves no files behind.
        let mut backup = opened.await?.map_err(with_code)?;
        version::check_version(backup.manifest.active_version)?;
        let directory = DataDir::create(&root)?;
        seal_key(&config, &directory, backup.seal_key.clone())?;
        let node = Identity::FIRST.node;
        let (state, settings) = (directory.state(), config.storage.clone());
        let (info, images) = (node_info(&config), directory.blobs());
        let received = tokio::task::spawn_blocking(move || -> Result<Manifest> {
            let store = open_state(&state, &settings)?;
            receive_images(&BlobStore::open(&images)?, &mut backup).map_err(with_code)?;
            let (received, manifest) = receive(&store, &from, backup).map_err(with_code)?;
            raft::restore_as_new_group(&store, received, manifest.index, node, info)?;
            Ok(manifest)
        });
        let manifest = received.await?.context("the state cannot be restored")?;
        begin(&root, &config, &directory, Some(manifest.node)).await?;
        // A package links this name to the file in /etc, which must remain the one that the node reads.
        if !directory.config_file().exists() {
            write_private(&directory.config_file(), text.as_bytes())?;
        }
        directory.finish()?;
        Ok(manifest)
    }
}

/// Lets the new cluster's first node become leader once, and ends the jobs of the old cluster. `backed_up_by` is the node that
/// made the backup, if the state comes from one.
pub async fn begin(
    root: &Path,
    config: &Config,
    directory: &DataDir,
    backed_up_by: Option<u64>,
) -> Result<()> {
    // The new cluster reuses log indexes, so the read model could not tell what it lacks.
    fresh_copy::remove(&root.join(READ_MODEL), |path| std::fs::remove_dir_all(path))?;
    let (identity, transport) = (Identity::FIRST, Arc::new(Isolated));
    let (clock, metrics) = (SystemClock::start(), Metrics::new()?);
    let replica = Replica::open(config, &identity, directory, transport, clock, &metrics).await?;
    replica.ready(READY_WITHIN).await?;
    let ended = end_jobs(&replica.store, &replica.proposer, backed_up_by).await;
    replica.close().await;
    ended?;
    Ok(identity.store(root)?)
}

/// Returns whether a table belongs to the shop and not to the machines of a cluster.
pub fn is_the_shop_s(prefix: u8) -> bool {
    storage::key::is_replicated(prefix)
        && ![tables::NODES, tables::JOIN_TOKENS, tables::AUTHORITIES].contains(&prefix)
}

/// Receives the images, which come first in a backup.
fn receive_images(images: &BlobStore, backup: &mut OpenBackup) -> Result<(), BackupError> {
    while let Some(image) = backup.next_image()? {
        images.put(&image)?;
    }
    Ok(())
}

/// Receives the shop's tables, and checks the whole backup.
fn receive(
    store: &Store,
    from: &Source,
    mut backup: OpenBackup,
) -> Result<(Received, Manifest), BackupError> {
    let mut incoming = store.receive_only(is_the_shop_s)?;
    while let Some(piece) = backup.next_piece()? {
        incoming.push(&piece).map_err(frame_error(from))?;
    }
    let (records, manifest) = (incoming.records(), backup.manifest);
    let received = incoming.finish().map_err(frame_error(from))?;
    let kept: Vec<(String, String)> = digests_by_table(received.digests()).into_iter().collect();
    let shop_s = |name: &String| u8::from_str_radix(name, 16).is_ok_and(is_the_shop_s);
    let promised: Vec<(String, String)> =
        manifest.tables.clone().into_iter().filter(|(name, _)| shop_s(name)).collect();
    if records != manifest.records || kept != promised {
        let detail = "its records do not match its manifest";
        return Err(BackupError::damaged(&from.to_string(), detail));
    }
    Ok((received, manifest))
}

/// Stores the backup's seal key where the configuration expects it. An existing key must be the same.
fn seal_key(config: &Config, directory: &DataDir, key: Zeroizing<[u8; 32]>) -> Result<SealKey> {
    let Some(file) = &config.node.seal_key_file else {
        return Ok(SealKey::restore(key, &directory.secrets())?);
    };
    let present = SealKey::load(Some(file), &directory.secrets())?;
    if present.bytes() != &*key {
        bail!(
            "{file} is not the seal key of this backup: unset node.seal_key_file so that the key is \
             restored from the backup"
        );
    }
    Ok(present)
}

/// Ends the running jobs of the backup, because their nodes no longer exist. The job that made the backup is one of
/// them, and the only one that is known to have succeeded.
async fn end_jobs(store: &Store, proposer: &Proposer, mut backed_up_by: Option<u64>) -> Result<()> {
    let mut after = None;
    for _ in 0..MAX_PIECES {
        let found = shop::job::jobs(&store.view().in_scope(STORE), after, 100)?;
        for (id, job) in found.items {
            if job.status == JobStatus::Running {
                // Jobs come newest first.
                let (status, detail) =
                    match backed_up_by.take_if(|node| job.kind == JobKind::Backup && job.node == *node) {
                        Some(_) => (JobStatus::Completed, "the shop was restored from this backup"),
                        None => (JobStatus::Failed, JOB_ENDED),
                    };
                let command = FinishJob { id, status, detail: Some(detail.to_owned()) };
                proposer.run(Actor::System, command.into()).await?;
            }
        }
        after = found.next;
        if after.is_none() {
            break;
        }
    }
    Ok(())
}

fn with_code(error: BackupError) -> anyhow::Error {
    anyhow!("{error} [{}]", error.code())
}

#[cfg(test)]
mod tests;
