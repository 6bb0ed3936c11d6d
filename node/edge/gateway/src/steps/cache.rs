//! Serves responses from the [cache](crate::cache), in two places.
//!
//! [`answer`] comes before all expensive steps, for plain requests whose response is there. It keeps the limits, the checks
//! of the request and the authentication. A hit is to cost little more than the connection itself. So it has no routing, no
//! span, no timer, no JSON, and for a guest no state read. The header fields are copied as one block, and the body is shared.
//!
//! [`serve`] comes after routing, for all other requests to routes whose response is the same for every caller. It also
//! fills the cache.

use std::borrow::Cow;
use std::future::Future;
use std::sync::Arc;
use std::time::{Duration, Instant};

use axum::body::{HttpBody, to_bytes};
use axum::extract::Request;
use axum::response::{IntoResponse, Response};
use http::header::{
    AGE, CACHE_CONTROL, ETAG, HeaderName, HeaderValue, IF_MATCH, IF_NONE_MATCH, RANGE, SET_COOKIE,
};
use http::{HeaderMap, Method, StatusCode};
use shop::Code;
use shopnode_auth::Principal;
use shopnode_base::clock::fresh_request_id;

use super::balance::NODE;
use super::observe::{Arrival, REQUEST_ID, proxy_request_id};
use super::route::{CONSISTENCY, MIN_INDEX, RouteName, min_index};
use super::{authenticate, console_host, guard, https, hygiene, limits, rate_limit};
use crate::cache::{CACHE_STATUS, Entry, Found, MAX_BODY_BYTES, MadeAt, SURROGATE_KEY, Sources};
use crate::handler::conditional::tagged;
use crate::handler::problem::Problem;
use crate::handler::response::{INDEX, LAG};
use crate::state::app::App;
use crate::viewer::shares_cache;
use crate::visit::cache_key;

/// How long a request waits for the same response to another request. After that it makes its own.
const COLLAPSED_WAIT: Duration = Duration::from_millis(500);
/// How long a request waits for the read model to confirm a list. After that it makes its own, which may wait longer.
const CONFIRMATION_WAIT: Duration = Duration::from_millis(500);
/// Fields that need more than a lookup: a fresher state, a part of the body, a trace, or a check of their own.
const PARTICULAR: [HeaderName; 6] = [
    CONSISTENCY,
    MIN_INDEX,
    RANGE,
    IF_MATCH,
    HeaderName::from_static("idempotency-key"),
    HeaderName::from_static("traceparent"),
];

/// Returns the cached response to a plain request, if it is good.
pub fn find(app: &App, request: &Request) -> Option<Found> {
    let method = request.method();
    let headers = request.headers();
    let is_plain = (method == Method::GET || method == Method::HEAD)
        && request.body().is_end_stream()
        && !PARTICULAR.iter().any(|name| headers.contains_key(name))
        && !console_host::is_misdirected(&app.http, request)
        && https::redirect(app, request).is_none();
    if is_plain {
        app.response_cache.find(&*app.core, &*app.health, &app.read_model, &key(request)?)
    } else {
        None
    }
}

/// Returns whether a caller who is not authenticated yet may get what [`find`] has found.
pub async fn is_for_caller(app: &App, headers: &HeaderMap, path: &str) -> bool {
    let Some(principal) = authenticate::peek(app, headers).await else { return false };
    shares_cache(app, &principal, path)
}

/// Answers a request with what [`find`] has found. An overloaded node does this, too: it takes no slot.
///
/// # Errors
/// The errors of the steps before a route: limits, hygiene and credentials.
pub async fn answer(app: &App, request: &mut Request, found: Found) -> Result<Response, Problem> {
    let since = Instant::now();
    let id = fresh_request_id(&app.clock)
        .map_err(|_| Problem::new(Code::Internal, "cannot generate a request id"))?;
    // The log has the id with each decision of the guard, and a refusal keeps it.
    request.extensions_mut().insert(Arrival { id, at: since });
    limits::check_size(app, request)?;
    hygiene::clean(app, request)?;
    guard::admit(app, request)?;
    let by_address = rate_limit::admit(app, request)?;
    let by_client = authenticate::authenticate(app, request).await?;
    let mut response = respond(app, &found, request.headers(), HIT)?;
    app.response_cache.hit(&key(request).unwrap_or_default(), &found.entry, request.headers());
    if let Some(address) = guard::scored(request) {
        app.guard.answered(address, response.status());
    }
    let headers = response.headers_mut();
    for status in by_address.iter().chain(&by_client) {
        rate_limit::add_headers(status, headers);
    }
    if let Ok(value) = HeaderValue::try_from(id.to_string()) {
        headers.insert(REQUEST_ID, value);
    }
    let route = &*found.entry.route.0;
    let status = response.status();
    app.metrics.http.answered(route, request.method(), status, since.elapsed());
    tracing::debug!(
        request_id = %id,
        proxy_request_id = proxy_request_id(app, request),
        route,
        status = status.as_u16(),
        "served from the cache"
    );
    Ok(response)
}

const HIT: HeaderValue = HeaderValue::from_static("shopnode; hit");
const COLLAPSED: HeaderValue = HeaderValue::from_static("shopnode; fwd=miss; collapsed");
const STORED: HeaderValue = HeaderValue::from_static("shopnode; fwd=miss; stored");
const NOT_STORED: HeaderValue = HeaderValue::from_static("shopnode; fwd=miss");

/// Returns the conditions and the accepted encodings of a request that [`serve`] can answer, and removes the conditions
/// from it. So the route makes a whole response, which others can use.
pub fn take_conditions(app: &App, request: &mut Request) -> Option<HeaderMap> {
    let headers = request.headers();
    let is_late = min_index(headers).ok()?.is_some_and(|wanted| wanted > app.core.applied());
    let is_general = (request.method() == Method::GET || request.method() == Method::HEAD)
        && request.body().is_end_stream()
        && !headers.contains_key(CONSISTENCY)
        && !headers.contains_key(RANGE)
        && key(request).is_some();
    let principal = request.extensions().get().unwrap_or(&Principal::Guest);
    if is_late || !is_general || !shares_cache(app, principal, request.uri().path()) {
        return None;
    }
    let conditions = headers.clone();
    request.headers_mut().remove(IF_MATCH);
    request.headers_mut().remove(IF_NONE_MATCH);
    Some(conditions)
}

/// A request to a route whose response is the same for every caller.
pub struct Asked {
    /// What [`key`] returned.
    pub key: String,
    pub route: RouteName,
    /// Whether the response shows the state.
    pub is_stateful: bool,
    /// What [`take_conditions`] returned.
    pub conditions: HeaderMap,
}

/// Answers a request from the cache, or with what `build` makes. Of several requests for one answer, one builds it, and
/// the others wait.
pub async fn serve(app: &App, asked: Asked, build: impl Future<Output = Response>) -> Response {
    let Asked { key, conditions, .. } = &asked;
    let wanted = min_index(conditions).ok().flatten().unwrap_or(0);
    if let Some(found) = find_since(app, key, wanted).await {
        app.response_cache.hit(key, &found.entry, conditions);
        return respond(app, &found, conditions, HIT).unwrap_or_else(Problem::into_response);
    }
    // Without memory, another request's response would never be there.
    let _building = match app.response_cache.has_memory().then(|| app.response_cache.builders.begin(key)) {
        None => None,
        Some(Ok(building)) => Some(building),
        Some(Err(mut ended)) => {
            // It ends with an error when the other request is done.
            let _ = tokio::time::timeout(COLLAPSED_WAIT, ended.changed()).await;
            if let Some(found) = find_since(app, key, wanted).await {
                app.metrics.cache.collapsed.inc();
                return respond(app, &found, conditions, COLLAPSED).unwrap_or_else(Problem::into_response);
            }
            None
        }
    };
    app.metrics.cache.misses.inc();
    let states = app.core.changes().states();
    let applied = app.core.applied();
    let response = build.await;
    match made(&asked, response, MadeAt { index: applied, states, until: None }).await {
        Made::Entry(entry) => {
            let found = Found { index: entry.made_at.index, entry: Arc::new(entry) };
            let is_kept = app.response_cache.keep(key, found.entry.clone());
            let status = if is_kept { STORED } else { NOT_STORED };
            respond(app, &found, conditions, status).unwrap_or_else(Problem::into_response)
        }
        Made::Other(response) => with_conditions(response, conditions),
    }
}

/// Returns a cached response that reflects the index `wanted`, which this node has applied. A list does so only once the read
/// model has the changes up to it.
async fn find_since(app: &App, key: &str, wanted: u64) -> Option<Found> {
    let find = || app.response_cache.find(&*app.core, &*app.health, &app.read_model, key);
    let found = find()?;
    if found.index >= wanted {
        return Some(found);
    }
    // Boxed, so that the futures of all other requests stay small.
    Box::pin(app.read_model.reach(wanted, Instant::now() + CONFIRMATION_WAIT)).await.ok()?;
    find().filter(|found| found.index >= wanted)
}

/// What a route has made.
enum Made {
    /// A response for everybody.
    Entry(Entry),
    /// A response that is not kept: an error, another node's, or a large one.
    Other(Response),
}

async fn made(asked: &Asked, response: Response, before: MadeAt) -> Made {
    let Some(made_at) = made_at(asked, &response, before) else { return Made::Other(response) };
    let (mut parts, body) = response.into_parts();
    let sources = parts.extensions.remove::<Sources>();
    match to_bytes(body, MAX_BODY_BYTES as usize).await {
        Ok(body) => Made::Entry(Entry::new(asked.route.clone(), made_at, sources, parts.headers, body)),
        Err(error) => {
            tracing::error!(%error, "a response was interrupted");
            Made::Other(Problem::new(Code::Internal, "the response was interrupted").into_response())
        }
    }
}

/// Returns the state that a response shows, or `None` if the response is not to be kept.
fn made_at(asked: &Asked, response: &Response, before: MadeAt) -> Option<MadeAt> {
    let headers = response.headers();
    let is_small = response.body().size_hint().exact().is_some_and(|bytes| bytes <= MAX_BODY_BYTES);
    // Another node's response may be from a later state than this node's.
    let is_others = headers.contains_key(NODE);
    if response.status() != StatusCode::OK || !is_small || is_others || headers.contains_key(SET_COOKIE) {
        return None;
    }
    // A page says for itself whether it shows the state, and whether others may see it.
    if headers.get(CACHE_CONTROL).is_some_and(|value| value == "no-store") {
        return None;
    }
    if !asked.is_stateful && !headers.contains_key(SURROGATE_KEY) {
        return Some(before);
    }
    // Without tags no change would end it.
    let index = headers.get(INDEX).filter(|_| headers.contains_key(SURROGATE_KEY))?;
    Some(MadeAt {
        index: index.to_str().ok()?.parse().ok()?,
        until: response.extensions().get().copied(),
        ..before
    })
}

/// Answers with a cached response, and says how fresh it is.
fn respond(app: &App, found: &Found, request: &HeaderMap, status: HeaderValue) -> Result<Response, Problem> {
    let mut response = found.entry.answer(request)?;
    let headers = response.headers_mut();
    headers.insert(INDEX, HeaderValue::from(found.index));
    headers.insert(CACHE_STATUS, status);
    if let Some(until) = found.entry.made_at.until {
        app.response_cache.outside.end_in(until.0.since(app.health.shop_time()), headers);
    }
    // The response is as old as the last contact with the cluster: until then the node knows of every change.
    match app.health.silence() {
        Some(silence) => {
            headers.insert(LAG, HeaderValue::from(silence.as_millis() as u64));
            headers.insert(AGE, HeaderValue::from(silence.as_secs()));
        }
        None => {
            headers.remove(LAG);
            headers.remove(AGE);
        }
    }
    Ok(response)
}

/// Applies the conditions of a request to a response that is not kept.
fn with_conditions(mut response: Response, conditions: &HeaderMap) -> Response {
    response.headers_mut().entry(CACHE_STATUS).or_insert(NOT_STORED);
    let tag = response.headers().get(ETAG).and_then(|tag| tag.to_str().ok()).map(str::to_owned);
    match tag.filter(|_| response.status() == StatusCode::OK) {
        Some(tag) => tagged(response, &tag, conditions).unwrap_or_else(Problem::into_response),
        None => response,
    }
}

/// Returns the key of a request's response, or `None` if the request bypasses the cache.
pub fn key(request: &Request) -> Option<Cow<'_, str>> {
    cache_key(request.uri(), request.headers())
}
