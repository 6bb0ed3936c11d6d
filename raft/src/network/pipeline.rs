//! Appends to one peer, of which several are on their way at once. They fail only if the answers stop.

use std::{collections::VecDeque, future::poll_fn, task::Poll, time::Duration};

use futures::{FutureExt, Stream, StreamExt};
use net::{Channel, Lane, NetError, STALL_LIMIT};
use openraft::{
    EntryPayload, OptionalSend, RPCTypes,
    errors::{NetworkError, RPCError},
};
use tokio::time::{Instant, sleep_until, timeout_at};

use super::{Answer, Peer, Request, RpcResult};
use crate::{
    rpc::{self, Message},
    types::TypeConfig,
};

/// This many appends are sent without a pause. More would turn a few large appends into many small ones.
const UNPACED: usize = 2;

/// The pause before each further append. A near peer answers sooner, and a far one must not hold up new commands
/// for a round trip.
const PACE: Duration = Duration::from_millis(5);

/// The most unanswered appends, and the size at which no more are added. The stream's window holds them all.
const MAX_IN_FLIGHT: usize = 64;
const MAX_IN_FLIGHT_BYTES: usize = 2 * net::STEP_BYTES;

/// How often other tasks run before the next request is polled: the core, the proposal batcher, the core
/// again, and one to spare.
const YIELDS: u32 = 4;

/// How long a request with only a commit index waits for entries that can carry the index instead. This halves
/// the messages of commands that come one after the other.
const COMMIT_DELAY: Duration = Duration::from_millis(1);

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

/// Sends requests and receives their answers, in order, on one channel.
///
/// `input` holds a lock that openraft takes again when the answers end. So the stream of answers drives
/// everything, and drops `input` when it ends.
pub(super) struct Pipeline<'s, S> {
    peer: &'s Peer,
    input: Option<S>,
    channel: Option<Channel>,
    /// A request with only a commit index, and when to send it if no other request replaces it.
    delayed: Option<(Request, Instant)>,
    /// The last entry sent that is not a command, until the peer is told of its commit. A peer that takes over as
    /// the leader refuses to change the members while it does not know that the last change is committed.
    urgent: Option<u64>,
    /// The sizes of the unanswered requests, oldest first.
    in_flight: VecDeque<usize>,
    last_sent: Instant,
    /// When the wait for the next answer began.
    waiting_since: Instant,
}

/// The next event of a pipeline.
enum Event {
    Request(Option<Request>),
    DelayOver,
    Answer(Result<Option<bytes::Bytes>, NetError>),
    Timeout,
}

impl<'s, S> Pipeline<'s, S>
where
    S: Stream<Item = Request> + OptionalSend + Unpin + 'static,
{
    pub(super) fn new(peer: &'s Peer, input: S) -> Self {
        let now = Instant::now();
        Pipeline {
            peer,
            input: Some(input),
            channel: None,
            delayed: None,
            urgent: None,
            in_flight: VecDeque::new(),
            last_sent: now,
            waiting_since: now,
        }
    }

    /// Returns the next answer, or `None` when every request is answered.
    pub(super) async fn next(&mut self) -> RpcResult<Option<Answer>> {
        loop {
            if self.input.is_none() && self.delayed.is_none() && self.in_flight.is_empty() {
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
                    self.in_flight.pop_front();
                    self.waiting_since = Instant::now();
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
                    let timeout = self.peer.timeout(RPCTypes::AppendEntries, STALL_LIMIT);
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
        let full = self.in_flight.len() >= MAX_IN_FLIGHT
            || self.in_flight.iter().sum::<usize>() >= MAX_IN_FLIGHT_BYTES;
        let paced = (self.in_flight.len() >= UNPACED).then(|| self.last_sent + PACE);
        let deadline = (!self.in_flight.is_empty()).then(|| self.waiting_since + STALL_LIMIT);
        let due = self.delayed.as_ref().map(|(_, due)| *due);
        let delay = async {
            match due {
                Some(due) => sleep_until(due).await,
                None => std::future::pending().await,
            }
        };
        let request = async {
            match &mut self.input {
                Some(input) if !full => {
                    if let Some(paced) = paced {
                        sleep_until(paced).await;
                    }
                    after_ready_tasks(input.next()).await
                }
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
        let late = || NetError::Timeout { peer: self.peer.id, waited: STALL_LIMIT };
        if self.channel.is_none() {
            let route = self.peer.route(rpc::APPEND_STREAM);
            let opened =
                self.peer.shared.transport.open(route, Lane::Steady, self.peer.call_deadline()).await?;
            self.channel = Some(opened);
        }
        let frame = request.encode();
        let now = Instant::now();
        if self.in_flight.is_empty() {
            self.waiting_since = now;
        }
        self.in_flight.push_back(frame.len());
        self.last_sent = now;
        if let Some(channel) = &mut self.channel {
            timeout_at(now + STALL_LIMIT, channel.sender.send(frame)).await.map_err(|_| late())??;
        }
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
