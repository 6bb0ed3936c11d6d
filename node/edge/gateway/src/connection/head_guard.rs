//! Reads each HTTP/1 request head before the HTTP library does. Rejects heads that are ambiguous (RFC 9112, sections
//! 3.2, 5, 6 and 11.2), too large or too slow.
//!
//! The library would answer such a head with a bare status or not at all. Of two contradicting framing fields it
//! silently drops one. So the guard replaces a rejected head by a well-formed request that carries the error in
//! [`REFUSED`]. The pipeline then answers it in its turn, as a problem, and the guard reads nothing after it. HTTP/2
//! has no such ambiguities and passes through.

use std::io;
use std::mem::MaybeUninit;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use bytes::{Buf, BytesMut};
use shop::Code;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::time::{Instant, Sleep, sleep};

use super::framing::{Chunks, Framing, inspect};
use super::idle::IdleTimer;

/// The header field that carries the error from the guard to the pipeline: `code; detail`. A client that sends this
/// field itself only gets that error.
pub const REFUSED: &str = "shopnode-refused";

/// The first line of HTTP/2's connection preface, and the length of all of it (RFC 9113, section 3.4).
const HTTP2_PREFACE: &[u8] = b"PRI * HTTP/2.0\r\n";
const HTTP2_PREFACE_BYTES: usize = 24;
const READ_BYTES: usize = 8 * 1024;
/// How long, and for how many bytes, the guard reads on after the connection is closed. Without this the client may
/// see a reset instead of the response.
const LINGER: Duration = Duration::from_secs(1);
const LINGER_BYTES: usize = 16 * 1024 * 1024;

/// The limits of a request head.
#[derive(Debug, Clone, Copy)]
pub struct HeadLimits {
    pub bytes: usize,
    pub fields: usize,
    /// The time from the first byte of a head to its last.
    pub timeout: Duration,
}

/// A connection whose request heads are inspected.
pub struct HeadGuard<T> {
    inner: T,
    limits: HeadLimits,
    idle: Arc<IdleTimer>,
    state: State,
    /// Bytes that were read and not yet inspected.
    inbox: BytesMut,
    /// Bytes that were inspected and not yet passed to the library.
    outbox: BytesMut,
    /// Runs while a head is incomplete.
    head_timer: Option<Pin<Box<Sleep>>>,
    linger: Option<(Pin<Box<Sleep>>, usize)>,
}

enum State {
    Start,
    Head {
        scanned: usize,
    },
    Sized(u64),
    Chunked(Chunks),
    /// The library rejects a preface that it gets in parts.
    Preface,
    Http2,
    /// The guard has rejected a head, or the body was malformed. It reads nothing more.
    Ended,
}

impl<T> HeadGuard<T> {
    pub fn new(inner: T, limits: HeadLimits, idle: Arc<IdleTimer>) -> Self {
        Self {
            inner,
            limits,
            idle,
            state: State::Start,
            inbox: BytesMut::new(),
            outbox: BytesMut::new(),
            head_timer: None,
            linger: None,
        }
    }

    /// Inspects the inbox, and moves the inspected bytes to the outbox.
    fn advance(&mut self) {
        while !self.inbox.is_empty() {
            match &mut self.state {
                State::Start => {
                    let seen = self.inbox.len().min(HTTP2_PREFACE.len());
                    if self.inbox[..seen] != HTTP2_PREFACE[..seen] {
                        self.state = State::Head { scanned: 0 };
                    } else if seen == HTTP2_PREFACE.len() {
                        self.state = State::Preface;
                    } else {
                        return;
                    }
                }
                State::Preface if self.inbox.len() < HTTP2_PREFACE_BYTES => return,
                State::Preface => self.state = State::Http2,
                State::Head { scanned } => {
                    let from = scanned.saturating_sub(3);
                    let Some(end) = head_end(&self.inbox[from..]) else {
                        *scanned = self.inbox.len();
                        if self.inbox.len() > self.limits.bytes {
                            self.refuse(Code::HeadersTooLarge, "the request head exceeds the size limit");
                        }
                        return;
                    };
                    self.accept_head(from + end);
                }
                State::Sized(left) => {
                    let take = usize::try_from(*left).unwrap_or(usize::MAX).min(self.inbox.len());
                    self.outbox.unsplit(self.inbox.split_to(take));
                    *left -= take as u64;
                    if *left == 0 {
                        self.state = State::Head { scanned: 0 };
                    }
                }
                State::Chunked(chunks) => match chunks.follow(&mut self.inbox, &mut self.outbox) {
                    Ok(true) => self.state = State::Head { scanned: 0 },
                    Ok(false) => return,
                    Err(()) => {
                        // The library gets the malformed bytes too: its decoder fails on them, and so does the
                        // handler.
                        self.outbox.unsplit(self.inbox.split());
                        self.state = State::Ended;
                    }
                },
                State::Http2 => self.outbox.unsplit(self.inbox.split()),
                State::Ended => self.inbox.clear(),
            }
        }
    }

    fn accept_head(&mut self, end: usize) {
        self.head_timer = None;
        if end > self.limits.bytes {
            return self.refuse(Code::HeadersTooLarge, "the request head exceeds the size limit");
        }
        match inspect(&self.inbox[..end], self.limits.fields) {
            Ok(framing) => {
                self.outbox.unsplit(self.inbox.split_to(end));
                self.state = match framing {
                    Framing::Sized(0) => State::Head { scanned: 0 },
                    Framing::Sized(bytes) => State::Sized(bytes),
                    Framing::Chunked => State::Chunked(Chunks::default()),
                };
            }
            Err((code, detail)) => self.refuse(code, detail),
        }
    }

    fn refuse(&mut self, code: Code, detail: &str) {
        self.head_timer = None;
        self.inbox.clear();
        let head = format!(
            "GET / HTTP/1.1\r\nhost: refused\r\nconnection: close\r\n{REFUSED}: {}; {detail}\r\n\r\n",
            code.as_str()
        );
        self.outbox.extend_from_slice(head.as_bytes());
        self.state = State::Ended;
    }

    /// Extends the idle timer when the client has read some of its response.
    fn taken(&self, written: Poll<io::Result<usize>>) -> Poll<io::Result<usize>> {
        if let Poll::Ready(Ok(bytes)) = written {
            self.idle.wrote(bytes);
        }
        written
    }

    /// Returns whether the timer of an incomplete head has expired.
    fn head_is_late(&mut self, cx: &mut Context<'_>) -> bool {
        let waiting = matches!(self.state, State::Start | State::Head { .. }) && !self.inbox.is_empty();
        if !waiting {
            return false;
        }
        let timeout = self.limits.timeout;
        let idle = &self.idle;
        let timer = self.head_timer.get_or_insert_with(|| {
            // The idle timer must not close the connection before the late head is answered with an error.
            idle.allow(timeout + LINGER);
            Box::pin(sleep(timeout))
        });
        timer.as_mut().poll_unpin_ready(cx)
    }
}

/// Polls a pinned timer.
trait PollUnpinReady {
    fn poll_unpin_ready(self, cx: &mut Context<'_>) -> bool;
}

impl PollUnpinReady for Pin<&mut Sleep> {
    fn poll_unpin_ready(self, cx: &mut Context<'_>) -> bool {
        self.poll(cx).is_ready()
    }
}

/// Returns the length of a head that ends in `bytes`. A bare LF ends it too; `inspect` then rejects the head.
fn head_end(bytes: &[u8]) -> Option<usize> {
    let newline = |at: usize| bytes.get(at) == Some(&b'\n');
    memchr::memchr_iter(b'\n', bytes).find_map(|at| {
        if newline(at + 1) {
            Some(at + 2)
        } else if bytes.get(at + 1) == Some(&b'\r') && newline(at + 2) {
            Some(at + 3)
        } else {
            None
        }
    })
}

impl<T: AsyncRead + Unpin> AsyncRead for HeadGuard<T> {
    fn poll_read(self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let this = self.get_mut();
        loop {
            if !this.outbox.is_empty() {
                let take = this.outbox.len().min(buf.remaining());
                buf.put_slice(&this.outbox[..take]);
                this.outbox.advance(take);
                return Poll::Ready(Ok(()));
            }
            match this.state {
                // Never ready and never woken. The rejected request asks to close the connection after its response,
                // and an end of input here would cancel that answer.
                State::Ended => return Poll::Pending,
                State::Http2 => return Pin::new(&mut this.inner).poll_read(cx, buf),
                _ => {}
            }
            if this.head_is_late(cx) {
                this.refuse(Code::RequestTimeout, "timed out reading the request head");
                continue;
            }
            let mut space = [MaybeUninit::uninit(); READ_BYTES];
            let mut read = ReadBuf::uninit(&mut space);
            ready!(Pin::new(&mut this.inner).poll_read(cx, &mut read))?;
            if read.filled().is_empty() {
                return Poll::Ready(Ok(()));
            }
            this.inbox.extend_from_slice(read.filled());
            this.advance();
        }
    }
}

impl<T: AsyncRead + AsyncWrite + Unpin> AsyncWrite for HeadGuard<T> {
    fn poll_write(self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        let this = self.get_mut();
        let written = Pin::new(&mut this.inner).poll_write(cx, bytes);
        this.taken(written)
    }

    fn poll_write_vectored(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        slices: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        let this = self.get_mut();
        let written = Pin::new(&mut this.inner).poll_write_vectored(cx, slices);
        this.taken(written)
    }

    fn is_write_vectored(&self) -> bool {
        self.inner.is_write_vectored()
    }

    fn poll_flush(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.get_mut().inner).poll_flush(cx)
    }

    fn poll_shutdown(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        let this = self.get_mut();
        if this.linger.is_none() {
            ready!(Pin::new(&mut this.inner).poll_shutdown(cx))?;
            if matches!(this.state, State::Start | State::Head { .. } | State::Http2) && this.inbox.is_empty()
            {
                return Poll::Ready(Ok(()));
            }
            this.linger = Some((Box::pin(sleep(LINGER)), 0));
        }
        let Some((timer, discarded)) = &mut this.linger else { return Poll::Ready(Ok(())) };
        while *discarded < LINGER_BYTES && timer.deadline() > Instant::now() {
            if timer.as_mut().poll_unpin_ready(cx) {
                break;
            }
            let mut space = [0; READ_BYTES];
            let mut read = ReadBuf::new(&mut space);
            match ready!(Pin::new(&mut this.inner).poll_read(cx, &mut read)) {
                Ok(()) if !read.filled().is_empty() => *discarded += read.filled().len(),
                _ => break,
            }
        }
        Poll::Ready(Ok(()))
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;
    use tokio::io::AsyncWriteExt;

    use super::*;
    use crate::connection::idle::IdleLimits;

    const LIMITS: HeadLimits = HeadLimits { bytes: 8_192, fields: 16, timeout: Duration::from_secs(10) };
    const MUCH: usize = 1 << 20;

    #[tokio::test]
    async fn a_peer_that_takes_much_has_time_to_take_more() {
        for vectored in [false, true] {
            let hour = Duration::from_secs(3_600);
            let idle = IdleTimer::start(IdleLimits { first: Duration::ZERO, idle: hour, answer: hour });
            assert!(idle.over().now_or_never().is_some());
            let (near, _far) = tokio::io::duplex(MUCH);
            let mut guard = HeadGuard::new(near, LIMITS, Arc::clone(&idle));
            let bytes = vec![0; MUCH];
            let written = match vectored {
                true => guard.write_vectored(&[io::IoSlice::new(&bytes)]).await,
                false => guard.write(&bytes).await,
            };
            assert_eq!(written.unwrap(), MUCH);
            assert!(idle.over().now_or_never().is_none());
        }
    }

    /// How the bytes are split must not change what passes, or a request could be smuggled.
    #[tokio::test]
    async fn fuzz_requests() {
        let samples = [
            "GET /a?b=1 HTTP/1.1\r\nHost: shop\r\n\r\nPOST / HTTP/1.1\r\nHost: shop\r\nContent-Length: 3\r\n\r\nabc",
            "POST / HTTP/1.1\r\nHost: shop\r\nTransfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n0\r\n\r\nGET / HTTP/1.1\r\nHost: shop\r\n\r\n",
        ];
        let hour = Duration::from_secs(3_600);
        let idle = IdleTimer::start(IdleLimits { first: hour, idle: hour, answer: hour });
        let passed = |bytes: &[u8], piece_bytes| {
            let mut guard = HeadGuard::new((), LIMITS, Arc::clone(&idle));
            for piece in bytes.chunks(piece_bytes) {
                guard.inbox.extend_from_slice(piece);
                guard.advance();
            }
            matches!(guard.state, State::Head { .. }).then_some(guard.outbox)
        };
        shopnode_fuzz::fuzz(&samples, |bytes| {
            let whole = passed(bytes, usize::MAX);
            assert_eq!(whole, passed(bytes, 3));
            whole.inspect(|passed| assert!(bytes.starts_with(passed))).is_some()
        });
    }
}
