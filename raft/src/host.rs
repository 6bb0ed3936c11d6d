//! A running member of the replicated group: the interface of this crate.

use std::{
    collections::BTreeMap,
    path::Path,
    sync::{Arc, Mutex, atomic::Ordering},
    thread::JoinHandle,
    time::Duration,
};

use net::{NodeId, Transport};
use openraft::errors::{InitializeError, RaftError};
use storage::{Digests, Store, View};
use tokio::sync::{oneshot, watch};

use crate::{
    codec::MAX_TEXT_BYTES,
    config::Config,
    error::{Fault, FaultReporter},
    launch::{HostParts, Inner, Launched, LogLocation, launch},
    log::MemoryLog,
    machine::Machine,
    stamp::Clock,
    status::Status,
    types::NodeInfo,
};

/// The largest command, in bytes. Imports, trims and expiries go in steps below it.
pub const MAX_COMMAND_BYTES: usize = 256 * 1024;

/// How long a runtime keeps an idle thread for blocking work. Tokio wakes such threads in turn, so with its default
/// of 10 s a trickle of work keeps all threads of the largest burst, and the memory that each has allocated from.
pub const BLOCKING_KEEP_ALIVE: Duration = Duration::from_millis(100);

/// A running member of the group. Clones share it. It stops when the last clone is dropped.
#[derive(Clone)]
pub struct Host {
    pub(crate) inner: Arc<Inner>,
    lifecycle: Arc<Mutex<Option<Lifecycle>>>,
}

/// Where a host runs, and how it is stopped.
enum Lifecycle {
    /// On its own thread, which ends on request.
    Thread { stop: oneshot::Sender<()>, thread: JoinHandle<()> },
    /// On the caller's runtime.
    Here(Box<Launched>),
}

impl Host {
    /// Opens the log in `wal_dir` and the state in `store`, replays the entries that the state lacks, and
    /// serves `transport`. Consensus and transport run on one thread, and apply on another.
    ///
    /// A node with a new directory waits for [`Host::bootstrap`], or for a leader that adds it.
    ///
    /// # Errors
    /// Any [`Fault`]: an unreadable or locked log, a failing disk, contradictory settings.
    pub async fn start(
        config: Config,
        machine: impl Machine,
        store: Arc<Store>,
        wal_dir: impl AsRef<Path>,
        transport: Arc<dyn Transport>,
        clock: Arc<dyn Clock>,
    ) -> Result<Host, Fault> {
        let parts = HostParts {
            config,
            machine: Box::new(machine),
            store,
            log: LogLocation::Directory(wal_dir.as_ref().to_path_buf()),
            transport,
            clock,
            in_threads: true,
        };
        let (ready, launched) = oneshot::channel();
        let (stop, stopped) = oneshot::channel();
        let thread = std::thread::Builder::new()
            .name("raft".into())
            .spawn(move || run_thread(parts, ready, stopped))
            .map_err(|_| Fault::Thread("raft"))?;
        let inner = launched.await.unwrap_or(Err(Fault::Thread("raft")))?;
        let lifecycle = Arc::new(Mutex::new(Some(Lifecycle::Thread { stop, thread })));
        Ok(Host { inner, lifecycle })
    }

    /// Starts a host for a simulation, with a log in memory. Everything runs on the caller's runtime and
    /// thread, for a paused clock and [`crate::seed_this_thread`].
    ///
    /// # Errors
    /// As [`Host::start`].
    pub async fn start_simulated(
        config: Config,
        machine: impl Machine,
        store: Arc<Store>,
        log: MemoryLog,
        transport: Arc<dyn Transport>,
        clock: Arc<dyn Clock>,
    ) -> Result<Host, Fault> {
        let machine = Box::new(machine);
        let log = LogLocation::Memory(log);
        let launched =
            launch(HostParts { config, machine, store, log, transport, clock, in_threads: false }).await?;
        let inner = launched.inner.clone();
        let lifecycle = Arc::new(Mutex::new(Some(Lifecycle::Here(Box::new(launched)))));
        Ok(Host { inner, lifecycle })
    }

    /// Creates a cluster with this node as its only voter. Returns `false`, and changes nothing, if the
    /// node's log already has a cluster.
    ///
    /// # Errors
    /// [`Fault`] if the node cannot go on, or if a text of `node` is longer than 1 KiB.
    pub async fn bootstrap(&self, node: NodeInfo) -> Result<bool, Fault> {
        check_node(&node)?;
        let members = BTreeMap::from([(self.inner.config.node, node)]);
        match self.inner.raft.initialize(members).await {
            Ok(()) => Ok(true),
            Err(RaftError::APIError(InitializeError::NotAllowed(_))) => Ok(false),
            Err(error) => Err(Fault::Consensus(error.to_string())),
        }
    }

    /// Returns a consistent view of this node's state, for one bounded query. See [`View`] for how long to
    /// keep it.
    pub fn view(&self) -> View<'_> {
        self.inner.store.view()
    }

    /// This node's id.
    pub fn node(&self) -> NodeId {
        self.inner.config.node
    }

    /// The active version, by which commands are applied now.
    pub fn active_version(&self) -> u32 {
        self.inner.progress.active_version.load(Ordering::Relaxed)
    }

    /// Watches the last index that this node has applied.
    pub fn applied(&self) -> watch::Receiver<u64> {
        self.inner.progress.watch_index()
    }

    /// The digests at the last checkpoints and indices divisible by 1,024, at most 64, oldest first.
    pub fn digests(&self) -> Vec<(u64, Digests)> {
        self.inner.progress.digests()
    }

    /// Returns the status of this node and, as far as it knows, of its cluster.
    pub fn status(&self) -> Status {
        self.inner.status()
    }

    /// Watches for the first fault. After a fault the node must stop.
    pub fn faulted(&self) -> watch::Receiver<Option<Arc<str>>> {
        self.inner.fault_line.watch()
    }

    /// Returns the time that a command would get from this node. It is ahead of the node's clock while the log is.
    pub fn log_time_ms(&self) -> u64 {
        self.inner.stamper.log_time_ms(self.inner.clock.now_ms())
    }

    /// Returns how far this node's clock is ahead of the log, if that is so far that the node refuses to
    /// stamp.
    pub fn excessive_clock_skew(&self) -> Option<Duration> {
        let inner = &self.inner;
        inner.stamper.excessive_skew(inner.clock.as_ref(), inner.is_sole_voter())
    }

    /// Returns whether the time has leaped by days, and may be wrong. Whatever cannot be undone must wait meanwhile.
    /// A synchronized clock, an operator's confirmation or a day without another leap ends the doubt.
    pub fn doubts_time(&self) -> bool {
        self.inner.stamper.doubts_time(self.inner.clock.as_ref())
    }

    /// Sets whether this node's clock agrees with that of another node which is synchronized or confirmed.
    pub fn set_clock_vouched(&self, is_vouched: bool) {
        self.inner.stamper.set_vouched(is_vouched);
    }

    /// Confirms this node's clock, because a majority of the voters' clocks show the same time. However far
    /// the clock is ahead of the log, that time has really passed.
    pub fn confirm_clock_by_majority(&self) {
        self.inner.stamper.confirm_by_majority(self.inner.clock.now_ms());
    }

    /// Confirms this node's clock for an operator, however far it is ahead of the log. This holds until the
    /// node stops.
    pub fn confirm_clock(&self) {
        self.inner.stamper.confirm();
    }

    /// Sets whether commands get the log's own time while the clock is too far ahead, instead of being refused. This is
    /// for commands that must come before anybody can confirm the clock.
    pub fn fall_back_to_log_time(&self, falls_back: bool) {
        self.inner.stamper.fall_back(falls_back);
    }

    /// Returns whether an operator has confirmed the clock.
    pub fn is_clock_confirmed(&self) -> bool {
        self.inner.stamper.is_confirmed()
    }

    /// Stops the host. A leader first transfers leadership, within a second, if another voter can lead. Then
    /// the host accepts no more commands, flushes the state, closes the log and releases its lock. Later
    /// calls return at once.
    pub async fn shutdown(&self) {
        let lifecycle = self.take_lifecycle();
        if lifecycle.is_some() {
            self.inner.hand_over_before_stopping().await;
        }
        match lifecycle {
            None => {}
            Some(Lifecycle::Here(launched)) => drop(launched.stop().await),
            Some(Lifecycle::Thread { stop, thread }) => {
                let _ = stop.send(());
                // The thread now ends by itself. A panic in it is already reported as a fault.
                let _ = tokio::task::spawn_blocking(move || thread.join()).await;
            }
        }
    }

    /// Stops a simulated host as a crash does: nothing more is applied or flushed. Crash the disks under its
    /// log and its store after this returns.
    pub async fn crash(&self) {
        match self.take_lifecycle() {
            Some(Lifecycle::Here(launched)) => launched.crash().await,
            Some(Lifecycle::Thread { .. }) | None => {}
        }
    }

    fn take_lifecycle(&self) -> Option<Lifecycle> {
        self.lifecycle.lock().unwrap_or_else(|poisoned| poisoned.into_inner()).take()
    }
}

/// Rejects a [`NodeInfo`] with too long a text, because every node stores the texts of all members.
pub(crate) fn check_node(node: &NodeInfo) -> Result<(), Fault> {
    for (what, text) in
        [("name", &node.name), ("cluster", &node.cluster), ("http", &node.http), ("zone", &node.zone)]
    {
        if text.len() > MAX_TEXT_BYTES {
            return Err(Fault::Settings(format!("{what} is longer than {MAX_TEXT_BYTES} bytes")));
        }
    }
    Ok(())
}

/// Reports a panic on the raft thread. The panic ends every task there, and also the task that watches for
/// faults.
struct ReportPanic(FaultReporter);

impl Drop for ReportPanic {
    fn drop(&mut self) {
        if std::thread::panicking() {
            self.0.report(&Fault::Thread("raft"));
        }
    }
}

fn run_thread(
    parts: HostParts,
    ready: oneshot::Sender<Result<Arc<Inner>, Fault>>,
    stopped: oneshot::Receiver<()>,
) {
    let mut builder = tokio::runtime::Builder::new_current_thread();
    let runtime = match builder.enable_all().thread_keep_alive(BLOCKING_KEEP_ALIVE).build() {
        Ok(runtime) => runtime,
        Err(_) => {
            let _ = ready.send(Err(Fault::Thread("raft")));
            return;
        }
    };
    let apply_thread = runtime.block_on(async move {
        match launch(parts).await {
            Err(fault) => {
                let _ = ready.send(Err(fault));
                None
            }
            Ok(launched) => {
                let _report = ReportPanic(launched.inner.fault_line.clone());
                if ready.send(Ok(launched.inner.clone())).is_ok() {
                    // An error means that the last host handle is gone. The host then stops as well.
                    let _ = stopped.await;
                }
                launched.stop().await
            }
        }
    });
    // This drops every task. The last one closes the log, releases its lock, and ends the queue of apply.
    drop(runtime);
    // A panic in it is already reported. The next host that opens this state must not find it in use.
    let _ = apply_thread.map(JoinHandle::join);
}
