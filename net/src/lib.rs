//! Moves bytes between nodes. It never interprets messages, never elects a leader, and keeps no state across
//! a restart.
//!
//! - [`Transport`]: the interface for `raft` and the node, with calls, ordered channels and a deadline on
//!   every exchange.
//! - [`QuicTransport`]: the real transport, between nodes that authenticate with an [`Identity`].
//! - [`request_join`] and [`Registrar`]: the exchange by which a machine without a certificate requests one.
//! - [`Isolated`]: the transport of a cluster of one node.
//! - [`Gossip`]: which nodes are alive, by SWIM over datagrams.
//! - [`sim`]: a simulated network that delays, loses and cuts, by a seed.

mod error;
pub mod frame;
mod identity;
mod isolated;
mod join;
mod members;
mod quic;
pub mod sim;
mod swim;
mod transport;

pub use error::{NetError, explain_bind_error};
pub use identity::{
    Authority, CertificateRequest, ClusterId, Identity, IdentityError, NodeKey, Validity,
    cluster_and_node_in, cluster_of_authority, key_sha256, validity_of,
};
pub use isolated::Isolated;
pub use join::{JoinError, MAX_ANSWER_BYTES, MAX_REQUEST_BYTES, Pin, Registrar, request_join};
pub use members::{Liveness, Members, Peer, Profile};
pub use quic::{PROTOCOLS, PeerStats, QuicConfig, QuicTransport};
pub use swim::{Gossip, GossipConfig, ProbeTimings};
pub use transport::{
    BoxFuture, Channel, EXCHANGE_ROUND_TRIPS, FrameReceiver, FrameSender, GroupId, Kind, Lane, Listener,
    MAX_DATAGRAM_BYTES, NodeId, Route, STALL_LIMIT, STEP_BYTES, Service, Transport,
};
