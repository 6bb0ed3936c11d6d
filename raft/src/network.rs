//! The connections to peers, in the form that openraft requires.

mod heartbeat;
mod pipeline;

use std::{
    sync::{
        Arc, OnceLock,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use futures::{FutureExt, Stream, StreamExt, stream};
use net::{GroupId, Kind, NetError, NodeId, Route, Transport};
use openraft::{
    OptionalSend, RPCTypes, RaftMetrics, RaftNetworkFactory, RaftNetworkV2,
    alias::WatchReceiverOf,
    async_runtime::WatchReceiver,
    base::{BoxFuture, BoxStream},
    errors::{NetworkError, RPCError, ReplicationClosed, StreamingError, Timeout, Unreachable},
    network::{Backoff, RPCOption, stream_append_sequential},
    raft::{
        AppendEntriesRequest, AppendError, AppendResult, SnapshotResponse, TransferLeaderRequest,
        TransferLeaderResponse, VoteRequest, VoteResponse,
    },
};
use tokio::time::{Instant, sleep};

use self::pipeline::Pipeline;
use crate::{
    config::Timings,
    distance,
    forwarders::Forwarders,
    rpc::{self, Candidacy, Message},
    snapshot::{Exports, SnapshotHandle},
    snapshot_transfer::{self, TransferError},
    types::{NodeInfo, Snapshot, TypeConfig, Vote},
};

/// The pause before an unreachable peer is called again.
const RETRY_AFTER: Duration = Duration::from_millis(50);

type RpcResult<T> = Result<T, RPCError<TypeConfig>>;
type Request = AppendEntriesRequest<TypeConfig>;
type Answer = AppendResult<TypeConfig>;

/// Creates a [`Peer`] for each task of openraft that calls one.
#[derive(Clone)]
pub(crate) struct Peers {
    pub transport: Arc<dyn Transport>,
    pub node: NodeId,
    pub group: GroupId,
    pub timings: Timings,
    /// Set as soon as openraft runs.
    pub metrics: Arc<OnceLock<WatchReceiverOf<TypeConfig, RaftMetrics<TypeConfig>>>>,
    pub exports: Exports,
    pub forwarders: Forwarders,
    pub off_thread: bool,
}

pub(crate) struct Peer {
    shared: Peers,
    id: NodeId,
    /// Whether this connection is for heartbeats. They come one at a time, so they need no channel.
    heartbeat: bool,
    created: Instant,
    /// The last index that the peer has acknowledged to this leader.
    acknowledged: AtomicU64,
}

impl RaftNetworkFactory<TypeConfig> for Peers {
    type Network = Peer;

    async fn new_client(&mut self, target: NodeId, node: &NodeInfo) -> Peer {
        self.transport.add_peer_address(target, &node.cluster);
        Peer {
            shared: self.clone(),
            id: target,
            heartbeat: false,
            created: Instant::now(),
            acknowledged: AtomicU64::new(0),
        }
    }

    async fn new_heartbeat_client(&mut self, target: NodeId, node: &NodeInfo) -> Peer {
        Peer { heartbeat: true, ..self.new_client(target, node).await }
    }
}

impl Peer {
    /// Logs an error if the peer's log ends before an entry that the peer had acknowledged.
    fn check_log_reversion(&self, answer: &Answer) {
        match answer {
            Ok(Some(id)) => {
                self.acknowledged.fetch_max(id.index, Ordering::Relaxed);
            }
            Err(AppendError::Conflict { log_id: at, .. }) => {
                let before = self.acknowledged.swap(0, Ordering::Relaxed);
                if before > 0 && at.index <= before {
                    tracing::error!(
                        peer = self.id,
                        lacks = at.index,
                        acknowledged = before,
                        "a node is missing entries that it had acknowledged, for example because its disk \
                         was restored from an older copy; resending them"
                    );
                }
            }
            Ok(None) | Err(AppendError::HigherVote(_)) => {}
        }
    }

    fn route(&self, kind: Kind) -> Route {
        Route { peer: self.id, group: self.shared.group, kind }
    }

    /// openraft suggests shorter limits, but it also counts an answer that comes after them.
    fn call_deadline(&self) -> Instant {
        let Peers { timings, transport, .. } = &self.shared;
        if storage::planted!("votes-ignore-distance") {
            return Instant::now() + timings.election_min / 2;
        }
        Instant::now() + timings.election_max + transport.round_trip(self.id) * distance::EXCHANGE
    }

    /// Gives the heartbeats of a far leader more time than openraft's fixed timers do. If one arrives meanwhile,
    /// openraft ends the campaign.
    async fn wait_for_far_leader(&self) {
        let leader = self.shared.metrics.get().and_then(|metrics| metrics.borrow_watched().current_leader);
        if let Some(leader) = leader {
            sleep(self.shared.transport.round_trip(leader) * distance::EXCHANGE).await;
        }
    }

    async fn call<Q: Message, A: Message>(
        &self,
        kind: Kind,
        action: RPCTypes,
        request: &Q,
        deadline: Instant,
    ) -> RpcResult<A> {
        let answer = self.shared.transport.call(self.route(kind), request.encode(), deadline).await;
        let answer = answer.map_err(|error| self.rpc_error(error, action))?;
        A::decode(answer).map_err(|malformed| RPCError::Network(NetworkError::new(&malformed)))
    }

    fn rpc_error(&self, error: NetError, action: RPCTypes) -> RPCError<TypeConfig> {
        match error {
            NetError::Unreachable { .. } => RPCError::Unreachable(Unreachable::new(&error)),
            NetError::Timeout { waited, .. } => RPCError::Timeout(self.timeout(action, waited)),
            other => RPCError::Network(NetworkError::new(&other)),
        }
    }

    fn timeout(&self, action: RPCTypes, timeout: Duration) -> Timeout<TypeConfig> {
        Timeout { action, id: self.shared.node, target: self.id, timeout }
    }
}

impl RaftNetworkV2<TypeConfig> for Peer {
    type SnapshotData = SnapshotHandle;

    /// Only heartbeats take this way.
    async fn append_entries(&mut self, rpc: Request, _option: RPCOption) -> RpcResult<Answer> {
        let response = self.send_heartbeat(&rpc).await?;
        let impossible =
            || RPCError::Network(NetworkError::from_string("a conflict at the start of the log"));
        response.into_result(&rpc).ok_or_else(impossible)
    }

    fn stream_append<'s, S>(
        &'s mut self,
        input: S,
        option: RPCOption,
    ) -> BoxFuture<'s, RpcResult<BoxStream<'s, RpcResult<Answer>>>>
    where
        S: Stream<Item = Request> + OptionalSend + Unpin + 'static,
    {
        if self.heartbeat {
            return stream_append_sequential(self, input, option);
        }
        let pipeline = Pipeline::new(self, input);
        // This function never fails, because openraft would call it again at once and without end. openraft's
        // back-off sleeps inside `input.next()`. So the pipeline takes a request before it connects, and
        // reports a failure in the stream.
        let answers = stream::unfold(Some(pipeline), |pipeline| async move {
            let mut pipeline = pipeline?;
            match pipeline.next().await {
                Ok(None) => None,
                // A conflict, a higher vote or an error ends the stream.
                Ok(Some(Err(refusal))) => Some((Ok(Err(refusal)), None)),
                Ok(Some(answer)) => Some((Ok(answer), Some(pipeline))),
                Err(error) => Some((Err(error), None)),
            }
        });
        let answers: BoxStream<'s, RpcResult<Answer>> = answers.boxed();
        async move { Ok(answers) }.boxed()
    }

    async fn vote(
        &mut self,
        rpc: VoteRequest<TypeConfig>,
        _option: RPCOption,
    ) -> RpcResult<VoteResponse<TypeConfig>> {
        self.call(rpc::VOTE, RPCTypes::Vote, &Candidacy::from(rpc), self.call_deadline()).await
    }

    async fn pre_vote(
        &mut self,
        rpc: VoteRequest<TypeConfig>,
        _option: RPCOption,
    ) -> RpcResult<VoteResponse<TypeConfig>> {
        self.wait_for_far_leader().await;
        self.call(rpc::PRE_VOTE, RPCTypes::Vote, &Candidacy::from(rpc), self.call_deadline()).await
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote,
        snapshot: Snapshot,
        cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        _option: RPCOption,
    ) -> Result<SnapshotResponse<TypeConfig>, StreamingError<TypeConfig>> {
        let SnapshotHandle::Open(open) = snapshot.snapshot else {
            let why = "the snapshot has no content to send";
            return Err(StreamingError::Unreachable(Unreachable::from_string(why)));
        };
        let route = self.route(rpc::SNAPSHOT);
        let Peers { transport, off_thread, exports, .. } = &self.shared;
        tokio::select! {
            biased;
            closed = cancel => Err(StreamingError::Closed(closed)),
            sent = snapshot_transfer::send(transport.as_ref(), route, vote, &open, *off_thread) => {
                sent.map_err(|error| {
                    if let TransferError::Fault(_) = error {
                        exports.discard(&open);
                    }
                    self.streaming_error(error)
                })
            }
        }
    }

    async fn transfer_leader(
        &mut self,
        request: TransferLeaderRequest<TypeConfig>,
        _option: RPCOption,
    ) -> RpcResult<TransferLeaderResponse<TypeConfig>> {
        self.call(rpc::TRANSFER_LEADER, RPCTypes::TransferLeader, &request, self.call_deadline()).await
    }

    fn backoff(&self) -> Option<Backoff> {
        Some(Backoff::new(std::iter::repeat(RETRY_AFTER)))
    }
}

impl Peer {
    fn streaming_error(&self, error: TransferError) -> StreamingError<TypeConfig> {
        tracing::info!(peer = self.id, error = %error, "snapshot transfer interrupted");
        match error {
            // After "unreachable" openraft waits before it tries again, which is right for all of these
            // errors.
            TransferError::Net(error) => StreamingError::Unreachable(Unreachable::new(&error)),
            TransferError::Peer(malformed) => StreamingError::Unreachable(Unreachable::new(&malformed)),
            TransferError::Fault(fault) => StreamingError::Unreachable(Unreachable::new(&fault)),
        }
    }
}
