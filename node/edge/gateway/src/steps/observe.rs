//! The outermost step. It gives the request an id, a span and its time of arrival, writes the body of problems, and
//! turns a panic into a problem. It also logs and counts the response.

use std::panic::AssertUnwindSafe;
use std::pin::pin;
use std::time::Instant;

use axum::extract::Request;
use axum::response::{IntoResponse, Response};
use futures::FutureExt;
use http::Method;
use http::header::{HeaderName, HeaderValue};
use shop::catalog::Sku;
use shop::ids::RequestId;
use shop::order::{self, Wanted};
use shop::{Code, Command, Outcome, Reply};
use shopnode_base::clock::fresh_request_id;
use shopnode_telemetry::store::LIST_SEPARATOR;
use shopnode_telemetry::{adopt, mark_failed, mark_routine, trace_of_caller};
use tracing::Instrument;
use tracing::field::Empty;

use super::route::RouteName;
use crate::connection::serve::Peer;
use crate::handler::problem::{self, Answered, Problem};
use crate::handler::reader::Reader;
use crate::handler::response;
use crate::state::app::App;

/// The id of the request, in the response, the log and the events.
pub const REQUEST_ID: HeaderName = HeaderName::from_static("shopnode-request-id");

/// The id that a proxy gave the request.
const PROXY_REQUEST_ID: HeaderName = HeaderName::from_static("x-request-id");

/// The readiness probe of load balancers. That a node is not ready is a normal answer here and not an error.
const READINESS: &str = "/readyz";
/// In HTTP/2 a client can send kilobytes as its method.
const METHOD_BYTES: usize = 16;
/// The routes by which programs and people watch the shop, by their beginnings. Their traces would displace the others.
const WATCHING: [&str; 11] = [
    "/livez",
    READINESS,
    "/metrics",
    "/assets/",
    "/console",
    "/admin/v1/cluster",
    "/admin/v1/events",
    "/admin/v1/logs",
    "/admin/v1/traces",
    "/admin/v1/metrics",
    "/admin/v1/grafana",
];

/// The id of a request, and when it arrived.
#[derive(Debug, Clone, Copy)]
pub struct Arrival {
    pub id: RequestId,
    pub at: Instant,
}

/// Runs the inner steps, and reports their response.
pub async fn observe(
    app: &App,
    mut request: Request,
    next: impl AsyncFnOnce(Request) -> Response,
) -> Response {
    // A request that a kept response was not given to has its id already.
    let known = request.extensions().get::<Arrival>().copied();
    let arrival =
        known.map_or_else(|| fresh_request_id(&app.clock).map(|id| Arrival { id, at: Instant::now() }), Ok);
    let Ok(arrival) = arrival else {
        tracing::error!("the operating system provides no randomness: cannot generate request ids");
        let problem = Problem::new(Code::Internal, "cannot generate a request id").into_response();
        return problem::render(problem, &app.public_base, "");
    };
    let since = app.core.applied();
    request.extensions_mut().insert(arrival);
    let method = request.method().clone();
    let reader = Reader::of(&request);
    let id = arrival.id.to_string();
    let span = tracing::info_span!(
        "http.request",
        trace_id = Empty,
        request_id = id,
        proxy_request_id = Empty,
        http.request.method = method.as_str().get(..METHOD_BYTES).unwrap_or(method.as_str()),
        http.route = Empty,
        http.response.status_code = Empty,
        code = Empty,
        order = Empty,
        sku = Empty,
    );
    if let Some(given) = proxy_request_id(app, &request) {
        span.record("proxy_request_id", given);
    }
    adopt(&span, trace_of_caller(request.headers()).as_ref());
    let _in_flight = InFlightRequest::begin(app);
    // The future of all inner steps is large. Unpinned, each wrapper would copy it.
    let inner = pin!(next(request));
    let answer = AssertUnwindSafe(inner).catch_unwind().instrument(span.clone()).await;
    let answer = answer.unwrap_or_else(|_| {
        // The panic hook has logged the message and the place.
        span.in_scope(|| tracing::error!("a handler panicked: the request failed"));
        Problem::new(Code::Internal, "the handler failed").into_response()
    });
    let answer = match &reader {
        Some(reader) => problem::explain(app, reader, answer, &id),
        None => answer,
    };
    let mut answer = problem::render(answer, &app.public_base, &id);
    if let Ok(value) = HeaderValue::try_from(id) {
        answer.headers_mut().insert(REQUEST_ID, value);
    }
    response::add_freshness(app, since, &mut answer);
    span.in_scope(|| record(app, &span, &method, &answer, arrival.at));
    answer
}

/// Returns the `X-Request-Id` of a trusted proxy. The log has it beside the node's own id. A longer one, or one with other
/// characters than letters, digits, `-` and `_`, is ignored.
pub fn proxy_request_id<'a>(app: &App, request: &'a Request) -> Option<&'a str> {
    let peer = request.extensions().get::<Peer>().filter(|peer| app.http.trusts(peer.0.ip()));
    let given = peer.and_then(|_| request.headers().get(PROXY_REQUEST_ID)?.to_str().ok())?;
    let is_plain = given.bytes().all(|byte| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_'));
    (is_plain && (1..=64).contains(&given.len())).then_some(given)
}

fn record(app: &App, span: &tracing::Span, method: &Method, answer: &Response, since: Instant) {
    let route = answer.extensions().get::<RouteName>().map_or("unmatched", |name| &*name.0);
    let code = answer.extensions().get::<Answered>().map(|answered| answered.0.as_str());
    let status = answer.status().as_u16();
    let elapsed = since.elapsed();
    app.metrics.http.answered(route, method, answer.status(), elapsed);
    tracing::record_all!(span, http.route = route, http.response.status_code = status, code = code);
    // Anybody can cause any number of refusals.
    let is_turned_away = status == 429 || answer.extensions().get::<RouteName>().is_none();
    if is_turned_away || method.is_safe() && WATCHING.iter().any(|watching| route.starts_with(watching)) {
        mark_routine(span);
    }
    let elapsed_ms = elapsed.as_micros() as f64 / 1_000.0;
    // A load balancer repeats the probe while a node joins or drains, and would fill the log.
    let is_told_by_a_probe = route == READINESS && code == Some(Code::NotReady.as_str());
    let has_failed = status >= 500 && !is_told_by_a_probe;
    if has_failed {
        mark_failed(span);
    }
    if has_failed && (code != Some(Code::Overloaded.as_str()) || app.load.logs_refusal(app.clock.now_ms())) {
        tracing::warn!(route, status, code, elapsed_ms, "answered");
    } else {
        tracing::debug!(route, status, code, elapsed_ms, "answered");
    }
}

/// Lets searches find the current request by the order that it has placed or changed, and by its SKUs.
pub fn record_order(reply: &Reply) {
    if let Ok(Outcome::Order(order::Outcome::Order(id, order))) = &reply.result {
        let skus = list(order.lines.iter().map(|line| &line.sku));
        let span = tracing::Span::current();
        tracing::record_all!(span, order = %id, sku = skus);
    }
}

/// Lets searches find an order that failed for lack of stock. After other rejections a SKU may be anything that was typed.
pub fn record_wanted(command: &Command, reply: &Reply) {
    if reply.result.as_ref().is_err_and(|rejection| rejection.code == Code::OutOfStock)
        && let Command::Order(order::Command::PlaceOrder(place)) = command
        && let Wanted::Lines { lines, .. } = &place.wanted
    {
        tracing::Span::current().record("sku", list(lines.iter().map(|line| &line.sku)));
    }
}

fn list<'a>(skus: impl Iterator<Item = &'a Sku>) -> String {
    skus.map(Sku::as_str).collect::<Vec<_>>().join(LIST_SEPARATOR)
}

/// Counts a request until it ends, also if the client disconnects.
pub struct InFlightRequest<'a>(&'a App);

impl<'a> InFlightRequest<'a> {
    pub fn begin(app: &'a App) -> Self {
        app.metrics.http.in_flight.inc();
        Self(app)
    }
}

impl Drop for InFlightRequest<'_> {
    fn drop(&mut self) {
        self.0.metrics.http.in_flight.dec();
    }
}

#[cfg(test)]
mod tests {
    use axum::body::Body;
    use axum::extract::Request;

    use super::proxy_request_id;
    use crate::connection::serve::Peer;
    use crate::testing::Harness;

    #[test]
    fn only_trusted_proxies_name_requests() {
        let harness =
            <Harness>::with(|config| config.http.trusted_proxies = vec!["10.0.0.0/8".parse().unwrap()]);
        let check = |peer: &str, given: &str, expect| {
            let mut request = Request::builder().header("x-request-id", given).body(Body::empty()).unwrap();
            request.extensions_mut().insert(Peer(peer.parse().unwrap()));
            assert_eq!(proxy_request_id(&harness.app, &request), expect, "{peer} {given}");
        };
        check("10.0.0.1:9", "a-1_B", Some("a-1_B"));
        check("192.0.2.1:9", "a-1_B", None);
        check("10.0.0.1:9", "a b", None);
        check("10.0.0.1:9", "", None);
        check("10.0.0.1:9", &"a".repeat(65), None);
    }
}
