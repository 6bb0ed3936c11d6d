//! The QUIC endpoint: one UDP socket that accepts and dials, with this node's certificate. A peer without a
//! certificate can complete the handshake, but then reaches only the join exchange.

use std::{
    net::{SocketAddr, UdpSocket},
    sync::Arc,
    time::Duration,
};

use aws_lc_rs::{error::Unspecified, hmac, rand::SystemRandom};
use quinn::{
    AckFrequencyConfig, AsyncUdpSocket, ClientConfig, ConnectionId, ConnectionIdGenerator, Endpoint,
    EndpointConfig, IdleTimeout, Runtime, ServerConfig, TokioRuntime, TransportConfig, VarInt,
    crypto::rustls::{QuicClientConfig, QuicServerConfig},
};
use rustls::{RootCertStore, crypto::CryptoProvider, server::WebPkiClientVerifier, version::TLS13};

use super::congestion;
use crate::{
    error::{NetError, explain_bind_error},
    identity::Identity,
};

/// The protocol between nodes of a cluster.
pub(super) const ALPN: &[u8] = b"shopnode-cluster/1";
/// The protocol of machines that want to join.
pub(crate) const JOIN_ALPN: &[u8] = b"shopnode-join/1";

/// The codes of closed connections, for the log of the other side.
pub(crate) const CLOSE_DONE: u32 = 0;
pub(crate) const CLOSE_UNWELCOME: u32 = 1;
pub(crate) const CLOSE_REMOVED: u32 = 2;
pub(crate) const CLOSE_BUSY: u32 = 3;
pub(crate) const CLOSE_RENEWED: u32 = 4;

/// A connection ends after this much silence. Raft replaces a silent leader sooner, by its own timers.
const IDLE_LIMIT_MS: u32 = 10_000;

/// By default quinn sends nothing on an idle connection.
const KEEP_ALIVE: Duration = Duration::from_secs(2);

/// The most streams that a peer may have open at once.
const MAX_STREAMS: u32 = 1024;

/// The most unread bytes on all streams of a connection: for a node, and for a peer that is not identified
/// yet. Unread streams keep their bytes until the connection ends.
pub(super) const NODE_WINDOW: VarInt = VarInt::from_u32(64 << 20);
const UNCERTIFIED_WINDOW: VarInt = VarInt::from_u32(256 << 10);

/// The most unread bytes of datagrams. Gossip needs a few hundred bytes a second, and datagrams of
/// unidentified peers are never read. Each datagram may keep its whole packet in memory.
const DATAGRAM_BUFFER: usize = 64 << 10;

/// The packets that a peer may receive before it acknowledges them, if it sends nothing else within
/// [`UNACKNOWLEDGED_FOR`]. They must be fewer than the first congestion window holds (12,000 bytes), or the
/// sender would wait for the delay to pass.
const PACKETS_UNACKNOWLEDGED: u32 = 6;

/// A congestion window that has collapsed holds only two packets, so this delay must be short.
const UNACKNOWLEDGED_FOR: Duration = Duration::from_millis(5);

const CONNECTION_ID_BYTES: usize = 8;

/// The label from which the key of the reset tokens is derived.
const RESET_TOKENS: &[u8] = b"shopnode quic stateless reset";

/// The first estimate suits a LAN; QUIC then measures the path.
const INITIAL_RTT: Duration = Duration::from_millis(5);

/// Returns the only cryptography provider of this program.
pub(crate) fn crypto_provider() -> Arc<CryptoProvider> {
    Arc::new(rustls::crypto::aws_lc_rs::default_provider())
}

/// The configurations of both sides of a connection. A new identity needs new ones; open connections keep the
/// old ones.
pub(super) struct Configs {
    pub server: ServerConfig,
    pub client: ClientConfig,
}

/// Builds the configurations. On a connection between nodes, both sides must show a certificate of a trusted
/// authority.
pub(super) fn configs(identity: &Identity) -> Result<Configs, NetError> {
    let failed = |error: &dyn std::fmt::Display| NetError::Endpoint(error.to_string());
    let provider = crypto_provider();
    let mut roots = RootCertStore::empty();
    for authority in &identity.authorities {
        roots.add(authority.clone()).map_err(|error| failed(&error))?;
    }
    let roots = Arc::new(roots);

    // A client without a certificate may request to join. The handshake rejects a client with an invalid one.
    let verifier = WebPkiClientVerifier::builder_with_provider(roots.clone(), provider.clone())
        .allow_unauthenticated()
        .build()
        .map_err(|error| failed(&error))?;
    let mut server = rustls::ServerConfig::builder_with_provider(provider.clone())
        .with_protocol_versions(&[&TLS13])
        .map_err(|error| failed(&error))?
        .with_client_cert_verifier(verifier)
        .with_single_cert(identity.chain(), identity.private_key())
        .map_err(|error| failed(&error))?;
    server.alpn_protocols = vec![ALPN.to_vec(), JOIN_ALPN.to_vec()];

    let mut client = rustls::ClientConfig::builder_with_provider(provider)
        .with_protocol_versions(&[&TLS13])
        .map_err(|error| failed(&error))?
        .with_root_certificates(roots)
        .with_client_auth_cert(vec![identity.certificate.clone()], identity.private_key())
        .map_err(|error| failed(&error))?;
    client.alpn_protocols = vec![ALPN.to_vec()];

    let mut server = ServerConfig::with_crypto(Arc::new(
        QuicServerConfig::try_from(server).map_err(|error| failed(&error))?,
    ));
    server.transport_config(Arc::new(transport_config(UNCERTIFIED_WINDOW)));
    let mut client =
        ClientConfig::new(Arc::new(QuicClientConfig::try_from(client).map_err(|error| failed(&error))?));
    client.transport_config(Arc::new(transport_config(NODE_WINDOW)));
    Ok(Configs { server, client })
}

/// Binds a socket to `address`, unless one is given.
pub(super) fn bind(
    identity: &Identity,
    server: ServerConfig,
    address: SocketAddr,
    socket: Option<Arc<dyn AsyncUdpSocket>>,
) -> Result<Endpoint, NetError> {
    let failed = |why: String| NetError::Endpoint(format!("{address} cannot be bound: {why}"));
    let config = with_resets(identity)
        .map_err(|_| failed("cannot get random bytes from the operating system".into()))?;
    socket
        .map_or_else(|| TokioRuntime.wrap_udp_socket(UdpSocket::bind(address)?), Ok)
        .and_then(|socket| {
            Endpoint::new_with_abstract_socket(config, Some(server), socket, Arc::new(TokioRuntime))
        })
        .map_err(|error| failed(explain_bind_error(&error)))
}

/// Configures stateless resets (RFC 9000, section 10.3). A restarted node has forgotten its connections, and
/// tells peers that still use them that they are gone. So it must derive the reset tokens of its connection
/// ids from its key alone. Without resets, peers would wait for answers for a while, and two of three nodes
/// could not elect a leader meanwhile.
fn with_resets(identity: &Identity) -> Result<EndpointConfig, Unspecified> {
    let secret = hmac::Key::new(hmac::HMAC_SHA256, identity.key_der());
    let tokens = hmac::Key::new(hmac::HMAC_SHA256, hmac::sign(&secret, RESET_TOKENS).as_ref());
    let mut config = EndpointConfig::new(Arc::new(tokens));
    let ids = hmac::Key::generate(hmac::HMAC_SHA256, &SystemRandom::new())?;
    config.cid_generator(move || Box::new(ConnectionIds { key: ids.clone(), given: 0 }));
    Ok(config)
}

/// Generates connection ids. Anybody who saw a reset knows the token of its id, so an id must never repeat
/// under the same key (RFC 9000, section 10.3.2). Eight bytes make that unlikely; quinn's own ids have only
/// 2^24 values.
struct ConnectionIds {
    key: hmac::Key,
    given: u64,
}

impl ConnectionIdGenerator for ConnectionIds {
    fn generate_cid(&mut self) -> ConnectionId {
        self.given += 1;
        ConnectionId::new(&hmac::sign(&self.key, &self.given.to_be_bytes()).as_ref()[..CONNECTION_ID_BYTES])
    }

    fn cid_len(&self) -> usize {
        CONNECTION_ID_BYTES
    }

    fn cid_lifetime(&self) -> Option<Duration> {
        None
    }
}

/// Lets peers delay acknowledgements. Nearly every packet gets an answer from the layer above, and the
/// acknowledgement travels with it. (QUIC Acknowledgment Frequency, draft-ietf-quic-ack-frequency; a peer
/// without this extension acknowledges as usual.)
fn acknowledgements() -> AckFrequencyConfig {
    let mut config = AckFrequencyConfig::default();
    config
        .ack_eliciting_threshold(VarInt::from_u32(PACKETS_UNACKNOWLEDGED))
        .max_ack_delay(Some(UNACKNOWLEDGED_FOR));
    config
}

fn transport_config(window: VarInt) -> TransportConfig {
    let mut config = TransportConfig::default();
    config
        .max_idle_timeout(Some(IdleTimeout::from(VarInt::from_u32(IDLE_LIMIT_MS))))
        .keep_alive_interval(Some(KEEP_ALIVE))
        .initial_rtt(INITIAL_RTT)
        .max_concurrent_bidi_streams(VarInt::from_u32(MAX_STREAMS))
        .max_concurrent_uni_streams(VarInt::from_u32(0))
        .receive_window(window)
        .datagram_receive_buffer_size(Some(DATAGRAM_BUFFER))
        .congestion_controller_factory(Arc::new(congestion::Factory))
        .ack_frequency_config(Some(acknowledgements()));
    config
}
