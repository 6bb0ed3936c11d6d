use std::collections::VecDeque;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use bytes::Bytes;
use net::{
    BoxFuture, Channel, FrameReceiver, FrameSender, GroupId, Lane, Listener, NetError, NodeId, Route,
    Service, Transport,
};
use shopnode_base::unavailable::Unavailable;
use tokio::sync::mpsc;
use tokio::time::Instant;

use super::{Delivery, ENOUGH_BYTES, ForwardBatchers, forwards, greeting, take_answers};

#[test]
fn the_bytes_of_frames_are_pinned() {
    assert_eq!(greeting().as_ref(), [1]);
    let two = [(7, Bytes::from_static(b"ab")), (u32::MAX, Bytes::new())];
    let expect = [1, 0, 0, 0, 7, 0, 0, 0, 2, b'a', b'b', 255, 255, 255, 255, 0, 0, 0, 0];
    let frame = take_answers(&mut VecDeque::from(two.clone()));
    assert_eq!(frame.as_ref(), expect);
    assert_eq!(forwards(frame).unwrap(), two);
    assert_eq!(forwards(greeting()).unwrap(), []);
}

#[test]
fn what_does_not_go_into_one_frame_goes_into_the_next() {
    let mut answers: VecDeque<_> =
        (0..3).map(|number| (number, Bytes::from(vec![7; ENOUGH_BYTES]))).collect();
    for number in 0..3 {
        let found = forwards(take_answers(&mut answers)).unwrap();
        assert_eq!(found.iter().map(|(number, _)| *number).collect::<Vec<_>>(), [number]);
    }
}

#[test]
fn what_is_no_frame_is_not_read() {
    let damaged: [&[u8]; 4] = [&[], &[2], &[1, 0, 0, 0], &[1, 0, 0, 0, 7, 0, 0, 0, 2, b'a']];
    for bytes in damaged {
        assert!(forwards(Bytes::copy_from_slice(bytes)).is_none(), "{bytes:?}");
    }
}

/// A network with one route. Each opened channel gets the other end of the next one in `ends`.
struct OneWay {
    ends: Mutex<VecDeque<Channel>>,
}

impl Transport for OneWay {
    fn start(&self) -> BoxFuture<'_, Result<(), NetError>> {
        Box::pin(async { Ok(()) })
    }

    fn add_peer_address(&self, _peer: NodeId, _address: &str) {}

    fn call(&self, route: Route, _body: Bytes, _deadline: Instant) -> BoxFuture<'_, Result<Bytes, NetError>> {
        Box::pin(async move { Err(unreachable(route.peer)) })
    }

    fn open(
        &self,
        route: Route,
        _lane: Lane,
        _deadline: Instant,
    ) -> BoxFuture<'_, Result<Channel, NetError>> {
        let end = self.ends.lock().unwrap().pop_front();
        Box::pin(async move { end.ok_or(lost(route.peer, "the connection is gone")) })
    }

    fn send_datagram(&self, _peer: NodeId, _datagram: Bytes) {}
    fn set_listener(&self, _listener: Arc<dyn Listener>) {}
    fn serve(&self, _group: GroupId, _service: Arc<dyn Service>) {}

    fn stop(&self) -> BoxFuture<'_, ()> {
        Box::pin(async {})
    }
}

fn unreachable(peer: NodeId) -> NetError {
    NetError::Unreachable { peer, why: "nobody is there".to_owned() }
}

fn lost(peer: NodeId, why: &str) -> NetError {
    NetError::Lost { peer, why: why.to_owned() }
}

struct Out(mpsc::Sender<Bytes>);
struct In(mpsc::Receiver<Bytes>);

impl FrameSender for Out {
    fn send(&mut self, frame: Bytes) -> BoxFuture<'_, Result<(), NetError>> {
        Box::pin(async { self.0.send(frame).await.map_err(|_| unreachable(LEADER)) })
    }

    fn finish(&mut self) -> BoxFuture<'_, Result<(), NetError>> {
        Box::pin(async { Ok(()) })
    }
}

impl FrameReceiver for In {
    fn receive(&mut self) -> BoxFuture<'_, Result<Option<Bytes>, NetError>> {
        Box::pin(async {
            let frame = self.0.recv().await;
            frame.map(Some).ok_or(lost(LEADER, "it dropped the channel"))
        })
    }
}

const LEADER: NodeId = 1;

/// The leader's ends of the channels.
type Ends = Vec<(Out, In)>;

/// Returns the forward batchers, the network, and the leader's ends of the channels.
fn network(channels: usize) -> (Arc<ForwardBatchers>, Arc<dyn Transport>, Ends) {
    let mut ends = VecDeque::new();
    let mut leader = Vec::new();
    for _ in 0..channels {
        let (to_leader, at_leader) = mpsc::channel(8);
        let (to_us, at_us) = mpsc::channel(8);
        ends.push_back(Channel { sender: Box::new(Out(to_leader)), receiver: Box::new(In(at_us)) });
        leader.push((Out(to_us), In(at_leader)));
    }
    (Arc::default(), Arc::new(OneWay { ends: Mutex::new(ends) }), leader)
}

/// Queues a command and does not wait for its answer.
fn send(
    forward_batchers: &Arc<ForwardBatchers>,
    transport: &Arc<dyn Transport>,
    envelope: &'static [u8],
) -> tokio::task::JoinHandle<Delivery> {
    let forward_batchers = forward_batchers.clone();
    let transport = transport.clone();
    let deadline = Instant::now() + Duration::from_secs(5);
    tokio::spawn(async move {
        forward_batchers.send(&transport, LEADER, Bytes::from_static(envelope), deadline).await
    })
}

#[tokio::test]
async fn answers_find_who_waits_in_any_order() {
    let (forward_batchers, transport, mut leader) = network(1);
    let (mut out, mut at_leader) = leader.remove(0);
    let first = send(&forward_batchers, &transport, b"first");
    let second = send(&forward_batchers, &transport, b"second");
    out.send(greeting()).await.unwrap();
    let mut commands = Vec::new();
    while commands.len() < 2 {
        commands.extend(forwards(at_leader.receive().await.unwrap().unwrap()).unwrap());
    }
    // Each command has the format of a call of its own: version, remaining time, envelope.
    let told = commands.iter().rev().map(|(number, command)| (*number, command.slice(5..)));
    out.send(take_answers(&mut told.collect())).await.unwrap();
    for (handle, expect) in [(first, "first"), (second, "second")] {
        assert!(matches!(handle.await.unwrap(), Ok(bytes) if bytes == expect));
    }
}

#[tokio::test]
async fn what_was_sent_is_in_doubt_when_the_channel_is_lost_and_what_was_not_is_not() {
    let (forward_batchers, transport, mut leader) = network(1);
    let (mut out, mut at_leader) = leader.remove(0);
    let sent = send(&forward_batchers, &transport, b"sent");
    out.send(greeting()).await.unwrap();
    at_leader.receive().await.unwrap();
    drop((out, at_leader));
    assert!(matches!(sent.await.unwrap(), Err(Unavailable::OutcomeUnknown(_))));
    // The leader can no longer be reached.
    assert!(matches!(
        send(&forward_batchers, &transport, b"unsent").await.unwrap(),
        Err(Unavailable::NoQuorum)
    ));
}

#[tokio::test]
async fn a_leader_that_greets_otherwise_was_sent_nothing() {
    let (forward_batchers, transport, mut leader) = network(2);
    drop(leader.remove(0));
    assert!(matches!(send(&forward_batchers, &transport, b"a").await.unwrap(), Err(Unavailable::NoQuorum)));
    let (mut out, mut at_leader) = leader.remove(0);
    let sent = send(&forward_batchers, &transport, b"b");
    out.send(Bytes::from_static(&[2])).await.unwrap();
    assert!(matches!(sent.await.unwrap(), Err(Unavailable::NoQuorum)));
    assert!(at_leader.receive().await.is_err());
}

#[tokio::test]
async fn a_leader_that_is_silent_was_sent_nothing() {
    let (forward_batchers, transport, leader) = network(1);
    assert!(matches!(send(&forward_batchers, &transport, b"a").await.unwrap(), Err(Unavailable::NoQuorum)));
    drop(leader);
}

#[tokio::test]
async fn commands_of_tasks_that_are_ready_share_a_frame() {
    let (forward_batchers, transport, mut leader) = network(1);
    let (mut out, mut at_leader) = leader.remove(0);
    let _opening = send(&forward_batchers, &transport, b"opening");
    out.send(greeting()).await.unwrap();
    at_leader.receive().await.unwrap().unwrap();
    // The first command wakes the batcher before the task of the second one exists.
    let (reply, _first) = tokio::sync::oneshot::channel();
    let first = super::PendingForward { envelope: Bytes::new(), deadline: Instant::now(), reply };
    forward_batchers.enqueue(&transport, LEADER, first).unwrap();
    let _second = send(&forward_batchers, &transport, b"second");
    assert_eq!(forwards(at_leader.receive().await.unwrap().unwrap()).unwrap().len(), 2);
}

#[tokio::test]
async fn a_small_command_does_not_wait_for_a_large_one() {
    let (forward_batchers, transport, mut leader) = network(2);
    let large = send(&forward_batchers, &transport, &[7; super::LARGE_COMMAND_BYTES]);
    let _small = send(&forward_batchers, &transport, b"small");
    let (mut out, mut at_leader) = leader.remove(1);
    out.send(greeting()).await.unwrap();
    let frame = tokio::time::timeout(Duration::from_secs(5), at_leader.receive()).await.unwrap();
    assert!(frame.unwrap().unwrap().ends_with(b"small"));
    large.abort();
}
