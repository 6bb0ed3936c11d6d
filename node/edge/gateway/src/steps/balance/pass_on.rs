//! Forwards a read to another node. If that fails in any way, the result is `None`, and this node serves the
//! request.

use std::net::IpAddr;
use std::time::Duration;

use axum::body::{Body, HttpBody};
use axum::extract::Request;
use axum::response::Response;
use bytes::Bytes;
use http::header::{CONTENT_LENGTH, HeaderName, HeaderValue};
use http::{HeaderMap, Method, StatusCode};
use net::NodeId;
use shopnode_cluster::peers::{Fields, NotRead, ReadRequest, ReadResponse};
use shopnode_telemetry::metrics::Spilled;
use shopnode_telemetry::{current_trace, format_traceparent};
use tokio::time::Instant;

use super::{Balance, PassedOn, choose};
use crate::handler::call::Call;
use crate::handler::problem::OwnErrorBody;
use crate::steps::hygiene::ClientAddress;
use crate::steps::observe::REQUEST_ID;

/// The header field with the node that answered, if it is not the node that got the request.
pub const NODE: HeaderName = HeaderName::from_static("shopnode-node");
const TRACEPARENT: HeaderName = HeaderName::from_static("traceparent");

/// A read, and the node that is to answer it.
pub struct PassedRead {
    node: NodeId,
    question: ReadRequest,
    deadline: Instant,
}

impl PassedRead {
    fn new(node: NodeId, call: &Call, request: &Request, deadline: Instant) -> Option<PassedRead> {
        let question = question(call, request, deadline.saturating_duration_since(Instant::now()))?;
        Some(PassedRead { node, question, deadline })
    }
}

impl Balance {
    /// Returns the read that another node is to answer, or `None` if this node answers it. The read is already
    /// authorized.
    pub fn pass_on(&self, call: &Call, request: &Request) -> Option<PassedRead> {
        if !can_pass_on(call, request) {
            return None;
        }
        let Some(node) = self.choose() else {
            self.metrics.balance.spilled(Spilled::Kept);
            return None;
        };
        let limit = Instant::now() + Duration::from_millis(self.settings.timeout_ms);
        PassedRead::new(node, call, request, limit.min(call.deadline.into()))
    }

    /// As [`Balance::pass_on`], for a read that this node may be unable to answer, however busy the others are.
    pub fn pass_on_to_any(&self, call: &Call, request: &Request) -> Option<PassedRead> {
        let candidates = can_pass_on(call, request).then(|| self.candidates(Instant::now()))?;
        let node = choose(&candidates, |below| self.draw(below))?.node;
        PassedRead::new(node, call, request, call.deadline.into())
    }

    /// Sends the read, and returns the other node's response.
    pub async fn ask(&self, PassedRead { node, question, deadline }: PassedRead) -> Option<Response> {
        let others = self.others.get()?;
        let in_flight = InFlightRequest::begin(self, node);
        let answer = others.read(node, &question, deadline).await;
        drop(in_flight);
        let outcome = match &answer {
            Ok(answer) if answer.status == 0 => Spilled::TooLong,
            // The error may be the other node's alone. If it is not, this node reports it itself.
            Ok(answer) if answer.status >= 500 => Spilled::Failed,
            Ok(_) => Spilled::Answered,
            Err(NotRead::Late) => Spilled::Late,
            Err(NotRead::Refused(_)) => Spilled::Refused,
            Err(NotRead::Failed(_)) => Spilled::Failed,
        };
        self.record(node, outcome, answer.as_ref().err());
        let response =
            answer.ok().filter(|_| outcome == Spilled::Answered).and_then(|answer| respond(node, answer));
        response.inspect(|_| tracing::debug!(peer = node, "served by another node"))
    }

    /// Records the outcome of a read that was passed on.
    fn record(&self, node: NodeId, outcome: Spilled, error: Option<&NotRead>) {
        self.metrics.balance.spilled(outcome);
        let now = Instant::now();
        if matches!(outcome, Spilled::Answered | Spilled::TooLong) {
            self.outliers().succeeded(node, now);
            return;
        }
        let peers = self.others.get().map_or(0, |others| others.loads().len());
        let aside = self.outliers().failed(node, peers, now);
        let why = error.map(tracing::field::display);
        match aside {
            Some(time) => {
                tracing::warn!(
                    peer = node,
                    why,
                    ?time,
                    "a node keeps failing forwarded reads and is temporarily excluded"
                )
            }
            None => tracing::debug!(peer = node, why, "a node did not respond to a forwarded read"),
        }
    }
}

/// Returns whether another node may answer the request. It must be a read without a body that was not passed on
/// before. It must not ask for a later index than this node has: such a request waits here, so that the wait does not
/// count as a failure of another node.
fn can_pass_on(call: &Call, request: &Request) -> bool {
    call.method == Method::GET
        && !call.policy.is_download
        && request.extensions().get::<PassedOn>().is_none()
        && request.body().is_end_stream()
        && call.min_index.is_none_or(|wanted| wanted <= call.app.core.applied())
}

fn question(call: &Call, request: &Request, remaining: Duration) -> Option<ReadRequest> {
    let address: IpAddr = request.extensions().get::<ClientAddress>()?.0;
    let target = request.uri().path_and_query()?.as_str();
    let own = |name: &HeaderName| *name == TRACEPARENT || *name == CONTENT_LENGTH;
    let mut fields = fields(request.headers(), own);
    if let Some(trace) = current_trace() {
        fields.push((Bytes::from_static(b"traceparent"), format_traceparent(&trace).into()));
    }
    Some(ReadRequest {
        remaining,
        least_index: call.app.core.applied(),
        request: call.request.0,
        address,
        target: Bytes::copy_from_slice(target.as_bytes()),
        fields,
    })
}

fn respond(node: NodeId, answer: ReadResponse) -> Option<Response> {
    let mut response = Response::new(Body::from(answer.body));
    *response.status_mut() = StatusCode::from_u16(answer.status).ok()?;
    for (name, value) in answer.fields {
        let name = HeaderName::from_bytes(&name).ok()?;
        response.headers_mut().append(name, HeaderValue::from_maybe_shared(value).ok()?);
    }
    response.headers_mut().insert(NODE, HeaderValue::from(node));
    // The other node has already written the problem, with the request id of this node.
    response.extensions_mut().insert(OwnErrorBody);
    Some(response)
}

/// Returns the header fields to send, without those that each node writes itself.
pub(super) fn fields(headers: &HeaderMap, is_own: impl Fn(&HeaderName) -> bool) -> Fields {
    let kept = headers.iter().filter(|(name, _)| !is_own(name) && **name != REQUEST_ID);
    let bytes = |bytes: &[u8]| Bytes::copy_from_slice(bytes);
    kept.map(|(name, value)| (bytes(name.as_str().as_bytes()), bytes(value.as_bytes()))).collect()
}

/// Counts a read while another node works on it, also if the client disconnects.
struct InFlightRequest<'a>(&'a Balance, NodeId);

impl<'a> InFlightRequest<'a> {
    fn begin(balance: &'a Balance, node: NodeId) -> Self {
        balance.metrics.balance.waiting.inc();
        balance.outliers().asked(node);
        Self(balance, node)
    }
}

impl Drop for InFlightRequest<'_> {
    fn drop(&mut self) {
        self.0.metrics.balance.waiting.dec();
        self.0.outliers().ended(self.1);
    }
}
