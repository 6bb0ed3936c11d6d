//! Heartbeats that work at any distance.
//!
//! openraft sends a peer's next heartbeat only after the answer to the last one. So an unanswered heartbeat is
//! repeated here at the heartbeat interval, and the first answer counts.
//!
//! A follower that hears its leader votes for nobody else. So a leader without a majority must fall silent, but
//! still notice when its peers return. openraft's own rule for that (`quorum_loss_probe_interval`) takes a few slow
//! answers for a lost majority, and its pauses are too short for followers with a slower profile.

use futures::{StreamExt, stream::FuturesUnordered};
use openraft::{
    Instant as _, RPCTypes,
    async_runtime::WatchReceiver,
    errors::{RPCError, Unreachable},
};
use std::time::Duration;
use tokio::time::{Instant, sleep};

use super::{Peer, Request, RpcResult};
use crate::{
    distance,
    rpc::{self, AppendResponse},
};

/// The age of the last heartbeats or appends that were answered.
struct Contact {
    majority: Duration,
    peer: Option<Duration>,
    /// The age at which the majority counts as lost.
    limit: Duration,
}

impl Peer {
    pub(super) async fn send_heartbeat(&self, request: &Request) -> RpcResult<AppendResponse> {
        let Contact { majority, peer, limit } = self.contact();
        // When enough other peers answer again, the majority is as recent as this peer, and the pause ends.
        if peer.is_some_and(|peer| majority > peer + limit) {
            let why = "heartbeats to this peer are paused, because no majority answers";
            return Err(RPCError::Unreachable(Unreachable::from_string(why)));
        }
        // Peers whose answers are lost need this long without a heartbeat to elect another leader.
        let deadline = Instant::now() + limit * 4;
        let send = || self.call(rpc::APPEND, RPCTypes::AppendEntries, request, deadline);
        let mut sent = FuturesUnordered::from_iter([send()]);
        loop {
            tokio::select! {
                biased;
                Some(answer) = sent.next() => return answer,
                () = sleep(self.shared.timings.heartbeat) => {}
            }
            if self.contact().majority <= limit {
                sent.push(send());
            }
        }
    }

    fn contact(&self) -> Contact {
        let mut contact =
            Contact { majority: self.created.elapsed(), peer: None, limit: self.shared.timings.election_max };
        if let Some(metrics) = self.shared.metrics.get() {
            let metrics = metrics.borrow_watched();
            let peer = metrics.heartbeat.as_ref().and_then(|peers| *peers.get(&self.id)?);
            contact.peer = peer.map(|at| at.into_inner().elapsed());
            contact.limit += distance::to_voters(&metrics, &*self.shared.transport) * distance::EXCHANGE;
            if metrics.membership_config.voter_ids().eq([self.shared.node]) {
                contact.majority = Duration::ZERO;
            } else if let Some(at) = metrics.last_quorum_acked {
                contact.majority = at.into_inner().elapsed();
            }
        }
        contact
    }
}
