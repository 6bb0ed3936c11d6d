//! Responses that a blocking thread writes while the client reads them.

use std::io::{self, Write};
use std::time::Duration;

use axum::body::Body;
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use http::header::{CACHE_CONTROL, CONTENT_DISPOSITION, CONTENT_TYPE, HeaderValue};
use tokio::runtime::Handle;
use tokio::sync::mpsc;
use tracing::Instrument;

use super::response::INDEX;

const CHUNK_BYTES: usize = 64 << 10;
/// How long a client may take to accept one chunk.
const CHUNK_LIMIT: Duration = Duration::from_secs(30);

/// The body of a [`streamed`] response. Writing blocks, and fails once the client has gone or stalls.
pub struct BodyWriter {
    chunk: Vec<u8>,
    chunks: mpsc::Sender<io::Result<Bytes>>,
    runtime: Handle,
}

impl Write for BodyWriter {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.chunk.extend_from_slice(bytes);
        if self.chunk.len() >= CHUNK_BYTES {
            self.flush()?;
        }
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        let chunk = Ok(std::mem::take(&mut self.chunk).into());
        let sent = self.runtime.block_on(self.chunks.send_timeout(chunk, CHUNK_LIMIT));
        sent.map_err(|_| io::Error::new(io::ErrorKind::BrokenPipe, "the client has stopped reading"))
    }
}

/// Responds with 200 and the body that `write` produces. It must flush the writer at the end. If it fails, the response is
/// aborted, so that no client takes a part for the whole.
pub fn streamed<F, E>(content_type: &'static str, index: u64, write: impl FnOnce(BodyWriter) -> F) -> Response
where
    F: Future<Output = Result<(), E>> + Send + 'static,
    E: std::fmt::Display,
{
    let (chunks, mut received) = mpsc::channel(2);
    let written = write(BodyWriter { chunk: Vec::new(), chunks, runtime: Handle::current() });
    let is_whole = tokio::spawn(
        async { written.await.map_err(|error| tracing::warn!(%error, "a response was aborted")).is_ok() }
            .in_current_span(),
    );
    let end = futures::stream::once(async {
        let is_whole = is_whole.await.unwrap_or(false);
        is_whole.then(Bytes::new).ok_or_else(|| io::Error::other("the response is incomplete"))
    });
    let body =
        futures::StreamExt::chain(futures::stream::poll_fn(move |context| received.poll_recv(context)), end);
    let mut response = Response::new(Body::from_stream(body));
    response.headers_mut().extend([
        (CONTENT_TYPE, HeaderValue::from_static(content_type)),
        (CACHE_CONTROL, HeaderValue::from_static("no-store")),
        (INDEX, HeaderValue::from(index)),
    ]);
    response
}

/// A file that is complete in memory, and that the browser saves.
pub struct File {
    pub content_type: &'static str,
    /// It must be safe in a header.
    pub name: String,
    pub bytes: Vec<u8>,
    /// The log index at which its content was read.
    pub index: u64,
}

impl IntoResponse for File {
    fn into_response(self) -> Response {
        let headers = [
            (CONTENT_TYPE, self.content_type.to_owned()),
            (CONTENT_DISPOSITION, format!("attachment; filename=\"{}\"", self.name)),
            (CACHE_CONTROL, "no-store".to_owned()),
            (INDEX, self.index.to_string()),
        ];
        (headers, self.bytes).into_response()
    }
}

/// As [`streamed`], for a file that the browser saves. `write` runs on a blocking thread.
pub fn download(
    content_type: &'static str,
    file_name: &str,
    index: u64,
    write: impl FnOnce(BodyWriter) -> io::Result<()> + Send + 'static,
) -> Response {
    let mut response = streamed(content_type, index, |out| async move {
        tokio::task::spawn_blocking(move || write(out))
            .await
            .map_err(io::Error::other)
            .and_then(|written| written)
    });
    if let Ok(value) = HeaderValue::from_str(&format!("attachment; filename=\"{file_name}\"")) {
        response.headers_mut().insert(CONTENT_DISPOSITION, value);
    }
    response
}
