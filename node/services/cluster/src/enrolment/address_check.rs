//! Checks that the cluster reaches a joining machine at its advertised address, before the token is used.
//!
//! This is the join exchange in reverse. The machine listens with a certificate authority that it has made for this
//! purpose, and pins it in its request. So another program at that address does not pass.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Result;
use bytes::Bytes;
use futures::stream::{FuturesUnordered, StreamExt};
use net::{
    Authority, BoxFuture, ClusterId, JoinError, Pin, QuicConfig, QuicTransport, Registrar, Transport,
    Validity, request_join,
};
use tokio::time::timeout;

pub const ADDRESS_UNREACHABLE: &str = "join_address_unreachable";
/// The cluster in the listener's certificate. The name of a Kubernetes service also leads to pods that are joining,
/// and these must not look like impostors of the real cluster.
pub const NO_CLUSTER: ClusterId = ClusterId([0; 16]);

/// Enough for a handshake that loses its first two attempts.
const DIAL_LIMIT: Duration = Duration::from_secs(5);
const RESOLVE_LIMIT: Duration = Duration::from_secs(2);
/// The number of a host name's addresses that are tried.
const MAX_ADDRESSES: usize = 4;
/// From 2020 to 2096, so that a wrong clock does not look like a wrong address.
const VALIDITY: Validity = Validity { from_ms: 1_600_000_000_000, until_ms: 4_000_000_000_000 };

/// Listens at `address` until the endpoint is stopped. Also returns the hash to pin.
///
/// # Errors
/// When the address cannot be bound.
pub async fn listen(address: SocketAddr) -> Result<(QuicTransport, [u8; 32])> {
    let authority = Authority::generate(NO_CLUSTER, VALIDITY)?;
    let endpoint = QuicTransport::new(QuicConfig::new(authority.issue(1, VALIDITY)?, address));
    endpoint.set_registrar(Arc::new(Echo));
    endpoint.start().await?;
    Ok((endpoint, authority.key_sha256()))
}

/// Dials the machine at `address`. `Err` has the reason why that failed.
pub(super) async fn dial(address: &str, authority_sha256: [u8; 32]) -> Result<(), &'static str> {
    let pin = Pin { authority_sha256, cluster: NO_CLUSTER };
    let resolved = timeout(RESOLVE_LIMIT, tokio::net::lookup_host(address)).await;
    let Ok(Ok(sockets)) = resolved else { return Err("the host name does not resolve") };
    let mut attempts = FuturesUnordered::new();
    for socket in sockets.take(MAX_ADDRESSES) {
        attempts.push(async move {
            request_join(&socket.to_string(), pin, Bytes::from_static(b"ping"), DIAL_LIMIT).await
        });
    }
    let mut why = "no connection over UDP";
    while let Some(attempt) = attempts.next().await {
        match attempt {
            Ok(_) => return Ok(()),
            Err(JoinError::PinMismatch { .. } | JoinError::WrongCluster { .. }) => {
                why = "something else responds there"
            }
            Err(_) => {}
        }
    }
    Err(why)
}

struct Echo;

impl Registrar for Echo {
    fn register(&self, _from: SocketAddr, request: Bytes) -> BoxFuture<'_, Bytes> {
        Box::pin(async { request })
    }
}
