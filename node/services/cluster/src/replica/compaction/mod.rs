//! Compaction: rewrites the files of the state when they have become too large for their content, or when their
//! records could be stored in blocks.
//!
//! This module decides when a node compacts, and in which order. One node of the cluster compacts at a time, under a
//! lease in the state. The leader is last, and transfers leadership first. Storage does the work
//! ([`Store::rebuild`](storage::Store::rebuild)): commits and reads go on, and after a crash the old files are still
//! in use.
//!
//! A compaction never begins while a copy of the state is being read, or without disk space for a second copy. The
//! exception is a small state that moves into blocks, which takes almost no time.
//!
//! A state with [`segments`] reclaims its space by itself, and is compacted only on request. Any other is also
//! compacted after erasures.

mod erasures;
pub(crate) mod lease;
pub mod measure;
mod old_log;
pub mod segments;
pub mod space;

use std::ops::ControlFlow;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use raft::Role;
use shopnode_base::config::Storage as Settings;
use shopnode_base::throttle::rest_after;
use shopnode_telemetry::Metrics;
use shopnode_telemetry::metrics::CompactionEnd;
use storage::{Fault, RebuildReport, Store};
use tokio::sync::Notify;
use tokio_util::sync::CancellationToken;
use tracing::{debug, error, info, warn};

use self::erasures::Erasures;
use self::lease::CompactionLease;
use self::measure::{Counted, Limits};
use self::segments::Purges;
use crate::replica::Replica;

/// How often a node checks again after a request that it could not begin, or while its records wait to move into
/// blocks.
const ASKED_EVERY: Duration = Duration::from_secs(2);
/// How many attempts the leader leaves to the followers before it compacts itself.
const LEADER_ATTEMPTS: u32 = 3;
/// A state with files up to this size moves into blocks at once, because that takes almost no time.
const SMALL_BYTES: u64 = 8 << 20;
/// The file beside those of the state that has the last count.
const COUNT_FILE: &str = "LIVE_SIZE";
/// How long handing over the lead may take.
const HAND_OVER: Duration = Duration::from_secs(5);

/// What a compaction needs from its node.
#[derive(Debug, Clone)]
pub struct Resources {
    pub replica: Replica,
    pub node: u64,
    pub settings: Settings,
    pub metrics: Metrics,
    /// The directory with the files of the state.
    pub directory: PathBuf,
}

/// Compacts the state, and remembers a request to do so. Clones share the request.
#[derive(Debug, Clone, Default)]
pub struct Compactor(Arc<Asked>);

#[derive(Debug, Default)]
struct Asked {
    is_asked: AtomicBool,
    bell: Notify,
}

/// What a node remembers between attempts. A restart clears it.
#[derive(Debug, Default)]
struct Memory {
    counted: Option<Counted>,
    /// Attempts in a row that this node postponed because it led.
    postponed_as_leader: u32,
    /// Whether the node has tried to move its records into blocks. Further attempts wait for the usual interval.
    has_tried_blocks: bool,
    /// The reason why the last attempt was postponed. It is logged only when it changes.
    postponed_for: Option<String>,
    /// The last index of the log that a requested compaction or an erasure has yet to remove.
    old_log: Option<u64>,
}

/// The result of an attempt to compact.
#[derive(Debug, PartialEq, Eq)]
enum CompactionAttempt {
    /// Nothing is left to do.
    Done,
    /// A compaction is needed and cannot begin now, for this reason.
    Postponed(String),
}

impl Compactor {
    /// Requests a compaction whatever the size of the files. It begins when this node can take the lease. A restart
    /// forgets the request.
    pub fn ask(&self) {
        self.0.is_asked.store(true, Ordering::Relaxed);
        self.0.bell.notify_one();
    }

    /// Checks the files at intervals until `stop`, and compacts them if needed.
    ///
    /// # Errors
    /// A fault of this node's state, which must end the node.
    pub async fn run(&self, resources: &Resources, stop: &CancellationToken) -> Result<(), Fault> {
        let interval = Duration::from_secs(resources.settings.compact_interval_s);
        let mut memory = Memory::default();
        let mut purges = Purges::starting(Instant::now());
        let mut erasures = Erasures::starting(Instant::now());
        loop {
            let pause = if self.is_asked() { interval.min(ASKED_EVERY) } else { interval };
            tokio::select! {
                () = stop.cancelled() => return Ok(()),
                () = tokio::time::sleep(pause) => {}
                () = self.0.bell.notified() => {}
                () = std::future::ready(()), if !memory.has_tried_blocks && resources.replica.store.wants_blocks() => {
                    memory.has_tried_blocks = true;
                }
            }
            CompactionLease::release_leftover(resources).await;
            purges.run_if_due(resources, stop).await?;
            if erasures.take_due(Instant::now(), resources.replica.changes.last_erasure()) {
                self.remove_erased(resources, &mut memory).await;
            }
            match self.attempt(resources, &mut memory, stop).await? {
                CompactionAttempt::Done => memory.postponed_for = None,
                CompactionAttempt::Postponed(why) => {
                    if memory.postponed_for.as_ref() != Some(&why) {
                        info!(why, "the compaction is postponed");
                    }
                    memory.postponed_for = Some(why);
                }
            }
            if let Some(last) = memory.old_log {
                match old_log::remove(resources, last).await {
                    Ok(()) => memory.old_log = None,
                    Err(why) => info!(why, "the log from before the compaction is kept for now"),
                }
            }
        }
    }

    /// Begins to remove erased data from the log, and from a state that is too small for segments.
    async fn remove_erased(&self, resources: &Resources, memory: &mut Memory) {
        let is_small = resources.settings.recent_mb > 0 && !segments::are_in_use(resources);
        if is_small && Limits::of(&resources.settings).allow_any() {
            self.ask();
        } else {
            memory.old_log = old_log::close(resources).await;
        }
    }

    fn is_asked(&self) -> bool {
        self.0.is_asked.load(Ordering::Relaxed)
    }

    async fn attempt(
        &self,
        resources: &Resources,
        memory: &mut Memory,
        stop: &CancellationToken,
    ) -> Result<CompactionAttempt, Fault> {
        let is_asked = self.is_asked();
        if is_small_and_wants_blocks(resources).await? {
            return bring_into_blocks(resources, stop).await;
        }
        if !is_asked && segments::are_in_use(resources) {
            resources.metrics.storage.compaction_lacks_space(false);
            return Ok(CompactionAttempt::Done);
        }
        let Some(counted) = measured(resources, memory, is_asked, stop).await? else {
            return Ok(CompactionAttempt::Done);
        };
        let lacks = space::lacking(&resources.directory, counted);
        resources.metrics.storage.compaction_lacks_space(lacks.is_some());
        if let Some(lacks) = lacks {
            warn!(%lacks, "the compaction is postponed: the disk has no space for new files");
            return Ok(CompactionAttempt::Postponed(lacks));
        }
        if let Some(why) = postponement(resources, memory, is_asked) {
            return Ok(CompactionAttempt::Postponed(why));
        }
        let lease = match CompactionLease::acquire(resources).await {
            Ok(lease) => lease,
            Err(why) => return Ok(CompactionAttempt::Postponed(why)),
        };
        let attempt = self.compact(resources, memory, stop).await;
        lease.release(resources).await;
        attempt
    }

    /// Compacts the state while this node holds the lease.
    async fn compact(
        &self,
        resources: &Resources,
        memory: &mut Memory,
        stop: &CancellationToken,
    ) -> Result<CompactionAttempt, Fault> {
        if let Err(why) = hand_over_lead(resources).await {
            return Ok(CompactionAttempt::Postponed(why));
        }
        let began = Instant::now();
        info!("compaction started");
        resources.metrics.storage.compacting(true);
        let rebuilt = rebuild(resources.replica.store.clone(), stop.clone()).await;
        resources.metrics.storage.compacting(false);
        let took = began.elapsed();
        match rebuilt {
            Ok(rebuilt) => {
                if self.0.is_asked.swap(false, Ordering::Relaxed) {
                    memory.old_log = old_log::close(resources).await;
                }
                memory.counted = Some(Counted::rebuilt(&rebuilt));
                resources.metrics.storage.live(rebuilt.bytes);
                resources.metrics.storage.compacted(CompactionEnd::Done, took);
                info!(
                    records = rebuilt.records,
                    live_bytes = rebuilt.bytes,
                    bytes_before = rebuilt.size_before,
                    bytes_after = rebuilt.size_after,
                    took_ms = took.as_millis() as u64,
                    commits_waited_us = rebuilt.paused.as_micros() as u64,
                    "compaction finished"
                );
                Ok(CompactionAttempt::Done)
            }
            Err(fault) if is_harmless(&fault) => {
                resources.metrics.storage.compacted(CompactionEnd::GaveUp, took);
                if let Fault::NotRebuilt { .. } = fault {
                    error!(%fault, code = fault.code(), "the compaction failed: new files cannot be written");
                }
                Ok(CompactionAttempt::Postponed(fault.to_string()))
            }
            Err(fault) => Err(fault),
        }
    }
}

async fn is_small_and_wants_blocks(resources: &Resources) -> Result<bool, Fault> {
    let store = resources.replica.store.clone();
    if !store.wants_blocks() || is_out_of_service(resources) {
        return Ok(false);
    }
    Ok(blocking(move || store.size_bytes()).await? <= SMALL_BYTES)
}

/// Moves the records of a small state into blocks. This needs no lease, because it takes almost no time. An open copy
/// keeps the files that it reads.
async fn bring_into_blocks(
    resources: &Resources,
    stop: &CancellationToken,
) -> Result<CompactionAttempt, Fault> {
    match rebuild(resources.replica.store.clone(), stop.clone()).await {
        Ok(rebuilt) => {
            info!(records = rebuilt.records, "the records of the state are now stored in blocks");
            Ok(CompactionAttempt::Done)
        }
        Err(fault) if is_harmless(&fault) => Ok(CompactionAttempt::Postponed(fault.to_string())),
        Err(fault) => Err(fault),
    }
}

/// Returns the sizes if they call for a compaction. Counting reads the whole state, so it happens only when the last
/// count is out of date.
async fn measured(
    resources: &Resources,
    memory: &mut Memory,
    is_asked: bool,
    stop: &CancellationToken,
) -> Result<Option<Counted>, Fault> {
    let limits = Limits::of(&resources.settings);
    let store = resources.replica.store.clone();
    let is_asked = is_asked || limits.allow_any() && store.wants_blocks();
    let (files, records) = blocking(move || Ok((store.size_bytes()?, store.digest().count()))).await?;
    if !is_asked && !limits.may_matter(files) {
        return Ok(None);
    }
    let saved = resources.directory.join(COUNT_FILE);
    if memory.counted.is_none()
        && !is_asked
        && let Some(estimate) = Counted::estimate(&saved, records, files)
        && !limits.are_outgrown(&estimate, files)
    {
        resources.metrics.storage.live(estimate.live_bytes);
        return Ok(None);
    }
    let counted = match memory.counted {
        Some(counted) if !limits.must_count(&counted, files, records) => counted.with_files(files),
        before => {
            let store = resources.replica.store.clone();
            let stop = stop.clone();
            let live = blocking(move || store.live_bytes(|took| rest(took, &stop))).await;
            let live = match live {
                Err(fault) if is_harmless(&fault) => return Ok(None),
                live => live?,
            };
            resources.metrics.storage.live(live);
            debug!(files_bytes = files, live_bytes = live, "measured the live data in the state's files");
            let counted = Counted::now(live, records, files, before);
            counted.save(&saved);
            memory.counted = Some(counted);
            counted
        }
    };
    Ok((is_asked || limits.are_outgrown(&counted, files)).then_some(counted))
}

/// Returns the reason why a compaction cannot begin now, if there is one.
fn postponement(resources: &Resources, memory: &mut Memory, is_asked: bool) -> Option<String> {
    let host = &resources.replica.host;
    if is_out_of_service(resources) {
        return Some("this node is out of service".to_owned());
    }
    if !host.is_in_touch() {
        return Some("this node has not heard from the cluster".to_owned());
    }
    if resources.replica.store.open_exports() > 0 {
        return Some("a copy of the state is being read".to_owned());
    }
    if !leads_others(resources) {
        memory.postponed_as_leader = 0;
        return None;
    }
    memory.postponed_as_leader += 1;
    (!is_asked && memory.postponed_as_leader <= LEADER_ATTEMPTS)
        .then(|| "this node is the leader, and followers compact first".to_owned())
}

fn is_out_of_service(resources: &Resources) -> bool {
    resources.replica.quarantine.reason().is_some() || resources.replica.host.faulted().borrow().is_some()
}

/// Returns whether this node leads and another voter could lead.
fn leads_others(resources: &Resources) -> bool {
    let status = resources.replica.host.status();
    status.role == Role::Leader
        && status.members.iter().any(|member| member.voter && member.id != resources.node)
}

/// Hands over the lead if another voter can take it. `Err` has the reason why that failed.
async fn hand_over_lead(resources: &Resources) -> Result<(), String> {
    if !leads_others(resources) {
        return Ok(());
    }
    let deadline = Instant::now() + HAND_OVER;
    match resources.replica.host.hand_over(deadline.into()).await {
        Ok(leader) => {
            info!(leader, "transferred leadership before compaction");
            Ok(())
        }
        Err(error) => Err(format!("this node is the leader, and the leadership transfer failed: {error}")),
    }
}

async fn rebuild(store: Arc<Store>, stop: CancellationToken) -> Result<RebuildReport, Fault> {
    blocking(move || store.rebuild(|took| rest(took, &stop))).await
}

/// Runs `work` on a blocking thread. A panic discards the new files and leaves the old ones in use.
pub(crate) async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, Fault> + Send + 'static,
) -> Result<T, Fault> {
    let ended = tokio::task::spawn_blocking(work).await;
    ended.unwrap_or_else(|error| Err(Fault::NotRebuilt { detail: error.to_string() }))
}

/// Pauses, so that other tasks can use the disk.
pub(crate) fn rest(took: Duration, stop: &CancellationToken) -> ControlFlow<()> {
    std::thread::sleep(rest_after(took));
    if stop.is_cancelled() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
}

/// Returns whether the state is unchanged after this fault.
pub(crate) fn is_harmless(fault: &Fault) -> bool {
    matches!(
        fault,
        Fault::BrokenOff
            | Fault::ExportLost { .. }
            | Fault::NotRebuilt { .. }
            | Fault::Superseded
            | Fault::TooManyExports { .. }
            | Fault::ViewExpired
            | Fault::NoHome
    )
}

#[cfg(test)]
mod tests;
