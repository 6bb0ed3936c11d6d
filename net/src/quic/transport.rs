//! Implements [`Transport`] over QUIC.

use std::{
    collections::BTreeMap,
    fmt,
    net::SocketAddr,
    ops::RangeInclusive,
    sync::{Arc, Mutex, MutexGuard, RwLock},
    time::Duration,
};

use bytes::Bytes;
use quinn::{AsyncUdpSocket, Connection, Endpoint};
use tokio::{
    runtime::Handle,
    task::JoinHandle,
    time::{Instant, timeout, timeout_at},
};

use super::{
    accept::{ServerContext, Services, accept},
    addresses::PeerAddresses,
    connections::{Connections, Traffic},
    datagram::SharedListener,
    endpoint::{Configs, bind, configs},
    hello::PROTOCOLS,
    link::{Dialer, Link},
    peer_stats::{Counters, PeerStats},
    stream::{OwnConnection, StreamReceiver, channel, lost, prefer_if_small},
};
use crate::{
    error::NetError,
    frame::{self, Mode, Opening},
    identity::Identity,
    join::{JoinServer, Registrar},
    transport::{
        BoxFuture, Channel, GroupId, Kind, Lane, Listener, MAX_DATAGRAM_BYTES, NodeId, Route, Service,
        Transport,
    },
};

/// How long `stop` waits for peers to receive the close.
const CLOSE_LIMIT: Duration = Duration::from_millis(500);

/// The time in which another process with this node's identity must answer.
const CALL_SELF_LIMIT: Duration = Duration::from_secs(1);

/// The configuration of an endpoint.
#[derive(Debug, Clone)]
pub struct QuicConfig {
    /// The identity of this node.
    pub identity: Identity,
    /// The UDP address to bind; port 0 takes a free one.
    pub bind: SocketAddr,
    /// The protocols that this node speaks: [`PROTOCOLS`](super::PROTOCOLS), except in tests.
    pub protocols: RangeInclusive<u16>,
    /// `HOST:PORT` addresses to try for any peer that does not answer at its known addresses.
    pub seeds: Vec<String>,
}

impl QuicConfig {
    /// A configuration with all protocols of this program, and without seeds.
    pub fn new(identity: Identity, bind: SocketAddr) -> QuicConfig {
        QuicConfig { identity, bind, protocols: PROTOCOLS, seeds: Vec::new() }
    }
}

/// The transport between real nodes.
pub struct QuicTransport {
    bind: SocketAddr,
    /// A simulated socket, which takes the place of the one at `bind`.
    socket: Option<Arc<dyn AsyncUdpSocket>>,
    protocols: RangeInclusive<u16>,
    seeds: Arc<[Arc<str>]>,
    services: Services,
    listener: SharedListener,
    connections: Connections,
    join_server: Arc<JoinServer>,
    state: Mutex<State>,
}

struct State {
    identity: Identity,
    addresses: BTreeMap<NodeId, PeerAddresses>,
    /// For each peer with a known address.
    counters: BTreeMap<NodeId, Counters>,
    running: Option<Running>,
}

struct Running {
    dialer: Dialer,
    /// The runtime of the tasks, whichever thread calls.
    runtime: Handle,
    links: BTreeMap<NodeId, Link>,
    accepting: JoinHandle<()>,
}

impl fmt::Debug for QuicTransport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("QuicTransport").field("bind", &self.bind).finish_non_exhaustive()
    }
}

impl QuicTransport {
    /// Creates an endpoint that is not bound yet: see [`Transport::start`].
    pub fn new(config: QuicConfig) -> QuicTransport {
        let QuicConfig { identity, bind, protocols, seeds } = config;
        let connections = Connections::default();
        connections.trust(&identity.authorities);
        let state = State { identity, addresses: BTreeMap::new(), counters: BTreeMap::new(), running: None };
        QuicTransport {
            bind,
            socket: None,
            protocols,
            seeds: seeds.into_iter().map(Arc::from).collect(),
            services: Services::default(),
            listener: SharedListener::default(),
            connections,
            join_server: Arc::default(),
            state: Mutex::new(state),
        }
    }

    pub(crate) fn with_socket(self, socket: Arc<dyn AsyncUdpSocket>) -> QuicTransport {
        QuicTransport { socket: Some(socket), ..self }
    }

    /// Sets the registrar that answers join requests. Without one, they are refused.
    pub fn set_registrar(&self, registrar: Arc<dyn Registrar>) {
        self.join_server.set_registrar(Some(registrar));
    }

    /// Returns a node of this cluster that refused this node because it was removed, if any. The certificate
    /// of that node was verified.
    pub fn removed_by(&self) -> Option<NodeId> {
        self.connections.removed_by()
    }

    /// Replaces the identity: the certificate, the trusted authorities, or both. New connections use it and
    /// replace the open ones. Connections under an authority that is no longer trusted are closed at once.
    ///
    /// # Errors
    /// [`NetError::Endpoint`] if the identity cannot be used. The old one then stays.
    pub fn renew(&self, identity: Identity) -> Result<(), NetError> {
        let Configs { server, client } = configs(&identity)?;
        let mut state = self.state();
        if let Some(running) = &state.running {
            running.dialer.endpoint.set_server_config(Some(server));
            *running.dialer.config.write().unwrap_or_else(|poisoned| poisoned.into_inner()) = client;
            running.links.values().for_each(Link::renew);
        }
        self.connections.trust(&identity.authorities);
        state.identity = identity;
        Ok(())
    }

    /// Returns the current identity.
    pub fn identity(&self) -> Identity {
        self.state().identity.clone()
    }

    /// Returns the peers with an open connection whose hello was accepted, in order of their ids.
    pub fn connected(&self) -> Vec<NodeId> {
        self.connections.connected()
    }

    /// Returns the statistics of each peer with a known address, in order of their ids. This node is not
    /// included.
    pub fn peer_stats(&self) -> Vec<PeerStats> {
        let (own, counters) = {
            let state = self.state();
            (state.identity.node, state.counters.clone())
        };
        let others = counters.into_iter().filter(|(peer, _)| *peer != own);
        let stats = others.map(|(peer, counters)| {
            let (in_flight, failures, reconnects) = counters.read();
            let Traffic { connections, protocol, round_trip, sent_bytes, received_bytes } =
                self.connections.traffic(peer);
            PeerStats {
                peer,
                connected: connections > 0,
                connections,
                protocol,
                round_trip,
                sent_bytes,
                received_bytes,
                in_flight,
                failures,
                reconnects,
            }
        });
        stats.collect()
    }

    /// Returns the counters of a peer. For a peer without a known address, they are discarded after use.
    fn counters(&self, peer: NodeId) -> Counters {
        self.state().counters.get(&peer).cloned().unwrap_or_default()
    }

    /// Returns the bound address, once started.
    pub fn local_address(&self) -> Option<SocketAddr> {
        self.state().running.as_ref()?.dialer.endpoint.local_addr().ok()
    }

    fn state(&self) -> MutexGuard<'_, State> {
        // Each change is one entry or handle, so a panic leaves the state consistent.
        self.state.lock().unwrap_or_else(|poisoned| poisoned.into_inner())
    }

    fn run(&self) -> Result<(), NetError> {
        let mut state = self.state();
        if state.running.is_some() {
            return Ok(());
        }
        let cluster = state.identity.cluster;
        let node = state.identity.node;
        let Configs { server, client } = configs(&state.identity)?;
        let endpoint = bind(&state.identity, server, self.bind, self.socket.clone())?;
        let context = ServerContext {
            cluster,
            protocols: self.protocols.clone(),
            services: self.services.clone(),
            listener: self.listener.clone(),
            connections: self.connections.clone(),
            join_server: self.join_server.clone(),
        };
        let accepting = tokio::spawn(accept(endpoint.clone(), context));
        let config = Arc::new(RwLock::new(client));
        let connections = self.connections.clone();
        let protocols = self.protocols.clone();
        let attempts = Arc::default();
        let dialer = Dialer { endpoint, config, connections, cluster, node, protocols, attempts };
        let mut running = Running { dialer, runtime: Handle::current(), links: BTreeMap::new(), accepting };
        for (peer, addresses) in &state.addresses {
            let counters = state.counters.get(peer).cloned().unwrap_or_default();
            running.link(*peer, addresses.clone(), true, counters);
        }
        state.running = Some(running);
        Ok(())
    }

    /// Returns the long-lived connection to `peer`.
    async fn connection(&self, peer: NodeId, deadline: Instant) -> Result<Connection, NetError> {
        let unknown = |why: &str| NetError::Unreachable { peer, why: why.into() };
        let connecting = {
            let state = self.state();
            let running = state.running.as_ref().ok_or_else(|| unknown("this endpoint is not running"))?;
            let link = running.links.get(&peer).ok_or_else(|| unknown("its address is not known"))?;
            link.connection(peer, deadline)
        };
        connecting.await
    }

    /// Calls the process that answers at `address` with this node's identity. That is another process with
    /// the same certificate, or this one.
    ///
    /// # Errors
    /// As [`Transport::call`]; [`NetError::Unreachable`] if no process with this identity answers there.
    pub async fn call_self_at(
        &self,
        address: &str,
        (group, kind): (GroupId, Kind),
        body: Bytes,
    ) -> Result<Bytes, NetError> {
        let (peer, dialer) = {
            let state = self.state();
            let peer = state.identity.node;
            let why = || "this endpoint is not running".into();
            let running = state.running.as_ref().ok_or_else(|| NetError::Unreachable { peer, why: why() })?;
            (peer, running.dialer.clone())
        };
        let connection = OwnConnection(dialer.dial(peer, address).await?);
        let started = Instant::now();
        let asked = timeout(CALL_SELF_LIMIT, call_on(&connection.0, Route { peer, group, kind }, body)).await;
        asked.unwrap_or_else(|_| Err(late(peer, started)))
    }

    /// Returns the connection for bulk work.
    async fn bulk_connection(&self, peer: NodeId) -> Result<Arc<OwnConnection>, NetError> {
        let unknown = |why: &str| NetError::Unreachable { peer, why: why.into() };
        let (dialer, addresses, bulk) = {
            let state = self.state();
            let running = state.running.as_ref().ok_or_else(|| unknown("this endpoint is not running"))?;
            let link = running.links.get(&peer).ok_or_else(|| unknown("its address is not known"))?;
            (running.dialer.clone(), link.addresses.clone(), link.bulk.clone())
        };
        let dial = async {
            let address = addresses.current();
            dialer.dial(peer, &address).await.inspect_err(|_| addresses.failed(&address))
        };
        let (_, _, reconnects) = self.counters(peer).read();
        bulk.get(reconnects, dial).await
    }

    async fn call_peer(&self, route: Route, body: Bytes, deadline: Instant) -> Result<Bytes, NetError> {
        call_on(&self.connection(route.peer, deadline).await?, route, body).await
    }

    async fn open_channel(&self, route: Route, lane: Lane, deadline: Instant) -> Result<Channel, NetError> {
        let peer = route.peer;
        let (connection, own) = match lane {
            Lane::Steady => (self.connection(peer, deadline).await?, None),
            Lane::Bulk => {
                let connection = self.bulk_connection(peer).await?;
                (connection.0.clone(), Some(connection))
            }
        };
        let (mut tx, rx) = connection.open_bi().await.map_err(|error| lost(peer, &error))?;
        let opening = Opening { mode: Mode::Channel, group: route.group, kind: route.kind };
        tx.write_all(&opening.encode()).await.map_err(|error| lost(peer, &error))?;
        Ok(channel(peer, tx, StreamReceiver::new(peer, rx), own))
    }
}

impl Running {
    /// Starts the link to `peer`, or lets an existing link try a new address.
    fn link(&mut self, peer: NodeId, addresses: PeerAddresses, is_new: bool, counters: Counters) {
        match self.links.get(&peer) {
            _ if peer == self.dialer.node => {}
            Some(link) if is_new => link.renew(),
            Some(_) => {}
            None => {
                let _in_runtime = self.runtime.enter();
                self.links.insert(peer, Link::start(self.dialer.clone(), peer, addresses, counters));
            }
        }
    }
}

impl Transport for QuicTransport {
    fn start(&self) -> BoxFuture<'_, Result<(), NetError>> {
        Box::pin(async { self.run() })
    }

    fn add_peer_address(&self, peer: NodeId, address: &str) {
        if self.connections.is_refused(peer) {
            return;
        }
        let mut state = self.state();
        let addresses = state.addresses.entry(peer);
        let addresses = addresses.or_insert_with(|| PeerAddresses::with_seeds(self.seeds.clone())).clone();
        let is_new = addresses.add(address);
        let counters = state.counters.entry(peer).or_default().clone();
        if let Some(running) = &mut state.running {
            running.link(peer, addresses, is_new, counters);
        }
    }

    fn call(&self, route: Route, body: Bytes, deadline: Instant) -> BoxFuture<'_, Result<Bytes, NetError>> {
        Box::pin(async move {
            let started = Instant::now();
            let counters = self.counters(route.peer);
            let in_flight = counters.begin();
            let called = timeout_at(deadline, self.call_peer(route, body, deadline)).await;
            let called = called.unwrap_or_else(|_| Err(late(route.peer, started)));
            drop(in_flight);
            counters.record(&called);
            called
        })
    }

    fn open(&self, route: Route, lane: Lane, deadline: Instant) -> BoxFuture<'_, Result<Channel, NetError>> {
        Box::pin(async move {
            let started = Instant::now();
            let opened = timeout_at(deadline, self.open_channel(route, lane, deadline)).await;
            let opened = opened.unwrap_or_else(|_| Err(late(route.peer, started)));
            self.counters(route.peer).record(&opened);
            opened
        })
    }

    fn round_trip(&self, peer: NodeId) -> Duration {
        self.state().counters.get(&peer).map_or(Duration::ZERO, Counters::round_trip)
    }

    fn send_datagram(&self, peer: NodeId, datagram: Bytes) {
        let state = self.state();
        if let Some(link) = state.running.as_ref().and_then(|running| running.links.get(&peer))
            && datagram.len() <= MAX_DATAGRAM_BYTES
        {
            link.send_datagram(datagram);
        }
    }

    fn set_listener(&self, listener: Arc<dyn Listener>) {
        *self.listener.write().unwrap_or_else(|poisoned| poisoned.into_inner()) = Some(listener);
    }

    fn serve(&self, group: GroupId, service: Arc<dyn Service>) {
        let mut services = self.services.write().unwrap_or_else(|poisoned| poisoned.into_inner());
        services.insert(group, service);
    }

    fn refuse(&self, node: NodeId) {
        let link = {
            let mut state = self.state();
            state.addresses.remove(&node);
            state.counters.remove(&node);
            state.running.as_mut().and_then(|running| running.links.remove(&node))
        };
        drop(link);
        if self.connections.refuse(node) {
            tracing::info!(peer = node, "rejecting a node that was removed from the cluster");
        }
    }

    fn stop(&self) -> BoxFuture<'_, ()> {
        Box::pin(async {
            let running = self.state().running.take();
            let services = {
                let mut services = self.services.write().unwrap_or_else(|poisoned| poisoned.into_inner());
                std::mem::take(&mut *services)
            };
            // Outside the lock: dropping a service may call the transport.
            drop(services);
            self.listener.write().unwrap_or_else(|poisoned| poisoned.into_inner()).take();
            self.join_server.set_registrar(None);
            if let Some(running) = running {
                close(running).await;
            }
        })
    }
}

async fn call_on(connection: &Connection, route: Route, body: Bytes) -> Result<Bytes, NetError> {
    let peer = route.peer;
    let (mut tx, rx) = connection.open_bi().await.map_err(|error| lost(peer, &error))?;
    let opening = Opening { mode: Mode::Call, group: route.group, kind: route.kind }.encode();
    prefer_if_small(&tx, &body);
    let mut chunks = [Bytes::copy_from_slice(&opening), frame::encode(&body)?];
    tx.write_all_chunks(&mut chunks).await.map_err(|error| lost(peer, &error))?;
    tx.finish().map_err(|error| lost(peer, &error))?;
    let mut receiver = StreamReceiver::new(peer, rx);
    let [refused] = receiver.prefix().await?;
    let answer = receiver.next().await?;
    let answer = answer.ok_or_else(|| NetError::BadFrame("a response without a body".into()))?;
    match refused {
        0 => Ok(answer),
        _ => Err(NetError::Refused { peer, why: String::from_utf8_lossy(&answer).into_owned() }),
    }
}

async fn close(running: Running) {
    let Running { dialer, links, accepting, .. } = running;
    accepting.abort();
    // The aborted task releases its handle to the socket only when it has ended.
    let _ = accepting.await;
    let endpoint: Endpoint = dialer.endpoint;
    endpoint.close(0u32.into(), b"stopping");
    drop(links);
    // Peers that do not receive the close notice the silence.
    let _ = tokio::time::timeout(CLOSE_LIMIT, endpoint.wait_idle()).await;
}

fn late(peer: NodeId, started: Instant) -> NetError {
    NetError::Timeout { peer, waited: started.elapsed() }
}
