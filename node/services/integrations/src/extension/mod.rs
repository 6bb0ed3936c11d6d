//! The client of an extension. It signs each call, and returns only a response that `shopnode_contract` has validated.

mod carrier;
mod limits;
mod payments;

use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use serde_json::Value;
use shop::Timestamp;
use shop::providers::Connection;
use shopnode_base::clock::{random, wall_us};
use shopnode_contract::manifest::GetManifest;
use shopnode_contract::{Call, Response, Violation, decode, encode, signature};
use shopnode_telemetry::{Metrics, mark_failed, trace_fields};
use tokio::time::{Instant, timeout_at};
use tracing::{Instrument, Span, field, info_span};

use self::limits::Limits;
use crate::connections::Connections;
use crate::webhooks::{WebhookClient, explain};

pub const ADAPTER: &str = "extension";
/// The setting that has the extension's URL.
pub const URL: &str = "url";
/// The fields of the contract that identify a buyer. `return_url` opens the order's page.
const PERSONAL_FIELDS: [&str; 7] = ["company", "email", "line1", "line2", "name", "phone", "return_url"];

/// An extension's sealed credentials.
#[derive(Serialize, Deserialize)]
pub struct SigningKeys {
    pub current: Vec<u8>,
    /// The keys that rotations have replaced, newest first, and when each expires.
    #[serde(default)]
    pub replaced: Vec<(Vec<u8>, Timestamp)>,
}

pub struct Extension {
    connection: Connection,
    keys: SigningKeys,
    callback_url: String,
    http: Arc<WebhookClient>,
    metrics: Option<Metrics>,
    limits: Limits,
}

/// A call without a valid response. Its text quotes nothing from the response, so it can be logged and stored.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ExtensionError {
    #[error("{0}")]
    NotSent(String),
    /// The call was not sent either.
    #[error("too many calls to the extension are running")]
    Busy,
    /// The extension may have executed the call.
    #[error("{0}")]
    Unknown(String),
}

impl From<Violation> for ExtensionError {
    fn from(violation: Violation) -> Self {
        Self::Unknown(format!("invalid response: {violation}"))
    }
}

impl Extension {
    /// Returns a client with limits of its own. [`Connections::extension`] returns the shared one.
    ///
    /// # Errors
    /// When the credentials cannot be opened.
    pub fn new(connections: &Connections, stored: &Connection) -> anyhow::Result<Self> {
        Ok(Self {
            connection: stored.clone(),
            keys: connections.credentials(stored)?,
            callback_url: format!(
                "{}/hooks/extensions/{}",
                connections.config.http.public_base(),
                stored.name
            ),
            http: connections.webhooks.clone(),
            metrics: connections.metrics.clone(),
            limits: Limits::default(),
        })
    }

    /// Makes a call once, and ends within its deadline. Without `traceparent`, it joins the current trace.
    ///
    /// # Errors
    /// Unless the response is a valid `done`, `refused` or `pending`.
    pub async fn call<C: Call>(
        &self,
        call: &C,
        traceparent: Option<&str>,
    ) -> Result<Response<C::Output>, ExtensionError> {
        let span = self.span(C::TYPE);
        let began = Instant::now();
        let body = encode(call, (C::TYPE != GetManifest::TYPE).then_some(&self.connection.account));
        let sent = self.send(C::TYPE, body, C::DEADLINE, C::MAX_RESPONSE_BYTES, traceparent);
        let sent = Box::pin(sent).instrument(span.clone()).await;
        let response = sent.and_then(|body| Ok(decode(call, 200, &body)?));
        let outcome = response.as_ref().map(|response| match response {
            Response::Done { .. } => "done",
            Response::Refused { .. } => "refused",
            Response::Pending => "pending",
        });
        self.record(&span, C::TYPE, outcome, began.elapsed());
        response
    }

    /// Returns whether a callback has a recent signature of this extension.
    pub fn has_signed(&self, headers: &http::HeaderMap, body: &[u8]) -> bool {
        self.keys()
            .iter()
            .any(|key| signature::verify(key, |name| headers.get(name)?.to_str().ok(), now(), body))
    }

    async fn send(
        &self,
        kind: &'static str,
        body: Vec<u8>,
        deadline: Duration,
        max_bytes: usize,
        traceparent: Option<&str>,
    ) -> Result<Vec<u8>, ExtensionError> {
        let until = Instant::now() + deadline;
        // Every call passes here, so a caller that forgets to leave something out cannot leak it.
        if !self.connection.sees_personal_data
            && has_personal_data(&serde_json::from_slice(&body).unwrap_or_default())
        {
            return Err(ExtensionError::NotSent(
                "the call has personal data, which the shop does not share with this extension".to_owned(),
            ));
        }
        let id = random().map_err(|error| ExtensionError::NotSent(error.to_string()))?;
        let headers =
            signature::headers(&self.keys(), &format!("msg_{:032x}", u128::from_be_bytes(id)), now(), &body);
        let request = self
            .http
            .request(self.connection.setting(URL), headers)
            .map_err(|error| ExtensionError::NotSent(explain(error)))?;
        let request = request.headers(trace_fields(traceparent)).body(body);
        let permit = self.limits.admit(kind).await?;
        let response = match timeout_at(until, exchange(request, max_bytes)).await {
            Ok(Ok(response)) => Ok(response),
            Ok(Err(error)) if error.is_connect() => Err(ExtensionError::NotSent(explain(error.into()))),
            Ok(Err(error)) => Err(ExtensionError::Unknown(explain(error.into()))),
            Err(_) => {
                Err(ExtensionError::Unknown(format!("no response within {} seconds", deadline.as_secs())))
            }
        };
        self.limits.finish(kind, permit, response.as_ref().err());
        let (status, body) = response?;
        let advice = match status {
            200 => return Ok(body),
            300..=399 => ": redirects are not followed, so use the final URL",
            401 => ": check its signing secret and its clock",
            409 if kind != GetManifest::TYPE => {
                ": its account or mode has changed, so change that back or reconnect it"
            }
            _ => "",
        };
        Err(ExtensionError::Unknown(format!("the extension responded with status {status}{advice}")))
    }

    fn keys(&self) -> Vec<&Vec<u8>> {
        let previous = self.keys.replaced.iter().filter(|(_, expires_at)| now() < *expires_at);
        [&self.keys.current].into_iter().chain(previous.map(|(key, _)| key)).collect()
    }

    fn span(&self, operation: &'static str) -> Span {
        info_span!("extension_call", extension = %self.connection.name, operation, failure = field::Empty)
    }

    fn record(
        &self,
        span: &Span,
        kind: &'static str,
        outcome: Result<&'static str, &ExtensionError>,
        took: Duration,
    ) {
        if let Err(error) = outcome {
            span.record("failure", field::display(error));
            mark_failed(span);
        }
        let (outcome, took) = match outcome {
            Ok(outcome) => (outcome, Some(took)),
            Err(ExtensionError::Unknown(_)) => ("unknown", Some(took)),
            Err(_) => ("not_sent", None),
        };
        if let Some(metrics) = &self.metrics {
            metrics.extensions.called(self.connection.name.as_str(), kind, outcome, took);
        }
    }
}

/// Returns the status and the body. It stops reading once the body is too long to be valid.
async fn exchange(request: reqwest::RequestBuilder, max_bytes: usize) -> reqwest::Result<(u16, Vec<u8>)> {
    let mut response = request.send().await?;
    let mut body = Vec::new();
    while body.len() <= max_bytes
        && let Some(chunk) = response.chunk().await?
    {
        body.extend_from_slice(&chunk);
    }
    Ok((response.status().as_u16(), body))
}

fn has_personal_data(value: &Value) -> bool {
    match value {
        Value::Object(fields) => fields.iter().any(|(name, value)| {
            value.is_string() && PERSONAL_FIELDS.contains(&name.as_str()) || has_personal_data(value)
        }),
        Value::Array(items) => items.iter().any(has_personal_data),
        _ => false,
    }
}

/// The other side compares a signature's time with its own wall clock.
fn now() -> Timestamp {
    Timestamp::from_millis(wall_us() / 1_000)
}
