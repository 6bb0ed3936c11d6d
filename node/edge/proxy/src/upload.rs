//! Distinguishes a slow client from a slow upstream while a request body is proxied.

use std::pin::{Pin, pin};
use std::task::{Context, Poll};
use std::time::Duration;

use bytes::Bytes;
use http::Request;
use http_body_util::BodyExt;
use hyper::body::{Body as HttpBody, Frame, SizeHint};
use tokio::sync::watch;
use tokio::time::sleep;

use crate::{Body, BoxError, Error};

/// Runs `send` while the request makes progress. The client may pause for `client_pause`. The upstream has `timeout` to take
/// each part of the body, and then to answer.
///
/// # Errors
/// [`Error::Body`] when the client stalls, [`Error::Timeout`] when the upstream does.
pub async fn watch<F: Future>(
    request: Request<Body>,
    client_pause: Duration,
    timeout: Duration,
    send: impl FnOnce(Request<Body>) -> F,
) -> Result<F::Output, Error> {
    let (waits_for_client, mut progress) = watch::channel(false);
    let mut answer = pin!(send(request.map(|body| Upload { body, waits_for_client }.boxed_unsync())));
    loop {
        let is_client = *progress.borrow_and_update();
        let (limit, error) = if is_client { (client_pause, Error::Body) } else { (timeout, Error::Timeout) };
        tokio::select! {
            biased;
            answer = &mut answer => return Ok(answer),
            Ok(()) = progress.changed() => {}
            () = sleep(limit) => return Err(error),
        }
    }
}

struct Upload {
    body: Body,
    /// Notifies of each part of the body, and of the beginning of each wait for one.
    waits_for_client: watch::Sender<bool>,
}

impl HttpBody for Upload {
    type Data = Bytes;
    type Error = BoxError;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, BoxError>>> {
        let frame = Pin::new(&mut self.body).poll_frame(context);
        self.waits_for_client.send_if_modified(|waits| {
            let waited = std::mem::replace(waits, frame.is_pending());
            frame.is_ready() || !waited
        });
        frame
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}
