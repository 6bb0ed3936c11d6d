//! The settings of a host.

use std::{fmt, ops::RangeInclusive, path::PathBuf, sync::Arc, time::Duration};

use net::{GroupId, NodeId};
use openraft::SnapshotPolicy;

use crate::{
    applier::SupportedVersions,
    error::Fault,
    observer::{NoObserver, Observer},
    refetch::Refetch,
    stamp::Skew,
    tables::FIRST_ACTIVE_VERSION,
};

/// The heartbeat interval and the election timeouts. A follower campaigns after its last contact with the
/// leader, plus `election_max`, plus a random time between the two bounds, plus a few round trips.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Timings {
    pub heartbeat: Duration,
    pub election_min: Duration,
    pub election_max: Duration,
}

impl Timings {
    /// For disks that stall now and then, and round trips of up to 150 ms. Within one site, the measured gap
    /// after a leader's death is 0.66 s.
    pub const LAN: Timings = Timings::from_ms(60, 200, 400);
    /// For one site with good disks. The measured gap is 0.37 s.
    pub const FAST: Timings = Timings::from_ms(30, 100, 200);
    /// For links that are longer, or that fail for seconds. Its heartbeats suit followers with any profile.
    pub const WAN: Timings = Timings::from_ms(100, 1500, 3000);

    /// A follower votes for no other node for its own `election_max`. The leader does not know that profile, so reads
    /// rely on the shortest.
    pub(crate) const READ_LEASE: Duration = Timings::FAST.election_max;

    const fn from_ms(heartbeat: u64, election_min: u64, election_max: u64) -> Timings {
        Timings {
            heartbeat: Duration::from_millis(heartbeat),
            election_min: Duration::from_millis(election_min),
            election_max: Duration::from_millis(election_max),
        }
    }
}

/// Settings of one host. [`Config::new`] has the defaults.
#[derive(Clone)]
pub struct Config {
    /// This node.
    pub node: NodeId,
    /// The cluster's name, for log lines.
    pub cluster: String,
    /// The replicated group.
    pub group: GroupId,
    pub timings: Timings,
    /// How far this node's clock may be ahead of the log.
    pub skew: Skew,
    /// The interval at which changed state is flushed. Only the length of a replay after a crash depends on
    /// it.
    pub flush_every: Duration,
    /// The number of applied entries after which the state is flushed earlier.
    pub flush_entries: u64,
    /// The log is purged each time it has grown by this many entries.
    pub snapshot_entries: u64,
    /// Entries kept in the log behind the durable state, for followers that lag a little.
    pub keep_entries: u64,
    /// The size up to which the log also keeps the entries that [`crate::Host::release_log`] has not released.
    /// `None` for a log without an archive.
    pub hold_log_bytes: Option<u64>,
    /// The time without commands after which the leader proposes a checkpoint, so that nodes can compare
    /// digests. `None` for never.
    pub checkpoint_when_idle: Option<Duration>,
    /// The time after which a leader transfers leadership, if entries wait and its log has flushed none of
    /// them. `None` for never.
    pub transfer_after_disk_stall: Option<Duration>,
    /// The total size of the commands that may wait for their outcome, in bytes. Further commands wait for
    /// room.
    pub max_pending_bytes: usize,
    /// The active versions that the machine can compute. The node rejects a state with another active
    /// version, and an entry that activates one.
    pub supported_versions: RangeInclusive<u32>,
    /// The active version to which the first commands of a new group raise it. Below it the log holds only
    /// these commands, and any machine can apply them.
    pub initial_version: u32,
    /// Fetches a copy of the state before the node takes part, because its own state was outvoted, damaged or
    /// lost.
    pub refetch: Option<Refetch>,
    /// The marker file of the log, outside the log's directory. If the marker exists and the log does not,
    /// the node refuses to start. `None` for a log that may be lost.
    pub log_mark: Option<PathBuf>,
    /// Receives durations and sizes.
    pub observer: Arc<dyn Observer>,
}

impl fmt::Debug for Config {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Config")
            .field("node", &self.node)
            .field("cluster", &self.cluster)
            .field("timings", &self.timings)
            .finish_non_exhaustive()
    }
}

impl Config {
    /// Returns the defaults for a node on a LAN.
    pub fn new(node: NodeId, cluster: impl Into<String>) -> Config {
        Config {
            node,
            cluster: cluster.into(),
            group: GroupId::FIRST,
            timings: Timings::LAN,
            skew: Skew::default(),
            flush_every: Duration::from_secs(5),
            flush_entries: 10_000,
            snapshot_entries: 10_000,
            keep_entries: 10_000,
            hold_log_bytes: None,
            checkpoint_when_idle: Some(Duration::from_secs(10)),
            transfer_after_disk_stall: Some(Duration::from_secs(1)),
            max_pending_bytes: 64 * 1024 * 1024,
            supported_versions: FIRST_ACTIVE_VERSION..=FIRST_ACTIVE_VERSION,
            initial_version: FIRST_ACTIVE_VERSION,
            refetch: None,
            log_mark: None,
            observer: Arc::new(NoObserver),
        }
    }

    pub(crate) fn versions(&self) -> SupportedVersions {
        SupportedVersions { range: self.supported_versions.clone(), initial: self.initial_version }
    }

    /// Returns these settings in the form that openraft requires.
    pub(crate) fn for_openraft(&self) -> Result<openraft::Config, Fault> {
        let config = openraft::Config {
            cluster_name: self.cluster.clone(),
            heartbeat_interval: millis(self.timings.heartbeat),
            election_timeout_min: millis(self.timings.election_min),
            election_timeout_max: millis(self.timings.election_max),
            enable_pre_vote: Some(true),
            // A leader that lost the unsynced end of its log must not continue in its old term. It would
            // reuse the log ids of entries that its followers have, and that may be committed.
            enable_leader_restore: Some(false),
            // A node whose disk was restored from an older copy lacks entries that it had acknowledged, and
            // receives them again. Until then it votes for no candidate that lacks them (service.rs), and the
            // leader logs the loss (network.rs).
            allow_log_reversion: Some(true),
            // The log also bounds the bytes of an append (log/range.rs).
            max_payload_entries: 64,
            snapshot_policy: SnapshotPolicy::LogsSinceLast(self.snapshot_entries),
            // With an archive, `archive.rs` decides when to purge.
            max_in_snapshot_log_to_keep: self.hold_log_bytes.map_or(self.keep_entries, |_| u64::MAX / 2),
            // A snapshot may take long. The stall limit of its channel ends it instead.
            install_snapshot_timeout: 3_600_000,
            ..openraft::Config::default()
        };
        config.validate().map_err(|error| Fault::Settings(error.to_string()))
    }
}

fn millis(duration: Duration) -> u64 {
    duration.as_millis().try_into().unwrap_or(u64::MAX)
}
