//! The error of a request that the cluster did not carry out for reasons of its own. The client did nothing wrong.

use net::NodeId;
use raft::{Host, ReadError, SubmitError};
use shop::Code;

/// The reason why a request was not carried out. Only with [`Unavailable::OutcomeUnknown`] may a command have taken
/// effect.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Unavailable {
    #[error("this node is starting or stopping")]
    NotReady,
    #[error("the storage of this node failed, and it is stopping")]
    Fault,
    #[error("this node is not the leader")]
    NotLeader { leader: Option<NodeId> },
    #[error("a majority of the cluster is unreachable; nothing was changed")]
    NoQuorum,
    #[error("the command may or may not have been executed: {0}")]
    OutcomeUnknown(String),
    #[error("the node has reached its limit of concurrent requests")]
    Overloaded,
    #[error("the nodes' disks are nearly full, and the request adds data")]
    DiskFull,
    #[error("a command of {bytes} bytes exceeds the limit of {limit}")]
    TooLarge { bytes: u64, limit: u64 },
    #[error("the leader's clock is not trusted: {0}")]
    ClockAhead(String),
    /// The leader runs an older version. This happens during an upgrade.
    #[error("the leader does not support the command: {0}")]
    NotUnderstood(String),
    #[error("this node has not yet applied the index specified in the request")]
    IndexNotReached,
}

impl Unavailable {
    /// Returns the stable code that the client gets.
    pub fn code(&self) -> Code {
        match self {
            Self::NotReady | Self::NotLeader { .. } | Self::NotUnderstood(_) => Code::NotReady,
            Self::Fault => Code::StorageFault,
            Self::NoQuorum => Code::NoQuorum,
            Self::OutcomeUnknown(_) => Code::OutcomeUnknown,
            Self::Overloaded => Code::Overloaded,
            Self::DiskFull => Code::DiskFull,
            Self::TooLarge { .. } => Code::CommandTooLarge,
            Self::ClockAhead(_) => Code::ClockAhead,
            Self::IndexNotReached => Code::IndexNotReached,
        }
    }

    /// Replaces `NotReady` by `Fault` if the node of `host` has stopped because its storage failed.
    pub fn or_fault(self, host: &Host) -> Self {
        match self {
            Self::NotReady if host.faulted().borrow().is_some() => Self::Fault,
            error => error,
        }
    }

    /// Returns whether another attempt may succeed within a moment, because an election ends or clocks are compared.
    pub fn may_pass(&self) -> bool {
        matches!(
            self,
            Self::NotLeader { .. } | Self::NoQuorum | Self::ClockAhead(_) | Self::OutcomeUnknown(_)
        )
    }
}

impl From<SubmitError> for Unavailable {
    fn from(error: SubmitError) -> Self {
        match error {
            SubmitError::NotLeader { leader } => Self::NotLeader { leader },
            SubmitError::NoQuorum => Self::NoQuorum,
            SubmitError::Overloaded => Self::Overloaded,
            SubmitError::TooLarge { bytes, limit } => {
                Self::TooLarge { bytes: bytes as u64, limit: limit as u64 }
            }
            SubmitError::ClockAhead { .. } => Self::ClockAhead(error.to_string()),
            SubmitError::OutcomeUnknown { why } => Self::OutcomeUnknown(why.to_owned()),
            SubmitError::Stopped => Self::NotReady,
        }
    }
}

impl From<ReadError> for Unavailable {
    fn from(error: ReadError) -> Self {
        match error {
            ReadError::NoQuorum => Self::NoQuorum,
            ReadError::IndexNotReached { .. } => Self::IndexNotReached,
            ReadError::NotLeader { .. } | ReadError::Stopped => Self::NotReady,
        }
    }
}
