//! The real QUIC transport over simulated [`Link`]s. With a paused clock, minutes on a slow link take seconds.

use std::{
    collections::BTreeMap,
    io::{self, IoSliceMut},
    net::SocketAddr,
    pin::Pin,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    task::{Context, Poll, ready},
};

use quinn::{
    AsyncUdpSocket, UdpPoller,
    udp::{RecvMeta, Transmit},
};
use tokio::{
    sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel},
    time::{Instant, sleep_until},
};

use super::{Direction, Link, Random};
use crate::{Identity, NodeId, QuicConfig, QuicTransport};

/// A packet's sender and payload.
type Packet = (NodeId, Vec<u8>);

/// Carries packets between the nodes that have a link. Clones share it.
#[derive(Debug, Clone)]
pub struct PacketNetwork(Arc<Mutex<State>>);

#[derive(Debug)]
struct State {
    began: Instant,
    random: Random,
    paths: BTreeMap<(NodeId, NodeId), Path>,
    inboxes: BTreeMap<NodeId, UnboundedSender<Packet>>,
}

#[derive(Debug)]
struct Path {
    direction: Direction,
    /// The payloads on their way, each with the time of its arrival.
    travelling: UnboundedSender<(Instant, Vec<u8>)>,
}

impl PacketNetwork {
    pub fn new(seed: u64) -> PacketNetwork {
        let (paths, inboxes) = Default::default();
        let state = State { began: Instant::now(), random: Random::new(seed), paths, inboxes };
        PacketNetwork(Arc::new(Mutex::new(state)))
    }

    /// Returns the address of a node, whose id serves as the port.
    pub fn address(node: NodeId) -> SocketAddr {
        ([127, 0, 0, 1], node as u16).into()
    }

    /// Returns the transport of a node. It replaces any earlier one.
    pub fn transport(&self, identity: Identity) -> Arc<QuicTransport> {
        let node = identity.node;
        let (sender, inbox) = unbounded_channel();
        lock(&self.0).inboxes.insert(node, sender);
        let socket = Socket { network: self.clone(), node, inbox: Mutex::new(inbox) };
        let config = QuicConfig::new(identity, PacketNetwork::address(node));
        Arc::new(QuicTransport::new(config).with_socket(Arc::new(socket)))
    }

    /// Connects two nodes, or replaces their link.
    pub fn connect(&self, one: NodeId, other: NodeId, link: Link) {
        for (from, to) in [(one, other), (other, one)] {
            let (travelling, mut arriving) = unbounded_channel();
            lock(&self.0).paths.insert((from, to), Path { direction: Direction::new(link), travelling });
            let network = self.clone();
            tokio::spawn(async move {
                while let Some((arrival, payload)) = arriving.recv().await {
                    sleep_until(arrival).await;
                    if let Some(inbox) = lock(&network.0).inboxes.get(&to) {
                        // An error means that the node is down.
                        let _ = inbox.send((from, payload));
                    }
                }
            });
        }
    }

    /// Drops all later packets from `from` to `to`.
    pub fn cut_one_way(&self, from: NodeId, to: NodeId) {
        lock(&self.0).paths.remove(&(from, to));
    }
}

#[derive(Debug)]
struct Socket {
    network: PacketNetwork,
    node: NodeId,
    inbox: Mutex<UnboundedReceiver<Packet>>,
}

impl AsyncUdpSocket for Socket {
    fn create_io_poller(self: Arc<Self>) -> Pin<Box<dyn UdpPoller>> {
        Box::pin(AlwaysWritable)
    }

    fn try_send(&self, packet: &Transmit<'_>) -> io::Result<()> {
        let State { began, random, paths, .. } = &mut *lock(&self.network.0);
        if let Some(path) = paths.get_mut(&(self.node, packet.destination.port().into()))
            && let Some(arrival) = path.direction.send(began.elapsed(), packet.contents.len(), random)
        {
            // An error means that the runtime is ending.
            let _ = path.travelling.send((*began + arrival, packet.contents.to_vec()));
        }
        Ok(())
    }

    fn poll_recv(
        &self,
        context: &mut Context<'_>,
        buffers: &mut [IoSliceMut<'_>],
        meta: &mut [RecvMeta],
    ) -> Poll<io::Result<usize>> {
        let Some((from, payload)) = ready!(lock(&self.inbox).poll_recv(context)) else {
            return Poll::Pending;
        };
        let len = payload.len();
        buffers[0][..len].copy_from_slice(&payload);
        meta[0] = RecvMeta { addr: PacketNetwork::address(from), len, stride: len, ..RecvMeta::default() };
        Poll::Ready(Ok(1))
    }

    fn local_addr(&self) -> io::Result<SocketAddr> {
        Ok(PacketNetwork::address(self.node))
    }

    fn may_fragment(&self) -> bool {
        false
    }
}

#[derive(Debug)]
struct AlwaysWritable;

impl UdpPoller for AlwaysWritable {
    fn poll_writable(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
