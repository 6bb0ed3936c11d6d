//! Dials peers, and keeps one long-lived connection to each.

use std::{
    net::SocketAddr,
    ops::RangeInclusive,
    sync::{
        Arc, RwLock,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use bytes::Bytes;
use quinn::{ClientConfig, Connection, Endpoint};
use tokio::{
    runtime::Handle,
    sync::{Notify, watch},
    time::{Instant, sleep, timeout, timeout_at},
};

use super::{
    addresses::PeerAddresses,
    bulk::BulkConnection,
    connections::{Connections, PEER_REMOVED},
    datagram::{Waiting, send},
    endpoint::{CLOSE_RENEWED, CLOSE_UNWELCOME},
    hello::{Hello, HelloOutcome, send_hello},
    peer_stats::Counters,
};
use crate::{
    error::NetError,
    identity::{ClusterId, node_name},
    transport::{GroupId, NodeId},
};

/// The time in which handshake and hello must finish.
const DIAL_LIMIT: Duration = Duration::from_secs(2);

/// The pause after a failed dial. It doubles from the first value to the second.
const MIN_RETRY: Duration = Duration::from_millis(50);
const MAX_RETRY: Duration = Duration::from_secs(1);

/// A healthy peer acknowledges packets at once. If something stays unacknowledged for this long, the node
/// dials a second connection, because the peer may have restarted or be reachable again. QUIC alone would
/// notice late: it doubles the interval between its probes (RFC 9002, section 6.2).
const SILENCE_LIMIT: Duration = Duration::from_secs(1);

/// The interval between two checks of a connection's counters.
const SILENCE_CHECK: Duration = Duration::from_millis(250);

/// How long a replaced connection stays open.
const RETIRE_AFTER: Duration = Duration::from_secs(5);

/// Dials connections with this node's identity.
#[derive(Clone)]
pub(super) struct Dialer {
    pub endpoint: Endpoint,
    /// The client configuration. It is replaced when the identity is renewed.
    pub config: Arc<RwLock<ClientConfig>>,
    pub connections: Connections,
    pub cluster: ClusterId,
    pub node: NodeId,
    /// The protocols that this node speaks.
    pub protocols: RangeInclusive<u16>,
    /// Counts connection attempts.
    pub attempts: Arc<AtomicU64>,
}

impl Dialer {
    /// Dials `peer`, and returns a connection whose hello was accepted.
    pub(super) async fn dial(&self, peer: NodeId, address: &str) -> Result<Connection, NetError> {
        let late = || NetError::Unreachable { peer, why: format!("{address} does not respond") };
        timeout(DIAL_LIMIT, self.negotiate(peer, address)).await.unwrap_or_else(|_| Err(late()))
    }

    /// Dials with the newest protocol, and again with an older one if the peer asks for it.
    async fn negotiate(&self, peer: NodeId, address: &str) -> Result<Connection, NetError> {
        let mut protocol = *self.protocols.end();
        let place = (address, self.resolve(peer, address).await?);
        loop {
            let (connection, said) = self.connect(peer, place, protocol).await?;
            protocol = match said {
                HelloOutcome::Accepted(agreed) => {
                    return self.connections.add(peer, &connection, agreed).map(|()| connection);
                }
                // Each retry proposes a lower protocol, so the loop ends.
                HelloOutcome::Retry(lesser) => lesser,
            };
            tracing::debug!(peer, protocol, "peer requested an older protocol");
            connection.close(CLOSE_UNWELCOME.into(), b"again, in another protocol");
        }
    }

    /// Resolves a name to one of its addresses. A name may stand for several machines, and some addresses may
    /// not work. So each attempt takes another one, in an order that never aligns with other periodic events.
    async fn resolve(&self, peer: NodeId, address: &str) -> Result<SocketAddr, NetError> {
        let unreachable = |why: String| NetError::Unreachable { peer, why: format!("{address}: {why}") };
        let resolved =
            tokio::net::lookup_host(address).await.map_err(|error| unreachable(error.to_string()))?;
        let resolved: Vec<SocketAddr> = resolved.collect();
        let mixed = self.attempts.fetch_add(1, Ordering::Relaxed).wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 33;
        let chosen = mixed.checked_rem(resolved.len() as u64).unwrap_or_default() as usize;
        resolved
            .get(chosen)
            .copied()
            .ok_or_else(|| unreachable("the host name does not resolve to an address".into()))
    }

    async fn connect(
        &self,
        peer: NodeId,
        (address, socket): (&str, SocketAddr),
        protocol: u16,
    ) -> Result<(Connection, HelloOutcome), NetError> {
        if self.connections.is_refused(peer) {
            return Err(NetError::Unreachable { peer, why: PEER_REMOVED.into() });
        }
        let unreachable = |why: String| NetError::Unreachable { peer, why: format!("{address}: {why}") };
        let config = self.config.read().unwrap_or_else(|poisoned| poisoned.into_inner()).clone();
        let connecting = self
            .endpoint
            .connect_with(config, socket, &node_name(self.cluster, peer))
            .map_err(|error| unreachable(error.to_string()))?;
        let connection = connecting.await.map_err(|error| unreachable(error.to_string()))?;
        let hello = Hello { cluster: self.cluster, node: self.node, protocol, group: GroupId::FIRST };
        // A successful `connect` is not enough: the peer may not have verified this node's certificate yet.
        let said = send_hello(&connection, peer, hello, &self.protocols).await.inspect_err(|error| {
            if let NetError::Removed { .. } = error {
                self.connections.record_removed_by(peer);
            }
            connection.close(1u32.into(), b"no hello");
        })?;
        Ok((connection, said))
    }
}

/// The state of a link.
#[derive(Debug, Clone)]
enum State {
    /// The first dial is in progress.
    Connecting,
    Up(Connection),
    Down(NetError),
}

/// The long-lived connection to one peer, as callers see it.
#[derive(Debug)]
pub(super) struct Link {
    pub addresses: PeerAddresses,
    pub bulk: Arc<BulkConnection>,
    state: watch::Receiver<State>,
    waiting: Waiting,
    renew: Arc<Notify>,
    task: tokio::task::JoinHandle<()>,
    /// A link may be dropped outside of the runtime.
    runtime: Handle,
}

impl Link {
    /// Starts a task on the current runtime that keeps up the connection.
    pub(super) fn start(dialer: Dialer, peer: NodeId, addresses: PeerAddresses, counters: Counters) -> Link {
        let (publish, state) = watch::channel(State::Connecting);
        let renew = Arc::new(Notify::new());
        let waiting = Waiting::default();
        let link_task = LinkTask {
            dialer,
            peer,
            addresses: addresses.clone(),
            state: publish,
            waiting: waiting.clone(),
            renew: renew.clone(),
            counters,
        };
        let task = tokio::spawn(link_task.run());
        Link { addresses, bulk: Arc::default(), state, waiting, renew, task, runtime: Handle::current() }
    }

    /// Sends a datagram, or keeps it until the connection is up again.
    pub(super) fn send_datagram(&self, datagram: Bytes) {
        match &*self.state.borrow() {
            State::Up(connection) => send(connection, datagram),
            State::Connecting | State::Down(_) => self.waiting.push(datagram),
        }
    }

    /// Replaces the connection with a new one. The old one closes a moment later.
    pub(super) fn renew(&self) {
        self.renew.notify_one();
    }

    /// Returns the connection. It waits only during the very first dial; for a peer that is down it fails at
    /// once.
    pub(super) fn connection(
        &self,
        peer: NodeId,
        deadline: Instant,
    ) -> impl Future<Output = Result<Connection, NetError>> + Send + use<> {
        let mut state = self.state.clone();
        async move {
            let known = state.wait_for(|state| !matches!(state, State::Connecting));
            match timeout_at(deadline, known).await {
                Ok(Ok(state)) => match &*state {
                    State::Up(connection) => Ok(connection.clone()),
                    State::Down(why) => Err(why.clone()),
                    State::Connecting => Err(NetError::Unreachable { peer, why: "not connected yet".into() }),
                },
                Ok(Err(_)) => Err(NetError::Unreachable { peer, why: "this endpoint has stopped".into() }),
                Err(_) => Err(NetError::Timeout { peer, waited: Duration::ZERO }),
            }
        }
    }
}

impl Drop for Link {
    fn drop(&mut self) {
        self.task.abort();
        // The connection registry holds the connection too, so it must be closed explicitly.
        if let State::Up(connection) = &*self.state.borrow()
            && connection.close_reason().is_none()
        {
            let _in_runtime = self.runtime.enter();
            retire(connection.clone());
        }
    }
}

/// The task that keeps up the connection to one peer.
struct LinkTask {
    dialer: Dialer,
    peer: NodeId,
    addresses: PeerAddresses,
    state: watch::Sender<State>,
    waiting: Waiting,
    renew: Arc<Notify>,
    counters: Counters,
}

impl LinkTask {
    /// Dials, waits until the connection is lost, and dials again.
    async fn run(self) {
        let peer = self.peer;
        let mut pause = MIN_RETRY;
        let mut last_error = String::new();
        let mut was_up = false;
        loop {
            match self.dial().await {
                Ok(connection) => {
                    if std::mem::replace(&mut was_up, true) {
                        self.counters.reconnected();
                    }
                    tracing::info!(peer, address = %self.addresses.current(), "connected");
                    pause = MIN_RETRY;
                    last_error = String::new();
                    let why = self.hold(connection).await;
                    tracing::info!(peer, why, "connection lost");
                    self.state.send_replace(State::Down(NetError::Unreachable { peer, why }));
                }
                Err(error) => {
                    // Log each reason once: the task retries every second.
                    let why = error.to_string();
                    match &error {
                        NetError::Removed { .. } if last_error != why => {
                            tracing::error!(peer, why, "not connected")
                        }
                        _ => tracing::debug!(peer, why, "not connected"),
                    }
                    last_error = why;
                    self.state.send_replace(State::Down(error));
                    pause = (pause * 2).min(MAX_RETRY);
                }
            }
            // A new address ends the pause early.
            let _ = timeout(pause, self.renew.notified()).await;
        }
    }

    async fn dial(&self) -> Result<Connection, NetError> {
        let address = self.addresses.current();
        self.dialer.dial(self.peer, &address).await.inspect_err(|_| self.addresses.failed(&address))
    }

    /// Publishes a connection, and each one that replaces it, until one is lost. Returns the reason of the
    /// loss.
    async fn hold(&self, mut connection: Connection) -> String {
        let mut silence = SilenceDetector::new(&connection);
        self.counters.record_round_trip(connection.rtt());
        loop {
            self.state.send_replace(State::Up(connection.clone()));
            self.waiting.drain().into_iter().for_each(|datagram| send(&connection, datagram));
            let silent = tokio::select! {
                why = connection.closed() => return why.to_string(),
                () = self.renew.notified() => false,
                () = silence.detected(&self.counters) => true,
            };
            // Dial first, so that a connection always exists. If the dial fails, the old connection stays in
            // use.
            let dialled = tokio::select! {
                why = connection.closed() => return why.to_string(),
                dialled = self.dial() => dialled,
            };
            let Ok(fresh) = dialled else { continue };
            if silent && silence.is_over() {
                // The peer was only slow, and answered before the new connection was ready. Requests on the
                // old connection continue.
                fresh.close(CLOSE_RENEWED.into(), b"not needed");
                continue;
            }
            silence = SilenceDetector::new(&fresh);
            let old = std::mem::replace(&mut connection, fresh);
            // Publish the new connection before the old one closes, so that callers can retry at once.
            self.state.send_replace(State::Up(connection.clone()));
            if silent {
                self.counters.reconnected();
                tracing::info!(peer = self.peer, address = %self.addresses.current(), "reconnected after silence");
                // Close it at once: callers that wait for an answer on it retry on the new connection.
                old.close(CLOSE_RENEWED.into(), b"the peer was silent");
            } else {
                retire(old);
            }
        }
    }
}

/// Detects that a peer no longer answers on a connection.
struct SilenceDetector {
    connection: Connection,
    /// The counters at the last check: packets received, and frames sent that need an acknowledgement.
    heard: u64,
    asked: u64,
    unanswered: Option<Instant>,
}

impl SilenceDetector {
    fn new(connection: &Connection) -> SilenceDetector {
        let (heard, asked) = SilenceDetector::count(connection);
        SilenceDetector { connection: connection.clone(), heard, asked, unanswered: None }
    }

    /// Returns the number of packets received, and of frames sent that need an acknowledgement.
    /// Acknowledgements themselves need none. If a frame was sent in the same interval in which a packet
    /// arrived, a later probe of QUIC reveals the silence.
    fn count(connection: &Connection) -> (u64, u64) {
        let stats = connection.stats();
        let sent = stats.frame_tx;
        (stats.udp_rx.datagrams, sent.stream + sent.datagram + sent.ping + sent.immediate_ack)
    }

    /// Returns when the peer has been silent for [`SILENCE_LIMIT`]. If called again, it returns again while
    /// the silence lasts. Until then it records the round trip.
    async fn detected(&mut self, counters: &Counters) {
        loop {
            sleep(SILENCE_CHECK).await;
            let (heard, asked) = SilenceDetector::count(&self.connection);
            if heard != self.heard {
                self.heard = heard;
                self.asked = asked;
                self.unanswered = None;
                counters.record_round_trip(self.connection.rtt());
            } else if asked != self.asked {
                self.unanswered.get_or_insert_with(Instant::now);
            }
            if self.unanswered.is_some_and(|since| since.elapsed() >= SILENCE_LIMIT) {
                return;
            }
        }
    }

    /// Returns whether a packet has arrived since the silence was detected.
    fn is_over(&self) -> bool {
        SilenceDetector::count(&self.connection).0 != self.heard
    }
}

/// Closes a replaced connection after a delay, so that requests on it can finish.
fn retire(connection: Connection) {
    tokio::spawn(async move {
        sleep(RETIRE_AFTER).await;
        connection.close(CLOSE_RENEWED.into(), b"renewed");
    });
}
