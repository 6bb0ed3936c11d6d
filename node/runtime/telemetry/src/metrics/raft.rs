//! The replicated log, from the view of this node.

use std::time::Duration;

use prometheus::{Error, Histogram, IntCounter, IntGauge, IntGaugeVec};

use shop::VERSIONS;

use super::{DISK_SECONDS, Register};

const ROLES: [&str; 4] = ["leader", "follower", "candidate", "learner"];

/// One reading of the replicated log.
#[derive(Debug, Clone, Copy)]
pub struct RaftSample {
    pub term: u64,
    /// One of `leader`, `follower`, `candidate`, `learner`.
    pub role: &'static str,
    pub commit_index: u64,
    pub applied_index: u64,
    /// The cluster's active version.
    pub active_version: u32,
}

#[derive(Debug)]
pub struct RaftMetrics {
    term: IntGauge,
    leads_transferred: IntCounter,
    role: IntGaugeVec,
    commit_index: IntGauge,
    applied_index: IntGauge,
    pub lag: IntGauge,
    active_version: IntGauge,
    apply_runs: Histogram,
    applied_entries: IntCounter,
    fsync: Histogram,
    wal_written: IntCounter,
    snapshot_received: IntCounter,
    snapshots_resumed: IntCounter,
}

impl RaftMetrics {
    pub(super) fn new(register: &Register) -> Result<RaftMetrics, Error> {
        let most = "The highest active version that this binary supports.";
        register.gauge("supported_version_max", most)?.set(i64::from(VERSIONS.most));
        Ok(RaftMetrics {
            term: register.gauge("raft_term", "The current term.")?,
            leads_transferred: register.counter(
                "raft_leader_transfers_total",
                "Leadership transfers from this node: on request, before a shutdown or compaction, or \
                 because of its disk or clock. All other term increases are elections.",
            )?,
            role: register.gauges("raft_role", "1 for this node's current role.", &["role"])?,
            commit_index: register.gauge("raft_commit_index", "The last index known to be committed.")?,
            lag: register.gauge(
                "raft_lag_entries",
                "Committed entries that this node has not applied, or that its slowest follower lacks.",
            )?,
            applied_index: register.gauge("raft_applied_index", "The last index applied to the state.")?,
            active_version: register.gauge("active_version", "The cluster's active version.")?,
            apply_runs: register.histogram(
                "apply_run_duration_seconds",
                "Time from receiving a batch of log entries to committing it in the storage engine.",
                &DISK_SECONDS,
            )?,
            applied_entries: register
                .counter("applied_entries_total", "Log entries applied to the state.")?,
            fsync: register.histogram(
                "wal_fsync_duration_seconds",
                "Time from submitting a log append until it is durable.",
                &DISK_SECONDS,
            )?,
            snapshot_received: register.counter(
                "snapshot_received_bytes_total",
                "Snapshot bytes received from a leader because the required log entries were no longer \
                 retained.",
            )?,
            snapshots_resumed: register.counter(
                "snapshot_transfers_resumed_total",
                "Interrupted snapshot transfers to this node that were resumed.",
            )?,
            wal_written: register.counter("wal_written_bytes_total", "Bytes appended to the log.")?,
        })
    }

    pub fn sample(&self, sample: RaftSample) {
        self.term.set(sample.term as i64);
        self.commit_index.set(sample.commit_index as i64);
        self.applied_index.set(sample.applied_index as i64);
        self.active_version.set(i64::from(sample.active_version));
        for role in ROLES {
            self.role.with_label_values(&[role]).set(i64::from(role == sample.role));
        }
    }

    /// Records that a run of `entries` was applied and committed.
    pub fn applied_run(&self, entries: u64, took: Duration) {
        self.applied_entries.inc_by(entries);
        self.apply_runs.observe(took.as_secs_f64());
    }

    /// Records that a frame of a snapshot arrived.
    pub fn snapshot_frame(&self, bytes: u64) {
        self.snapshot_received.inc_by(bytes);
    }

    pub fn snapshot_resumed(&self) {
        self.snapshots_resumed.inc();
    }

    /// Records that this node passed its leadership to another.
    pub fn lead_transferred(&self) {
        self.leads_transferred.inc();
    }

    /// Records that an append of `bytes` is durable.
    pub fn durable(&self, bytes: u64, took: Duration) {
        self.wal_written.inc_by(bytes);
        self.fsync.observe(took.as_secs_f64());
    }
}
