//! An in-memory S3 server with the calls that backups need, and with faults on demand.
//!
//! It accepts any signature, but checks the hash of each body. Tests with a real server check the signatures.

use std::collections::{BTreeMap, HashMap};
use std::fmt::Write as _;
use std::sync::{Arc, Mutex, MutexGuard};

use axum::Router;
use axum::body::Bytes;
use axum::extract::{DefaultBodyLimit, Query, State};
use axum::response::{IntoResponse, Response};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use http::{HeaderMap, Method, StatusCode, Uri};
use sha2::{Digest, Sha256};
use tokio::net::TcpListener;

/// Small, so that every list has several pages.
const PAGE: usize = 2;

#[derive(Default)]
pub struct Stored {
    pub objects: BTreeMap<String, Bytes>,
    pub uploads: HashMap<String, BTreeMap<u32, Bytes>>,
    /// The faults that wait for the next calls.
    pub faults: Vec<Fault>,
    pub calls: Vec<String>,
    /// Whether the bucket has Object Lock with a default retention period.
    pub is_locked: bool,
    /// Whether it sends ranges with the status 200.
    pub is_rclone: bool,
    begun: u32,
}

pub struct Fault {
    pub kind: &'static str,
    pub times: u32,
    pub status: u16,
    pub code: &'static str,
    /// The server executes the call, and answers with an error.
    pub done_all_the_same: bool,
}

#[derive(Clone, Default)]
pub struct Server(Arc<Mutex<Stored>>);

impl Server {
    /// Serves on a free port of this machine until the test ends; returns the port.
    pub async fn start() -> (Server, u16) {
        let server = Server::default();
        let routes = Router::new().fallback(answer).layer(DefaultBodyLimit::disable());
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = listener.local_addr().unwrap().port();
        let app = routes.with_state(server.clone());
        tokio::spawn(async move { axum::serve(listener, app).await });
        (server, port)
    }

    pub fn stored(&self) -> MutexGuard<'_, Stored> {
        self.0.lock().unwrap()
    }

    pub fn fail(&self, kind: &'static str, times: u32, status: u16, code: &'static str) {
        self.stored().faults.push(Fault { kind, times, status, code, done_all_the_same: false });
    }
}

async fn answer(
    State(server): State<Server>,
    method: Method,
    uri: Uri,
    Query(query): Query<HashMap<String, String>>,
    headers: HeaderMap,
    body: Bytes,
) -> Response {
    let mut stored = server.stored();
    let path = uri.path().trim_start_matches('/');
    let (bucket, key) = path.split_once('/').unwrap_or((path, ""));
    let has = |name: &str| query.contains_key(name);
    let kind = match method {
        Method::GET if key.is_empty() => "list",
        Method::GET => "get",
        Method::HEAD => "head",
        Method::PUT if has("uploadId") => "part",
        Method::PUT => "put",
        Method::DELETE if has("uploadId") => "abort",
        Method::DELETE => "delete",
        _ if has("uploads") => "begin",
        _ => "complete",
    };
    stored.calls.push(kind.to_owned());
    let signed = headers
        .get("authorization")
        .is_some_and(|text| text.to_str().unwrap().starts_with("AWS4-HMAC-SHA256 Credential=AKIA1/"));
    let hash: String = Sha256::digest(&body).iter().map(|byte| format!("{byte:02x}")).collect();
    let told = headers.get("x-amz-content-sha256").map(|text| text.to_str().unwrap().to_owned());
    if !signed || told.is_none_or(|told| told != hash) {
        return refusal(400, "XAmzContentSHA256Mismatch");
    }
    if bucket != "shop" {
        return refusal(404, "NoSuchBucket");
    }
    let mut fault = None;
    if let Some(found) = stored.faults.iter_mut().find(|fault| fault.kind == kind && fault.times > 0) {
        found.times -= 1;
        let refused = refusal(found.status, found.code);
        if !found.done_all_the_same {
            return refused;
        }
        fault = Some(refused);
    }
    let done = stored.execute(kind, key, &query, &headers, body);
    fault.unwrap_or(done)
}

impl Stored {
    fn execute(
        &mut self,
        kind: &str,
        key: &str,
        query: &HashMap<String, String>,
        headers: &HeaderMap,
        body: Bytes,
    ) -> Response {
        let upload = query.get("uploadId").cloned().unwrap_or_default();
        match kind {
            "list" => self.list(query),
            "begin" => {
                self.begun += 1;
                let id = format!("upload-{}", self.begun);
                self.uploads.insert(id.clone(), BTreeMap::new());
                xml(format!(
                    "<InitiateMultipartUploadResult><UploadId>{id}</UploadId></InitiateMultipartUploadResult>"
                ))
            }
            "part" | "put" => {
                // Amazon S3 API Reference, "UploadPart" and "PutObject": Object Lock needs a checksum beside the
                // signed hash.
                match headers.get("x-amz-checksum-sha256") {
                    None if self.is_locked => return refusal(400, "InvalidRequest"),
                    Some(sum) if sum != STANDARD.encode(Sha256::digest(&body)).as_str() => {
                        return refusal(400, "BadDigest");
                    }
                    _ => {}
                }
                let etag = etag(&body);
                match self.uploads.get_mut(&upload) {
                    _ if kind == "put" => self.objects.insert(key.to_owned(), body),
                    Some(parts) => parts.insert(query["partNumber"].parse().unwrap(), body),
                    None => return refusal(404, "NoSuchUpload"),
                };
                // Object Lock needs versioning.
                (
                    [
                        ("etag", etag),
                        ("x-amz-version-id", if self.is_locked { "1" } else { "null" }.to_owned()),
                    ],
                    "",
                )
                    .into_response()
            }
            "complete" => {
                let Some(parts) = self.uploads.remove(&upload) else { return refusal(404, "NoSuchUpload") };
                let parts: Vec<Bytes> = parts.into_values().collect();
                let whole = parts.concat();
                let etag = etag(&whole);
                self.objects.insert(key.to_owned(), whole.into());
                xml(format!(
                    "<CompleteMultipartUploadResult><ETag>{etag}</ETag></CompleteMultipartUploadResult>"
                ))
            }
            "abort" => {
                self.uploads.remove(&upload);
                StatusCode::NO_CONTENT.into_response()
            }
            "delete" => {
                self.objects.remove(key);
                StatusCode::NO_CONTENT.into_response()
            }
            _ => self.get(key, headers),
        }
    }

    fn list(&self, query: &HashMap<String, String>) -> Response {
        let prefix = query.get("prefix").map_or("", String::as_str);
        let after = query.get("continuation-token").or(query.get("start-after")).cloned().unwrap_or_default();
        // With a delimiter, all keys of a folder are one item that ends with it.
        let items = self.objects.iter().filter_map(|(key, bytes)| {
            let slash = key.strip_prefix(prefix)?.find('/').filter(|_| query.contains_key("delimiter"));
            Some((slash.map_or(&key[..], |at| &key[..=prefix.len() + at]), bytes))
        });
        let items: BTreeMap<&str, &Bytes> = items.filter(|(key, _)| **key > *after).collect();
        let found: Vec<_> = items.into_iter().take(PAGE + 1).collect();
        let more = found.len() > PAGE;
        let mut text = format!("<ListBucketResult><IsTruncated>{more}</IsTruncated>");
        for (key, bytes) in found.iter().take(PAGE) {
            if key.ends_with('/') {
                write!(text, "<CommonPrefixes><Prefix>{key}</Prefix></CommonPrefixes>").unwrap();
                continue;
            }
            write!(
                text,
                "<Contents><Key>{key}</Key><Size>{}</Size><ETag>x</ETag>\
                 <LastModified>2027-01-31T00:00:00.000Z</LastModified></Contents>",
                bytes.len()
            )
            .unwrap();
        }
        if more {
            let last = found[PAGE - 1].0;
            write!(text, "<NextContinuationToken>{last}</NextContinuationToken>").unwrap();
        }
        xml(text + "</ListBucketResult>")
    }

    fn get(&self, key: &str, headers: &HeaderMap) -> Response {
        let Some(object) = self.objects.get(key) else { return refusal(404, "NoSuchKey") };
        let etag = etag(object);
        if headers.get("if-match").is_some_and(|wanted| wanted != etag.as_str()) {
            return refusal(412, "PreconditionFailed");
        }
        let modified = ("last-modified", "Sun, 31 Jan 2027 00:00:00 GMT".to_owned());
        let Some(range) = headers.get("range").map(|range| range.to_str().unwrap()) else {
            return ([("etag", etag), modified], object.clone()).into_response();
        };
        let (first, last) = range.strip_prefix("bytes=").unwrap().split_once('-').unwrap();
        let first: usize = first.parse().unwrap();
        let last: usize = last.parse().unwrap();
        let last = last.min(object.len() - 1);
        let told = ("content-range", format!("bytes {first}-{last}/{}", object.len()));
        let part = object.slice(first..=last);
        let status = if self.is_rclone { StatusCode::OK } else { StatusCode::PARTIAL_CONTENT };
        (status, [("etag", etag), modified, told], part).into_response()
    }
}

fn etag(bytes: &[u8]) -> String {
    let hash: String = Sha256::digest(bytes).iter().take(16).map(|byte| format!("{byte:02x}")).collect();
    format!("\"{hash}\"")
}

fn xml(text: String) -> Response {
    ([("content-type", "application/xml")], text).into_response()
}

fn refusal(status: u16, code: &str) -> Response {
    let text = format!("<?xml version=\"1.0\"?><Error><Code>{code}</Code><Message>no</Message></Error>");
    (StatusCode::from_u16(status).unwrap(), text).into_response()
}
