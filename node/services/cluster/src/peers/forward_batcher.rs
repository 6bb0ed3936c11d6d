//! Forwards commands to the leader, many in one frame. The commands of requests that are ready together share a
//! frame. Responses come back in the same way. A stream for each command would cost both nodes more than the command
//! itself.
//!
//! Each leader has one channel for small commands and one for large ones, so that an order passes an import. A channel
//! is opened when there is a command to send. The leader sends a greeting first. So a node of a later version can reject
//! the format before it gets a command.
//!
//! ```text
//! greeting  version u8 = 1
//! frame     version u8 = 1 | forward*        forward = number u32 BE | length u32 BE | what `submit.rs` puts into one call
//! ```

use std::collections::{BTreeMap, HashMap, VecDeque};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use bytes::{Buf, BufMut, Bytes, BytesMut};
use net::{FrameReceiver, FrameSender, GroupId, Lane, NetError, NodeId, Route, Transport};
use shopnode_base::unavailable::Unavailable;
use tokio::sync::{mpsc, oneshot};
use tokio::time::{Instant, timeout, timeout_at};

use super::kind;
use super::submit::Request;

const VERSION: u8 = 1;

/// The most commands that wait for the next frame, as many as a node proposes at once. The next command is rejected.
const MAX_WAITING: usize = 1024;
/// The most commands in one frame, and the size after which no more are added.
const MAX_FORWARDS: usize = 256;
pub(super) const ENOUGH_BYTES: usize = net::STEP_BYTES;
/// The size from which a command is large.
pub(crate) const LARGE_COMMAND_BYTES: usize = 16 * 1024;
/// How long opening the channel may take, with the greeting.
const OPEN_LIMIT: Duration = Duration::from_secs(1);
/// A channel is closed after this time without a command. Opening it again costs a shopper a round trip.
const IDLE_LIMIT: Duration = Duration::from_secs(3_600);

/// The leader's answer to a command, or the reason why there is none.
pub(super) type Delivery = Result<Bytes, Unavailable>;

/// Reports a command that was not sent. Another attempt may find a leader.
fn not_sent(leader: NodeId, why: &str) -> Unavailable {
    tracing::debug!(leader, why, "a command was not forwarded");
    Unavailable::NoQuorum
}

/// A command, and the channel to the task that waits for its answer.
struct PendingForward {
    envelope: Bytes,
    deadline: Instant,
    reply: oneshot::Sender<Delivery>,
}

/// The queues to the nodes that led recently, by whether their commands are large.
type Queues = BTreeMap<(NodeId, bool), mpsc::Sender<PendingForward>>;

#[derive(Default)]
pub(super) struct ForwardBatchers(Arc<Mutex<Queues>>);

impl ForwardBatchers {
    /// Sends an envelope to `leader` and waits for the answer, at most until `deadline`.
    pub(super) async fn send(
        &self,
        transport: &Arc<dyn Transport>,
        leader: NodeId,
        envelope: Bytes,
        deadline: Instant,
    ) -> Delivery {
        let (reply, delivered) = oneshot::channel();
        self.enqueue(transport, leader, PendingForward { envelope, deadline, reply })?;
        // From here on it is unknown whether the command was sent, because it may be in a frame that is being
        // written.
        let lost = match timeout_at(deadline, delivered).await {
            Ok(Ok(delivery)) => return delivery,
            Ok(Err(_)) => "this node is stopping".to_owned(),
            Err(_) => format!("node {leader} did not respond in time"),
        };
        Err(Unavailable::OutcomeUnknown(lost))
    }

    fn enqueue(
        &self,
        transport: &Arc<dyn Transport>,
        leader: NodeId,
        forward: PendingForward,
    ) -> Result<(), Unavailable> {
        let key = (leader, forward.envelope.len() >= LARGE_COMMAND_BYTES);
        let mut queues = lock(&self.0);
        let forward = match queues.get(&key) {
            Some(queue) => match queue.try_send(forward) {
                Ok(()) => return Ok(()),
                Err(mpsc::error::TrySendError::Full(_)) => {
                    return Err(not_sent(leader, "too many commands are queued for the leader"));
                }
                Err(mpsc::error::TrySendError::Closed(forward)) => forward,
            },
            None => forward,
        };
        let (queue, waiting) = mpsc::channel(MAX_WAITING);
        // An empty queue has room for one command.
        let _ = queue.try_send(forward);
        queues.insert(key, queue);
        let forward_batcher =
            ForwardBatcher { leader, waiting, taken: VecDeque::new(), queues: Arc::clone(&self.0) };
        tokio::spawn(forward_batcher.run(transport.clone()));
        Ok(())
    }
}

/// Sends commands to one leader until the channel is lost or idle.
struct ForwardBatcher {
    leader: NodeId,
    waiting: mpsc::Receiver<PendingForward>,
    /// Commands that were taken from the queue and are in no frame yet.
    taken: VecDeque<PendingForward>,
    queues: Arc<Mutex<Queues>>,
}

/// The two halves of a channel on which the leader has sent its greeting.
type Opened = (Box<dyn FrameSender>, Box<dyn FrameReceiver>);

/// The tasks that wait for an answer, by the number of the command.
#[derive(Default)]
struct Sent(Mutex<HashMap<u32, oneshot::Sender<Delivery>>>);

impl ForwardBatcher {
    async fn run(mut self, transport: Arc<dyn Transport>) {
        let limit = OPEN_LIMIT + transport.round_trip(self.leader) * net::EXCHANGE_ROUND_TRIPS;
        let ended = match timeout(limit, self.open(&transport)).await {
            Ok(Ok((sender, receiver))) => self.exchange(sender, receiver).await,
            Ok(Err(error)) => error.to_string(),
            Err(_) => format!("node {} does not respond", self.leader),
        };
        tracing::debug!(leader = self.leader, why = ended, "no more commands are sent on this channel");
        self.reject_waiting(&ended);
    }

    /// Opens the channel, and waits for the leader's greeting.
    async fn open(&self, transport: &Arc<dyn Transport>) -> Result<Opened, NetError> {
        let peer = self.leader;
        let route = Route { peer, group: GroupId::NODE, kind: kind::SUBMIT_MANY };
        let mut channel = transport.open(route, Lane::Steady, Instant::now() + OPEN_LIMIT).await?;
        match channel.receiver.receive().await? {
            Some(greeting) if greeting.first() == Some(&VERSION) => Ok((channel.sender, channel.receiver)),
            _ => {
                Err(NetError::Lost { peer, why: "it does not support this node's command format".to_owned() })
            }
        }
    }

    /// Sends commands and reads answers. Returns the reason why the channel ended.
    async fn exchange(&mut self, sender: Box<dyn FrameSender>, receiver: Box<dyn FrameReceiver>) -> String {
        let sent = Sent::default();
        // Both directions run at once. A leader may wait until its answers are read, and must not wait until this
        // node stops sending.
        let why = tokio::select! {
            why = self.send_frames(sender, &sent) => why,
            why = read_answers(receiver, &sent) => why,
        };
        for (_, reply) in lock(&sent.0).drain() {
            let _ = reply.send(Err(Unavailable::OutcomeUnknown(why.clone())));
        }
        why
    }

    async fn send_frames(&mut self, mut sender: Box<dyn FrameSender>, sent: &Sent) -> String {
        let mut forwards = Vec::with_capacity(MAX_FORWARDS);
        let mut next = 0u32;
        loop {
            match timeout(IDLE_LIMIT, self.waiting.recv_many(&mut forwards, MAX_FORWARDS)).await {
                Ok(0) => return "this node is stopping".to_owned(),
                Ok(_) => self.taken.extend(forwards.drain(..)),
                Err(_) if lock(&sent.0).is_empty() => return "the channel was idle".to_owned(),
                Err(_) => continue,
            }
            // tokio runs this task right after the request that woke it, so each command would get a packet of its own.
            tokio::task::yield_now().await;
            while self.taken.len() < MAX_FORWARDS
                && let Ok(forward) = self.waiting.try_recv()
            {
                self.taken.push_back(forward);
            }
            while !self.taken.is_empty() {
                let frame = self.next_frame(sent, &mut next);
                match timeout(net::STALL_LIMIT, sender.send(frame)).await {
                    Ok(Ok(())) => {}
                    Ok(Err(error)) => return error.to_string(),
                    Err(_) => return format!("node {} has stopped reading", self.leader),
                }
            }
        }
    }

    /// Returns the next frame. It skips commands whose tasks no longer wait.
    fn next_frame(&mut self, sent: &Sent, next: &mut u32) -> Bytes {
        let mut frame = BytesMut::with_capacity(16 * 1024);
        frame.put_u8(VERSION);
        let mut sent = lock(&sent.0);
        while frame.len() < ENOUGH_BYTES
            && let Some(PendingForward { envelope, deadline, reply }) = self.taken.pop_front()
        {
            if !reply.is_closed() {
                put_forward(&mut frame, *next, &Request::within(deadline, envelope).encode());
                sent.insert(*next, reply);
                *next = next.wrapping_add(1);
            }
        }
        frame.freeze()
    }

    /// Reports to the waiting tasks that their commands were not sent. After that the queue accepts no command.
    fn reject_waiting(&mut self, why: &str) {
        {
            // `enqueue` holds this lock too, so no command can arrive after the queue was emptied.
            let _queues = lock(&self.queues);
            self.waiting.close();
        }
        while let Ok(forward) = self.waiting.try_recv() {
            self.taken.push_back(forward);
        }
        for forward in self.taken.drain(..) {
            // The task may have stopped waiting.
            let _ = forward.reply.send(Err(not_sent(self.leader, why)));
        }
    }
}

async fn read_answers(mut receiver: Box<dyn FrameReceiver>, sent: &Sent) -> String {
    loop {
        let frame = match receiver.receive().await {
            Ok(Some(frame)) => frame,
            Ok(None) => return "the leader closed the channel".to_owned(),
            Err(error) => return error.to_string(),
        };
        let Some(answers) = forwards(frame) else {
            return "the leader responded in an unknown format".to_owned();
        };
        let mut waiting = lock(&sent.0);
        for (number, answer) in answers {
            if let Some(reply) = waiting.remove(&number) {
                let _ = reply.send(Ok(answer));
            }
        }
    }
}

/// Returns the first message of the leader.
pub(super) fn greeting() -> Bytes {
    Bytes::from_static(&[VERSION])
}

/// Removes the first answers, as many as fit, and returns them as a frame.
pub(super) fn take_answers(answers: &mut VecDeque<(u32, Bytes)>) -> Bytes {
    let mut frame = BytesMut::with_capacity(16 * 1024);
    frame.put_u8(VERSION);
    while frame.len() < ENOUGH_BYTES
        && let Some((number, answer)) = answers.pop_front()
    {
        put_forward(&mut frame, number, &answer);
    }
    frame.freeze()
}

/// Returns the forwards of a frame, or `None` if its format is unknown.
pub(super) fn forwards(mut frame: Bytes) -> Option<Vec<(u32, Bytes)>> {
    if frame.try_get_u8().ok()? != VERSION {
        return None;
    }
    let mut forwards = Vec::new();
    while !frame.is_empty() {
        let number = frame.try_get_u32().ok()?;
        let length = frame.try_get_u32().ok()? as usize;
        if length > frame.len() {
            return None;
        }
        forwards.push((number, frame.split_to(length)));
    }
    Some(forwards)
}

fn put_forward(frame: &mut BytesMut, number: u32, bytes: &Bytes) {
    frame.put_u32(number);
    // A command is at most 256 KiB, and an outcome is of similar size.
    frame.put_u32(bytes.len() as u32);
    frame.put_slice(bytes);
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    // No code panics between two changes of a map, so the maps are still consistent.
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests;
