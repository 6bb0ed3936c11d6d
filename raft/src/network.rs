//! The connections to peers, in the form that openraft requires.

use std::{
    collections::VecDeque,
    future::{Future, poll_fn},
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    task::Poll,
    time::Duration,
};

use futures::{FutureExt, Stream, StreamExt, stream};
use net::{Channel, GroupId, Kind, Lane, NetError, NodeId, Route, Transport};
use openraft::{
    EntryPayload, OptionalSend, RPCTypes, RaftNetworkFactory, RaftNetworkV2,
    base::{BoxFuture, BoxStream},
    errors::{NetworkError, RPCError, ReplicationClosed, StreamingError, Timeout, Unreachable},
    network::{Backoff, RPCOption, stream_append_sequential},
    raft::{
        AppendEntriesRequest, AppendError, AppendResult, SnapshotResponse, TransferLeaderRequest,
        TransferLeaderResponse, VoteRequest, VoteResponse,
    },
};
use tokio::time::{Instant, sleep_until, timeout_at};

use crate::{
    forwarders::Forwarders,
    rpc::{self, AppendResponse, Candidacy, Message},
    snapshot::{Exports, SnapshotHandle},
    snapshot_transfer::{self, TransferError},
    types::{NodeInfo, Snapshot, TypeConfig, Vote},
};

/// The most appends in flight to one peer. The second one hides a round trip. More would turn a few large
/// appends into many small ones.
const MAX_IN_FLIGHT: usize = 2;

/// How often other tasks run before the next request is polled: the core, the proposal batcher, the core
/// again, and one to spare.
const YIELDS: u32 = 4;

/// How long a request with only a commit index waits for entries that can carry the index instead. This halves
/// the messages of commands that come one after the other.
const COMMIT_DELAY: Duration = Duration::from_millis(1);

/// The shortest time limit of an append. openraft allows three quarters of a heartbeat, which is less than an
/// fsync takes on a busy disk.
const MIN_APPEND_LIMIT: Duration = Duration::from_millis(200);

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
    pub exports: Exports,
    pub forwarders: Forwarders,
    pub off_thread: bool,
}

pub(crate) struct Peer {
    shared: Peers,
    id: NodeId,
    /// Whether this connection is for heartbeats. They come one at a time, so they need no channel.
    heartbeat: bool,
    /// The last index that the peer has acknowledged to this leader.
    acknowledged: AtomicU64,
}

impl RaftNetworkFactory<TypeConfig> for Peers {
    type Network = Peer;

    async fn new_client(&mut self, target: NodeId, node: &NodeInfo) -> Peer {
        self.transport.add_peer_address(target, &node.cluster);
        Peer { shared: self.clone(), id: target, heartbeat: false, acknowledged: AtomicU64::new(0) }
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

    async fn call<Q: Message, A: Message>(
        &self,
        kind: Kind,
        action: RPCTypes,
        request: &Q,
        limit: Duration,
    ) -> RpcResult<A> {
        let deadline = Instant::now() + limit;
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

    async fn append_entries(&mut self, rpc: Request, option: RPCOption) -> RpcResult<Answer> {
        let limit = if self.heartbeat { option.soft_ttl() } else { append_limit(&option) };
        let response: AppendResponse = self.call(rpc::APPEND, RPCTypes::AppendEntries, &rpc, limit).await?;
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
        let pipeline = Pipeline {
            peer: self,
            input: Some(input),
            channel: None,
            delayed: None,
            urgent: None,
            sent_at: VecDeque::with_capacity(MAX_IN_FLIGHT),
            limit: append_limit(&option),
        };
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
        option: RPCOption,
    ) -> RpcResult<VoteResponse<TypeConfig>> {
        self.call(rpc::VOTE, RPCTypes::Vote, &Candidacy::from(rpc), option.soft_ttl()).await
    }

    async fn pre_vote(
        &mut self,
        rpc: VoteRequest<TypeConfig>,
        option: RPCOption,
    ) -> RpcResult<VoteResponse<TypeConfig>> {
        self.call(rpc::PRE_VOTE, RPCTypes::Vote, &Candidacy::from(rpc), option.soft_ttl()).await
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
        option: RPCOption,
    ) -> RpcResult<TransferLeaderResponse<TypeConfig>> {
        self.call(rpc::TRANSFER_LEADER, RPCTypes::TransferLeader, &request, option.soft_ttl()).await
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

/// Polls `future` after all ready tasks have run a few times.
///
/// A peer's answer lets the core commit, and the commit lets the next batch of commands into the log.
/// openraft's next request then carries both the commit index and the batch. Polled at once, it would carry
/// only the commit index. That costs another message and answer, and wakes both nodes for them.
async fn after_ready_tasks<T>(mut future: impl Future<Output = T> + Unpin) -> T {
    let mut left = YIELDS;
    poll_fn(|context| {
        if left > 0 {
            left -= 1;
            context.waker().wake_by_ref();
            return Poll::Pending;
        }
        left = YIELDS;
        future.poll_unpin(context)
    })
    .await
}

fn append_limit(option: &RPCOption) -> Duration {
    option.soft_ttl().max(MIN_APPEND_LIMIT)
}

/// Sends requests and receives their answers, in order, on one channel.
///
/// `input` holds a lock that openraft takes again when the answers end. So the stream of answers drives
/// everything, and drops `input` when it ends.
struct Pipeline<'s, S> {
    peer: &'s Peer,
    input: Option<S>,
    channel: Option<Channel>,
    /// A request with only a commit index, and when to send it if no other request replaces it.
    delayed: Option<(Request, Instant)>,
    /// The last entry sent that is not a command, until the peer is told of its commit. A peer that takes over as
    /// the leader refuses to change the members while it does not know that the last change is committed.
    urgent: Option<u64>,
    /// When the unanswered requests were sent, oldest first.
    sent_at: VecDeque<Instant>,
    limit: Duration,
}

/// The next event of a pipeline.
enum Event {
    Request(Option<Request>),
    DelayOver,
    Answer(Result<Option<bytes::Bytes>, NetError>),
    Timeout,
}

impl<S> Pipeline<'_, S>
where
    S: Stream<Item = Request> + OptionalSend + Unpin + 'static,
{
    /// Returns the next answer, or `None` when every request is answered.
    async fn next(&mut self) -> RpcResult<Option<Answer>> {
        loop {
            if self.input.is_none() && self.delayed.is_none() && self.sent_at.is_empty() {
                return Ok(None);
            }
            match self.event().await {
                Event::Request(Some(request)) => {
                    // This request continues from the same entry as a delayed one, and its commit index is at
                    // least as high. openraft matches answers by log id, so its answer counts for both.
                    let due =
                        self.delayed.take().map_or_else(|| Instant::now() + COMMIT_DELAY, |(_, due)| due);
                    if self.may_delay(&request) {
                        self.delayed = Some((request, due));
                    } else {
                        self.send(request).await.map_err(|error| self.rpc_error(error))?;
                    }
                }
                Event::DelayOver => {
                    if let Some((request, _)) = self.delayed.take() {
                        self.send(request).await.map_err(|error| self.rpc_error(error))?;
                    }
                }
                Event::Request(None) => self.input = None,
                Event::Answer(Ok(Some(bytes))) => {
                    self.sent_at.pop_front();
                    let answer =
                        Answer::decode(bytes).inspect(|answer| self.peer.check_log_reversion(answer));
                    return answer
                        .map(Some)
                        .map_err(|malformed| RPCError::Network(NetworkError::new(&malformed)));
                }
                Event::Answer(Ok(None)) => {
                    let lost = NetError::Lost { peer: self.peer.id, why: "the channel closed early".into() };
                    return Err(self.rpc_error(lost));
                }
                Event::Answer(Err(error)) => return Err(self.rpc_error(error)),
                Event::Timeout => {
                    let timeout = self.peer.timeout(RPCTypes::AppendEntries, self.limit);
                    return Err(RPCError::Timeout(timeout));
                }
            }
        }
    }

    /// The first request of a channel is never delayed, because it may be a probe.
    fn may_delay(&self, request: &Request) -> bool {
        request.entries.is_empty()
            && self.channel.is_some()
            && self.urgent.is_none()
            && !self.peer.shared.forwarders.contains(self.peer.id)
    }

    /// Waits for the next event. No event is lost: the source that was not ready is polled again.
    async fn event(&mut self) -> Event {
        let full = self.sent_at.len() >= MAX_IN_FLIGHT;
        let deadline = self.sent_at.front().map(|oldest| *oldest + self.limit);
        let due = self.delayed.as_ref().map(|(_, due)| *due);
        let delay = async {
            match due {
                Some(due) => sleep_until(due).await,
                None => std::future::pending().await,
            }
        };
        let request = async {
            match &mut self.input {
                Some(input) if !full => after_ready_tasks(input.next()).await,
                _ => std::future::pending().await,
            }
        };
        let answer = async {
            match (&mut self.channel, deadline) {
                (Some(channel), Some(deadline)) => {
                    match timeout_at(deadline, channel.receiver.receive()).await {
                        Ok(answer) => Event::Answer(answer),
                        Err(_) => Event::Timeout,
                    }
                }
                _ => std::future::pending().await,
            }
        };
        tokio::select! {
            biased;
            event = answer => event,
            () = delay => Event::DelayOver,
            request = request => Event::Request(request),
        }
    }

    async fn send(&mut self, request: Request) -> Result<(), NetError> {
        let deadline = Instant::now() + self.limit;
        let late = || NetError::Timeout { peer: self.peer.id, waited: self.limit };
        if self.channel.is_none() {
            let route = self.peer.route(rpc::APPEND_STREAM);
            let opened = self.peer.shared.transport.open(route, Lane::Steady, deadline).await?;
            self.channel = Some(opened);
        }
        if let Some(channel) = &mut self.channel {
            timeout_at(deadline, channel.sender.send(request.encode())).await.map_err(|_| late())??;
        }
        self.sent_at.push_back(Instant::now());
        let urgent = request.entries.iter().rfind(|entry| !matches!(entry.payload, EntryPayload::Normal(_)));
        let committed = request.leader_commit.map(|id| id.index);
        self.urgent =
            urgent.map(|entry| entry.log_id.index).or(self.urgent).filter(|index| Some(*index) > committed);
        Ok(())
    }

    fn rpc_error(&self, error: NetError) -> RPCError<TypeConfig> {
        self.peer.rpc_error(error, RPCTypes::AppendEntries)
    }
}
