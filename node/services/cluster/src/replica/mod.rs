//! This node's replica of the shop: storage engine, state machine and log.

mod catch_up;
pub mod changes;
pub mod compaction;
pub mod first_commands;
pub mod fresh_copy;
pub mod images;
pub mod machine;
pub mod proposer;
pub mod quarantine;
pub mod raise;
pub mod scrub;

use std::fmt;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use net::Transport;
use raft::{Host, NodeInfo, Role, Status, Timings};
use shop::version::FOUNDED_AT;
use shop::{VERSIONS, cluster};
use shopnode_auth::CredentialCache;
use shopnode_base::clock::SystemClock;
use shopnode_base::config::{Config, Http, RaftProfile};
use shopnode_base::data_dir::{DataDir, DataDirError, size_bytes};
use shopnode_base::identity::Identity;
use shopnode_base::quarantine::Quarantine;
use shopnode_base::terms::STORE;
use shopnode_base::version;
use shopnode_telemetry::Metrics;
use shopnode_telemetry::metrics::RaftSample;
use storage::Store;

use self::catch_up::CatchUp;
use crate::health::HealthRecorder;
use crate::peers::{Peers, Release};
use crate::replica::changes::Changes;
use crate::replica::compaction::segments::open_state;
use crate::replica::machine::{ShopMachine, read_salt};
use crate::replica::proposer::Proposer;

/// The reason why a replica cannot be opened or cannot continue. Each is a local fault that ends the process.
#[derive(Debug, thiserror::Error)]
pub enum ReplicaError {
    #[error("{source} [{}]", source.code())]
    Storage {
        #[from]
        source: storage::Fault,
    },
    #[error("{source} [{}]", source.code())]
    Raft {
        #[from]
        source: raft::Fault,
    },
    #[error("{0} [active_version_unsupported]")]
    Unsupported(#[from] version::Unsupported),
    #[error("this node cannot rejoin the cluster: {0}")]
    Rejoin(String),
    #[error(transparent)]
    Directory(#[from] DataDirError),
    #[error("this node did not become ready within {} s: {why}", after.as_secs())]
    NotReady { after: Duration, why: String },
}

impl ReplicaError {
    /// The stable code of this error.
    pub fn code(&self) -> &'static str {
        match self {
            ReplicaError::Storage { source } => source.code(),
            ReplicaError::Raft { source } => source.code(),
            ReplicaError::Unsupported(_) => "active_version_unsupported",
            ReplicaError::Rejoin(_) => "rejoin_alone",
            ReplicaError::Directory(error) => error.code(),
            ReplicaError::NotReady { .. } => "not_ready_in_time",
        }
    }

    /// Returns whether the log is lost, and with it this node's vote. Nothing can repair that.
    pub fn is_log_lost(&self) -> bool {
        matches!(self, ReplicaError::Raft { source: raft::Fault::LogLost { .. } })
    }

    /// Returns whether the files of the state are damaged or lost. A copy from the other nodes repairs that.
    pub fn is_damage(&self) -> bool {
        const DAMAGE: [&str; 5] = [
            "storage_corrupt",
            "storage_engine",
            "storage_digest_mismatch",
            "raft_state_lost",
            "raft_thread_ended",
        ];
        match self {
            ReplicaError::Storage { source } => DAMAGE.contains(&source.code()),
            ReplicaError::Raft { source } => DAMAGE.contains(&source.code()),
            _ => false,
        }
    }
}

/// The replica. Cheap to clone; all clones are the same replica.
#[derive(Clone)]
pub struct Replica {
    pub host: Host,
    pub store: Arc<Store>,
    /// Signals that the records of the nodes or of their authorities may have changed.
    pub cluster_changed: tokio::sync::watch::Sender<()>,
    pub peers: Peers,
    /// The cache of callers' credentials. A commit that changes a credential removes it from the cache.
    pub known: Arc<CredentialCache>,
    /// The index at which each part of the catalogue last changed.
    pub changes: Arc<Changes>,
    pub proposer: Proposer,
    pub health: Arc<HealthRecorder>,
    state_directory: PathBuf,
    /// Whether the state is wrong: a majority of the voters has another one, or its records are damaged.
    pub quarantine: Quarantine,
    /// Whether this start fetched a copy of the state from the leader.
    pub took_copy: bool,
    catch_up: Arc<CatchUp>,
}

impl Replica {
    /// Opens the state and the log, replays the entries that the state lacks, and connects to other replicas over
    /// `transport`.
    ///
    /// # Errors
    /// Any fault of storage or log.
    pub async fn open(
        config: &Config,
        identity: &Identity,
        directory: &DataDir,
        transport: Arc<dyn Transport>,
        clock: SystemClock,
        metrics: &Metrics,
    ) -> Result<Replica, ReplicaError> {
        let store = Replica::open_store(config, directory).await?;
        Replica::start(store, config, identity, directory, transport, clock, Arc::new(clock), metrics).await
    }

    /// Opens only the state. Nothing is replayed, and no other node is contacted.
    ///
    /// # Errors
    /// Any fault of storage.
    pub async fn open_store(config: &Config, directory: &DataDir) -> Result<Arc<Store>, ReplicaError> {
        let state_directory = directory.state();
        let settings = config.storage.clone();
        let store = tokio::task::spawn_blocking(move || open_state(&state_directory, &settings));
        Ok(Arc::new(store.await.map_err(|_| raft::Fault::Thread("opening"))??))
    }

    /// Does the remaining steps of [`Replica::open`]. `log_clock` stamps commands. It is `clock`, except while the demo
    /// shop is created.
    ///
    /// # Errors
    /// Any fault of storage or log.
    pub async fn start(
        store: Arc<Store>,
        config: &Config,
        identity: &Identity,
        directory: &DataDir,
        transport: Arc<dyn Transport>,
        clock: SystemClock,
        log_clock: Arc<dyn raft::Clock>,
        metrics: &Metrics,
    ) -> Result<Replica, ReplicaError> {
        // Removed nodes are rejected before any node can connect. Removals that this replica has yet to apply follow
        // later.
        for removed in removed_nodes(&store)? {
            transport.refuse(removed);
        }
        let cluster_changed = tokio::sync::watch::Sender::new(());
        let (known, changes): (Arc<CredentialCache>, Arc<Changes>) = Default::default();
        let machine = ShopMachine::new(
            store.clone(),
            cluster_changed.clone(),
            known.clone(),
            changes.clone(),
            metrics.clone(),
        );
        let health = Arc::new(HealthRecorder::new(metrics.clone()));
        let settings = raft::Config {
            timings: timings(config.raft.profile),
            observer: health.clone(),
            supported_versions: VERSIONS.least..=VERSIONS.most,
            initial_version: FOUNDED_AT,
            hold_log_bytes: (config.archives() && config.backup.continuous)
                .then_some(config.backup.max_lag_mb << 20),
            log_mark: Some(directory.log_mark()),
            refetch: fresh_copy::pending(directory.root())
                .map_err(|error| ReplicaError::Rejoin(format!("{error:#}")))?,
            ..raft::Config::new(identity.node, &config.cluster.name)
        };
        let took_copy = settings.refetch.is_some();
        if !took_copy {
            // Raft checks the version again, also for a copy. Only the state can say which program is needed.
            version::check(&store, VERSIONS)??;
        }
        let host =
            Host::start(settings, machine, store.clone(), directory.wal(), transport.clone(), log_clock)
                .await?;
        if took_copy {
            fresh_copy::done(directory.root())?;
        }
        read_salt(&store, &known);
        let program = Release::current(clock.now_ms());
        let quarantine = Quarantine::default();
        let peers = Peers::new(host.clone(), transport, program, clock, quarantine.clone());
        let proposer = Proposer::new(host.clone(), peers.clone(), clock, metrics.clone());
        Ok(Replica {
            host,
            store,
            cluster_changed,
            peers,
            known,
            changes,
            proposer,
            health,
            state_directory: directory.state(),
            quarantine,
            took_copy,
            catch_up: Arc::default(),
        })
    }

    /// Makes this node the only voter of a new cluster. A node that is already in a cluster stays in it.
    ///
    /// # Errors
    /// Any fault of the log.
    pub async fn bootstrap(&self, node: NodeInfo) -> Result<(), ReplicaError> {
        self.host.bootstrap(node).await?;
        Ok(())
    }

    /// Returns the reasons why this replica cannot serve now; empty when it can.
    pub fn unready(&self) -> Vec<String> {
        let status = self.host.status();
        let mut reasons = Vec::new();
        if let Some(fault) = self.host.faulted().borrow().as_ref() {
            reasons.push(format!("storage failed: {fault}"));
        }
        if let Some(reason) = self.quarantine.reason() {
            reasons.push(reason.to_string());
        }
        if !status.initialized {
            reasons.push("this node has not joined a cluster yet".to_owned());
        } else if status.leader.is_none() && !self.host.is_in_touch() {
            // During a transfer of leadership no node knows a leader, and requests simply wait.
            reasons.push(format!("no leader is known: {}", needed(&status)));
        } else if self.host.silence().is_none() {
            // The files name this node as leader. It is not yet known whether the other nodes still follow it.
            reasons.push(format!(
                "this node has not heard from the leader since it started: {}",
                needed(&status)
            ));
        } else if !status.members.iter().any(|member| member.id == status.node) {
            // The log has not arrived yet, or this node was removed.
            reasons.push("this node is not a member of the cluster".to_owned());
        }
        if self.host.silence().is_some() {
            let missing = self.catch_up.missing(status.commit_index, status.applied_index);
            if missing > 0 {
                reasons.push(format!("{missing} log entries are still to be applied"));
            }
        }
        reasons
    }

    /// Returns why the state of this replica is too old to serve requests, if it is.
    pub fn lag(&self, limits: &Http) -> Option<String> {
        let status = self.host.status();
        // Before the first contact with a leader, `unready` has the reason.
        let silence = self.host.silence()?;
        let why = too_old(silence, status.commit_index.saturating_sub(status.applied_index), limits)?;
        // This node cannot know whether it or the other nodes are cut off. Both cases need the same action.
        let is_silent = silence.as_millis() as u64 > limits.ready_max_silence_ms;
        Some(if is_silent { format!("{why}: {}", needed(&status)) } else { why })
    }

    /// Waits until this replica can serve.
    ///
    /// # Errors
    /// [`ReplicaError::NotReady`] with the reasons when it takes longer than `limit`.
    pub async fn ready(&self, limit: Duration) -> Result<(), ReplicaError> {
        const LOOK_EVERY: Duration = Duration::from_millis(5);
        let wait = async {
            while !self.unready().is_empty() {
                tokio::time::sleep(LOOK_EVERY).await;
            }
        };
        let expired = |_| ReplicaError::NotReady { after: limit, why: self.unready().join("; ") };
        tokio::time::timeout(limit, wait).await.map_err(expired)
    }

    /// Updates the metrics that are read on request and not counted.
    pub fn sample(&self, metrics: &Metrics) {
        let status = self.host.status();
        metrics.raft.sample(RaftSample {
            term: status.term,
            role: role_label(status.role),
            commit_index: status.commit_index,
            applied_index: status.applied_index,
            active_version: status.active_version,
        });
        let slowest = status
            .members
            .iter()
            .filter_map(|member| member.matched_index)
            .fold(status.applied_index, u64::min);
        metrics.raft.lag.set(status.commit_index.saturating_sub(slowest) as i64);
        // The storage engine would count its lock file and snapshots differently from `du`.
        let state_bytes = size_bytes(&self.state_directory).unwrap_or(0);
        metrics.storage.sizes(state_bytes, status.wal_bytes);
    }

    /// Closes the log and the state. Acknowledged commands are durable before and after.
    pub async fn close(&self) {
        self.host.shutdown().await;
    }
}

impl fmt::Debug for Replica {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Replica").field("state", &self.state_directory).finish_non_exhaustive()
    }
}

/// Returns the nodes that were removed from the cluster, as far as the state knows.
fn removed_nodes(store: &Store) -> Result<Vec<u64>, storage::Fault> {
    let nodes = cluster::nodes(&store.view().in_scope(STORE))?;
    Ok(nodes.into_iter().filter(|(_, node)| !node.is_member()).map(|(id, _)| id).collect())
}

/// Returns which voters have to run for a leader, as text.
fn needed(status: &Status) -> String {
    let voters: Vec<_> =
        status.members.iter().filter(|member| member.voter).map(|member| member.id.to_string()).collect();
    let most = voters.len() / 2 + 1;
    format!(
        "of the voters (nodes {}), {most} must be running and able to reach each other; until then this \
         node accepts no writes, and serves its local data only to requests with `Consistency: local`",
        voters.join(", ")
    )
}

fn timings(profile: RaftProfile) -> Timings {
    match profile {
        RaftProfile::Lan => Timings::LAN,
        RaftProfile::Fast => Timings::FAST,
        RaftProfile::Wan => Timings::WAN,
    }
}

fn role_label(role: Role) -> &'static str {
    match role {
        Role::Leader => "leader",
        Role::Follower => "follower",
        Role::Candidate => "candidate",
        Role::Learner => "learner",
        Role::Stopped => "stopped",
    }
}

/// Returns why the state of a node is too old. `silence` is the time since its last contact with the cluster, and
/// `behind` the number of entries that it has to apply.
fn too_old(silence: Duration, behind: u64, limits: &Http) -> Option<String> {
    let silence_ms = silence.as_millis() as u64;
    if silence_ms > limits.ready_max_silence_ms {
        return Some(format!("this node has not heard from the cluster for {silence_ms} ms"));
    }
    (behind > limits.ready_max_lag_entries).then(|| format!("this node is {behind} log entries behind"))
}

#[cfg(test)]
mod tests;
