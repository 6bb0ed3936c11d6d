//! The client side of joining: sends one request without a certificate.

use std::{
    net::{Ipv4Addr, Ipv6Addr, SocketAddr},
    sync::Arc,
    time::Duration,
};

use bytes::Bytes;
use quinn::{
    ClientConfig, Connection, ConnectionError, Endpoint, IdleTimeout, TransportConfig,
    crypto::rustls::QuicClientConfig,
};
use tokio::time::timeout;

use super::{
    MAX_ANSWER_BYTES, MAX_REQUEST_BYTES, Pin,
    pin::{Mismatch, PinVerifier},
};
use crate::{
    identity::ClusterId,
    quic::{CLOSE_BUSY, JOIN_ALPN, crypto_provider},
};

/// The reason why a join request got no answer. The other node may still have processed the request, unless
/// the variant says that nothing was sent.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum JoinError {
    /// Nothing was sent.
    #[error("{address} is not reachable: {why}")]
    Unreachable { address: String, why: String },
    /// Nothing was sent.
    #[error(
        "the node at {address} claims to belong to the cluster of this token, but its certificate is not from that cluster: the connection may be intercepted"
    )]
    PinMismatch { address: String },
    /// Nothing was sent.
    #[error("{address} reports that it belongs to cluster {found}, but the token is for cluster {expected}")]
    WrongCluster { address: String, found: ClusterId, expected: ClusterId },
    /// The request was not processed.
    #[error("{address} has received too many join requests; try again in a moment")]
    Busy { address: String },
    #[error("the connection to {address} was lost: {why}")]
    Lost { address: String, why: String },
    #[error("the request has {0} bytes, the limit is {MAX_REQUEST_BYTES}")]
    TooLarge(usize),
}

impl JoinError {
    /// Returns the stable code of this error.
    pub fn code(&self) -> &'static str {
        match self {
            JoinError::Unreachable { .. } => "join_unreachable",
            JoinError::PinMismatch { .. } => "join_pin_mismatch",
            JoinError::WrongCluster { .. } => "join_wrong_cluster",
            JoinError::Busy { .. } => "join_busy",
            JoinError::Lost { .. } => "join_lost",
            JoinError::TooLarge(_) => "join_too_large",
        }
    }
}

/// Sends a join request to the node at `address` (`HOST:PORT`), and returns its answer, within `limit`.
/// Before it sends anything, it verifies that the node belongs to the pinned cluster.
///
/// # Errors
/// See [`JoinError`].
pub async fn request_join(
    address: &str,
    pin: Pin,
    request: Bytes,
    limit: Duration,
) -> Result<Bytes, JoinError> {
    if request.len() > MAX_REQUEST_BYTES {
        return Err(JoinError::TooLarge(request.len()));
    }
    let unreachable = |why: String| JoinError::Unreachable { address: address.to_owned(), why };
    let work = async {
        let socket =
            tokio::net::lookup_host(address).await.map_err(|error| unreachable(error.to_string()))?.next();
        let socket =
            socket.ok_or_else(|| unreachable("the host name does not resolve to an address".into()))?;
        let any = match socket {
            SocketAddr::V4(_) => SocketAddr::from((Ipv4Addr::UNSPECIFIED, 0)),
            SocketAddr::V6(_) => SocketAddr::from((Ipv6Addr::UNSPECIFIED, 0)),
        };
        let endpoint = Endpoint::client(any).map_err(|error| unreachable(error.to_string()))?;
        let answer = exchange(&endpoint, socket, address, pin, request).await;
        endpoint.close(0u32.into(), b"done");
        // Let the other node receive the close before the socket is gone.
        let _ = timeout(Duration::from_millis(500), endpoint.wait_idle()).await;
        answer
    };
    timeout(limit, work).await.unwrap_or_else(|_| Err(unreachable(format!("no response within {limit:?}"))))
}

async fn exchange(
    endpoint: &Endpoint,
    socket: SocketAddr,
    address: &str,
    pin: Pin,
    request: Bytes,
) -> Result<Bytes, JoinError> {
    let unreachable = |why: String| JoinError::Unreachable { address: address.to_owned(), why };
    let provider = crypto_provider();
    let verifier = PinVerifier::new(pin, provider.clone());
    let found = verifier.found();
    let config = config(provider, verifier).map_err(unreachable)?;
    // The verifier checks the name in the certificate and ignores this one, because any node of the cluster
    // may answer.
    let connecting = endpoint
        .connect_with(config, socket, "join.shopnode.internal")
        .map_err(|error| unreachable(error.to_string()))?;
    let connection = connecting.await.map_err(|error| {
        let mismatch = *found.lock().unwrap_or_else(|poisoned| poisoned.into_inner());
        match mismatch {
            Some(Mismatch::Authority) => JoinError::PinMismatch { address: address.to_owned() },
            Some(Mismatch::Cluster(found)) => {
                JoinError::WrongCluster { address: address.to_owned(), found, expected: pin.cluster }
            }
            None => unreachable(error.to_string()),
        }
    })?;
    send_and_wait(&connection, request).await.map_err(|why| match connection.close_reason() {
        Some(ConnectionError::ApplicationClosed(closed)) if closed.error_code == CLOSE_BUSY.into() => {
            JoinError::Busy { address: address.to_owned() }
        }
        Some(ConnectionError::ApplicationClosed(closed)) => JoinError::Lost {
            address: address.to_owned(),
            why: String::from_utf8_lossy(&closed.reason).into(),
        },
        _ => JoinError::Lost { address: address.to_owned(), why },
    })
}

async fn send_and_wait(connection: &Connection, request: Bytes) -> Result<Bytes, String> {
    let (mut tx, mut rx) = connection.open_bi().await.map_err(|error| error.to_string())?;
    tx.write_chunk(request).await.map_err(|error| error.to_string())?;
    tx.finish().map_err(|error| error.to_string())?;
    rx.read_to_end(MAX_ANSWER_BYTES).await.map(Bytes::from).map_err(|error| error.to_string())
}

fn config(
    provider: Arc<rustls::crypto::CryptoProvider>,
    verifier: PinVerifier,
) -> Result<ClientConfig, String> {
    let mut tls = rustls::ClientConfig::builder_with_provider(provider)
        .with_protocol_versions(&[&rustls::version::TLS13])
        .map_err(|error| error.to_string())?
        .dangerous()
        .with_custom_certificate_verifier(Arc::new(verifier))
        .with_no_client_auth();
    tls.alpn_protocols = vec![JOIN_ALPN.to_vec()];
    tls.enable_sni = false;
    let tls = QuicClientConfig::try_from(tls).map_err(|error| error.to_string())?;
    let mut config = ClientConfig::new(Arc::new(tls));
    let mut transport = TransportConfig::default();
    transport.max_idle_timeout(Some(IdleTimeout::from(quinn::VarInt::from_u32(10_000))));
    transport.keep_alive_interval(Some(Duration::from_secs(2)));
    config.transport_config(Arc::new(transport));
    Ok(config)
}
