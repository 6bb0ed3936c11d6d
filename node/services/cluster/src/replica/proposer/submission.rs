//! Submits one command, in as many attempts as its deadline allows: on this node if it leads, else on the leader.
//!
//! The log makes another attempt safe. With [`Dedupe::Request`] and [`Dedupe::Key`] it remembers the first outcome
//! far longer than any deadline, and a later attempt gets the same outcome. A command with [`Dedupe::Idempotent`]
//! leaves the same state when it is carried out twice, but the second attempt may be rejected because of the first.
//!
//! So after an attempt with an unknown outcome, a rejection counts only if that attempt was not carried out and never
//! will be.

use std::time::Duration;

use bytes::Bytes;
use net::NodeId;
use raft::{Applied, ArchivedEntry, Fault, Host, SubmitError};
use shop::command::{Dedupe, Envelope};
use shop::ids::RequestId;
use shop::{Reply, broker};
use shopnode_base::backoff;
use shopnode_base::terms::STORE;
use shopnode_base::unavailable::Unavailable;
use tokio::time::{Instant, sleep};

use crate::peers::Peers;

/// The first and the longest pause between attempts. An election takes several of the longest.
const PAUSE: (Duration, Duration) = (Duration::from_millis(10), Duration::from_millis(100));

/// An attempt without an outcome, and the node that made it.
struct Failed {
    by: NodeId,
    error: Unavailable,
}

/// A command that is being submitted.
pub(super) struct Submission<'a> {
    pub host: &'a Host,
    pub peers: &'a Peers,
    pub payload: Bytes,
    pub request: RequestId,
    pub dedupe: &'a Dedupe,
    /// The index that this node had applied when the submission began.
    pub begun_at: u64,
    pub deadline: Instant,
}

impl Submission<'_> {
    pub(super) async fn run(self) -> Result<Reply, Unavailable> {
        let mut failures = 0u32;
        let mut doubt = None;
        loop {
            let error = match self.attempt().await {
                Ok((by, applied)) => return self.reply(by, &applied, doubt).await,
                Err(Failed { by, error }) => {
                    if let Unavailable::OutcomeUnknown(why) = &error {
                        tracing::debug!(by, why, "outcome unknown; retrying the command");
                        doubt = Some((by, why.clone()));
                    }
                    error
                }
            };
            failures = failures.saturating_add(1);
            let pause = backoff::delay(failures, PAUSE.0, PAUSE.1);
            if !error.may_pass() || Instant::now() + pause >= self.deadline {
                return Err(match (doubt, error) {
                    (Some(_), _) if storage::planted!("unknown-reported-as-failed") => Unavailable::NoQuorum,
                    (Some((_, why)), _) => Unavailable::OutcomeUnknown(why),
                    // The client need not know which node leads. The error says that no leader was found in time.
                    (None, Unavailable::NotLeader { .. }) => Unavailable::NoQuorum,
                    (None, error) => error,
                });
            }
            sleep(pause).await;
        }
    }

    /// Proposes the command here, or forwards it to the leader.
    async fn attempt(&self) -> Result<(NodeId, Applied), Failed> {
        let own = self.peers.node();
        let error = match self.host.submit(self.payload.clone(), self.deadline).await {
            Ok(applied) => return Ok((own, applied)),
            // The leader has been silent for so long that it is down, or this node is cut off. A command that is sent
            // now would only have an unknown outcome.
            Err(SubmitError::NotLeader { leader: Some(leader) }) if leader != own => {
                match self.host.is_in_touch() {
                    true => return self.forward(leader).await,
                    false => Unavailable::NoQuorum,
                }
            }
            Err(error) => error.into(),
        };
        Err(Failed { by: own, error })
    }

    /// Forwards the command, and stops waiting when another node leads. A leader that was killed does not answer, and
    /// its connection takes long to time out.
    async fn forward(&self, leader: NodeId) -> Result<(NodeId, Applied), Failed> {
        let answer = tokio::select! {
            biased;
            answer = self.peers.submit(leader, self.payload.clone(), self.deadline) => answer,
            () = self.host.leader_other_than(leader) => {
                Err(Unavailable::OutcomeUnknown(format!("node {leader} lost leadership before it responded")))
            }
        };
        match answer {
            Ok(applied) => Ok((leader, applied)),
            // The leader is stopping, and another node leads soon.
            Err(Unavailable::NotReady) => {
                Err(Failed { by: leader, error: Unavailable::NotLeader { leader: None } })
            }
            Err(error) => Err(Failed { by: leader, error }),
        }
    }

    async fn reply(
        &self,
        by: NodeId,
        applied: &Applied,
        doubt: Option<(NodeId, String)>,
    ) -> Result<Reply, Unavailable> {
        // The command was carried out, although its reply cannot be read. A request with the same key gets the same
        // reply.
        let unreadable = |fault| Unavailable::OutcomeUnknown(format!("the reply cannot be read: {fault}"));
        let reply = Reply::decode(&applied.outcome).map_err(unreadable)?;
        let Some((doubtful, why)) = doubt else { return Ok(reply) };
        if reply.result.is_err() && !is_final(self.dedupe, doubtful, by) {
            return Err(Unavailable::OutcomeUnknown(why));
        }
        let replayed = reply.replayed && !Box::pin(self.is_own(reply.index)).await;
        Ok(Reply { replayed, ..reply })
    }

    /// Returns whether the command at `index` was an earlier attempt of this request, and not another request with
    /// the same key.
    async fn is_own(&self, index: u64) -> bool {
        match self.dedupe {
            // No other request has this request id.
            Dedupe::Request => true,
            Dedupe::Idempotent => false,
            // If the request is unknown, a command that came after the start of this request counts as its own.
            Dedupe::Key { .. } => {
                self.request_at(index).await.map_or(index > self.begun_at, |request| request == self.request)
            }
        }
    }

    /// Returns the request whose command was carried out at `index`.
    async fn request_at(&self, index: u64) -> Option<RequestId> {
        self.host.read(raft::Consistency::Local, Some(index), self.deadline).await.ok()?;
        let host = self.host.clone();
        let read = move || read_request(&host, index);
        tokio::task::spawn_blocking(read).await.ok()?.unwrap_or_else(|fault| {
            tracing::error!(%fault, index, "the request of a log entry cannot be read");
            None
        })
    }
}

fn read_request(host: &Host, index: u64) -> Result<Option<RequestId>, Fault> {
    let entries = host.read_log(index..=index, 1)?.unwrap_or_default();
    match entries.first().and_then(ArchivedEntry::command) {
        Some(command) => Ok(Some(Envelope::decode(command)?.request)),
        // A snapshot has replaced the entry. Its events, if it has any, name the request too.
        None => Ok(broker::queries::request_at(&host.view().in_scope(STORE), index)?),
    }
}

/// Returns whether a rejection by the node `by` settles an attempt on the node `doubtful`, whose outcome is unknown.
///
/// The log would have answered a repeated command with the first outcome if there were one. But `doubtful` may still
/// hold the first attempt and propose it later. It cannot do that once another node leads, because it closes its channels
/// if it leads again.
fn is_final(dedupe: &Dedupe, doubtful: NodeId, by: NodeId) -> bool {
    match dedupe {
        Dedupe::Idempotent => false,
        Dedupe::Request | Dedupe::Key { .. } => doubtful != by,
    }
}

#[cfg(test)]
mod tests {
    use shop::command::Dedupe;

    use super::is_final;

    #[test]
    fn a_refusal_settles_only_what_cannot_happen_any_more() {
        let key = Dedupe::Key { scope: [0; 32], fingerprint: [0; 32] };
        let check =
            |dedupe: &Dedupe, by, expect| assert_eq!(is_final(dedupe, 1, by), expect, "{dedupe:?} {by}");
        check(&Dedupe::Request, 2, true);
        check(&key, 2, true);
        check(&Dedupe::Request, 1, false);
        check(&key, 1, false);
        check(&Dedupe::Idempotent, 2, false);
        check(&Dedupe::Idempotent, 1, false);
    }
}
