//! Accepts connections from peers, and serves their requests.

use std::{
    collections::BTreeMap,
    ops::RangeInclusive,
    sync::{Arc, RwLock},
    time::Duration,
};

use bytes::Bytes;
use quinn::{Connection, Endpoint, Incoming, RecvStream, SendStream, crypto::rustls::HandshakeData};
use tokio::{
    sync::{OwnedSemaphorePermit, Semaphore},
    time::timeout,
};

use super::{
    connections::{Connections, peer_certificate},
    datagram::{SharedListener, listen},
    endpoint::{CLOSE_UNWELCOME, JOIN_ALPN, NODE_WINDOW},
    hello::{HelloStatus, answer_hello},
    stream::{StreamReceiver, channel, lost, prefer_if_small},
};
use crate::{
    error::NetError,
    frame::{Mode, Opening, encode_answer},
    identity::{ClusterId, node_in},
    join::JoinServer,
    transport::{GroupId, NodeId, Service},
};

/// The time in which handshake and hello must finish.
const HANDSHAKE_LIMIT: Duration = Duration::from_secs(5);

/// The time in which a request must arrive.
const REQUEST_LIMIT: Duration = Duration::from_secs(30);

/// The service of each group.
pub(super) type Services = Arc<RwLock<BTreeMap<GroupId, Arc<dyn Service>>>>;

/// The number of unfinished handshakes above which a client must prove its address, and the number above
/// which the endpoint refuses connections.
const BUSY_HANDSHAKES: usize = 64;
const MAX_HANDSHAKES: usize = 512;

/// Shared by all incoming connections.
#[derive(Clone)]
pub(super) struct ServerContext {
    pub cluster: ClusterId,
    /// The protocols that this node speaks.
    pub protocols: RangeInclusive<u16>,
    pub services: Services,
    pub listener: SharedListener,
    pub connections: Connections,
    pub join_server: Arc<JoinServer>,
}

/// Accepts connections until the endpoint is closed.
pub(super) async fn accept(endpoint: Endpoint, context: ServerContext) {
    let handshakes = Arc::new(Semaphore::new(MAX_HANDSHAKES));
    while let Some(incoming) = endpoint.accept().await {
        let in_flight = MAX_HANDSHAKES - handshakes.available_permits();
        if in_flight >= BUSY_HANDSHAKES && !incoming.remote_address_validated() && incoming.may_retry() {
            // An error means that the client has proved its address already. It will connect again.
            let _ = incoming.retry();
            continue;
        }
        let Ok(handshake) = handshakes.clone().try_acquire_owned() else {
            incoming.refuse();
            continue;
        };
        tokio::spawn(handle(incoming, context.clone(), handshake));
    }
}

/// An accepted connection.
enum Accepted {
    Node {
        connection: Connection,
        peer: NodeId,
        protocol: u16,
    },
    /// The client has no certificate and wants to request one.
    Uncertified(Connection),
}

async fn handle(incoming: Incoming, context: ServerContext, handshake: OwnedSemaphorePermit) {
    let from = incoming.remote_address();
    let identified = timeout(HANDSHAKE_LIMIT, identify(incoming, &context)).await;
    drop(handshake);
    match identified {
        Ok(Ok(Some(Accepted::Node { connection, peer, protocol }))) => {
            if let Err(error) = context.connections.add(peer, &connection, protocol) {
                return tracing::warn!(peer, %from, error = %error, "peer rejected");
            }
            tracing::info!(peer, %from, protocol, "peer connected");
            connection.set_receive_window(NODE_WINDOW);
            tokio::spawn(listen(connection.clone(), peer, context.listener));
            serve(connection, peer, context.services).await;
        }
        Ok(Ok(Some(Accepted::Uncertified(connection)))) => context.join_server.serve(connection).await,
        Ok(Ok(None)) => tracing::warn!(%from, "peer rejected"),
        Ok(Err(error)) => tracing::debug!(%from, error = %error, "connection failed"),
        Err(_) => tracing::debug!(%from, "no hello arrived in time"),
    }
}

/// Waits for the handshake and the hello, and identifies the peer; `None` if this node refuses it.
async fn identify(incoming: Incoming, context: &ServerContext) -> Result<Option<Accepted>, NetError> {
    let failed = |error: quinn::ConnectionError| NetError::Endpoint(error.to_string());
    let connection = incoming.await.map_err(failed)?;
    if protocol(&connection).as_deref() == Some(JOIN_ALPN) {
        return Ok(Some(Accepted::Uncertified(connection)));
    }
    let certified =
        peer_certificate(&connection).and_then(|certificate| node_in(context.cluster, &certificate));
    let Some(peer) = certified else {
        connection.close(CLOSE_UNWELCOME.into(), b"no certificate of this cluster");
        return Ok(None);
    };
    let first = connection.accept_bi().await.map_err(failed)?;
    let removed = context.connections.is_refused(peer);
    let answer = answer_hello(first, context.cluster, peer, removed, &context.protocols).await?;
    if answer.status == HelloStatus::Welcome {
        return Ok(Some(Accepted::Node { connection, peer, protocol: answer.protocol }));
    }
    connection.close(CLOSE_UNWELCOME.into(), b"not welcome");
    Ok(None)
}

/// Returns the protocol that TLS negotiated (RFC 7301).
fn protocol(connection: &Connection) -> Option<Vec<u8>> {
    connection.handshake_data()?.downcast::<HandshakeData>().ok()?.protocol
}

async fn serve(connection: Connection, peer: NodeId, services: Services) {
    while let Ok((tx, rx)) = connection.accept_bi().await {
        let services = services.clone();
        tokio::spawn(async move {
            if let Err(error) = answer(peer, tx, rx, &services).await {
                tracing::debug!(peer, error = %error, "request failed");
            }
        });
    }
}

async fn answer(
    peer: NodeId,
    mut tx: SendStream,
    rx: RecvStream,
    services: &Services,
) -> Result<(), NetError> {
    let mut receiver = StreamReceiver::new(peer, rx);
    let late = || NetError::Timeout { peer, waited: REQUEST_LIMIT };
    let opening = timeout(REQUEST_LIMIT, receiver.prefix()).await.map_err(|_| late())??;
    let opening = Opening::decode(opening)?;
    let service = {
        let services = services.read().unwrap_or_else(|poisoned| poisoned.into_inner());
        services.get(&opening.group).cloned()
    };
    match (opening.mode, service) {
        (Mode::Channel, Some(service)) => {
            service.channel(peer, opening.kind, channel(peer, tx, receiver, None)).await;
            Ok(())
        }
        // Dropping the stream tells the peer.
        (Mode::Channel, None) => Ok(()),
        (Mode::Call, service) => {
            let request = timeout(REQUEST_LIMIT, receiver.next()).await.map_err(|_| late())??;
            let answer = match (request, service) {
                (Some(request), Some(service)) => service.call(peer, opening.kind, request).await,
                (None, _) => Err("a call without a request".into()),
                (_, None) => Err(format!("this node has no group {}", opening.group.0)),
            };
            write_answer(&mut tx, peer, answer).await
        }
    }
}

async fn write_answer(
    tx: &mut SendStream,
    peer: NodeId,
    answer: Result<Bytes, String>,
) -> Result<(), NetError> {
    let answer = encode_answer(&answer)?;
    prefer_if_small(tx, &answer);
    tx.write_chunk(answer).await.map_err(|error| lost(peer, &error))?;
    tx.finish().map_err(|error| lost(peer, &error))
}
