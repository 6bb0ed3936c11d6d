//! Sends one HTTP request to the provider. It is bounded in time and size, and never repeated.

use std::fmt;
use std::time::Duration;

use reqwest::header::{AUTHORIZATION, DATE, HeaderMap, HeaderName, HeaderValue, RETRY_AFTER};
use reqwest::{RequestBuilder, redirect, retry};
use secrecy::{ExposeSecret, SecretString};
use shopnode_base::http_client;
use shopnode_telemetry::trace_fields;

use super::API_VERSION;
use super::config::{ConfigError, StripeConfig, checked_base};
use crate::payment::{CallError, IdempotencyKey, codes};

/// The largest response that is read. No object of this protocol comes near it, but a list may: see `pages`.
const MAX_ANSWER_BYTES: usize = 256 * 1024;
/// The longest wait that is honoured when the provider asks for one.
const MAX_RETRY_AFTER: Duration = Duration::from_secs(3600);

const STRIPE_VERSION: HeaderName = HeaderName::from_static("stripe-version");
const IDEMPOTENCY_KEY: HeaderName = HeaderName::from_static("idempotency-key");
/// Source: <https://docs.stripe.com/error-low-level#idempotency>.
const IDEMPOTENT_REPLAYED: HeaderName = HeaderName::from_static("idempotent-replayed");

/// Names and values of a form or a query, in the order in which they are sent.
pub(super) type Fields = Vec<(&'static str, String)>;

/// A complete answer.
#[derive(Debug, Default)]
pub(super) struct Answer {
    pub status: u16,
    pub retry_after: Option<Duration>,
    /// Whether the provider repeats the response to an earlier request with the same key.
    pub replayed: bool,
    /// The provider's time, in seconds since 1970.
    pub date_s: Option<i64>,
    pub body: Vec<u8>,
}

pub(super) struct Client {
    http: reqwest::Client,
    base: String,
    authorization: HeaderValue,
    pub(super) total_timeout: Duration,
}

impl fmt::Debug for Client {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Client").field("base", &self.base).finish_non_exhaustive()
    }
}

impl Client {
    pub(super) fn new(config: &StripeConfig) -> Result<Self, ConfigError> {
        let (base, loopback) = checked_base(&config.base_url)?;
        let mut builder = http_client::builder(&base)
            .connect_timeout(config.connect_timeout)
            .timeout(config.total_timeout)
            // A redirect would carry the key elsewhere, and a repeated POST is the reconciler's decision.
            .redirect(redirect::Policy::none())
            .retry(retry::never())
            .pool_idle_timeout(Duration::from_secs(30))
            .user_agent(concat!("shopnode/", env!("CARGO_PKG_VERSION")));
        if loopback {
            builder = builder.no_proxy();
        }
        let http = builder.build().map_err(ConfigError::Client)?;
        Ok(Client {
            http,
            base,
            authorization: bearer(&config.api_key)?,
            total_timeout: config.total_timeout,
        })
    }

    /// Sends a form under an idempotency key.
    pub(super) async fn post(
        &self,
        path: &str,
        form: &(impl serde::Serialize + Sync),
        key: &IdempotencyKey,
        traceparent: Option<&str>,
    ) -> Result<Answer, CallError> {
        let key = HeaderValue::from_str(key.as_str())
            .ok()
            .filter(|value| value.len() <= 255)
            .ok_or_else(|| invalid("the idempotency key is not a header value of at most 255 bytes"))?;
        let request = self.http.post(format!("{}{path}", self.base)).header(IDEMPOTENCY_KEY, key).form(form);
        self.exchange(request, traceparent).await?.ok_or_else(too_large)
    }

    /// Sends a form that moves no money, and so needs no key.
    pub(super) async fn ask(&self, path: &str, form: &[(String, String)]) -> Result<Answer, CallError> {
        self.exchange(self.http.post(format!("{}{path}", self.base)).form(form), None)
            .await?
            .ok_or_else(too_large)
    }

    pub(super) async fn delete(&self, path: &str) -> Result<Answer, CallError> {
        self.exchange(self.http.delete(format!("{}{path}", self.base)), None).await?.ok_or_else(too_large)
    }

    /// Sends a GET request.
    pub(super) async fn get(
        &self,
        path: &str,
        query: &Fields,
        traceparent: Option<&str>,
    ) -> Result<Answer, CallError> {
        self.get_if_small(path, query, traceparent).await?.ok_or_else(too_large)
    }

    /// Sends a GET request. Returns `None` when the response is too large.
    pub(super) async fn get_if_small(
        &self,
        path: &str,
        query: &Fields,
        traceparent: Option<&str>,
    ) -> Result<Option<Answer>, CallError> {
        self.exchange(self.http.get(format!("{}{path}", self.base)).query(query), traceparent).await
    }

    async fn exchange(
        &self,
        request: RequestBuilder,
        traceparent: Option<&str>,
    ) -> Result<Option<Answer>, CallError> {
        let mut headers = trace_fields(traceparent);
        headers.insert(AUTHORIZATION, self.authorization.clone());
        headers.insert(STRIPE_VERSION, HeaderValue::from_static(API_VERSION));
        let mut response = request.headers(headers).send().await.map_err(|error| classify_failure(&error))?;
        let status = response.status().as_u16();
        let headers = response.headers();
        let mut answer = Answer {
            status,
            retry_after: retry_after(headers),
            replayed: headers.get(IDEMPOTENT_REPLAYED).is_some_and(|value| value == "true"),
            date_s: date_s(headers),
            body: Vec::new(),
        };
        while let Some(chunk) = response.chunk().await.map_err(|error| classify_failure(&error))? {
            if answer.body.len() + chunk.len() > MAX_ANSWER_BYTES {
                return Ok(None);
            }
            answer.body.extend_from_slice(&chunk);
        }
        Ok(Some(answer))
    }
}

/// Returns the error for a response that is too large.
pub(super) fn too_large() -> CallError {
    CallError::Unknown {
        code: codes::MALFORMED_ANSWER.to_owned(),
        detail: format!("the response is larger than {MAX_ANSWER_BYTES} bytes"),
    }
}

fn bearer(key: &SecretString) -> Result<HeaderValue, ConfigError> {
    let key = key.expose_secret().trim();
    if key.is_empty() {
        return Err(ConfigError::ApiKey);
    }
    let mut value = HeaderValue::from_str(&format!("Bearer {key}")).map_err(|_| ConfigError::ApiKey)?;
    value.set_sensitive(true);
    Ok(value)
}

/// Decides whether the provider may have executed a failed request. Before a connection exists it cannot have;
/// after that it may have.
pub(crate) fn classify_failure(error: &reqwest::Error) -> CallError {
    let not_done = |code: &str, detail: &str| CallError::NotDone {
        code: code.into(),
        detail: detail.into(),
        observed: None,
    };
    let unknown = |code: &str, detail: &str| CallError::Unknown { code: code.into(), detail: detail.into() };
    if error.is_builder() {
        not_done(codes::INVALID_REQUEST, "the request could not be built")
    } else if error.is_connect() {
        not_done(codes::CONNECT, "no connection to the provider")
    } else if error.is_timeout() {
        unknown(codes::TIMEOUT, "no response within the deadline")
    } else {
        unknown(codes::CONNECTION_LOST, "the connection closed before the response was complete")
    }
}

/// Reads only the form in seconds, because the other one (an HTTP date) needs a clock.
pub(crate) fn retry_after(headers: &HeaderMap) -> Option<Duration> {
    let seconds = headers.get(RETRY_AFTER)?.to_str().ok()?.trim().parse().ok()?;
    Some(Duration::from_secs(seconds).min(MAX_RETRY_AFTER))
}

/// Returns the time of a response (RFC 9110, section 6.6.1).
fn date_s(headers: &HeaderMap) -> Option<i64> {
    let date = jiff::fmt::rfc2822::parse(headers.get(DATE)?.to_str().ok()?).ok()?;
    Some(date.timestamp().as_second())
}

/// Returns the error for a request that cannot be sent.
pub(super) fn invalid(detail: &str) -> CallError {
    CallError::NotDone { code: codes::INVALID_REQUEST.to_owned(), detail: detail.to_owned(), observed: None }
}

/// Returns an id as a path segment. The provider's ids hold only letters, digits and `_`; anything else could
/// name another path.
pub(super) fn path_id(id: &str) -> Result<&str, CallError> {
    let word =
        !id.is_empty() && id.len() <= 255 && id.bytes().all(|b| b.is_ascii_alphanumeric() || b == b'_');
    if word {
        Ok(id)
    } else {
        Err(invalid("the provider's id is not a valid identifier of at most 255 characters"))
    }
}
