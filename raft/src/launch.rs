//! Starts a host: the applier, the log, the consensus core and the background tasks.

use std::{
    fmt,
    path::PathBuf,
    sync::{
        Arc, Mutex,
        atomic::{AtomicBool, AtomicU64, Ordering},
    },
    time::Duration,
};

use net::{NodeId, Transport};
use openraft::{
    Instant as _, RaftLogReader, async_runtime::WatchReceiver, errors::Fatal, storage::RaftLogStorage,
};
use storage::Store;
use tokio::{
    sync::{Semaphore, watch},
    task::JoinHandle,
    time::Instant,
};

use crate::{
    applier::{AppliedState, Applier, ApplierParts},
    apply_thread::ApplyThread,
    archive::purge_released,
    config::Config,
    error::{Fault, FaultReporter},
    flusher::Flusher,
    forwarders::Forwarders,
    leadership::LeaderContact,
    log::{LogMarker, MemoryLog, WalLog, open_log},
    machine::Machine,
    membership::transfer_when_disk_is_slow,
    network::Peers,
    progress::Progress,
    proposal_batcher::{ProposalSender, proposal_batcher},
    refetch::{CopyServer, StateFetcher},
    service::{Group, GroupService},
    snapshot::Exports,
    snapshot_transfer::Receiver,
    stamp::{Clock, Stamper},
    state_machine::StateMachine,
    submit::PERMIT_BYTES,
    types::{Action, Raft, TypeConfig},
};

/// Everything that a host is started with.
pub(crate) struct HostParts {
    pub config: Config,
    pub machine: Box<dyn Machine>,
    pub store: Arc<Store>,
    pub log: LogLocation,
    pub transport: Arc<dyn Transport>,
    pub clock: Arc<dyn Clock>,
    /// Whether apply and flushes run on their own threads. In a simulation they run on the caller's thread.
    pub in_threads: bool,
}

/// The location of the log.
pub(crate) enum LogLocation {
    Directory(PathBuf),
    Memory(MemoryLog),
}

impl fmt::Display for LogLocation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            LogLocation::Directory(dir) => dir.display().fmt(f),
            LogLocation::Memory(_) => f.write_str("memory"),
        }
    }
}

/// The open log.
#[derive(Clone)]
enum OpenLog {
    Disk(WalLog),
    Memory(MemoryLog),
}

/// The state that all handles of a host share.
pub(crate) struct Inner {
    pub config: Config,
    pub raft: Raft,
    pub store: Arc<Store>,
    pub progress: Arc<Progress>,
    pub stamper: Arc<Stamper>,
    pub clock: Arc<dyn Clock>,
    pub fault_line: FaultReporter,
    pub proposals: ProposalSender,
    pub forwarders: Forwarders,
    pub leader_contact: Arc<LeaderContact>,
    /// Signals that [`Inner::leader`] has changed, and closes when the host ends. openraft's metrics change
    /// several times for each commit, so requests must not wait on them.
    pub leader_changes: watch::Receiver<()>,
    /// One permit for each [`PERMIT_BYTES`] of commands that wait.
    pub pending: Semaphore,
    /// Held for the whole of a membership change.
    pub changing: tokio::sync::Mutex<()>,
    pub transport: Arc<dyn Transport>,
    /// The log, for its size and for the archive. The host takes it out when it stops, so that the log can close.
    pub wal: Mutex<Option<WalLog>>,
    /// The last index that the archive no longer needs.
    pub released: AtomicU64,
}

/// A host that runs on the current runtime.
pub(crate) struct Launched {
    pub inner: Arc<Inner>,
    applier: ApplyThread,
    flusher: Flusher,
    tasks: Vec<JoinHandle<()>>,
    apply_thread: Option<std::thread::JoinHandle<()>>,
}

/// Starts everything on the current runtime.
pub(crate) async fn launch(parts: HostParts) -> Result<Launched, Fault> {
    let HostParts { config, machine, store, log, transport, clock, in_threads } = parts;
    let openraft_config = Arc::new(config.for_openraft()?);
    let fault_reporter = FaultReporter::new();
    let progress = Arc::new(Progress::new(config.flush_entries));
    let observer = config.observer.clone();

    let flusher = Flusher {
        store: store.clone(),
        progress: progress.clone(),
        observer: observer.clone(),
        off_thread: in_threads,
    };
    let location = log.to_string();
    let log = match log {
        LogLocation::Directory(dir) => {
            let purger = flusher.clone();
            let before_purge = Box::new(move |index| purger.flush_to(index));
            let marker = config.log_mark.as_deref().map(LogMarker);
            if let Some(marker) = &marker {
                marker.require_log(&dir)?;
            }
            let observer = config.observer.clone();
            let log = open_log(&dir, fault_reporter.clone(), observer, before_purge)?;
            if let Some(marker) = &marker {
                marker.write(&dir)?;
            }
            OpenLog::Disk(log)
        }
        LogLocation::Memory(log) => OpenLog::Memory(log),
    };
    transport.start().await?;
    if let Some(plan) = &config.refetch {
        let group = config.group;
        let store = &store;
        let transport = &*transport;
        let off_thread = in_threads;
        match log.clone() {
            OpenLog::Disk(log) => {
                StateFetcher { plan, group, store, transport, log, off_thread }.run().await?
            }
            OpenLog::Memory(log) => {
                StateFetcher { plan, group, store, transport, log, off_thread }.run().await?
            }
        }
    }
    match log.clone() {
        OpenLog::Disk(log) => check_log_fits_state(&store, log, &location).await?,
        OpenLog::Memory(log) => check_log_fits_state(&store, log, &location).await?,
    }
    let versions = config.versions();
    let shares = ApplierParts { store: store.clone(), progress: progress.clone(), observer, versions };
    let skew = config.skew;
    let (applier, stamper) = Applier::open(machine, shares, |last_ms| Stamper::new(skew, last_ms))?;
    // openraft may purge the log up to the index that apply reports. So the state up to there must be durable
    // first.
    flusher.flush()?;
    let (applier, apply_thread) = if in_threads {
        let (handle, thread) = ApplyThread::spawn(applier, fault_reporter.clone())?;
        (handle, Some(thread))
    } else {
        (ApplyThread::inline(applier, fault_reporter.clone()), None)
    };
    let exports = Exports::default();
    let running = Arc::new(AtomicBool::new(false));
    let machine = StateMachine {
        applier: applier.clone(),
        flusher: flusher.clone(),
        exports: exports.clone(),
        fault_reporter: fault_reporter.clone(),
        running: running.clone(),
    };

    let forwarders = Forwarders::default();
    let peers = Peers {
        forwarders: forwarders.clone(),
        transport: transport.clone(),
        node: config.node,
        group: config.group,
        timings: config.timings,
        metrics: Arc::default(),
        exports: exports.clone(),
        off_thread: in_threads,
    };
    let node = config.node;
    let metrics = peers.metrics.clone();
    let (raft, wal) = match log {
        OpenLog::Disk(wal) => {
            let raft = Raft::new(node, openraft_config, peers, wal.clone(), machine).await;
            (raft.map_err(consensus)?, Some(wal))
        }
        OpenLog::Memory(log) => {
            (Raft::new(node, openraft_config, peers, log, machine).await.map_err(consensus)?, None)
        }
    };

    metrics.get_or_init(|| raft.metrics());
    running.store(true, Ordering::Release);

    let (proposals, batcher) = proposal_batcher();
    let pending = Semaphore::new(config.max_pending_bytes.div_ceil(PERMIT_BYTES));
    let stall_limit = config.transfer_after_disk_stall;
    let period = config.flush_every;
    let idle = config.checkpoint_when_idle;
    let abstains_until = begin_voting(&raft, &config).await.map_err(consensus)?;
    let leader_contact = Arc::new(LeaderContact::new());
    transport.serve(
        config.group,
        Arc::new(GroupService(Arc::new(Group {
            raft: raft.clone(),
            timings: config.timings,
            snapshots: Receiver::new(raft.clone(), store.clone(), config.observer.clone(), in_threads),
            copies: CopyServer { raft: raft.clone(), store: store.clone(), off_thread: in_threads },
            abstains_until,
            forwarders: forwarders.clone(),
            leader_contact: leader_contact.clone(),
        }))),
    );
    let (leader_changed, leader_changes) = watch::channel(());
    let inner = Arc::new(Inner {
        config,
        raft,
        store,
        progress,
        stamper,
        clock,
        fault_line: fault_reporter.clone(),
        proposals,
        forwarders,
        leader_contact,
        leader_changes,
        pending,
        changing: tokio::sync::Mutex::new(()),
        transport: transport.clone(),
        wal: Mutex::new(wal),
        released: AtomicU64::new(0),
    });
    let mut tasks = vec![
        tokio::spawn(batcher.run(inner.raft.clone())),
        tokio::spawn(flusher.clone().run(period, fault_reporter)),
        tokio::spawn(expire_exports(exports)),
        tokio::spawn(watch_consensus(inner.clone(), applier.clone(), leader_changed)),
    ];
    if let Some(limit) = stall_limit {
        tasks.push(tokio::spawn(transfer_when_disk_is_slow(inner.clone(), limit)));
    }
    if let Some(max_bytes) = inner.config.hold_log_bytes {
        tasks.push(tokio::spawn(purge_released(inner.clone(), max_bytes)));
    }
    if let Some(idle) = idle {
        tasks.push(tokio::spawn(propose_checkpoints(inner.clone(), idle)));
    }
    Ok(Launched { inner, applier, flusher, tasks, apply_thread })
}

fn consensus(error: impl std::error::Error) -> Fault {
    Fault::Consensus(error.to_string())
}

impl Launched {
    /// Stops consensus, applies the committed entries, flushes the state and closes the log, in this order.
    /// Returns the apply thread, which holds the store. Join it when the runtime is gone, because it ends
    /// with the last task that holds its queue.
    pub(crate) async fn stop(self) -> Option<std::thread::JoinHandle<()>> {
        self.end_consensus().await;
        // This job runs after all jobs that were queued before it.
        let applied = self.applier.run(|_| Ok(())).await;
        self.applier.halt();
        if applied.is_ok()
            && !self.inner.fault_line.is_broken()
            && let Err(fault) = self.flusher.close().await
        {
            self.inner.fault_line.report(&fault);
        }
        self.inner.wal.lock().unwrap_or_else(|poisoned| poisoned.into_inner()).take();
        self.apply_thread
    }

    /// Stops as a crash does: nothing more is applied or flushed.
    pub(crate) async fn crash(self) {
        self.applier.halt();
        self.end_consensus().await;
    }

    async fn end_consensus(&self) {
        self.inner.pending.close();
        self.inner.transport.stop().await;
        for task in &self.tasks {
            task.abort();
        }
        if self.inner.raft.shutdown().await.is_err() {
            tracing::warn!("consensus core panicked");
        }
    }
}

/// Rejects a state that ends before the log begins, because entries between them are missing. Also rejects an
/// empty log under a state that has followed a leader. A follower stores a vote before it follows, so that
/// log was lost.
async fn check_log_fits_state(
    store: &Store,
    mut log: impl RaftLogStorage<TypeConfig>,
    location: &str,
) -> Result<(), Fault> {
    let failed = |source| Fault::Log { doing: "reading its bounds", source };
    let bounds = log.get_log_state().await.map_err(failed)?;
    let vote = log.get_log_reader().await.read_vote().await.map_err(failed)?;
    let purged = bounds.last_purged_log_id.map_or(0, |id| id.index);
    let applied = AppliedState::read(&store.view())?.log_id;
    // The state of a group that was restored from a copy is of term 0, and its log is empty.
    let followed = applied.is_some_and(|id| id.leader_id.term > 0);
    if followed && bounds.last_log_id.is_none() && vote.is_none() {
        return Err(Fault::LogLost { path: location.to_owned() });
    }
    let applied = applied.map_or(0, |id| id.index);
    if applied < purged { Err(Fault::StateLost { applied, purged }) } else { Ok(()) }
}

/// Starts to take part in elections, and returns the time from which this node votes for others.
///
/// A sole voter elects itself at once. A node with peers may have promised a leader not to vote, just before
/// it stopped. So it waits for one lease before it votes or campaigns.
async fn begin_voting(raft: &Raft, config: &Config) -> Result<Instant, Fatal<TypeConfig>> {
    let now = Instant::now();
    let voters: Vec<NodeId> = raft.voter_ids().collect();
    if voters == [config.node] {
        raft.trigger().elect(false).await?;
    }
    if voters.iter().all(|id| *id == config.node) {
        return Ok(now);
    }
    let until = now + config.timings.election_max;
    raft.runtime_config().elect(false);
    let raft = raft.clone();
    tokio::spawn(async move {
        tokio::time::sleep_until(until).await;
        raft.runtime_config().elect(true);
    });
    Ok(until)
}

/// Closes exports that no peer reads.
async fn expire_exports(exports: Exports) {
    loop {
        tokio::time::sleep(Duration::from_secs(5)).await;
        exports.expire();
    }
}

/// Reports the end of openraft's core as a fault, signals a new leader, and passes on changes of the members.
async fn watch_consensus(inner: Arc<Inner>, applier: ApplyThread, leader_changed: watch::Sender<()>) {
    let mut metrics = inner.raft.metrics();
    let mut members = None;
    let mut leadership = None;
    loop {
        let (ended, membership, current) = {
            let now = metrics.borrow_watched();
            if let Some(at) = now.last_quorum_acked {
                inner.leader_contact.record_majority(at.into_inner().elapsed());
            }
            let current = Some((now.current_term, now.current_leader));
            (now.running_state.clone().err(), now.membership_config.clone(), current)
        };
        let before = std::mem::replace(&mut leadership, current);
        if before != current {
            leader_changed.send_replace(());
            // The first leader is the one in the files.
            if let (Some(_), Some((term, leader))) = (before, current) {
                inner.observe_election(term, leader);
            }
        }
        if members.as_ref() != Some(&membership) {
            // openraft gives the addresses only to nodes that replicate or campaign. A follower needs them
            // too, because it asks the leader for read indices.
            for (id, node) in membership.nodes().filter(|(id, _)| **id != inner.config.node) {
                inner.transport.add_peer_address(*id, &node.cluster);
            }
            let is_alone = membership.nodes().map(|(id, _)| *id).eq([inner.config.node]);
            applier.set_alone(is_alone);
            if let Some(wal) = &*inner.wal.lock().unwrap_or_else(|poisoned| poisoned.into_inner()) {
                wal.set_alone(is_alone);
            }
            members = Some(membership);
        }
        if let Some(fatal) = ended {
            inner.fault_line.report(&Fault::Consensus(fatal.to_string()));
            return;
        }
        if metrics.changed().await.is_err() {
            // A host that stops ends this task first, so the core has ended by itself.
            inner.fault_line.report(&Fault::Consensus("it exited without an error".into()));
            return;
        }
    }
}

/// Proposes a checkpoint when no command has come for `idle`, so that all nodes can compare digests. Only the
/// leader proposes.
async fn propose_checkpoints(inner: Arc<Inner>, idle: Duration) {
    let mut applied = inner.progress.watch_index();
    // A restarted leader appends entries of its own, which need no comparison.
    let mut checkpoint = *applied.borrow_and_update();
    loop {
        match tokio::time::timeout(idle, applied.changed()).await {
            // Otherwise every commit would wake this thread once more.
            Ok(Ok(())) => {
                tokio::time::sleep(idle / 32).await;
                continue;
            }
            Ok(Err(_)) => return,
            Err(_) => {}
        }
        if *applied.borrow() == checkpoint || !inner.raft.is_leader() {
            continue;
        }
        let deadline = Instant::now() + idle;
        if let Ok(done) = inner.propose(Action::Checkpoint, deadline).await {
            checkpoint = done.index;
        }
    }
}
