//! The interface between the protocols of nodes and the network.

use std::{future::Future, pin::Pin, sync::Arc, time::Duration};

use bytes::Bytes;
use tokio::time::Instant;

use crate::error::NetError;

/// The id of a node in the cluster. The log assigns it, and never reuses it.
pub type NodeId = u64;

/// The replicated group of a frame. There is one group now. Every frame names it, so that more groups need no
/// new format.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct GroupId(pub u32);

impl GroupId {
    /// Not a replicated group: for requests to the node itself, such as forwarded commands and status.
    pub const NODE: GroupId = GroupId(0);
    /// The replicated group that every cluster has.
    pub const FIRST: GroupId = GroupId(1);
}

/// The kind of a call or channel. The service of a group assigns the numbers; it may retire them, but never
/// reuse them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Kind(pub u8);

/// The destination of a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Route {
    pub peer: NodeId,
    pub group: GroupId,
    pub kind: Kind,
}

/// The largest datagram, in bytes: a path with an MTU of 1,200 bytes, minus the overhead of QUIC.
pub const MAX_DATAGRAM_BYTES: usize = 1_100;

/// A transfer of any size moves in steps of about this size, and fails only if a step takes [`STALL_LIMIT`].
pub const STEP_BYTES: usize = 256 << 10;
/// See [`STEP_BYTES`]. A link of 140 kbit/s meets it.
pub const STALL_LIMIT: Duration = Duration::from_secs(15);

/// The round trips to allow for a request and its answer, because packets are lost and queued.
pub const EXCHANGE_ROUND_TRIPS: u32 = 4;

/// The connection that a channel uses.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Lane {
    /// The peer's long-lived connection, for small and frequent frames.
    Steady,
    /// A second connection, for megabytes that must not delay heartbeats. Its channels take turns.
    Bulk,
}

/// A boxed future, so that the traits here can be used as trait objects.
pub type BoxFuture<'a, T> = Pin<Box<dyn Future<Output = T> + Send + 'a>>;

/// Sends requests to peers and opens channels, and passes the requests of peers to a [`Service`].
///
/// Every exchange has a deadline, and no method waits longer.
pub trait Transport: Send + Sync + 'static {
    /// Binds the endpoint and starts to serve, on the caller's runtime. A second call changes nothing.
    ///
    /// # Errors
    /// [`NetError::Endpoint`] if the address cannot be bound or the identity cannot be used.
    fn start(&self) -> BoxFuture<'_, Result<(), NetError>>;

    /// Adds an address of `peer`. The latest one is tried first.
    fn add_peer_address(&self, peer: NodeId, address: &str);

    /// Sends a request and waits for its answer.
    fn call(&self, route: Route, body: Bytes, deadline: Instant) -> BoxFuture<'_, Result<Bytes, NetError>>;

    /// Opens a channel of frames, ordered in each direction. `deadline` applies only to the opening.
    fn open(&self, route: Route, lane: Lane, deadline: Instant) -> BoxFuture<'_, Result<Channel, NetError>>;

    /// Returns the usual round trip to `peer`, as last measured; zero if there is no measurement.
    fn round_trip(&self, _peer: NodeId) -> Duration {
        Duration::ZERO
    }

    /// Sends one datagram of at most [`MAX_DATAGRAM_BYTES`]. It may be lost, without an error. While a known
    /// peer has no connection, a few datagrams are kept for it.
    fn send_datagram(&self, peer: NodeId, datagram: Bytes);

    /// Sets the listener for datagrams, and replaces the previous one.
    fn set_listener(&self, listener: Arc<dyn Listener>);

    /// Sets the service of `group`, and replaces the previous one.
    fn serve(&self, group: GroupId, service: Arc<dyn Service>);

    /// Refuses `node` permanently, after it was removed from the cluster. Its connections are closed at once,
    /// its hello is refused, and it is not dialled. It may be called before [`Transport::start`]. A network
    /// without certificates ignores it.
    fn refuse(&self, _node: NodeId) {}

    /// Closes every connection and stops serving. The socket is free a moment later, when its last task has
    /// ended.
    fn stop(&self) -> BoxFuture<'_, ()>;
}

/// Serves requests of peers. `from` is the id in the peer's certificate, not a claim in the message.
pub trait Service: Send + Sync + 'static {
    /// Answers one request. The caller receives `Err` as [`NetError::Refused`].
    fn call(&self, from: NodeId, kind: Kind, body: Bytes) -> BoxFuture<'_, Result<Bytes, String>>;

    /// Serves one channel until it ends.
    fn channel(&self, from: NodeId, kind: Kind, channel: Channel) -> BoxFuture<'_, ()>;
}

/// Receives datagrams.
pub trait Listener: Send + Sync + 'static {
    /// Handles a datagram. It runs on a network task, so it must not wait. `from` is the id in the peer's
    /// certificate.
    fn on_datagram(&self, from: NodeId, datagram: Bytes);
}

/// Both halves of an open channel. Dropping one half abandons it, and the other end gets [`NetError::Lost`].
pub struct Channel {
    pub sender: Box<dyn FrameSender>,
    pub receiver: Box<dyn FrameReceiver>,
}

/// Sends frames of at most [`crate::frame::MAX_FRAME_BYTES`].
pub trait FrameSender: Send {
    /// Sends a frame. It waits while the peer reads too slowly.
    fn send(&mut self, frame: Bytes) -> BoxFuture<'_, Result<(), NetError>>;

    /// Ends the channel in this direction. The peer's [`FrameReceiver::receive`] then returns `None`.
    fn finish(&mut self) -> BoxFuture<'_, Result<(), NetError>>;
}

/// Receives frames.
pub trait FrameReceiver: Send {
    /// Returns the next frame; `None` after the peer has finished. Dropping the future loses nothing: the
    /// next call continues.
    fn receive(&mut self) -> BoxFuture<'_, Result<Option<Bytes>, NetError>>;
}
