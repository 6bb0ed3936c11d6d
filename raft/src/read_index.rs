//! Read indices. openraft lets the reads that wait at the same moment share one round of heartbeats.

use std::time::Duration;

use net::BoxFuture;
use openraft::{
    LinearizerOption,
    errors::{LinearizableReadError, RaftError},
};

use crate::{config::Timings, error::ReadError, types::Raft};

/// How fresh the proof of leadership must be.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Proof {
    /// A majority confirms after the read was asked for.
    Fresh,
    /// A majority confirmed within the lease. Trusts that clocks run at about the same rate.
    Lease,
}

/// Returns the index that this node must have applied before it reads, if this node leads.
///
/// The future is boxed, because each crate that awaits it would otherwise compile openraft's part again.
pub(crate) fn read_index<'a>(
    raft: &'a Raft,
    proof: Proof,
    timings: &Timings,
) -> BoxFuture<'a, Result<u64, ReadError>> {
    let age = match proof {
        Proof::Fresh => Duration::ZERO,
        Proof::Lease => Timings::READ_LEASE,
    };
    let option = LinearizerOption::new(Some(age), true).with_wait_timeout(timings.election_max * 4);
    Box::pin(async move {
        match raft.get_read_linearizer(option).await {
            Ok(linearizer) => Ok(linearizer.read_log_id().log_id().index),
            Err(RaftError::APIError(LinearizableReadError::ForwardToLeader(forward))) => {
                Err(ReadError::NotLeader { leader: forward.leader_id })
            }
            Err(RaftError::APIError(LinearizableReadError::QuorumNotEnough(_))) => Err(ReadError::NoQuorum),
            Err(RaftError::Fatal(_)) => Err(ReadError::Stopped),
        }
    })
}
