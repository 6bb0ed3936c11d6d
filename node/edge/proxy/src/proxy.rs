//! The path of a request: the cache, then the upstreams, then the cache again.

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, SystemTime};

use bytes::{Bytes, BytesMut};
use http::header::{
    ACCEPT_ENCODING, AGE, CACHE_CONTROL, CONTENT_ENCODING, CONTENT_LENGTH, CONTENT_LOCATION, CONTENT_RANGE,
    CONTENT_TYPE, DATE, ETAG, IF_MATCH, IF_MODIFIED_SINCE, IF_NONE_MATCH, IF_RANGE, IF_UNMODIFIED_SINCE,
    LAST_MODIFIED, LOCATION, RANGE, UPGRADE, VARY,
};
use http::{HeaderMap, HeaderName, HeaderValue, Method, Request, Response, StatusCode, Uri};
use http_body_util::{BodyExt, Full, Limited};
use hyper::body::{Body as HttpBody, Incoming};
use tokio::sync::Semaphore;
use tokio::time::{sleep, timeout};

use crate::builders::Builders;
use crate::directives::Directives;
use crate::encoding::{Encoding, weaken_tag};
use crate::fields::{self, Client};
use crate::policy::{self, Stored, Use};
use crate::store::Store;
use crate::upstreams::{Passing, Upstreams, is_failure};
use crate::{Body, BoxError, Error, Settings};

const CACHE_STATUS: HeaderName = HeaderName::from_static("cache-status");
/// A request tries this many upstreams at most.
const ATTEMPTS: usize = 3;
/// How long a request waits for the response to another one. After that it asks an upstream itself.
const COLLAPSED_WAIT: Duration = Duration::from_secs(2);

/// How long a response waits until another one is compressed.
const COMPRESS_WAIT: Duration = Duration::from_millis(100);
/// The largest body that is held in memory, so that its request can be repeated.
const REPEATED_BYTES: u64 = 64 << 10;

/// The media types of responses that send events as they happen, and may never end.
const STREAMS: [&str; 3] = ["text/event-stream", "application/x-ndjson", "multipart/x-mixed-replace"];

/// A proxy with its cache. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Proxy(Arc<Inner>);

#[derive(Debug)]
struct Inner {
    settings: Settings,
    store: Store,
    builders: Builders,
    upstreams: Upstreams,
    /// One response at a time, so that pages leave CPU time to orders.
    compressing: Arc<Semaphore>,
    hits: AtomicU64,
    misses: AtomicU64,
    failures: AtomicU64,
}

/// What the proxy has counted since its start, and what it holds.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Counts {
    pub hits: u64,
    pub misses: u64,
    /// Requests that no upstream answered.
    pub failures: u64,
    pub cache_bytes: usize,
    pub cache_entries: usize,
    pub upstreams_available: usize,
    pub upstreams: usize,
}

impl Proxy {
    /// Makes a proxy. With a health path it checks its upstreams until it is dropped, and needs a runtime for that.
    ///
    /// # Errors
    /// [`Error::Address`] when an upstream's address is wrong.
    pub fn new(settings: Settings) -> Result<Proxy, Error> {
        let upstreams = Upstreams::new(&settings)?;
        let store = Store::new(settings.cache_bytes);
        let (builders, hits, misses, failures) = Default::default();
        let compressing = Arc::new(Semaphore::new(1));
        let inner =
            Arc::new(Inner { settings, store, builders, upstreams, compressing, hits, misses, failures });
        if let Some(path) = inner.settings.health_path.clone() {
            let weak = Arc::downgrade(&inner);
            let interval = inner.settings.health_interval;
            tokio::spawn(async move {
                while let Some(inner) = weak.upgrade() {
                    inner.upstreams.check(&path).await;
                    drop(inner);
                    sleep(interval).await;
                }
            });
        }
        Ok(Proxy(inner))
    }

    pub fn counts(&self) -> Counts {
        let (cache_bytes, cache_entries) = self.0.store.size();
        let (upstreams_available, upstreams) = self.0.upstreams.available();
        Counts {
            hits: self.0.hits.load(Ordering::Relaxed),
            misses: self.0.misses.load(Ordering::Relaxed),
            failures: self.0.failures.load(Ordering::Relaxed),
            cache_bytes,
            cache_entries,
            upstreams_available,
            upstreams,
        }
    }

    /// Drops all stored responses.
    pub fn empty(&self) {
        self.0.store.empty();
    }

    /// Answers a request from the cache or by an upstream.
    ///
    /// # Errors
    /// When no upstream answers in time and the cache has nothing that may stand in, or the request cannot be passed on.
    pub async fn answer<B>(&self, request: Request<B>, client: &Client) -> Result<Response<Body>, Error>
    where
        B: HttpBody<Data = Bytes> + Send + 'static,
        B::Error: Into<BoxError>,
    {
        let (mut head, body) = request.into_parts();
        if head.headers.contains_key(UPGRADE) && head.method == Method::GET {
            let is_websocket =
                head.headers.get(UPGRADE).is_some_and(|to| to.as_bytes().eq_ignore_ascii_case(b"websocket"));
            if is_websocket {
                return Err(Error::Upgrade);
            }
        }
        fields::remove_hop_by_hop(&mut head.headers);
        fields::join_cookies(&mut head.headers);
        fields::add_forwarded(&mut head.headers, client);
        let path = head.uri.path_and_query().map_or("/", |path| path.as_str());
        let asked = Asked {
            key: key(client.scheme, &client.host, path),
            method: head.method,
            uri: path.parse().map_err(|_| Error::Target)?,
            headers: head.headers,
        };
        let body = if body.is_end_stream() { None } else { Some(self.limited(body)) };
        let is_read = matches!(asked.method, Method::GET | Method::HEAD) && body.is_none();
        let answered = if is_read { self.read(asked).await } else { self.write(asked, body, client).await };
        if answered.is_err() {
            self.0.failures.fetch_add(1, Ordering::Relaxed);
        }
        answered
    }

    fn limited<B>(&self, body: B) -> Body
    where
        B: HttpBody<Data = Bytes> + Send + 'static,
        B::Error: Into<BoxError>,
    {
        Limited::new(body, self.0.settings.body_bytes).boxed_unsync()
    }

    async fn read(&self, asked: Asked) -> Result<Response<Body>, Error> {
        let now = wall_clock();
        let found = self.0.store.find(&asked.key, &asked.headers);
        // These conditions need the origin's own judgement.
        let is_conditional =
            [IF_MATCH, IF_UNMODIFIED_SINCE].iter().any(|name| asked.headers.contains_key(name));
        if let Some(stored) = found.as_ref().filter(|_| !is_conditional) {
            let usage = stored.usage(&asked.headers, now);
            if usage != Use::Revalidate {
                self.0.hits.fetch_add(1, Ordering::Relaxed);
                if usage == Use::WhileRevalidating && self.0.store.begin_refresh(&asked.key) {
                    self.refresh(asked.clone(), stored.clone());
                }
                return Ok(answer(stored, &asked, now, "shopnode; hit"));
            }
        }
        if Directives::of(&asked.headers, &CACHE_CONTROL).has("only-if-cached") {
            return Err(Error::NotCached);
        }
        self.0.misses.fetch_add(1, Ordering::Relaxed);
        if is_conditional {
            return self.fetch(asked, None).await;
        }
        self.fetch_once(asked, found).await
    }

    /// Lets one request for an address ask an upstream, while the others wait for its response. They take it from the
    /// store, so they get only what the cache may share with them.
    async fn fetch_once(&self, asked: Asked, found: Option<Arc<Stored>>) -> Result<Response<Body>, Error> {
        let Inner { store, builders, .. } = &*self.0;
        if asked.method != Method::GET || store.is_unshared(&asked.key) {
            return self.fetch(asked, found).await;
        }
        let mut ended = match builders.begin(&asked.key) {
            Ok(_building) => return self.fetch(asked, found).await,
            Err(ended) => ended,
        };
        // It ends with an error when the other request is done.
        let _ = timeout(COLLAPSED_WAIT, ended.changed()).await;
        let found = store.find(&asked.key, &asked.headers);
        let now = wall_clock();
        if let Some(stored) = &found
            && stored.usage(&asked.headers, now) != Use::Revalidate
        {
            return Ok(answer(stored, &asked, now, "shopnode; fwd=miss; collapsed"));
        }
        self.fetch(asked, found).await
    }

    fn refresh(&self, mut asked: Asked, stored: Arc<Stored>) {
        let proxy = self.clone();
        tokio::spawn(async move {
            let key = asked.key.clone();
            asked.method = Method::GET;
            asked.headers.remove(RANGE);
            if let Err(error) = proxy.fetch(asked, Some(stored)).await {
                tracing::debug!(%error, "a stale response could not be revalidated");
            }
            proxy.0.store.end_refresh(&key);
        });
    }

    /// Asks an upstream, with the conditions of the stored response if there is one.
    async fn fetch(&self, mut asked: Asked, found: Option<Arc<Stored>>) -> Result<Response<Body>, Error> {
        let requested = wall_clock();
        let is_get = asked.method == Method::GET;
        let mut headers = asked.headers.clone();
        let revalidated = found.as_ref().filter(|stored| is_get && stored.has_validator());
        if let Some(stored) = revalidated {
            stored.add_conditions(&mut headers);
            headers.remove(RANGE);
            headers.remove(IF_RANGE);
        }
        let sent = self.send(&asked.method, &asked.uri, headers, None).await;
        let received = wall_clock();
        let is_error = sent.as_ref().map_or(true, |answer| answer.status().is_server_error());
        if is_error && let Some(stored) = found.as_ref().filter(|stored| stored.serves_errors(received)) {
            return Ok(answer(stored, &asked, received, "shopnode; hit; detail=stale-if-error"));
        }
        let (mut head, body) = sent?.into_parts();
        if revalidated.is_none() {
            // The origin has judged the client's own conditions.
            asked.headers.remove(IF_NONE_MATCH);
            asked.headers.remove(IF_MODIFIED_SINCE);
        }
        fields::remove_hop_by_hop(&mut head.headers);
        if !head.headers.contains_key(DATE)
            && let Ok(date) = HeaderValue::from_str(&httpdate::fmt_http_date(received))
        {
            head.headers.insert(DATE, date);
        }
        if head.status == StatusCode::NOT_MODIFIED
            && let Some(stored) = revalidated
        {
            let updated = stored.updated(&head.headers, requested, received);
            if updated.usage(&HeaderMap::new(), received) == Use::Revalidate {
                self.0.store.note_unshared(&asked.key);
            }
            let response = answer(&updated, &asked, received, "shopnode; fwd=stale; fwd-status=304; stored");
            self.replace(&asked, updated);
            return Ok(response);
        }
        if asked.method == Method::HEAD
            && head.status == StatusCode::OK
            && let Some(stored) = &found
        {
            if stored.is_same(&head.headers) {
                self.replace(&asked, stored.updated(&head.headers, requested, received));
            } else {
                self.0.store.remove(&asked.key);
            }
        }
        // The response alone decides this, so that no visitor's request can end collapsing for the others.
        let plain = HeaderMap::new();
        let is_stream = is_stream(&head.headers);
        let is_shared = !is_stream && policy::is_storable(&plain, head.status, &head.headers) && {
            let status = head.status;
            let headers = head.headers.clone();
            let (body, compressed, varies) = Default::default();
            let stored = Stored { status, headers, body, compressed, varies, requested, received };
            stored.usage(&plain, received) != Use::Revalidate
        };
        if head.status == StatusCode::OK && !is_shared {
            self.0.store.note_unshared(&asked.key);
        }
        if !is_get || is_stream || !policy::is_storable(&asked.headers, head.status, &head.headers) {
            return Ok(self.pass(head, VecDeque::new(), body));
        }
        let (read, rest) = self.collect(&head.headers, body).await?;
        if let Some(rest) = rest {
            return Ok(self.pass(head, read, rest));
        }
        let mut whole = BytesMut::with_capacity(read.iter().map(Bytes::len).sum());
        read.iter().for_each(|bytes| whole.extend_from_slice(bytes));
        let varies = policy::varies(&asked.headers, &head.headers);
        let status = head.status;
        let headers = head.headers;
        let body = whole.freeze();
        let mut stored =
            Stored { status, headers, body, compressed: Vec::new(), varies, requested, received };
        if is_shared && stored.is_compressible() {
            stored.compressed = self.compress(stored.body.clone()).await;
        }
        let mut response = answer(&stored, &asked, received, "shopnode; fwd=miss; stored");
        // It comes from the origin, not from this cache.
        match stored.headers.get(AGE) {
            Some(age) => response.headers_mut().insert(AGE, age.clone()),
            None => response.headers_mut().remove(AGE),
        };
        self.0.store.put(&asked.key, &asked.headers, stored);
        Ok(response)
    }

    /// Returns the forms of a body that are shorter than it. When many answers come at once, some get none.
    async fn compress(&self, body: Bytes) -> Vec<(Encoding, Bytes)> {
        let Ok(Ok(turn)) = timeout(COMPRESS_WAIT, self.0.compressing.clone().acquire_owned()).await else {
            return Vec::new();
        };
        let forms = move || {
            let _turn = turn;
            let form = |encoding: Encoding| Some((encoding, encoding.compress(&body).ok()?));
            Encoding::ALL.into_iter().filter_map(form).filter(|(_, form)| form.len() < body.len()).collect()
        };
        tokio::task::spawn_blocking(forms).await.unwrap_or_default()
    }

    /// Stores a response with new header fields. They may be for one visitor, as a cookie is: then the response goes.
    fn replace(&self, asked: &Asked, updated: Stored) {
        if policy::is_storable(&asked.headers, updated.status, &updated.headers) {
            self.0.store.put(&asked.key, &asked.headers, updated);
        } else {
            self.0.store.remove(&asked.key);
        }
    }

    /// Reads a body that is small enough for the cache. Of a larger one it returns the beginning and the rest.
    async fn collect(
        &self,
        headers: &HeaderMap,
        mut body: Incoming,
    ) -> Result<(VecDeque<Bytes>, Option<Incoming>), Error> {
        let most = self.0.settings.object_bytes;
        let said = headers.get(CONTENT_LENGTH).and_then(|length| length.to_str().ok()?.parse::<usize>().ok());
        let mut read = VecDeque::new();
        let mut bytes = 0;
        if said.is_some_and(|said| said > most) {
            return Ok((read, Some(body)));
        }
        while bytes <= most {
            let frame = timeout(self.0.settings.timeout, body.frame()).await.map_err(|_| Error::Timeout)?;
            let Some(frame) = frame else { return Ok((read, None)) };
            if let Ok(data) = frame.map_err(|_| Error::Unreachable)?.into_data() {
                bytes += data.len();
                read.push_back(data);
            }
        }
        Ok((read, Some(body)))
    }

    async fn write(
        &self,
        asked: Asked,
        body: Option<Body>,
        client: &Client,
    ) -> Result<Response<Body>, Error> {
        let sent = self.send(&asked.method, &asked.uri, asked.headers, body).await?;
        let (mut head, body) = sent.into_parts();
        fields::remove_hop_by_hop(&mut head.headers);
        if policy::invalidates(&asked.method, head.status) {
            self.0.store.remove(&asked.key);
            for name in [LOCATION, CONTENT_LOCATION] {
                let target = head.headers.get(name).and_then(|target| target.to_str().ok());
                if let Some(path) = target.and_then(|target| same_host(target, &asked.uri, client)) {
                    self.0.store.remove(&key(client.scheme, &client.host, &path));
                }
            }
        }
        Ok(self.pass(head, VecDeque::new(), body))
    }

    /// Sends a request to an upstream. An idempotent one (RFC 9110, section 9.2.2) is repeated at others, unless its body may
    /// be large.
    async fn send(
        &self,
        method: &Method,
        uri: &Uri,
        headers: HeaderMap,
        mut body: Option<Body>,
    ) -> Result<Response<Incoming>, Error> {
        let is_small =
            |body: &mut Body| body.size_hint().upper().is_some_and(|bytes| bytes <= REPEATED_BYTES);
        let held = match body.take_if(|body| method.is_idempotent() && is_small(body)) {
            Some(body) => body.collect().await.map_err(|_| Error::Body)?.to_bytes(),
            None => Bytes::new(),
        };
        let attempts = if method.is_idempotent() && body.is_none() { ATTEMPTS } else { 1 };
        let mut tried = Vec::new();
        let mut last = Err(Error::Unreachable);
        while tried.len() < attempts {
            let Some(index) = self.0.upstreams.choose(&tried) else { break };
            tried.push(index);
            let again = || Full::new(held.clone()).map_err(|never| match never {}).boxed_unsync();
            let mut request = Request::new(body.take().unwrap_or_else(again));
            *request.method_mut() = method.clone();
            *request.uri_mut() = uri.clone();
            *request.headers_mut() = headers.clone();
            last = self.0.upstreams.send(index, request).await;
            if last.as_ref().is_ok_and(|answer| !is_failure(answer.status().as_u16())) {
                break;
            }
        }
        last
    }

    fn pass(&self, mut head: http::response::Parts, read: VecDeque<Bytes>, rest: Incoming) -> Response<Body> {
        fields::add_via(&mut head.headers);
        head.headers.append(CACHE_STATUS, HeaderValue::from_static("shopnode; fwd=miss"));
        head.version = http::Version::HTTP_11;
        let slot = std::mem::take(&mut head.extensions).remove();
        let Settings { timeout, stream_pause, .. } = self.0.settings;
        let pause = if is_stream(&head.headers) { stream_pause } else { timeout };
        Response::from_parts(head, Passing::new(read, rest, pause, slot).boxed_unsync())
    }
}

/// A request without its body.
#[derive(Debug, Clone)]
struct Asked {
    key: String,
    method: Method,
    /// Path and query.
    uri: Uri,
    headers: HeaderMap,
}

/// The time that header fields such as `Date` are compared with.
#[expect(clippy::disallowed_methods, reason = "HTTP tells ages by the wall clocks of both sides")]
fn wall_clock() -> SystemTime {
    SystemTime::now()
}

fn is_stream(headers: &HeaderMap) -> bool {
    let media = headers.get(CONTENT_TYPE).and_then(|field| field.to_str().ok()?.split(';').next());
    media.is_some_and(|media| STREAMS.iter().any(|stream| media.trim().eq_ignore_ascii_case(stream)))
}

fn key(scheme: &str, host: &str, path: &str) -> String {
    format!("{scheme}://{}{path}", host.to_ascii_lowercase())
}

/// Returns the path of a reference that leads to the same host.
fn same_host(target: &str, base: &Uri, client: &Client) -> Option<String> {
    if target.starts_with('/') && !target.starts_with("//") {
        return Some(target.to_owned());
    }
    if let Some((_, rest)) = target.split_once("//") {
        let (host, path) = rest.split_at(rest.find('/').unwrap_or(rest.len()));
        let path = if path.is_empty() { "/" } else { path };
        return host.eq_ignore_ascii_case(&client.host).then(|| path.to_owned());
    }
    let (folder, _) = base.path().rsplit_once('/')?;
    Some(format!("{folder}/{target}"))
}

/// Makes a response from a stored one: whole, a part, or only that the client has it already.
fn answer(stored: &Stored, asked: &Asked, now: SystemTime, status: &'static str) -> Response<Body> {
    let mut response = Response::new(());
    *response.status_mut() = stored.status;
    *response.headers_mut() = stored.headers.clone();
    let headers = response.headers_mut();
    headers.insert(AGE, stored.age(now).as_secs().into());
    headers.append(CACHE_STATUS, HeaderValue::from_static(status));
    fields::add_via(headers);
    let mut body = encoded(stored, &asked.headers, headers).clone();
    if stored.is_known(&asked.headers) {
        headers.remove(CONTENT_LENGTH);
        *response.status_mut() = StatusCode::NOT_MODIFIED;
        body = Bytes::new();
    } else if let Some((first, last)) = part(stored, asked) {
        let range = format!("bytes {first}-{last}/{}", body.len());
        if let Ok(range) = HeaderValue::from_str(&range) {
            headers.insert(CONTENT_RANGE, range);
        }
        headers.insert(CONTENT_LENGTH, (last - first + 1).into());
        *response.status_mut() = StatusCode::PARTIAL_CONTENT;
        body = body.slice(first..=last);
    }
    if asked.method == Method::HEAD {
        body = Bytes::new();
    }
    response.map(|()| Full::new(body).map_err(|never| match never {}).boxed_unsync())
}

/// Returns the body in an encoding that the client takes, and says so in the response's fields. Parts are never encoded.
fn encoded<'a>(stored: &'a Stored, request: &HeaderMap, headers: &mut HeaderMap) -> &'a Bytes {
    if !stored.compressed.is_empty() {
        headers.append(VARY, ACCEPT_ENCODING.into());
    }
    let mut forms = stored.compressed.iter().filter(|_| !request.contains_key(RANGE));
    let Some((encoding, body)) = forms.find(|(encoding, _)| encoding.is_accepted(request)) else {
        return &stored.body;
    };
    headers.insert(CONTENT_ENCODING, HeaderValue::from_static(encoding.name()));
    headers.insert(CONTENT_LENGTH, body.len().into());
    weaken_tag(headers);
    body
}

/// Returns the first and last byte that the request wants. Several ranges, and those that do not fit, get the whole
/// answer, as RFC 9110 allows (section 14.2).
fn part(stored: &Stored, asked: &Asked) -> Option<(usize, usize)> {
    let end = stored.body.len().checked_sub(1)?;
    if asked.method != Method::GET || stored.status != StatusCode::OK {
        return None;
    }
    if let Some(wanted) = asked.headers.get(IF_RANGE) {
        let is_strong = !wanted.as_bytes().starts_with(b"W/");
        let is_same = [ETAG, LAST_MODIFIED].iter().any(|name| stored.headers.get(name) == Some(wanted));
        if !is_strong || !is_same {
            return None;
        }
    }
    let (first, last) = asked.headers.get(RANGE)?.to_str().ok()?.strip_prefix("bytes=")?.split_once('-')?;
    let (first, last) = match (first.trim(), last.trim()) {
        ("", last) => ((end + 1).saturating_sub(last.parse().ok()?), end),
        (first, "") => (first.parse().ok()?, end),
        (first, last) => (first.parse().ok()?, last.parse::<usize>().ok()?.min(end)),
    };
    (first <= last).then_some((first, last))
}

#[cfg(test)]
mod tests;
