//! Serves reads that other nodes forward. They go through the same steps as other requests, from authentication on.
//! The node that passed on the read has done the steps before: limits, hygiene and rate limits.

use std::panic::AssertUnwindSafe;
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

use axum::body::{Body, to_bytes};
use axum::extract::Request;
use bytes::Bytes;
use futures::FutureExt;
use http::header::{CONTENT_LENGTH, HeaderName, HeaderValue};
use shop::ids::RequestId;
use shopnode_base::terms::Consistency;
use shopnode_cluster::peers::{MAX_RESPONSE_BYTES, Peers, ReadRequest, ReadResponse};
use shopnode_telemetry::{adopt, trace_of_caller};
use tokio::runtime::Handle;
use tracing::Instrument;
use tracing::field::Empty;

use super::Balance;
use super::pass_on::fields;
use crate::Pipeline;
use crate::handler::problem;
use crate::state::app::App;
use crate::steps::hygiene::ClientAddress;
use crate::steps::limits::Deadline;
use crate::steps::observe::{Arrival, InFlightRequest};

/// The longest time that this node works on such a read.
const LONGEST: Duration = Duration::from_secs(10);

/// Marks a request that another node has passed on. This node must answer it, and the other node has already counted
/// the caller.
#[derive(Debug, Clone, Copy)]
pub struct PassedOn;

/// Answers reads from other nodes until it is dropped.
pub struct ForPeers {
    app: App,
    pipeline: Pipeline,
}

/// Begins to answer reads from other nodes on the current runtime. It ends when the returned value is dropped.
#[must_use]
pub fn serve_peers(app: App, peers: &Peers) -> Arc<ForPeers> {
    let answering = Arc::new(ForPeers::new(app));
    // A weak reference avoids a cycle: the gateway itself holds the peers.
    let reached: Weak<ForPeers> = Arc::downgrade(&answering);
    peers.answer_reads(Handle::current(), move |question| {
        let reached = reached.upgrade();
        Box::pin(async move {
            let answering = reached.ok_or("this node is stopping")?;
            answering.answer(question).await
        })
    });
    answering
}

impl ForPeers {
    pub fn new(app: App) -> ForPeers {
        ForPeers { pipeline: Pipeline::new(app.clone()), app }
    }

    /// Answers one read, or returns the reason why not.
    pub async fn answer(&self, question: ReadRequest) -> Result<ReadResponse, String> {
        let deadline = Instant::now() + question.remaining.min(LONGEST);
        let answer = tokio::time::timeout_at(deadline.into(), self.read(question, deadline)).await;
        let answer = answer.unwrap_or_else(|_| Err("timed out waiting for a response".to_owned()));
        self.app.metrics.balance.for_peer(answer.is_ok());
        answer
    }

    async fn read(&self, question: ReadRequest, deadline: Instant) -> Result<ReadResponse, String> {
        let app = &self.app;
        let busy = |_| "this node has reached its limit of concurrent requests".to_owned();
        let _slot = app.admission.clone().try_acquire_owned().map_err(busy)?;
        let _in_flight = InFlightRequest::begin(app);
        // The barrier comes before authentication. So a revocation that the other node has applied holds here too.
        let fresh = app.core.barrier(Consistency::Local, Some(question.least_index), deadline);
        fresh.await.map_err(|error| format!("this node is behind the forwarding node: {error}"))?;

        let id = RequestId(question.request);
        let request = request(question, id, deadline).ok_or("the forwarded read is not a valid request")?;
        let span = tracing::info_span!("read.for_peer", trace_id = Empty, request_id = %id);
        adopt(&span, trace_of_caller(request.headers()).as_ref());
        let answered = AssertUnwindSafe(self.pipeline.answer_peer(request)).catch_unwind().instrument(span);
        let Ok(response) = answered.await else { return Err("the handler failed".to_owned()) };
        let (parts, body) = problem::render(response, &app.public_base, &id.to_string()).into_parts();
        let load_per_mille = Balance::load_per_mille(&app.metrics).try_into().unwrap_or(u16::MAX);
        Ok(match to_bytes(body, MAX_RESPONSE_BYTES).await {
            Ok(body) => ReadResponse {
                load_per_mille,
                status: parts.status.as_u16(),
                fields: fields(&parts.headers, |name| *name == CONTENT_LENGTH),
                body,
            },
            // Without a status the other node answers itself, and does not count a failure.
            Err(_) => ReadResponse { load_per_mille, status: 0, fields: Vec::new(), body: Bytes::new() },
        })
    }
}

/// Rebuilds the request, with the extensions that the earlier steps would have added.
fn request(question: ReadRequest, id: RequestId, deadline: Instant) -> Option<Request> {
    let mut request = Request::new(Body::empty());
    *request.uri_mut() = std::str::from_utf8(&question.target).ok()?.parse().ok()?;
    for (name, value) in question.fields {
        let name = HeaderName::from_bytes(&name).ok()?;
        request.headers_mut().append(name, HeaderValue::from_maybe_shared(value).ok()?);
    }
    let extensions = request.extensions_mut();
    extensions.insert(PassedOn);
    extensions.insert(Arrival { id, at: Instant::now() });
    extensions.insert(Deadline(deadline));
    extensions.insert(ClientAddress(question.address));
    Some(request)
}
