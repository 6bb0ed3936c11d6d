//! Carries the [lease on the floating address](crate::floating::lease). Every node votes, with or without an address of
//! its own.
//!
//! ```text
//! question  a `Request`, as the state's values are written (bincode, positional)
//! answer    to a claim: whether it is granted; to a release: nothing; else the node's condition, if it has one
//! ```

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use futures::future::join_all;
use futures::stream::FuturesUnordered;
use net::NodeId;
use raft::Electorate;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use shopnode_api_types::cluster::FloatingCondition;
use tokio::sync::{Notify, watch};
use tokio::task::JoinHandle;
use tokio::time::Instant;

use super::{Peers, Shared, kind};
use crate::floating::lease::{Ballot, Claim, Promise, Voter};

const CONDITION_LIMIT: Duration = Duration::from_millis(500);

/// Append-only: a changed message is a new variant.
#[derive(Debug, Serialize, Deserialize)]
enum Request {
    Claim(Claim),
    Release(Ballot),
    Condition,
}

#[derive(Debug, Default)]
pub(super) struct FloatingState {
    voter: Mutex<Voter>,
    released: Notify,
    condition: watch::Sender<Option<FloatingCondition>>,
}

impl Peers {
    pub(crate) fn electorate(&self) -> Electorate {
        self.0.host.electorate()
    }

    /// Sends a claim to all members. Each task returns its member if that has granted it. The tasks outlive the caller's
    /// interest, so that all members learn of the claim.
    pub(crate) fn claim_lease(
        &self,
        claim: &Claim,
        deadline: Instant,
    ) -> FuturesUnordered<JoinHandle<Option<NodeId>>> {
        let ask = |node: NodeId| {
            let peers = self.clone();
            let request = Request::Claim(claim.clone());
            tokio::spawn(async move {
                peers.ask_floating::<bool>(node, &request, deadline).await?.then_some(node)
            })
        };
        claim.electorate.members.iter().copied().map(ask).collect()
    }

    /// Tells all members. One that misses it waits for its promise to end.
    pub(crate) async fn release_lease(&self, ballot: Ballot, deadline: Instant) {
        let request = Request::Release(ballot);
        let members = self.electorate().members.into_iter();
        join_all(members.map(|node| self.ask_floating::<()>(node, &request, deadline))).await;
    }

    pub(crate) fn lease_promise(&self) -> Option<Promise> {
        voter(&self.0).promise()
    }

    /// Waits until a node releases the lease.
    pub(crate) async fn lease_released(&self) {
        self.0.floating.released.notified().await;
    }

    pub(crate) fn set_floating_condition(&self, condition: FloatingCondition) {
        self.0.floating.condition.send_replace(Some(condition));
    }

    /// Returns the conditions of the members that respond and have a floating address. It asks nobody if this node has
    /// neither an address nor granted a claim.
    pub(crate) async fn floating_conditions(&self) -> Vec<FloatingCondition> {
        if self.0.floating.condition.borrow().is_none() && self.lease_promise().is_none() {
            return Vec::new();
        }
        let deadline = Instant::now() + CONDITION_LIMIT;
        let request = Request::Condition;
        let ask = |node| self.ask_floating::<Option<FloatingCondition>>(node, &request, deadline);
        join_all(self.electorate().members.into_iter().map(ask))
            .await
            .into_iter()
            .flatten()
            .flatten()
            .collect()
    }

    /// Returns `None` if the node does not respond, or does not know the request.
    async fn ask_floating<T: DeserializeOwned>(
        &self,
        node: NodeId,
        request: &Request,
        deadline: Instant,
    ) -> Option<T> {
        let request = storage::encode(request).ok()?;
        let response = match node == self.node() {
            true => answer(&self.0, &request).ok()?,
            false => self.call(node, kind::FLOATING, request.into(), deadline).await.ok()?,
        };
        storage::decode(&response).ok()
    }
}

pub(super) fn answer(shared: &Shared, body: &[u8]) -> Result<Bytes, String> {
    let response = storage::decode(body).and_then(|request| match request {
        Request::Claim(claim) => storage::encode(&voter(shared).grant(&claim, Instant::now())),
        Request::Release(ballot) => {
            voter(shared).release(ballot, Instant::now());
            shared.floating.released.notify_one();
            Ok(Vec::new())
        }
        Request::Condition => storage::encode(&*shared.floating.condition.borrow()),
    });
    response.map(Bytes::from).map_err(|fault| fault.to_string())
}

/// Returns this node's voter, which knows the present members.
fn voter(shared: &Shared) -> MutexGuard<'_, Voter> {
    let mut voter = shared.floating.voter.lock().unwrap_or_else(PoisonError::into_inner);
    voter.observe(&shared.host.electorate(), Instant::now());
    voter
}

#[cfg(test)]
mod tests {
    use storage::encode;

    use super::{Ballot, Claim, Electorate, FloatingCondition, Request};

    #[test]
    fn the_bytes_are_pinned() {
        let ballot = Ballot { node: 7, started_ms: 8, number: 9 };
        let electorate = Electorate { index: 5, members: [6, 7].into(), voters: vec![[6].into()] };
        let claim = Request::Claim(Claim { ballot, electorate, is_renewal: true });
        assert_eq!(encode(&claim).unwrap(), [0, 7, 8, 9, 5, 2, 6, 7, 1, 1, 6, 1]);
        assert_eq!(encode(&Request::Release(ballot)).unwrap(), [1, 7, 8, 9]);
        assert_eq!(encode(&Request::Condition).unwrap(), [2]);
        let condition = FloatingCondition {
            node: 7,
            addresses: vec!["a".into()],
            is_holder: true,
            is_eligible: false,
            problem: Some("p".into()),
        };
        assert_eq!(encode(&condition).unwrap(), [7, 1, 1, b'a', 1, 0, 1, 1, b'p']);
    }
}
