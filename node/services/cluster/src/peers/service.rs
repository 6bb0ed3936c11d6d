//! Handles the requests of this node's peers.

use std::collections::VecDeque;
use std::panic::AssertUnwindSafe;
use std::sync::{Arc, Weak};

use bytes::Bytes;
use futures::FutureExt;
use futures::stream::{FuturesUnordered, StreamExt};
use net::{BoxFuture, Channel, FrameReceiver, FrameSender, Kind, NodeId, Service};
use raft::{Applied, Host};
use shop::Envelope;
use shopnode_base::disk_space::DiskReserve;
use shopnode_base::unavailable::Unavailable;
use shopnode_base::version;
use shopnode_telemetry::{adopt, if_collected};
use tokio::sync::{Semaphore, mpsc};
use tokio::time::Instant;
use tracing::{Instrument, info_span};

use super::read::ReadRequest;
use super::status::StatusRequest;
use super::submit::{Answer, Request};
use super::{Shared, authority, clock, compact, forward_batcher, heartbeat, kind, membership, search};

/// The error while the node is still opening its parts.
const STARTING: &str = "this node is starting";

/// The number of forwarded commands in flight. The node refuses further ones, and their senders tell their clients.
const MAX_FORWARDED_IN_FLIGHT: usize = 2048;

/// The service of [`net::GroupId::NODE`].
pub(super) struct NodeService {
    /// Weak, because the transport owns this service, and `Shared` owns the transport.
    shared: Weak<Shared>,
    slots: Arc<Semaphore>,
}

impl NodeService {
    pub(super) fn new(shared: Weak<Shared>) -> NodeService {
        NodeService { shared, slots: Arc::new(Semaphore::new(MAX_FORWARDED_IN_FLIGHT)) }
    }

    /// Proposes the command on this node only: a command makes one hop.
    async fn submit(
        &self,
        host: &Host,
        disk_reserve: &DiskReserve,
        from: NodeId,
        body: Bytes,
        came: Instant,
    ) -> Answer {
        let Ok(_slot) = self.slots.try_acquire() else {
            return Answer(Err(Unavailable::Overloaded));
        };
        host.record_forwarder(from);
        let request = match Request::decode(body) {
            Ok(request) => request,
            Err(why) => return Answer(Err(Unavailable::NotUnderstood(why))),
        };
        // A command that this node cannot decode must not get into the log, because every node would stop at it.
        let envelope = match Envelope::decode(&request.envelope) {
            Ok(envelope) => envelope,
            Err(fault) => return Answer(Err(Unavailable::NotUnderstood(fault.to_string()))),
        };
        let span = if_collected(envelope.trace.as_ref(), || {
            let span = info_span!("forwarded", command = envelope.command.name(), from);
            adopt(&span, envelope.trace.as_ref());
            span
        });
        let deadline = came + request.remaining;
        if disk_reserve.refuses(host, &envelope, deadline).await {
            return Answer(Err(Unavailable::DiskFull));
        }
        if let Some(reply) = version::refusal(host, &envelope, deadline).await {
            return match storage::encode(&reply) {
                Ok(outcome) => Answer(Ok(Applied { index: reply.index, outcome: outcome.into() })),
                Err(fault) => Answer(Err(Unavailable::NotUnderstood(fault.to_string()))),
            };
        }
        Answer(host.submit(request.envelope, deadline).instrument(span).await.map_err(Unavailable::from))
    }
}

impl NodeService {
    /// Proposes the commands of a channel, and answers each as soon as it is executed. See `forward_batcher.rs`.
    async fn submit_many(&self, from: NodeId, channel: Channel) {
        let Channel { mut sender, receiver } = channel;
        if sender.send(forward_batcher::greeting()).await.is_err() {
            return;
        }
        let (answered, answers) = mpsc::channel(MAX_FORWARDED_IN_FLIGHT);
        // A partition can hold a command back until this node leads again. The leader in between may have rejected it, and the
        // client was told so.
        let host = self.shared.upgrade().map(|shared| shared.host.clone());
        let is_outdated = async move {
            match host {
                Some(host) => host.leads_after_another().await,
                None => false,
            }
        };
        // Two tasks, so that an executed command frees its slot even if the peer does not read its answers.
        tokio::select! {
            biased;
            true = is_outdated => {}
            () = self.execute(from, receiver, answered) => {}
            () = send_answers(sender, answers) => {}
        }
    }

    async fn execute(
        &self,
        from: NodeId,
        mut receiver: Box<dyn FrameReceiver>,
        answered: mpsc::Sender<(u32, Bytes)>,
    ) {
        let mut in_flight = FuturesUnordered::new();
        loop {
            tokio::select! {
                frame = receiver.receive() => {
                    let Some(forwards) = frame.ok().flatten().and_then(forward_batcher::forwards) else { return };
                    let came = Instant::now();
                    in_flight.extend(forwards.into_iter().map(|(number, request)| async move {
                        (number, self.submit_one(from, request, came).await)
                    }));
                }
                // A peer that leaves this many answers unread has gone.
                Some(done) = in_flight.next() => if answered.try_send(done).is_err() { return },
            }
        }
    }

    async fn submit_one(&self, from: NodeId, request: Bytes, came: Instant) -> Bytes {
        let parts = |shared: Arc<Shared>| {
            (shared.host.clone(), shared.quarantine.clone(), shared.disk_reserve.clone())
        };
        let Some((host, quarantine, disk_reserve)) = self.shared.upgrade().map(parts) else {
            return Answer(Err(Unavailable::NotReady)).encode();
        };
        // The state of this node is wrong, so its answers would be wrong too. It transfers leadership; until then, the
        // sender retries.
        if quarantine.reason().is_some() {
            return Answer(Err(Unavailable::NotLeader { leader: None })).encode();
        }
        // A panic in one command must not end the other commands on its channel.
        let submitted =
            AssertUnwindSafe(self.submit(&host, &disk_reserve, from, request, came)).catch_unwind().await;
        submitted
            .unwrap_or_else(|_| {
                Answer(Err(Unavailable::OutcomeUnknown(
                    "the leader failed while it executed the command".to_owned(),
                )))
            })
            .encode()
    }
}

impl NodeService {
    /// Sends or receives a blob. If the channel is dropped early, the peer knows that the transfer failed.
    async fn carry_blob(&self, from: NodeId, kind: Kind, channel: Channel) {
        let blob_server = self.shared.upgrade().and_then(|shared| shared.blob_server(kind));
        let Some(blob_server) = blob_server else { return };
        let carried = match kind {
            kind::GIVE_BLOB | kind::GIVE_PIECE => blob_server.keep(channel).await,
            _ => blob_server.send(channel).await,
        };
        if let Err(why) = carried {
            tracing::debug!(from, why, "a blob was not transferred");
        }
    }
}

/// Answers that are ready at the same moment share one frame.
async fn send_answers(mut sender: Box<dyn FrameSender>, mut answers: mpsc::Receiver<(u32, Bytes)>) {
    let mut taken = Vec::new();
    let mut ready = VecDeque::new();
    while answers.recv_many(&mut taken, MAX_FORWARDED_IN_FLIGHT).await > 0 {
        ready.extend(taken.drain(..));
        while !ready.is_empty() {
            if sender.send(forward_batcher::take_answers(&mut ready)).await.is_err() {
                return;
            }
        }
    }
}

impl Service for NodeService {
    fn call(&self, _: NodeId, kind: Kind, body: Bytes) -> BoxFuture<'_, Result<Bytes, String>> {
        Box::pin(async move {
            let shared = self.shared.upgrade().ok_or_else(|| "this node is stopping".to_owned())?;
            match kind {
                kind::STATUS => {
                    let asked = StatusRequest::decode(&body)?;
                    shared.report(asked).encode(asked)
                }
                kind::ORDER => membership::serve(&shared.host, &super::Peers(shared.clone()), body).await,
                kind::READ => {
                    let question = ReadRequest::decode(body)?;
                    let answer = shared.answer_reads.get().ok_or("this node is not serving yet")?;
                    answer(question).await?.encode().ok_or_else(|| "the response is too long".to_owned())
                }
                kind::CLOCK => clock::answer(&body, shared.clock.now_ms(), shared.clock_condition()),
                kind::CONFIRM_CLOCK => clock::confirm(&body, &shared.host),
                kind::USAGE => {
                    if let Some(handle) = shared.on_usage.get() {
                        handle(body);
                    }
                    Ok(Bytes::new())
                }
                kind::COMPACT => compact::answer(shared.on_compact.get(), &body),
                kind::HEARTBEAT => heartbeat::answer(shared.on_heartbeat.get(), body),
                kind::AUTHORITY => authority::answer(shared.own_authority.get(), &body),
                kind::HAS_BLOBS | kind::HAS_PIECES => shared.blob_server(kind).ok_or(STARTING)?.has(&body),
                kind::COMPARE_BLOBS | kind::COMPARE_PIECES => {
                    shared.blob_server(kind).ok_or(STARTING)?.compare(&body)
                }
                kind::SEARCH => search::answer(&shared, &body).await,
                kind::TRAFFIC => super::traffic::answer(&shared, &body),
                kind::CONFIG => super::config::answer(&shared, &body).await,
                kind::FLOATING => super::floating::answer(&shared, &body),
                kind::ALERTS => super::alerts::answer(&shared, &body),
                kind::FINALIZATION => super::finalization::answer(&shared, &body),
                Kind(other) => Err(format!("this node does not support requests of kind {other}")),
            }
        })
    }

    fn channel(&self, from: NodeId, kind: Kind, channel: Channel) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            match kind {
                kind::SUBMIT_MANY => self.submit_many(from, channel).await,
                kind::GIVE_BLOB | kind::TAKE_BLOB | kind::GIVE_PIECE | kind::TAKE_PIECE => {
                    self.carry_blob(from, kind, channel).await
                }
                kind::RELAY => {
                    if let Some(shared) = self.shared.upgrade() {
                        super::relay::accept(&shared, channel);
                    }
                }
                // The peer sees that the channel was dropped.
                _ => tracing::debug!(from, kind = kind.0, "channel of an unknown kind"),
            }
        })
    }
}

#[cfg(test)]
mod tests {
    use net::{GroupId, Lane, Route};
    use tokio::time::{Duration, Instant, sleep, timeout};

    use crate::peers::kind;
    use crate::testing::{Cluster, LIMIT};

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn a_channel_for_commands_ends_when_its_node_leads_again() {
        let cluster = Cluster::over_quic(3).await;
        let first = cluster.leader().await;
        let deadline = Instant::now() + LIMIT;
        let other = cluster.ids().find(|id| *id != first).unwrap();
        let route = Route { peer: first, group: GroupId::NODE, kind: kind::SUBMIT_MANY };
        let mut channel =
            cluster.replica(other).peers.transport().open(route, Lane::Steady, deadline).await.unwrap();
        assert!(channel.receiver.receive().await.unwrap().is_some());
        for next in [other, first] {
            while let Err(error) =
                cluster.replica(cluster.leader().await).host.transfer_leader(next, deadline).await
            {
                assert!(Instant::now() < deadline, "{error}");
                sleep(Duration::from_millis(50)).await;
            }
        }
        assert!(!matches!(timeout(LIMIT, channel.receiver.receive()).await.unwrap(), Ok(Some(_))));
    }
}
