//! Creates a new cluster of one node with the shop of a backup, or of any point in an archive.
//!
//! The state is that of the point, without the records of the old cluster's machines: nodes, join tokens and
//! certificate authorities. The new cluster therefore knows none of the old nodes. Its log is empty and continues after
//! the last known index. It has its own id, so its nodes and the old ones reject each other.

mod access;
mod bank_accounts;
mod contacts;
mod discarded;
mod gap;
mod holds;
mod later;
mod narrow;
pub mod report;
mod resume;
mod rules;
mod spent;
mod stock;
mod subscribers;
mod told;
mod unknown;
mod withdrawn;

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, anyhow, bail};
use net::Isolated;
use shop::Timestamp;
use shop::event::Counters;
use shop::job::{FinishJob, JobKind, JobStatus};
use shop::restore::RecordRestore;
use shopnode_backup::Keys;
use shopnode_backup::archive::{Plan, Restored};
use shopnode_backup::error::BackupError;
use shopnode_backup::open::BlobStores;
use shopnode_backup::open::OpenBackup;
use shopnode_backup::passphrase::Passphrase;
use shopnode_backup::store::Source;
use shopnode_base::clock::{SystemClock, fresh_request_id};
use shopnode_base::config::shared::SharedConfigCopy;
use shopnode_base::config::{Config, ConfigFile};
use shopnode_base::data_dir::{DataDir, READ_MODEL, REHEARSAL, SCRATCH, write_private};
use shopnode_base::identity::Identity;
use shopnode_base::node_info::node_info;
use shopnode_base::secrets::SealKey;
use shopnode_base::terms::STORE;
use shopnode_base::version;
use shopnode_cluster::replica::Replica;
use shopnode_cluster::replica::compaction::segments::open_state;
use shopnode_cluster::replica::proposer::Proposer;
use shopnode_cluster::replica::{first_commands, fresh_copy};
use shopnode_telemetry::Metrics;
use storage::{BlobStore, Store};
use tokio::task::block_in_place;
use zeroize::Zeroizing;

use self::later::{Later, Search};
use self::resume::SeriesMark;
pub use self::unknown::REVIVED;
use self::unknown::Unknown;

/// The result of jobs that were running when the backup was made.
const JOB_ENDED: &str = "the shop was restored from a backup made while this job was running: start it again";
/// The number of pages of jobs that are read at most.
const MAX_PIECES: usize = 1_000;
/// The limit for the node to elect itself, which takes a second.
const READY_WITHIN: Duration = Duration::from_secs(30);
/// The file in the data directory that lists what a restore has discarded.
const REPORT: &str = "restore-report.txt";
/// Generous figures for one order, with which the margin is applied to log indexes and event numbers.
const ENTRIES_PER_ORDER: u64 = 10;
const EVENTS_PER_ORDER: u64 = 100;

/// What is restored.
pub enum Origin {
    /// One complete backup. Only what lies beside it tells of the time after it. `margin` more orders may have followed.
    File { source: Source, margin: u64 },
    /// A point in a destination. `margin` is the number of orders that may have followed its end.
    Archive { plan: Box<Plan>, margin: u64 },
}

pub struct Restoring {
    pub from: Origin,
    pub root: PathBuf,
    /// The text of the new configuration.
    pub text: String,
    pub passphrase: Passphrase,
    pub is_rehearsal: bool,
    /// Whether to create an admin key, even if the old one still works.
    pub wants_key: bool,
    /// Whether to go ahead although what was revoked after the restored point cannot be read.
    pub revives_revoked: bool,
    /// Whether products, pages and articles that were hidden or deleted later are published again.
    pub republishes: bool,
    /// Whether to go ahead although the old shop still archives changes.
    pub ignores_running_shop: bool,
}

/// What the operator is told.
#[derive(Debug, Default)]
pub struct Summary {
    pub lines: Vec<String>,
    pub admin_key: Option<String>,
}

/// Where the state comes from.
enum Start {
    /// A backup beside which nothing later lies.
    Alone(Box<OpenBackup>),
    Plan(Box<Plan>),
}

/// A state that is ready for its new cluster.
struct Prepared {
    seal: SealKey,
    /// The keys of the shop's passphrases, with which later ones still open the old timelines.
    keys: Keys,
    /// The node that made the backup, if a job did, and the state is that of the backup.
    backed_up_by: Option<u64>,
    /// The moment of the state.
    moment: Timestamp,
    later: Later,
    lines: Vec<String>,
}

impl Restoring {
    /// Creates the directory. Only the last step turns it into a node's. After a failure, it can be used again.
    pub async fn run(self) -> Result<Summary> {
        let config =
            ConfigFile::parse(&self.text, &self.root.join("config.toml"), std::env::vars())?.local()?;
        if let Some(file) = config.node.seal_key_file.as_ref().filter(|_| self.is_rehearsal) {
            bail!("a rehearsal gets a new seal key, but node.seal_key_file names {file}: unset it");
        }
        // Opened first, so that an unusable backup leaves no files behind.
        let (start, unknown) = block_in_place(|| self.open())?;
        // A rehearsal accepts none of the shop's credentials.
        if let Some(Unknown { cause, remedy }) = &unknown
            && !(self.revives_revoked || self.is_rehearsal)
        {
            bail!(
                "{cause}, so {REVIVED}: {remedy}. If you cannot, add --revive-revoked, and repeat those changes \
                 yourself before you reopen the shop"
            );
        }
        let directory = DataDir::create(&self.root)?;
        let filled = self.fill(&config, &directory, start, unknown).await;
        if filled.is_err() {
            directory.discard();
        }
        filled
    }

    /// Returns where the state comes from, and why later changes are unknown if they are. The call blocks.
    fn open(&self) -> Result<(Start, Option<Unknown>)> {
        let (backup, plan) = match &self.from {
            Origin::File { source, .. } => open_file(source, &self.passphrase)?,
            Origin::Archive { plan, .. } => {
                return Ok((Start::Plan(plan.clone()), Unknown::of(plan, &self.passphrase)?));
            }
        };
        let Some(plan) = plan else { return Ok((Start::Alone(Box::new(backup)), Some(Unknown::alone()))) };
        let unknown = Unknown::of(&plan, &self.passphrase)?;
        let start = if plan.goes_beyond_file() {
            Start::Plan(Box::new(plan))
        } else {
            Start::Alone(Box::new(backup))
        };
        Ok((start, unknown))
    }

    async fn fill(
        &self,
        config: &Config,
        directory: &DataDir,
        start: Start,
        unknown: Option<Unknown>,
    ) -> Result<Summary> {
        let prepared = block_in_place(|| self.prepare(config, directory, start))?;
        let Prepared { seal, keys: _, backed_up_by, moment, mut later, mut lines } = prepared;
        lines.extend(unknown.map(|Unknown { cause, .. }| format!("warning: {cause}, so {REVIVED}")));
        let first_commands = async |replica: &Replica| {
            let mut needs_key = self.is_rehearsal || self.wants_key;
            // Older releases cannot read what a restore has written.
            replica.raise_offline(shop::VERSIONS.most).await?;
            needs_key |= resume::repeat(replica, &mut later, self.is_rehearsal).await?;
            let mark = match &self.from {
                Origin::File { .. } => SeriesMark::Time(SystemClock::start().now()),
                // The timelines of earlier restores may have expired.
                Origin::Archive { plan, .. } => SeriesMark::Count(plan.others.len().max(later.restores) + 1),
            };
            let prefix = resume::new_series(replica, &later, mark).await?;
            lines.extend(prefix.map(|prefix| format!("invoices continue in the new series {prefix}")));
            let shared = shop::cluster::shared_config(&replica.store.view().in_scope(STORE))?;
            SharedConfigCopy::within(&self.root).update(&shared)?;
            if !shared.settings.is_empty() && !self.is_rehearsal {
                lines.push(format!(
                    "the cluster's configuration sets {}",
                    Vec::from_iter(shared.settings.into_keys()).join(", ")
                ));
            }
            let mut report = format!("{}\n{}", lines.join("\n"), later.report.text(report::STORED_LINES));
            report.truncate(report.floor_char_boundary(report::MAX_STORED_BYTES));
            first_commands::run(&replica.proposer, RecordRestore { moment, report }).await?;
            if self.is_rehearsal {
                first_commands::run(&replica.proposer, first_commands::signing_key(&seal)?).await?;
            }
            Ok(if needs_key {
                Some(first_commands::create_admin_key(&replica.proposer).await?)
            } else {
                None
            })
        };
        let admin_key = begin(&self.root, config, directory, backed_up_by, first_commands).await?;
        let path = self.root.join(REPORT);
        write_private(&path, format!("{}\n{}", lines.join("\n"), later.report.text(usize::MAX)).as_bytes())?;
        lines.push(later.report.text(report::SHOWN_LINES));
        lines.push(format!("the full report is in {}", path.display()));
        lines.push(self.advice().to_owned());
        if self.is_rehearsal {
            write_private(&self.root.join(REHEARSAL), format!("{}\n", self.advice()).as_bytes())?;
        }
        // A package links this name to the file in /etc, which must remain the one that the node reads.
        if !directory.config_file().exists() {
            write_private(&directory.config_file(), self.text.as_bytes())?;
        }
        directory.finish()?;
        Ok(Summary { lines, admin_key })
    }

    fn advice(&self) -> &'static str {
        match self.is_rehearsal {
            true => {
                "this is a rehearsal: it has new keys, and never charges cards, sends messages or makes backups"
            }
            false => {
                "the nodes of the old cluster must never serve again: both clusters would charge cards and send \
                 email\nthe node reconciles payments with the card processor; `shopctl doctor` then lists what \
                 is left to you"
            }
        }
    }

    /// Writes the state, the images, the private files and the seal key. The call blocks.
    fn prepare(&self, config: &Config, directory: &DataDir, start: Start) -> Result<Prepared> {
        let store = Arc::new(open_state(&directory.state(), &config.storage)?);
        let blobs = BlobStores {
            images: BlobStore::open(&directory.blobs())?,
            files: BlobStore::open(&directory.files())?,
        };
        let (Origin::File { margin, .. } | Origin::Archive { margin, .. }) = &self.from;
        let mut prepared = match start {
            Start::Plan(plan) => self.replay(&plan, *margin, config, &store, &blobs)?,
            Start::Alone(backup) => self.receive(*backup, *margin, config, &store, &blobs)?,
        };
        let incomplete = shop::catalog::incomplete_files(&store.view().in_scope(STORE), &|hash| {
            !blobs.files.contains(hash)
        })?;
        prepared.lines.extend(
            incomplete.iter().map(|key| format!("warning: the file {key} is incomplete: upload it again")),
        );
        let connections = shop::providers::connections(&store.view().in_scope(STORE))?;
        for connection in connections.iter().filter(|it| it.payments.is_some()) {
            let title = &connection.title;
            let moment = prepared.moment;
            prepared.lines.push(format!(
                "compare the payments and refunds at {title} since {moment} with your orders: the shop cannot list them"
            ));
        }
        prepared.seal = match self.is_rehearsal {
            true => {
                change(&store, |tx| shop::restore::forget_secrets(tx, SystemClock::start().now()))?;
                SealKey::create(&directory.secrets())?
            }
            false => seal_key(config, directory, prepared.seal.bytes())?,
        };
        if !self.is_rehearsal {
            prepared.keys.save(&directory.secrets(), &prepared.seal).map_err(with_code)?;
        }
        store.flush()?;
        Ok(prepared)
    }

    fn receive(
        &self,
        mut backup: OpenBackup,
        margin: u64,
        config: &Config,
        store: &Store,
        blobs: &BlobStores,
    ) -> Result<Prepared> {
        let total = backup.manifest.records;
        let mut progress = report::progress("", 0);
        let each = |done| progress(shopnode_backup::archive::Step::Records { done, total });
        let received = backup.receive(store, Some(blobs), shop::restore::is_kept, each).map_err(with_code)?;
        let shopnode_backup::Manifest { cluster, index, created_at, node, .. } = backup.manifest;
        raft::restore_as_new_group(store, received, index, Identity::FIRST.node, node_info(config))?;
        skip_numbers(store, index, margin)?;
        let root = self.root.display();
        Ok(Prepared {
            seal: SealKey::from_bytes(backup.seal_key),
            keys: backup.keys,
            backed_up_by: Some(node),
            moment: created_at.parse().ok().context("the backup's manifest has no valid time")?,
            later: Later::default(),
            lines: vec![format!(
                "restored {total} records of {cluster} as of index {index} ({created_at}) to {root}"
            )],
        })
    }

    fn replay(
        &self,
        plan: &Plan,
        margin: u64,
        config: &Config,
        store: &Arc<Store>,
        blobs: &BlobStores,
    ) -> Result<Prepared> {
        let began_at = SystemClock::start().now();
        let mut progress = report::progress("replaying the log", plan.end.index);
        let restored =
            plan.restore(&self.passphrase, store.clone(), Some(blobs), &mut progress).map_err(with_code)?;
        let mut lines: Vec<String> =
            restored.warnings.iter().map(|warning| format!("warning: {warning}")).collect();
        let timeline = &plan.timeline.name;
        let root = self.root.display();
        lines.push(format!("restored {} of timeline {timeline} to {root}", restored.point));
        lines.push(format!(
            "from the backup at {}, to a state with digest {:032x}",
            restored.backup, restored.digest
        ));
        lines.push(format!("the digest matched the cluster's at index {}", restored.verified.index));
        if restored.point.index < plan.end.index {
            lines.push(format!("everything from there to {} is discarded", plan.end));
        } else {
            lines.push("this is the end of the archive: anything later is lost".to_owned());
        }
        for Plan { timeline: other, end, .. } in &plan.others {
            let name = &other.name;
            if end.at > restored.point.at {
                lines.push(format!("timeline {name} went on until {end}, which is discarded too"));
            } else if other.is_of(plan.timeline.cluster_id()) {
                lines.push(format!(
                    "warning: timeline {name} is another history of this cluster, up to {end}; its own \
                     changes are not restored, repeated or listed: to restore it instead, use --timeline {name}"
                ));
            }
        }
        let mut later = self.find_later(plan, &restored, config, store)?;
        self.check_stopped(plan, began_at)?;
        later.settle_withdrawn(self.republishes);
        // Each entry that was not replayed may have been an order.
        let orders = margin + plan.largest_index().saturating_sub(later.index);
        let next = Counters {
            next_seq: later.counters.next_seq + orders * EVENTS_PER_ORDER,
            next_order_number: later.counters.next_order_number + orders,
        };
        let index = plan.largest_index().max(later.index) + margin * ENTRIES_PER_ORDER;
        let clock = SystemClock::start();
        let stamp = (fresh_request_id(&clock)?, clock.now());
        change(store, |tx| {
            shop::restore::forget_machines(tx)?;
            later.carry_over(tx, clock.now())?;
            shop::restore::continue_at(tx, next, restored.point.index, index, stamp)
        })?;
        raft::continue_as_new_group(store, index, Identity::FIRST.node, node_info(config))?;
        lines.push(format!(
            "orders continue with number {}, events with {}, and the log after index {index}",
            next.next_order_number, next.next_seq
        ));
        Ok(Prepared {
            seal: restored.seal,
            keys: restored.keyring.of_passphrases,
            backed_up_by: restored.backed_up_by,
            moment: restored.point.at,
            later,
            lines,
        })
    }

    /// Looks back over the time that the replay has taken, so that no restore has to wait.
    fn check_stopped(&self, plan: &Plan, began_at: Timestamp) -> Result<()> {
        if self.is_rehearsal || self.ignores_running_shop {
            return Ok(());
        }
        if let Some(name) = plan.running_timeline(began_at) {
            bail!(
                "the old shop has added changes to timeline {name} during this restore, so both shops would charge \
                 cards and send email: stop all its nodes, and restore again. For a copy, add --rehearse. To restore \
                 without its newest changes, add --ignore-running-shop"
            );
        }
        Ok(())
    }

    fn find_later(&self, plan: &Plan, restored: &Restored, config: &Config, store: &Store) -> Result<Later> {
        let directory = self.root.join(SCRATCH);
        let scratch = Arc::new(open_state(&directory, &config.storage)?);
        let found = Search { restored, store, passphrase: &self.passphrase, scratch }.run(plan);
        std::fs::remove_dir_all(&directory)
            .with_context(|| format!("cannot remove {}", directory.display()))?;
        found.map_err(with_code)
    }
}

fn open_file(source: &Source, passphrase: &Passphrase) -> Result<(OpenBackup, Option<Plan>)> {
    let backup = OpenBackup::open_among_others(source, passphrase).map_err(with_code)?;
    version::check_version(backup.manifest.active_version)?;
    if backup.archived_images.is_some() {
        bail!(
            "{source} is part of an archive: pass the directory or prefix that contains `archive` to --from"
        );
    }
    let plan = Plan::of_file(source, &backup.manifest, passphrase).map_err(|error| {
        anyhow!(
            "cannot look for later revocations and erasures beside {source}: {}; to restore without them, \
             copy the file into an empty directory, and add --revive-revoked",
            with_code(error)
        )
    })?;
    Ok((backup, plan))
}

/// Skips the numbers that `margin` orders after `index` may have used, and announces the restore. No host runs on the state.
///
/// # Errors
/// A fault of the store.
pub fn skip_numbers(store: &Store, index: u64, margin: u64) -> Result<()> {
    let clock = SystemClock::start();
    let stamp = (fresh_request_id(&clock)?, clock.now());
    change(store, |tx| {
        // A consumer may have read beyond the state's last event, and must still find the announcement ahead of it.
        let mut next = shop::apply::read_counters(&*tx)?;
        next.next_seq += margin * EVENTS_PER_ORDER;
        next.next_order_number += margin;
        shop::restore::continue_at(tx, next, index, index, stamp)
    })
}

/// Starts new series of invoices and credit notes in a shop whose later history is unknown. Returns the new prefix of
/// invoices, if the shop issues any.
///
/// # Errors
/// When the command fails.
pub async fn start_new_series(replica: &Replica) -> Result<Option<String>> {
    let mark = SeriesMark::Time(SystemClock::start().now());
    resume::new_series(replica, &Later::default(), mark).await
}

/// Changes the shop's tables of a state on which no host runs.
fn change(
    store: &Store,
    write: impl FnOnce(&mut storage::Txn<'_>) -> Result<(), storage::Fault>,
) -> Result<()> {
    let mut tx = store.begin();
    tx.set_scope(STORE);
    write(&mut tx)?;
    Ok(store.commit(tx)?)
}

/// Lets the new cluster's first node become leader once, ends the jobs of the old cluster, and runs `first_commands`.
/// `backed_up_by` is the node that made the backup, if the state comes from one.
pub async fn begin<T>(
    root: &Path,
    config: &Config,
    directory: &DataDir,
    backed_up_by: Option<u64>,
    first_commands: impl AsyncFnOnce(&Replica) -> Result<T>,
) -> Result<T> {
    // The new cluster may reuse log indexes, so the read model could not tell what it lacks.
    fresh_copy::remove(&root.join(READ_MODEL), |path| std::fs::remove_dir_all(path))?;
    let identity = Identity::FIRST;
    let transport = Arc::new(Isolated);
    let clock = SystemClock::start();
    let metrics = Metrics::new()?;
    let replica = Replica::open(config, &identity, directory, transport, clock, &metrics).await?;
    let begun = async {
        replica.ready(READY_WITHIN).await?;
        // The state may be of any age, and no node serves yet that could get a confirmation.
        replica.host.confirm_clock();
        end_jobs(&replica.store, &replica.proposer, backed_up_by).await?;
        first_commands(&replica).await
    };
    let begun = begun.await;
    replica.close().await;
    let value = begun?;
    identity.store(root)?;
    Ok(value)
}

/// Stores the backup's seal key where the configuration expects it. An existing key must be the same.
fn seal_key(config: &Config, directory: &DataDir, key: &[u8; 32]) -> Result<SealKey> {
    let Some(file) = &config.node.seal_key_file else {
        return Ok(SealKey::restore(Zeroizing::new(*key), &directory.secrets())?);
    };
    let present = SealKey::load(Some(file), &directory.secrets())?;
    if present.bytes() != key {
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
                let command = FinishJob { id, status, detail: Some(detail.into()) };
                proposer.run_offline(command.into()).await?;
            }
        }
        after = found.next;
        if after.is_none() {
            break;
        }
    }
    Ok(())
}

pub fn with_code(error: BackupError) -> anyhow::Error {
    anyhow!("{error} [{}]", error.code())
}

#[cfg(test)]
mod passphrase_tests;
#[cfg(test)]
mod tests;
