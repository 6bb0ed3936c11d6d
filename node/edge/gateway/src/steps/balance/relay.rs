//! Relays whole requests to a ready peer while this node is cut off from its leader.
//!
//! The peer runs its entire pipeline with the client's address, so the guard, the rate limits and the waiting room apply
//! there. A request goes to at most one peer, which never relays it further. Once a write is sent, this node does not
//! serve it, whatever happens.

mod serve;
mod wire;

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Result, ensure};
use arc_swap::ArcSwapOption;
use axum::body::{Body, HttpBody};
use axum::extract::Request;
use axum::response::{IntoResponse, Response};
use net::{Channel, NodeId};
use shop::Code;
use shopnode_cluster::peers::Peers;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::{Instant, timeout_at};

pub use self::serve::serve_relayed;
use self::wire::{RequestHead, ResponseHead};
use super::NODE;
use crate::handler::problem::Problem;
use crate::state::app::App;
use crate::steps::hygiene::{self, ClientAddress};
use crate::steps::limits::{self, UPLOAD_TIME};
use crate::steps::observe::observe;
use crate::steps::route::CONSISTENCY;

/// This node serves further requests itself, as well as it can.
const MAX_IN_FLIGHT: usize = 512;
/// How long all peers together may take to accept a request.
const ACCEPT_LIMIT: Duration = Duration::from_secs(2);

/// Knows whether this node relays, and to which peers.
pub struct Relay {
    targets: ArcSwapOption<Targets>,
    slots: Arc<Semaphore>,
}

pub(crate) struct Targets {
    peers: Peers,
    nodes: Vec<NodeId>,
}

impl Relay {
    pub(super) fn new() -> Relay {
        Relay { targets: ArcSwapOption::empty(), slots: Arc::new(Semaphore::new(MAX_IN_FLIGHT)) }
    }

    /// Sends each request to the first of `nodes` that accepts it. Without any, this node serves requests itself.
    pub fn set_targets(&self, peers: &Peers, nodes: Vec<NodeId>) {
        self.targets.store((!nodes.is_empty()).then(|| Arc::new(Targets { peers: peers.clone(), nodes })));
    }

    /// Returns the peers for a request that is to be relayed.
    pub(crate) fn targets_for(&self, request: &Request) -> Option<Arc<Targets>> {
        self.targets.load_full().filter(|_| !is_for_this_node(request))
    }
}

/// Load balancers and operators must see this node as it is.
fn is_for_this_node(request: &Request) -> bool {
    let path = request.uri().path();
    matches!(path, "/livez" | "/readyz" | "/metrics")
        || path.starts_with("/admin/")
        || request.headers().get(CONSISTENCY).is_some_and(|level| level == "local")
        || request.extensions().get::<serve::Relayed>().is_some()
}

impl Targets {
    /// Returns `None` if this node is to serve the request, which is then unchanged.
    pub(crate) async fn relay(&self, app: &App, request: &mut Request) -> Option<Response> {
        let mut checked = without_body(request);
        limits::check_size(app, &checked).ok()?;
        hygiene::clean(app, &mut checked).ok()?;
        let head = RequestHead::new(request, checked.extensions().get::<ClientAddress>()?.0);
        let slot = app.balancer.relay.slots.clone().try_acquire_owned().ok()?;
        let (node, channel) = self.connect().await?;
        let is_repeatable = request.method().is_safe() && request.body().is_end_stream();
        match exchange(channel, &head, std::mem::take(request.body_mut()), slot).await {
            Ok(mut response) => {
                response.headers_mut().entry(NODE).or_insert_with(|| node.into());
                Some(response)
            }
            Err(error) => {
                tracing::debug!(peer = node, %error, "a relayed request failed");
                if is_repeatable {
                    return None;
                }
                let detail = format!("this node relayed the request to node {node}, and got no response");
                let problem = Problem::new(Code::OutcomeUnknown, detail).retry_after(1);
                Some(observe(app, checked, async move |_| problem.into_response()).await)
            }
        }
    }

    async fn connect(&self) -> Option<(NodeId, Channel)> {
        let deadline = Instant::now() + ACCEPT_LIMIT;
        for node in &self.nodes {
            match self.open(*node, deadline).await {
                Ok(channel) => return Some((*node, channel)),
                Err(error) => tracing::debug!(peer = node, %error, "a peer did not accept a relayed request"),
            }
        }
        None
    }

    async fn open(&self, node: NodeId, deadline: Instant) -> Result<Channel> {
        let mut channel = self.peers.open_relay(node, deadline).await?;
        let greeting = timeout_at(deadline, channel.receiver.receive()).await??;
        ensure!(greeting.as_deref() == Some(wire::GREETING), "unknown greeting");
        Ok(channel)
    }
}

async fn exchange(
    channel: Channel,
    head: &RequestHead,
    body: Body,
    slot: OwnedSemaphorePermit,
) -> Result<Response> {
    let Channel { sender, mut receiver } = channel;
    let head = storage::encode(head)?;
    let response = {
        // The peer enforces the request's own deadline, and the connection to a dead peer ends within seconds.
        let mut response = pin!(wire::receive_head::<ResponseHead>(&mut *receiver, UPLOAD_TIME));
        // The peer may respond before it has read the body, and then reads no more of it.
        tokio::select! {
            early = &mut response => early,
            _ = wire::send(sender, head, body) => response.await,
        }
    };
    response?.into_response(wire::receive_body(receiver, Some(slot)))
}

fn without_body(request: &Request) -> Request {
    let mut copy = Request::new(Body::empty());
    copy.method_mut().clone_from(request.method());
    copy.uri_mut().clone_from(request.uri());
    *copy.version_mut() = request.version();
    copy.headers_mut().clone_from(request.headers());
    copy.extensions_mut().clone_from(request.extensions());
    copy
}
