//! Limits how long a connection may stay open without a request. Connections are limited, and other clients wait for
//! a free one.
//!
//! Only requests keep a connection open. Pings or half a head do not, or a client could stay for ever. A connection
//! has the time `first` until its first request, and `idle` after each response. While the node serves a request, only
//! the deadline of the request counts. A client that is still reading a response may finish, unless it is slower than
//! [`BYTE`] allows. A stream of events that waits for its next one counts as a request that is being served.

use std::pin::Pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll};
use std::time::Duration;

use axum::body::{Body, Bytes, HttpBody};
use hyper::body::{Frame, SizeHint};
use tokio::time::Instant;

/// The time that a connection gains for each byte that the client reads.
const BYTE: Duration = Duration::from_millis(1);

/// Marks a response that counts as being served until its end, so its client may pause as long as a request may take. The
/// kernel buffers megabytes, and a slow client can need minutes before the node may write again. The handler limits the
/// number of such responses.
#[derive(Debug, Clone, Copy)]
pub struct LongDownload;

/// The time limits of a connection.
#[derive(Debug, Clone, Copy)]
pub struct IdleLimits {
    /// Until the first request.
    pub first: Duration,
    /// From a response to the next request.
    pub idle: Duration,
    /// From a request to its response.
    pub answer: Duration,
}

/// The timer of one connection. The request handler, the writer and the task that closes the connection share it.
#[derive(Debug)]
pub struct IdleTimer(Mutex<Time>);

impl IdleTimer {
    pub fn start(limits: IdleLimits) -> Arc<Self> {
        Arc::new(Self(Mutex::new(Time::start(limits, Instant::now()))))
    }

    /// Pauses the timer until the returned value is dropped.
    pub fn serving(self: &Arc<Self>) -> Serving {
        self.time().begin(Instant::now());
        Serving(Arc::clone(self))
    }

    /// Pauses the timer whenever a body of unknown length waits for its source, and during a [`LongDownload`].
    pub fn streaming(self: &Arc<Self>, body: Body, is_long: bool) -> Body {
        if body.size_hint().exact().is_some() {
            return body;
        }
        Body::new(Streaming { body, timer: Arc::clone(self), waiting: None, is_long })
    }

    /// Keeps the connection open for at least `time` from now on.
    pub fn allow(&self, time: Duration) {
        self.time().allow(Instant::now(), time);
    }

    /// Extends the timer after the client has read `bytes` bytes.
    pub fn wrote(&self, bytes: usize) {
        self.time().wrote(Instant::now(), bytes);
    }

    /// Waits until the timer expires.
    pub async fn over(&self) {
        loop {
            let Some(at) = self.time().next_check(Instant::now()) else { return };
            tokio::time::sleep_until(at).await;
        }
    }

    fn time(&self) -> MutexGuard<'_, Time> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Marks a request that is being served. The idle time begins when it is dropped.
#[derive(Debug)]
pub struct Serving(Arc<IdleTimer>);

impl Drop for Serving {
    fn drop(&mut self) {
        self.0.time().end(Instant::now());
    }
}

struct Streaming {
    body: Body,
    timer: Arc<IdleTimer>,
    waiting: Option<Serving>,
    is_long: bool,
}

impl HttpBody for Streaming {
    type Data = Bytes;
    type Error = axum::Error;

    fn poll_frame(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, axum::Error>>> {
        let Self { body, timer, waiting, is_long } = self.get_mut();
        let frame = Pin::new(body).poll_frame(context);
        *waiting = match frame {
            Poll::Pending => waiting.take().or_else(|| Some(timer.serving())),
            Poll::Ready(_) => is_long.then(|| timer.serving()),
        };
        frame
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}

#[derive(Debug)]
struct Time {
    limits: IdleLimits,
    in_flight: usize,
    /// When the timer expires if no request is being served.
    until: Instant,
    /// When the timer expires although a request is being served. Each request is answered before that; the timer
    /// does not rely on it.
    at_last: Instant,
}

impl Time {
    fn start(limits: IdleLimits, now: Instant) -> Self {
        let until = now + limits.first;
        Self { limits, in_flight: 0, until, at_last: until }
    }

    fn begin(&mut self, now: Instant) {
        self.in_flight += 1;
        self.at_last = now + self.limits.answer + self.limits.idle;
    }

    fn end(&mut self, now: Instant) {
        self.in_flight -= 1;
        self.allow(now, self.limits.idle);
    }

    fn allow(&mut self, now: Instant, time: Duration) {
        self.until = self.until.max(now + time);
    }

    fn wrote(&mut self, now: Instant, bytes: usize) {
        let bought = BYTE.saturating_mul(u32::try_from(bytes).unwrap_or(u32::MAX));
        let left = self.until.saturating_duration_since(now);
        self.allow(now, (left + bought).min(self.limits.idle));
    }

    /// Returns when to check the timer again, or `None` if it has expired.
    fn next_check(&self, now: Instant) -> Option<Instant> {
        let end = if self.in_flight > 0 { self.until.max(self.at_last) } else { self.until };
        // A request may end meanwhile and leave only the idle time. So the next check comes no later than that.
        (end > now).then(|| end.min(now + self.limits.idle))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LIMITS: IdleLimits = IdleLimits { first: seconds(10), idle: seconds(75), answer: seconds(30) };

    const fn seconds(seconds: u64) -> Duration {
        Duration::from_secs(seconds)
    }

    /// Returns a new connection's timer and the moment when it started.
    fn connection() -> (Time, Instant) {
        let start = Instant::now();
        (Time::start(LIMITS, start), start)
    }

    /// Checks that the timer expires at `end` and not before.
    fn check(time: &Time, end: Instant) {
        assert!(time.next_check(end - Duration::from_millis(1)).is_some(), "it ended early");
        assert_eq!(time.next_check(end), None, "it goes on");
    }

    #[test]
    fn a_connection_without_a_request_has_the_time_of_a_head() {
        let (time, start) = connection();
        check(&time, start + LIMITS.first);
    }

    #[test]
    fn the_time_stands_while_a_request_is_served_and_begins_with_the_last_answer() {
        let (mut time, start) = connection();
        time.begin(start + seconds(5));
        time.begin(start + seconds(8));
        time.end(start + seconds(20));
        assert!(time.next_check(start + seconds(37)).is_some(), "one is still in flight");
        time.end(start + seconds(37));
        check(&time, start + seconds(37) + LIMITS.idle);
    }

    #[test]
    fn an_end_that_comes_between_two_looks_is_not_missed() {
        let (mut time, start) = connection();
        time.begin(start);
        let next = time.next_check(start).unwrap();
        time.end(start);
        assert_eq!(time.next_check(next), None);
    }

    #[test]
    fn a_request_that_is_never_answered_is_no_reason_to_stay() {
        let (mut time, start) = connection();
        time.begin(start);
        check(&time, start + LIMITS.answer + LIMITS.idle);
    }

    #[test]
    fn a_peer_that_takes_its_answer_may_finish() {
        let (mut time, start) = connection();
        time.begin(start);
        time.end(start);
        for second in 1..=1_000 {
            time.wrote(start + seconds(second), 2_000);
        }
        check(&time, start + seconds(1_000) + LIMITS.idle);
    }

    #[test]
    fn a_few_bytes_now_and_then_are_no_reason_to_stay() {
        let (mut time, start) = connection();
        time.begin(start);
        time.end(start);
        // Answers to pings, one each second.
        for second in 1..=75 {
            time.wrote(start + seconds(second), 17);
        }
        assert_eq!(time.next_check(start + seconds(77)), None);
    }
}
