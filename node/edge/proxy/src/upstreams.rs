//! The servers of the storefront: which one gets a request, and which ones are temporarily excluded.

use std::collections::VecDeque;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, AtomicU64, AtomicUsize, Ordering};
use std::task::{Context, Poll};
use std::time::{Duration, Instant};

use bytes::Bytes;
use http::uri::{Authority, PathAndQuery, Scheme};
use http::{Request, Response, Uri};
use http_body_util::{BodyExt, Empty};
use hyper::body::{Body as HttpBody, Frame, Incoming, SizeHint};
use hyper_util::client::legacy::Client;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::{TokioExecutor, TokioTimer};
use shopnode_base::config::upstream_authority;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::{Sleep, sleep, timeout};

use crate::{Body, BoxError, Error, Settings, upload};

/// The longest time for which an upstream is set aside, as a multiple of the first.
const MAX_TIMES: u32 = 32;
const CONNECT_WITHIN: Duration = Duration::from_secs(2);
/// Node.js closes a connection that is idle for 5 seconds. A request that is sent at that moment would be lost.
const IDLE: Duration = Duration::from_secs(2);

/// One of [`Settings::connections`]. It is in the extensions of a response, and has to live as long as the body.
pub type Slot = Arc<OwnedSemaphorePermit>;

/// All upstreams with their connections.
#[derive(Debug)]
pub struct Upstreams {
    all: Vec<Upstream>,
    client: Client<HttpConnector, Body>,
    next: AtomicUsize,
    started: Instant,
    slots: Arc<Semaphore>,
    timeout: Duration,
    upload_pause: Duration,
    failures: u32,
    set_aside: Duration,
}

#[derive(Debug)]
struct Upstream {
    authority: Authority,
    /// The response of the last health check.
    is_healthy: AtomicBool,
    /// Consecutive failures.
    failures: AtomicU32,
    /// How often it was set aside since it last answered.
    times: AtomicU32,
    /// Milliseconds since the start, until which it is set aside.
    until_ms: AtomicU64,
}

impl Upstreams {
    /// # Errors
    /// [`Error::Address`] when an address is no `http://HOST:PORT`.
    pub fn new(settings: &Settings) -> Result<Upstreams, Error> {
        let all = settings.addresses.iter().map(|address| {
            upstream_authority(address).map(Upstream::new).ok_or_else(|| Error::Address(address.clone()))
        });
        let mut connector = HttpConnector::new();
        connector.set_connect_timeout(Some(CONNECT_WITHIN.min(settings.timeout)));
        connector.set_nodelay(true);
        let client = Client::builder(TokioExecutor::new())
            .pool_timer(TokioTimer::new())
            .pool_idle_timeout(IDLE)
            .build(connector);
        Ok(Upstreams {
            all: all.collect::<Result<_, _>>()?,
            client,
            next: AtomicUsize::new(0),
            started: Instant::now(),
            slots: Arc::new(Semaphore::new(settings.connections)),
            timeout: settings.timeout,
            upload_pause: settings.upload_pause,
            failures: settings.outlier_failures.max(1),
            set_aside: settings.set_aside,
        })
    }

    /// Returns how many upstreams get requests, and how many there are.
    pub fn available(&self) -> (usize, usize) {
        (self.all.iter().filter(|upstream| self.is_available(upstream)).count(), self.all.len())
    }

    /// Chooses the next upstream that was not tried. If all are set aside, each gets requests again: some answer is better
    /// than none.
    pub fn choose(&self, tried: &[usize]) -> Option<usize> {
        let first = self.next.fetch_add(1, Ordering::Relaxed);
        let turn = || (0..self.all.len()).map(|step| (first.wrapping_add(step)) % self.all.len());
        let left = || turn().filter(|index| !tried.contains(index));
        left()
            .find(|index| self.all.get(*index).is_some_and(|one| self.is_available(one)))
            .or_else(|| left().next())
    }

    /// Sends a request to one upstream, and waits for the head of its response.
    ///
    /// # Errors
    /// [`Error::Timeout`], [`Error::Unreachable`], [`Error::Body`], [`Error::Busy`].
    pub async fn send(&self, index: usize, mut request: Request<Body>) -> Result<Response<Incoming>, Error> {
        let upstream = self.all.get(index).ok_or(Error::Unreachable)?;
        *request.uri_mut() = upstream.uri(request.uri().path_and_query().cloned())?;
        let slot = Slot::new(self.slots.clone().try_acquire_owned().map_err(|_| Error::Busy)?);
        let send = |request| self.client.request(request);
        let answer = match upload::watch(request, self.upload_pause, self.timeout, send).await {
            Ok(Ok(mut answer)) => {
                answer.extensions_mut().insert(slot);
                Ok(answer)
            }
            // The client stalled, ended or exceeded its own body: no fault of the upstream.
            Err(Error::Body) => return Err(Error::Body),
            Ok(Err(error)) if is_by_client(&error) => return Err(Error::Body),
            Ok(Err(error)) => {
                tracing::debug!(upstream = %upstream.authority, %error, "an upstream failed");
                Err(Error::Unreachable)
            }
            Err(error) => Err(error),
        };
        let is_good = answer.as_ref().is_ok_and(|answer| !is_failure(answer.status().as_u16()));
        self.note(upstream, is_good);
        answer
    }

    /// Asks each upstream for its health once.
    pub async fn check(&self, path: &str) {
        for upstream in &self.all {
            let Ok(uri) = upstream.uri(path.parse().ok()) else { continue };
            let body = Empty::new().map_err(|never| match never {}).boxed_unsync();
            let mut request = Request::new(body);
            *request.uri_mut() = uri;
            let answered = timeout(self.timeout, self.client.request(request)).await;
            let is_healthy =
                answered.is_ok_and(|answer| answer.is_ok_and(|answer| answer.status().is_success()));
            if upstream.is_healthy.swap(is_healthy, Ordering::Relaxed) != is_healthy {
                tracing::warn!(upstream = %upstream.authority, is_healthy, "the health of an upstream changed");
            }
        }
    }

    fn note(&self, upstream: &Upstream, is_good: bool) {
        if is_good {
            upstream.failures.store(0, Ordering::Relaxed);
            upstream.times.store(0, Ordering::Relaxed);
            return;
        }
        if upstream.failures.fetch_add(1, Ordering::Relaxed) + 1 < self.failures {
            return;
        }
        upstream.failures.store(0, Ordering::Relaxed);
        let times = upstream.times.fetch_add(1, Ordering::Relaxed).min(MAX_TIMES.ilog2());
        let until = self.started.elapsed() + self.set_aside * (1 << times);
        upstream.until_ms.store(until.as_millis() as u64, Ordering::Relaxed);
        tracing::warn!(upstream = %upstream.authority, "an upstream failed repeatedly and is temporarily excluded");
    }

    fn is_available(&self, upstream: &Upstream) -> bool {
        let now = self.started.elapsed().as_millis() as u64;
        upstream.is_healthy.load(Ordering::Relaxed) && upstream.until_ms.load(Ordering::Relaxed) <= now
    }
}

impl Upstream {
    fn new(authority: Authority) -> Upstream {
        Upstream {
            authority,
            is_healthy: AtomicBool::new(true),
            failures: AtomicU32::new(0),
            times: AtomicU32::new(0),
            until_ms: AtomicU64::new(0),
        }
    }

    fn uri(&self, path: Option<PathAndQuery>) -> Result<Uri, Error> {
        let path = path.unwrap_or_else(|| PathAndQuery::from_static("/"));
        let uri = Uri::builder().scheme(Scheme::HTTP).authority(self.authority.clone()).path_and_query(path);
        uri.build().map_err(|_| Error::Target)
    }
}

/// Returns whether a status says that another upstream may do better.
pub fn is_failure(status: u16) -> bool {
    matches!(status, 502..=504)
}

fn is_by_client(error: &dyn std::error::Error) -> bool {
    let mut next = error.source();
    while let Some(error) = next {
        if error.downcast_ref::<hyper::Error>().is_some_and(hyper::Error::is_user) {
            return true;
        }
        next = error.source();
    }
    false
}

/// The body of an upstream's response. It ends with an error when the upstream sends nothing for too long.
pub struct Passing {
    /// What was read already.
    read: VecDeque<Bytes>,
    rest: Incoming,
    pause: Pin<Box<Sleep>>,
    /// Whether the pause runs. It does not while the client is the slow one.
    is_waiting: bool,
    most: Duration,
    _slot: Option<Slot>,
}

impl Passing {
    pub fn new(read: VecDeque<Bytes>, rest: Incoming, most: Duration, slot: Option<Slot>) -> Passing {
        Passing { read, rest, pause: Box::pin(sleep(most)), is_waiting: false, most, _slot: slot }
    }
}

impl HttpBody for Passing {
    type Data = Bytes;
    type Error = BoxError;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, BoxError>>> {
        if let Some(bytes) = self.read.pop_front() {
            return Poll::Ready(Some(Ok(Frame::data(bytes))));
        }
        if let Poll::Ready(frame) = Pin::new(&mut self.rest).poll_frame(context) {
            self.is_waiting = false;
            return Poll::Ready(frame.map(|frame| frame.map_err(Into::into)));
        }
        if !self.is_waiting {
            let end = tokio::time::Instant::now() + self.most;
            self.pause.as_mut().reset(end);
            self.is_waiting = true;
        }
        self.pause.as_mut().poll(context).map(|()| Some(Err(Error::Timeout.into())))
    }

    fn is_end_stream(&self) -> bool {
        self.read.is_empty() && self.rest.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        let read: usize = self.read.iter().map(Bytes::len).sum();
        let read = read as u64;
        let rest = self.rest.size_hint();
        let mut hint = SizeHint::new();
        hint.set_lower(rest.lower() + read);
        if let Some(upper) = rest.upper() {
            hint.set_upper(upper + read);
        }
        hint
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::Upstreams;
    use crate::Settings;

    #[tokio::test]
    async fn an_upstream_that_fails_repeatedly_is_set_aside() {
        let addresses = vec!["http://127.0.0.1:1".to_owned(), "http://127.0.0.1:2".to_owned()];
        let settings = Settings { addresses, outlier_failures: 2, ..Settings::default() };
        let upstreams = Upstreams::new(&settings).unwrap();
        upstreams.note(&upstreams.all[0], false);
        assert_eq!(upstreams.available(), (2, 2));
        upstreams.note(&upstreams.all[0], false);
        assert_eq!(upstreams.available(), (1, 2));
        assert!((0..4).all(|_| upstreams.choose(&[]) == Some(1)));
        assert_eq!(upstreams.choose(&[1]), Some(0));
        assert_eq!(upstreams.choose(&[0, 1]), None);
        assert!(settings.set_aside > Duration::ZERO);
    }
}
