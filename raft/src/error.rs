//! The errors of this crate. After a refused submission or read the caller may retry. A fault ends the node.

use std::{io, sync::Arc, time::Duration};

use net::{NetError, NodeId};
use tokio::sync::watch;

use crate::codec::Malformed;

/// A local and fatal error. The node stops and never guesses. Everything that it has acknowledged is in the
/// log.
#[derive(Debug, thiserror::Error)]
pub enum Fault {
    #[error(transparent)]
    Storage(#[from] storage::Fault),
    /// The write-ahead log could not be read or written.
    #[error("the write-ahead log failed while {doing}: {source}. {}", storage::io_advice(source))]
    Log { doing: &'static str, source: io::Error },
    /// The directory holds a log of another format, or files that are no log.
    #[error("{path} contains a write-ahead log that this binary cannot read ({why}); {advice}")]
    LogFormat { path: String, why: String, advice: &'static str },
    /// This node had a log, and it is missing. It holds the node's vote and the acknowledged entries, which
    /// other nodes count on.
    #[error(
        "{path} has no write-ahead log, but this node had one: if its disk is not mounted, mount it; a new \
         log would let this node vote twice and lose entries that it has acknowledged"
    )]
    LogLost { path: String },
    /// A stored record of this crate cannot be decoded.
    #[error("a stored record cannot be read: {0}")]
    Record(#[from] Malformed),
    /// The consensus core stopped.
    #[error("the consensus core stopped: {0}")]
    Consensus(String),
    /// The settings contradict each other.
    #[error("the raft settings are invalid: {0}")]
    Settings(String),
    /// The cluster endpoint cannot be set up.
    #[error(transparent)]
    Endpoint(#[from] NetError),
    /// Files of the state are missing, because the state ends before the log begins.
    #[error("the state ends at index {applied}, but the log starts after {purged}: state files are missing")]
    StateLost { applied: u64, purged: u64 },
    /// This node needs a copy of the state, and no leader has sent one.
    #[error(
        "no leader sent this node a copy of the state ({why}); restart the node when a majority of the \
         other nodes is up"
    )]
    NoCopy { why: String },
    /// This program does not support the cluster's active version.
    #[error(
        "the cluster's active version is {active}, but this binary supports {least} to {most}: {}",
        advise_version(*.active, *.most)
    )]
    ActiveVersion { active: u32, least: u32, most: u32 },
    /// A thread could not be started, or has panicked.
    #[error("the {0} thread exited")]
    Thread(&'static str),
}

/// Defines the codes once, for the list of all codes and for `code`.
macro_rules! codes {
    ($($fault:pat => $code:literal,)*) => {
        /// All codes except those of the storage crate.
        pub const CODES: &'static [&'static str] = &[$($code),*];

        /// Returns a stable code for logs, metrics and `explain`.
        pub fn code(&self) -> &'static str {
            match self {
                Fault::Storage(fault) => fault.code(),
                Fault::Log { source, .. } if storage::is_disk_full(source) => storage::DISK_FULL,
                $($fault => $code,)*
            }
        }
    };
}

impl Fault {
    codes! {
        Fault::Log { .. } => "wal_failed",
        Fault::LogFormat { .. } => "wal_format",
        Fault::LogLost { .. } => "wal_lost",
        Fault::Record(_) => "raft_record_unreadable",
        Fault::Consensus(_) => "raft_core_stopped",
        Fault::Settings(_) => "raft_settings_invalid",
        Fault::Endpoint(_) => "cluster_endpoint_failed",
        Fault::StateLost { .. } => "raft_state_lost",
        Fault::NoCopy { .. } => "raft_no_copy",
        Fault::ActiveVersion { .. } => "active_version_unsupported",
        Fault::Thread(_) => "raft_thread_ended",
    }
}

/// Why a command was not acknowledged.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum SubmitError {
    /// Nothing was proposed. Ask `leader`, if it is known.
    #[error("this node is not the leader; the leader is {}", name_leader(.leader))]
    NotLeader { leader: Option<NodeId> },
    /// Nothing was proposed: no majority answers.
    #[error("a majority of the cluster is unreachable; nothing was changed, try again")]
    NoQuorum,
    /// The command was proposed and may or may not take effect. Retrying with the same idempotency key is safe.
    #[error("the outcome is unknown: {why}; retry with the same key")]
    OutcomeUnknown { why: &'static str },
    /// Too many commands wait for their outcome already. Nothing was proposed.
    #[error("this node's command queue is full; nothing was changed, try again")]
    Overloaded,
    /// Above the limit of a command.
    #[error("a command of {bytes} bytes exceeds the limit of {limit}")]
    TooLarge { bytes: usize, limit: usize },
    /// The clock of this node cannot be believed. Nothing was proposed.
    #[error(
        "this node's clock is {} s ahead of the last log entry, and nothing confirms \
         it; run `shopctl clock list`, then correct the clocks that are wrong or confirm one \
         that is correct",
        .ahead.as_secs()
    )]
    ClockAhead { ahead: Duration },
    /// The node is shutting down or has failed. Nothing was proposed.
    #[error("this node has stopped")]
    Stopped,
}

impl SubmitError {
    /// A stable code, as shown to clients.
    pub fn code(&self) -> &'static str {
        match self {
            SubmitError::NotLeader { .. } => "not_leader",
            SubmitError::NoQuorum => "no_quorum",
            SubmitError::OutcomeUnknown { .. } => "outcome_unknown",
            SubmitError::Overloaded => "overloaded",
            SubmitError::TooLarge { .. } => "command_too_large",
            SubmitError::ClockAhead { .. } => "clock_ahead",
            SubmitError::Stopped => "node_stopped",
        }
    }
}

/// Why a read did not get the consistency that it requested.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ReadError {
    /// No leader is known, or the leader could not be reached.
    #[error("the read needs the leader, which is {}", name_leader(.leader))]
    NotLeader { leader: Option<NodeId> },
    /// The leader could not confirm with a majority that it still leads.
    #[error("a majority of the cluster is unreachable; try again, or read with consistency local")]
    NoQuorum,
    /// The deadline passed before this node had applied `wanted`.
    #[error("this node has applied index {applied} and did not reach index {wanted} in time")]
    IndexNotReached { wanted: u64, applied: u64 },
    /// The node is shutting down or has failed.
    #[error("this node has stopped")]
    Stopped,
}

impl ReadError {
    /// Returns a stable code, as shown to clients.
    pub fn code(&self) -> &'static str {
        match self {
            ReadError::NotLeader { .. } => "not_leader",
            ReadError::NoQuorum => "no_quorum",
            ReadError::IndexNotReached { .. } => "index_not_reached",
            ReadError::Stopped => "node_stopped",
        }
    }
}

fn advise_version(active: u32, most: u32) -> &'static str {
    if active > most {
        "the binary is too old; install the version that the other nodes run"
    } else {
        "this upgrade would skip a version; install an earlier release that supports the active version, \
         upgrade all nodes to it, and finalize that upgrade first"
    }
}

fn name_leader(leader: &Option<NodeId>) -> String {
    match leader {
        Some(id) => format!("node {id}"),
        None => "unknown".into(),
    }
}

/// Stores the first fault and notifies every task that watches for one.
#[derive(Debug, Clone)]
pub(crate) struct FaultReporter(Arc<watch::Sender<Option<Arc<str>>>>);

impl FaultReporter {
    pub(crate) fn new() -> FaultReporter {
        FaultReporter(Arc::new(watch::Sender::new(None)))
    }

    /// Reports a fault, and returns the error that stops openraft.
    pub(crate) fn report(&self, fault: &Fault) -> io::Error {
        let text: Arc<str> = format!("{}: {fault}", fault.code()).into();
        self.0.send_if_modified(|first| {
            let new = first.is_none();
            if new {
                tracing::error!(code = fault.code(), error = %fault, "node must stop");
                *first = Some(text.clone());
            }
            new
        });
        io::Error::other(text.to_string())
    }

    pub(crate) fn watch(&self) -> watch::Receiver<Option<Arc<str>>> {
        self.0.subscribe()
    }

    pub(crate) fn is_broken(&self) -> bool {
        self.0.borrow().is_some()
    }
}
