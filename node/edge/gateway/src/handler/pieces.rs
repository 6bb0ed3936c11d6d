//! Sends files that are stored in pieces: videos, fonts and private files.

use std::io::{self, SeekFrom};
use std::ops::Range;
use std::sync::Arc;
use std::time::Instant;

use axum::body::Body;
use axum::response::Response;
use bytes::Bytes;
use futures::stream::{self, BoxStream};
use futures::{StreamExt, TryStreamExt};
use http::header::{CACHE_CONTROL, CONTENT_DISPOSITION, CONTENT_TYPE, HeaderValue, IF_RANGE};
use http::{Method, StatusCode};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use shop::catalog::{FILE_PIECE_BYTES, PrivateFile, file_checksum};
use shop::{Code, Timestamp};
use shopnode_cluster::services::Images;
use storage::BlobHash;
use tokio::io::{AsyncReadExt, AsyncSeekExt};
use tokio_util::io::ReaderStream;

use super::call::Call;
use super::problem::Problem;
use super::range::{ranged, refuse_beyond_end};
use crate::connection::idle::LongDownload;

/// The bytes that are read from a piece at once.
const CHUNK_BYTES: usize = 64 << 10;
/// How often a piece is requested while other nodes are busy or unreachable.
const ATTEMPTS: usize = 3;

/// Reads a range of a file. Each piece is verified before its first byte, and fetched if this node lacks it.
pub fn read_pieces(
    blobs: Arc<dyn Images>,
    pieces: Vec<BlobHash>,
    piece_bytes: u64,
    Range { start, end }: Range<u64>,
) -> BoxStream<'static, io::Result<Bytes>> {
    let pieces = (0..end).step_by(piece_bytes as usize).zip(pieces).skip((start / piece_bytes) as usize);
    let opened = stream::iter(pieces).then(move |(offset, hash)| {
        let blobs = blobs.clone();
        async move {
            let mut file = open(&*blobs, hash).await?;
            let first = start.max(offset);
            file.seek(SeekFrom::Start(first - offset)).await?;
            io::Result::Ok(ReaderStream::with_capacity(file.take(end - first), CHUNK_BYTES))
        }
    });
    opened.try_flatten().boxed()
}

async fn open(blobs: &dyn Images, hash: BlobHash) -> io::Result<tokio::fs::File> {
    for _ in 0..ATTEMPTS {
        if let Ok(found) = blobs.find(hash).await {
            return Ok(found.ok_or(io::ErrorKind::NotFound)?.file.into());
        }
    }
    Err(io::ErrorKind::TimedOut.into())
}

/// Responds with a private file, or with the requested range of it. The caller has checked who may download it.
/// `address_since` is a time before which the request's address served nothing, if one is known.
///
/// # Errors
/// `range_not_satisfiable`; `precondition_failed` if the range may continue an earlier version; `rate_limited` or
/// `overloaded` if too many downloads are running; `not_ready` if the first piece cannot be read.
pub async fn send_private_file(
    call: &Call,
    file: PrivateFile,
    address_since: Option<Timestamp>,
) -> Result<Response, Problem> {
    let files = &call.app.files;
    let tag = format!("\"{}\"", file_checksum(&file.pieces));
    let (mut response, range) = ranged(call, &tag, file.bytes)?;
    let headers = response.headers_mut();
    headers.insert(CACHE_CONTROL, HeaderValue::from_static("private, no-store"));
    if response.status() == StatusCode::NOT_MODIFIED {
        return Ok(response);
    }
    let headers = response.headers_mut();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static(content_type(&file.name)));
    headers.insert(CONTENT_DISPOSITION, attachment(&file.name));
    // Otherwise nginx copies the file to its own disk.
    headers.insert("x-accel-buffering", HeaderValue::from_static("no"));
    if call.method == Method::HEAD {
        return Ok(response);
    }
    let beyond_end = refuse_beyond_end(&call.headers, &tag, file.bytes);
    // A client takes 416 to mean that it has the whole file.
    if range.start > 0 || beyond_end.is_err() {
        refuse_mixed_versions(call, &file, address_since)?;
    }
    beyond_end?;
    // A download that has begun gets the same content to its end, even if the file is replaced.
    let held = (files.admit(call.address)?, files.pieces.blobs().hold(file.hashes().collect()));
    let mut chunks = read_pieces(files.pieces.clone(), file.hashes().collect(), FILE_PIECE_BYTES, range);
    // Over a slow link, the first piece can take longer than a request may. The body has no such limit.
    let patience = call.deadline.saturating_duration_since(Instant::now()) / 2;
    let first = tokio::time::timeout(patience, chunks.try_next()).await.unwrap_or(Ok(None));
    let first = first.map_err(|error| {
        tracing::warn!(%error, name = file.name, "a private file cannot be read");
        Problem::new(Code::NotReady, "the file cannot be read at the moment").retry_after(10)
    })?;
    let body = stream::iter(first.map(Ok)).chain(chunks).map(move |chunk| {
        let _held = &held;
        chunk
    });
    *response.body_mut() = Body::from_stream(body);
    response.extensions_mut().insert(LongDownload);
    Ok(response)
}

/// Rejects a request that continues a download without saying of which version, as `curl -C -` does, unless its address has
/// only ever served this one. Sending the whole file would not help: Wget skips the bytes that it has.
fn refuse_mixed_versions(
    call: &Call,
    file: &PrivateFile,
    address_since: Option<Timestamp>,
) -> Result<(), Problem> {
    let is_only_version = address_since.is_some_and(|since| file.updated_at <= since);
    if is_only_version || call.headers.contains_key(IF_RANGE) {
        return Ok(());
    }
    let detail = "the file may have changed since this download began: download it from the start, or send its ETag as If-Range";
    Err(Problem::new(Code::PreconditionFailed, detail))
}

/// Phones choose an app by the type. None of these can run in the shop's origin.
fn content_type(name: &str) -> &'static str {
    match name.rsplit_once('.').unwrap_or_default().1.to_ascii_lowercase().as_str() {
        "epub" => "application/epub+zip",
        "mp3" => "audio/mpeg",
        "mp4" => "video/mp4",
        "pdf" => "application/pdf",
        "zip" => "application/zip",
        _ => "application/octet-stream",
    }
}

/// Follows RFC 6266, appendix D: `filename` comes first, in ASCII and without characters that some clients decode.
fn attachment(name: &str) -> HeaderValue {
    const ENCODED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'.').remove(b'-').remove(b'_');
    let plain = name.replace(|c| !(' '..='~').contains(&c) || matches!(c, '"' | '\\' | '%'), "_");
    let value =
        format!("attachment; filename=\"{plain}\"; filename*=UTF-8''{}", utf8_percent_encode(name, ENCODED));
    HeaderValue::try_from(value).unwrap_or(HeaderValue::from_static("attachment"))
}
