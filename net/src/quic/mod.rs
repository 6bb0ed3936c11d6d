//! The transport between real nodes: QUIC (RFC 9000) with mutual TLS 1.3, under the cluster's own authority.
//!
//! Each peer has one long-lived connection. A task keeps it up, so that no election waits for a handshake.
//! Bulk work shares a second one. A connection is usable only after its [`hello`] was accepted. TLS
//! authenticates the peer; the hello verifies that both nodes belong to the same cluster and speak a common
//! protocol. 0-RTT is off, because an attacker could replay such requests.

mod accept;
mod addresses;
mod bulk;
mod congestion;
mod connections;
mod datagram;
mod endpoint;
mod hello;
mod link;
mod peer_stats;
mod stream;
#[cfg(test)]
mod tests;
mod transport;

pub(crate) use endpoint::{CLOSE_BUSY, CLOSE_UNWELCOME, JOIN_ALPN, crypto_provider};
pub use hello::PROTOCOLS;
pub use peer_stats::PeerStats;
pub use transport::{QuicConfig, QuicTransport};
