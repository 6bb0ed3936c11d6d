//! `shopnode recover`: turns the remaining node of a lost cluster into the first node of a new one, with all its data.
//!
//! ```text
//! DIR/recovering        the step, and the time of the last known commit; `run` refuses the directory while this file exists
//!   1  the node becomes the only voter of its old cluster, and applies its whole log
//!   2  DIR/state.new has the shop, without the records of the old machines, as after a restore
//!   3  DIR/before-recovery has the old node's files
//! ```
//!
//! Each step can be repeated, so an interrupted recovery can go on. The new cluster has its own id. Its nodes reject
//! the old cluster's nodes, and the old ones reject the new ones.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, bail};
use net::Isolated;
use shop::restore::RecordRestore;
use shop::{Command, Timestamp};
use shopnode_backup::archive::Timeline;
use shopnode_backup::{BackupError, BackupService};
use shopnode_base::clock::SystemClock;
use shopnode_base::config::{Config, Storage};
use shopnode_base::data_dir::{DataDir, make_directory, write_private};
use shopnode_base::identity::Identity;
use shopnode_base::node_info::node_info;
use shopnode_base::peers_file::PeersFile;
use shopnode_base::secrets::SealKey;
use shopnode_cluster::enrolment::Credentials;
use shopnode_cluster::replica::compaction::segments::open_state;
use shopnode_cluster::replica::{Replica, first_commands, fresh_copy};
use shopnode_restore::{REVIVED, begin, skip_numbers, start_new_series};
use shopnode_telemetry::Metrics;
use storage::Store;
use tokio::time::timeout;

use crate::node::unfinished_recovery::RECOVERY_FILE;
use crate::node::upgrade::copies::{BEFORE_RECOVERY, set_expiry};
use crate::subcommands::arguments::RecoverArguments;
use crate::subcommands::load_config::load_config;

/// How long the node may take to apply its log: as long as at any start after a crash.
const READY_WITHIN: Duration = Duration::from_secs(600);

/// Turns the node in the directory into the first one of a new cluster. Without `--yes`, only prints what that would
/// mean.
///
/// # Errors
/// Without `--yes`, when the node was the only voter anyway, when the archive has later changes or cannot be read, or when its files cannot be used.
pub fn recover(arguments: &RecoverArguments) -> Result<()> {
    let (root, config) = load_config(Some(&arguments.data), arguments.config.as_deref())?;
    let directory = DataDir::open(&root)?;
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().worker_threads(1).build()?;
    let recovery =
        Recovery { mark: root.join(RECOVERY_FILE), new: root.join("state.new"), root, config, directory };
    runtime.block_on(recovery.run(arguments))
}

struct Recovery {
    root: PathBuf,
    config: Config,
    directory: DataDir,
    mark: PathBuf,
    new: PathBuf,
}

impl Recovery {
    async fn run(self, arguments: &RecoverArguments) -> Result<()> {
        let (mut step, mut moment) = self.step()?;
        if step == 0 {
            moment = Some(self.explain(arguments).await?);
            step = self.save_step(1, moment)?;
        }
        if step == 1 {
            self.copy_shop(arguments.margin).await?;
            step = self.save_step(2, moment)?;
        }
        if step == 2 {
            self.swap_state()?;
            self.save_step(3, moment)?;
        }
        let first_commands = async |replica: &Replica| record(replica, moment).await;
        begin(&self.root, &self.config, &self.directory, None, first_commands).await?;
        std::fs::remove_file(&self.mark)
            .context("the recovery is complete, but its marker file cannot be removed")?;
        eprintln!(
            "recovered the shop as node 1 of a new cluster; start the node with: shopnode run --data {}",
            self.root.display()
        );
        eprintln!(
            "then run `shopctl token create` to get the join command for other machines; their data \
             directories must be empty"
        );
        eprintln!(
            "{} contains the old node's files: the node deletes it after 30 days",
            self.root.join(BEFORE_RECOVERY).display()
        );
        Ok(())
    }

    /// The marker of an earlier release has no time.
    fn step(&self) -> Result<(u8, Option<Timestamp>)> {
        match std::fs::read_to_string(&self.mark) {
            Ok(text) => {
                let (step, moment) = text.split_once(' ').unwrap_or((text.as_str(), ""));
                let step = step
                    .trim()
                    .parse::<u8>()
                    .with_context(|| format!("{} is damaged", self.mark.display()))?;
                Ok((step, moment.trim().parse().ok()))
            }
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok((0, None)),
            Err(error) => Err(error).context(self.mark.display().to_string()),
        }
    }

    fn save_step(&self, step: u8, moment: Option<Timestamp>) -> Result<u8> {
        let moment = moment.map(|moment| format!(" {moment}")).unwrap_or_default();
        write_private(&self.mark, format!("{step}{moment}\n").as_bytes())?;
        Ok(step)
    }

    /// Prints what the node has and what may be missing. Returns the time of its last known commit.
    async fn explain(&self, arguments: &RecoverArguments) -> Result<Timestamp> {
        let state = self.directory.state();
        let wal = self.directory.wal();
        let cache_bytes = self.config.storage.cache_mb * 1024 * 1024;
        let left = tokio::task::spawn_blocking(move || {
            let store = Store::open_dir(&state, cache_bytes)?;
            raft::inspect_survivor(&store, &wal)
        });
        let raft::Survivor { applied, applied_at_ms, last, voters } = left.await??;
        let node = Identity::load(&self.root)?.node;
        if voters == [node] {
            bail!("node {node} was the only voter, so it needs no recovery: start the node normally");
        }
        if fresh_copy::is_requested(&self.root) {
            bail!(
                "the state of node {node} is damaged, and the node is waiting for a copy from the other \
                 nodes: restore a backup"
            );
        }
        if self.root.join(BEFORE_RECOVERY).exists() {
            bail!(
                "{} is from an earlier recovery: move it out of the data directory first",
                self.root.join(BEFORE_RECOVERY).display()
            );
        }
        if arguments.ignore_archive {
            eprintln!("warning: the archive is ignored, so {REVIVED}");
        } else {
            self.check_archive(last).await?;
        }
        let others: Vec<_> = voters.iter().filter(|voter| **voter != node).map(u64::to_string).collect();
        eprintln!(
            "node {node} has {applied} committed changes, the last one from {}",
            Timestamp::from_millis(applied_at_ms)
        );
        eprintln!(
            "its log has {} more, which may have been committed: the new cluster keeps them. Later changes \
             that only the other nodes ({}) have will be lost, and may include revocations, erasures, \
             and orders that customers have paid for",
            last - applied,
            others.join(", ")
        );
        eprintln!(
            "if a majority of those machines, or of their disks, can still be started, do that instead: no \
             data is lost that way. After a recovery, the other machines must never serve again: both \
             shops would charge cards and send email"
        );
        if !arguments.yes {
            bail!(
                "nothing was changed: run the command again with --yes to make node {node} the first node \
                 of a new cluster"
            );
        }
        Ok(Timestamp::from_millis(applied_at_ms))
    }

    /// Refuses unless the backups show that a restore would not lose less. `last` is the end of this node's log.
    async fn check_archive(&self, last: u64) -> Result<()> {
        let identity = Identity::load(&self.root)?;
        let cluster_id = identity.cluster.map(|cluster| cluster.to_string()).unwrap_or_default();
        let seal = SealKey::load(self.config.node.seal_key_file.as_ref(), &self.directory.secrets())?;
        let backups =
            BackupService::new(&self.config, &self.root, Arc::new(seal), cluster_id, identity.node)?;
        let end = tokio::task::spawn_blocking(move || end_of_archive(&backups)).await?;
        match objection(end, last, self.config.archives()) {
            Some((cause, remedy)) => bail!(
                "{cause}, so {REVIVED}: {remedy}. If you cannot, add --ignore-archive, and repeat those changes \
                 yourself before you reopen the shop"
            ),
            None => Ok(()),
        }
    }

    /// Applies the whole log, and copies the shop's records.
    async fn copy_shop(&self, margin: u64) -> Result<()> {
        let identity = Identity::load(&self.root)?;
        let node = identity.node;
        let info = node_info(&self.config);
        let cache_bytes = self.config.storage.cache_mb * 1024 * 1024;
        let state = self.directory.state();
        let wal = self.directory.wal();
        let own = info.clone();
        let alone = tokio::task::spawn_blocking(move || {
            let store = Store::open_dir(&state, cache_bytes)?;
            raft::force_single_voter(&store, &wal, node, own)
        });
        let last = alone.await??;
        let clock = SystemClock::start();
        let metrics = Metrics::new()?;
        let replica =
            Replica::open(&self.config, &identity, &self.directory, Arc::new(Isolated), clock, &metrics)
                .await?;
        let copied = async {
            replica.ready(READY_WITHIN).await?;
            // A node is ready once it has applied all entries that it knew to be committed. Here the whole log counts
            // as committed.
            let mut applied = replica.host.applied();
            timeout(READY_WITHIN, applied.wait_for(|index| *index >= last))
                .await
                .context("timed out applying the log")??;
            let store = replica.store.clone();
            let new = self.new.clone();
            let settings = self.config.storage.clone();
            tokio::task::spawn_blocking(move || copy(&store, &new, &settings, info, margin)).await?
        };
        let copied = copied.await;
        replica.close().await;
        copied
    }

    /// Moves the old node's files aside, and the new state into place. The images, the configuration and the seal key
    /// stay.
    fn swap_state(&self) -> Result<()> {
        let old = self.root.join(BEFORE_RECOVERY);
        make_directory(&old)?;
        set_expiry(&old, SystemClock::start().now())?;
        let aside = |from: PathBuf| -> Result<()> {
            let to = old.join(from.file_name().unwrap_or_default());
            if from.exists() && !to.exists() {
                std::fs::rename(&from, &to).with_context(|| format!("cannot move {}", from.display()))?;
            }
            Ok(())
        };
        aside(self.directory.wal())?;
        make_directory(&self.directory.wal())?;
        aside(self.directory.log_mark())?;
        for file in Credentials::within(&self.directory.secrets()).files() {
            aside(file)?;
        }
        aside(PeersFile::within(&self.root).path().to_owned())?;
        if self.new.exists() {
            aside(self.directory.state())?;
            std::fs::rename(&self.new, self.directory.state())
                .context("cannot move the new state into place")?;
        }
        Ok(Identity::FIRST.store(&self.root)?)
    }
}

/// Returns the last index that this cluster has archived or backed up. It needs no passphrase. The call blocks.
fn end_of_archive(backups: &BackupService) -> Result<Option<u64>, BackupError> {
    let store = backups.open_store()?;
    let mut ends = Vec::new();
    for timeline in Timeline::all(&store)? {
        if timeline.is_of(&backups.cluster_id) {
            ends.extend(timeline.runs()?.last().map(|run| run.end().index));
            ends.extend(timeline.backups()?.last().map(|backup| backup.index));
        }
    }
    for manifest in store.list(None, usize::MAX)?.into_iter().filter_map(|stored| stored.manifest) {
        if manifest.cluster_id == backups.cluster_id {
            ends.push(manifest.index);
        }
    }
    Ok(ends.into_iter().max())
}

/// Returns why a recovery may lose changes that the archive has, and the way out. `last` is the end of this node's log.
fn objection(
    end: Result<Option<u64>, BackupError>,
    last: u64,
    has_archive: bool,
) -> Option<(String, &'static str)> {
    const CONNECT: &str = "make the destination available on this machine";
    match end {
        Ok(Some(end)) if end > last => Some((
            format!("the archive goes on until index {end}, but this node ends at index {last}"),
            "restore from the archive with `shopnode restore`, which has those changes",
        )),
        Ok(None) if has_archive => {
            Some(("the destination has no archive of this cluster".to_owned(), CONNECT))
        }
        Ok(_) | Err(BackupError::NotConfigured(_)) => None,
        Err(error) => Some((format!("the archive cannot be read ({error})"), CONNECT)),
    }
}

/// Starts new series of invoices, and has the payments since `moment` compared with the card processor's, as after a
/// restore.
async fn record(replica: &Replica, moment: Option<Timestamp>) -> Result<()> {
    if let Some(prefix) = start_new_series(replica).await? {
        eprintln!("invoices continue in the new series {prefix}");
    }
    let command = moment.map(|moment| {
        let report = format!("recovered from one surviving node: changes after {moment} may be lost");
        Command::from(RecordRestore { moment, report })
    });
    // Unlike a restore, a recovery does not raise the active version: the next start first keeps a copy of old data.
    match command.filter(|command| command.properties().since <= replica.host.active_version()) {
        Some(command) => _ = first_commands::run(&replica.proposer, command).await?,
        None => eprintln!("compare the card processor's latest payments with the orders yourself"),
    }
    Ok(())
}

fn copy(store: &Store, new: &Path, settings: &Storage, info: raft::NodeInfo, margin: u64) -> Result<()> {
    // An interrupted copy starts again.
    if new.exists() {
        std::fs::remove_dir_all(new).with_context(|| format!("cannot remove {}", new.display()))?;
    }
    let view = store.view();
    let index = raft::applied_index(&view)?;
    let export = view.export()?;
    drop(view);
    let into = open_state(new, settings)?;
    let mut incoming = into.receive_only(shop::restore::is_kept)?;
    let mut reader = export.reader(&[])?;
    while let Some(frame) = reader.next_frame()? {
        incoming.push(&frame)?;
    }
    raft::restore_as_new_group(&into, incoming.finish()?, index, Identity::FIRST.node, info)?;
    skip_numbers(&into, index, margin)?;
    Ok(into.flush()?)
}

#[cfg(test)]
mod tests {
    use super::{BackupError, objection};

    #[test]
    fn a_recovery_is_refused_unless_the_archive_shows_that_it_has_no_more() {
        let is_refused = |end, has_archive| objection(end, 7, has_archive).is_some();
        assert!(!is_refused(Ok(Some(7)), true));
        assert!(is_refused(Ok(Some(8)), true));
        assert!(is_refused(Ok(None), true));
        assert!(is_refused(Err(BackupError::Piece("archive".to_owned())), true));
        assert!(!is_refused(Ok(None), false));
        assert!(!is_refused(Err(BackupError::NotConfigured("no destination")), false));
    }
}
