//! Sends one request to one server, and reads the result.

use std::path::PathBuf;
use std::time::{Duration, Instant};

use reqwest::header::{AUTHORIZATION, CONTENT_LENGTH, CONTENT_TYPE, HeaderMap, HeaderValue, RETRY_AFTER};
use reqwest::{StatusCode, Url};
use serde::Serialize;
use serde_json::Value;
use shopnode_api_types::pricing::TIME_ZONE;
use shopnode_operations::Target;
use tokio::time::timeout_at;

use crate::failure::Failure;
use crate::problem::Refusal;

/// The timeout of one attempt. The deadline limits all attempts together.
const ATTEMPT_TIMEOUT: Duration = Duration::from_secs(10);
/// The maximum size of a response.
const MAX_ANSWER_BYTES: usize = 32 * 1024 * 1024;

/// A successful response.
#[derive(Debug)]
pub struct Answer {
    pub status: StatusCode,
    pub headers: HeaderMap,
    pub body: String,
    /// The unread response to a raw request, if it is not JSON. `body` is then empty.
    pub file: Option<Box<reqwest::Response>>,
    pub etag: Option<String>,
    /// Whether this is the stored response to an earlier request with the same key.
    pub replayed: bool,
    /// The `Idempotency-Key` of the request.
    pub key: Option<String>,
    /// The name of the shop's time zone, which comes with pricing rules.
    pub time_zone: Option<String>,
    /// The last day on which invoices name a buyer who was just erased.
    pub invoices_kept_until: Option<String>,
}

/// The body of a change.
#[derive(Debug, Clone)]
pub enum Payload {
    Nothing,
    /// A JSON text.
    Json(String),
    /// A JSON text whose response may take until the deadline.
    Query(String),
    /// A CSV file (RFC 4180) from a source that cannot be read twice.
    Csv(bytes::Bytes),
    /// A CSV file and its size in bytes. Each attempt reads it again.
    CsvFile(PathBuf, u64),
    /// A file of this media type.
    Image(&'static str, bytes::Bytes),
}

/// The lowest speed of a usable connection, in bytes per second.
const SLOWEST_BYTES_PER_SECOND: u64 = 128 * 1024;

impl Payload {
    /// Returns how much longer than others a request with this body may take.
    pub fn time(&self) -> Duration {
        let bytes = match self {
            Self::Csv(bytes) | Self::Image(_, bytes) => bytes.len() as u64,
            Self::CsvFile(_, bytes) => *bytes,
            Self::Nothing | Self::Json(_) | Self::Query(_) => 0,
        };
        Duration::from_secs(bytes / SLOWEST_BYTES_PER_SECOND)
    }

    /// Makes the JSON of a request type.
    pub fn json(body: &impl Serialize) -> Result<Self, Failure> {
        let text = serde_json::to_string(body);
        text.map(Self::Json).map_err(|error| Failure::Usage(format!("cannot serialize the request: {error}")))
    }
}

/// One request, for any server.
pub struct Request<'a> {
    pub target: &'a Target,
    pub query: Vec<(String, String)>,
    pub payload: Payload,
    pub headers: HeaderMap,
    /// Whether the request can be any operation, so that its response may be slow, large or binary.
    pub is_raw: bool,
}

impl Request<'_> {
    /// Returns how much of the remaining time one attempt may take.
    fn timeout(&self, remaining: Duration) -> Duration {
        match self.payload {
            Payload::Nothing | Payload::Json(_) if self.is_raw => {
                remaining.min(ATTEMPT_TIMEOUT.max(remaining / 2))
            }
            Payload::Nothing | Payload::Json(_) => remaining.min(ATTEMPT_TIMEOUT),
            _ => remaining,
        }
    }
}

/// The result of one attempt.
pub enum Seen {
    Answer(Answer),
    Refused(Refusal),
    /// There was no connection, so the request was not sent.
    NotSent(String),
    /// The request was sent, perhaps in part, and no complete response arrived.
    Lost(String),
}

/// Sends the request to this server, and reads the whole response.
pub async fn send(
    http: &reqwest::Client,
    server: &Url,
    request: &Request<'_>,
    authorization: Option<&HeaderValue>,
    end: Instant,
) -> Result<Seen, Failure> {
    let end = tokio::time::Instant::now() + request.timeout(end.saturating_duration_since(Instant::now()));
    let Target { method, segments } = request.target;
    let url = join(server, segments)?;
    let shown = format!("{method} {}", url.path());
    let mut builder = http.request(method.clone(), url);
    if let Some(authorization) = authorization {
        builder = builder.header(AUTHORIZATION, authorization.clone());
    }
    if !request.query.is_empty() {
        builder = builder.query(&request.query);
    }
    builder = match &request.payload {
        Payload::Nothing => builder,
        Payload::Json(text) | Payload::Query(text) => {
            builder.header(CONTENT_TYPE, "application/json").body(text.clone())
        }
        Payload::Csv(bytes) => builder.header(CONTENT_TYPE, "text/csv").body(bytes.clone()),
        Payload::CsvFile(path, bytes) => {
            let file = tokio::fs::File::open(path).await;
            let file =
                file.map_err(|error| Failure::Usage(format!("cannot read {}: {error}", path.display())))?;
            let builder = builder.header(CONTENT_TYPE, "text/csv").header(CONTENT_LENGTH, *bytes);
            builder.body(reqwest::Body::from(file))
        }
        Payload::Image(media, bytes) => builder.header(CONTENT_TYPE, *media).body(bytes.clone()),
    };
    // The request's own headers replace those above.
    let Ok(sent) = timeout_at(end, builder.headers(request.headers.clone()).send()).await else {
        return Ok(Seen::Lost(format!("{} did not respond: timed out", origin(server))));
    };
    let mut response = match sent {
        Ok(response) => response,
        Err(error) if error.is_builder() => {
            return Err(Failure::Usage(format!("cannot make the request: {}", cause(&error))));
        }
        Err(error) if error.is_connect() => {
            return Ok(Seen::NotSent(format!("cannot connect to {}: {}", origin(server), cause(&error))));
        }
        Err(error) => {
            return Ok(Seen::Lost(format!("{} did not respond: {}", origin(server), cause(&error))));
        }
    };
    let status = response.status();
    let header =
        |name: &str| response.headers().get(name).and_then(|value| value.to_str().ok()).map(str::to_owned);
    let request_id = header("shopnode-request-id");
    let replayed = header("idempotent-replayed").is_some_and(|value| value == "true");
    let time_zone = header(TIME_ZONE);
    let invoices_kept_until = header(shopnode_api_types::invoice::INVOICES_KEPT_UNTIL);
    let retry_after = header(RETRY_AFTER.as_str()).and_then(|value| value.trim().parse().ok());
    let is_json = header(CONTENT_TYPE.as_str()).is_some_and(|media| media.starts_with("application/json"));
    let answer = Answer {
        status,
        headers: response.headers().clone(),
        body: String::new(),
        file: None,
        etag: header("etag"),
        replayed,
        key: None,
        time_zone,
        invoices_kept_until,
    };
    let is_success = status.is_success() || (request.is_raw && status == StatusCode::NOT_MODIFIED);
    if is_success && request.is_raw && !is_json {
        return Ok(Seen::Answer(Answer { file: Some(Box::new(response)), ..answer }));
    }
    let body = match timeout_at(end, read(&mut response)).await.unwrap_or_else(|_| Err("timed out".into())) {
        Ok(body) => body,
        Err(reason) => {
            return Ok(Seen::Lost(format!("incomplete response from {}: {reason}", origin(server))));
        }
    };
    if is_success {
        let body = String::from_utf8(body)
            .map_err(|_| Failure::Unreadable("the response is not valid UTF-8".into()))?;
        return Ok(Seen::Answer(Answer { body, ..answer }));
    }
    let body = String::from_utf8_lossy_owned(body);
    Ok(Seen::Refused(Refusal::read(shown, status.as_u16(), body, request_id, retry_after)))
}

/// Reads the whole body, up to the size limit.
pub async fn read(response: &mut reqwest::Response) -> Result<Vec<u8>, String> {
    let mut body = Vec::new();
    while let Some(chunk) = response.chunk().await.map_err(|error| cause(&error))? {
        if body.len() + chunk.len() > MAX_ANSWER_BYTES {
            return Err(format!("the body is larger than {MAX_ANSWER_BYTES} bytes"));
        }
        body.extend_from_slice(&chunk);
    }
    Ok(body)
}

/// Returns a query's parameters, from the type by which the server reads it. `()` has none.
pub fn pairs(query: &impl Serialize) -> Result<Vec<(String, String)>, Failure> {
    let wrong = || Failure::Usage("cannot encode the parameters as a query string".into());
    match serde_json::to_value(query) {
        Ok(Value::Null) => Ok(Vec::new()),
        Ok(Value::Object(members)) => members
            .into_iter()
            .filter(|(_, value)| !value.is_null())
            .map(|(name, value)| match value {
                Value::String(text) => Ok((name, text)),
                Value::Bool(_) | Value::Number(_) => Ok((name, value.to_string())),
                _ => Err(wrong()),
            })
            .collect(),
        _ => Err(wrong()),
    }
}

/// Returns the URL of a path below a server's base. Each segment is one name, so its text cannot lead to
/// another path.
pub fn join(server: &Url, path: &[impl AsRef<str>]) -> Result<Url, Failure> {
    if let Some(segment) = path.iter().map(AsRef::as_ref).find(|segment| matches!(*segment, "" | "." | ".."))
    {
        return Err(Failure::Usage(format!("`{segment}` is not a name or an id")));
    }
    let mut url = server.clone();
    match url.path_segments_mut() {
        Ok(mut segments) => {
            segments.pop_if_empty().extend(path);
        }
        Err(()) => return Err(Failure::Usage(format!("{server} is not the base URL of a server"))),
    }
    Ok(url)
}

pub fn origin(server: &Url) -> String {
    server.origin().ascii_serialization()
}

/// Returns the innermost reason, from the operating system, TLS or HTTP.
pub fn cause(error: &reqwest::Error) -> String {
    if error.is_timeout() {
        return "timed out".into();
    }
    let mut innermost: &dyn std::error::Error = error;
    for _ in 0..16 {
        match innermost.source() {
            Some(source) => innermost = source,
            None => break,
        }
    }
    innermost.to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_stays_below_the_base() {
        let base = Url::parse("http://shop.example/base/").unwrap();
        assert_eq!(
            join(&base, &["admin", "v1", "a/../b?c"]).unwrap().as_str(),
            "http://shop.example/base/admin/v1/a%2F..%2Fb%3Fc"
        );
        for wrong in ["", ".", ".."] {
            assert!(join(&base, &["admin", wrong]).is_err(), "{wrong}");
        }
    }
}
