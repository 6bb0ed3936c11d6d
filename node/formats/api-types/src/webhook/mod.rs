//! Webhook endpoints and their deliveries in the HTTP API.

mod message;
mod patterns;

use serde::{Deserialize, Serialize};
use shop::broker::queries::{event_at, lag};
use shop::ids::{EventId, WebhookId};
use shop::webhook::{Delivery, Endpoint, Progress, missed_events_at};
use shop::{Private, Timestamp};
use storage::{Fault, ReadBytes};
use utoipa::{IntoParams, ToSchema};

pub use self::message::{Message, secret_text};
pub use self::patterns::{EVENT_TYPES, read_patterns};
use crate::{Cursor, Limit};

/// The body of `POST /admin/v1/webhooks`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct WebhookInput {
    /// An https URL. Addresses in `webhooks.allow_networks` may also use http.
    #[schema(max_length = 2048, example = "https://erp.example/hooks/shop")]
    pub url: String,
    /// Events such as `order.placed`, groups such as `order.*`, all events of a topic as `topic:NAME`, or `*`.
    #[schema(min_items = 1, max_items = 100, example = json!(["order.*"]))]
    pub events: Vec<String>,
    #[serde(default)]
    #[schema(max_length = 200)]
    pub description: String,
    /// A header for each request, as `Name: value`. Its value is never returned.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, example = "Authorization: Basic YWRhOnNlY3JldA==")]
    pub header: Option<Private<String>>,
}

/// The body of `PATCH /admin/v1/webhooks/{id}`. Missing fields stay as they are.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, default)]
pub struct WebhookPatch {
    pub url: Option<String>,
    pub events: Option<Vec<String>>,
    pub description: Option<String>,
    /// A disabled endpoint keeps its position, and gets the events that it has missed when you enable it.
    pub enabled: Option<bool>,
    /// A header for each request, as `Name: value`. An empty string removes it. If the endpoint has one, a new `url`
    /// requires this field too.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub header: Option<Private<String>>,
}

/// A new endpoint with its secret.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct WebhookCreated {
    pub id: WebhookId,
    pub url: String,
    pub events: Vec<String>,
    pub description: String,
    /// Verifies signatures. It is not shown again.
    #[schema(value_type = String)]
    pub secret: Private<String>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum WebhookStatus {
    Active,
    /// Nothing has been accepted since a new event failed.
    Failing,
    Disabled,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct WebhookView {
    pub id: WebhookId,
    pub url: String,
    pub events: Vec<String>,
    pub description: String,
    /// The name of the fixed header, if there is one.
    pub header_name: Option<String>,
    pub enabled: bool,
    pub status: WebhookStatus,
    /// The number of events in the feed that the endpoint has not reached, including those that it does not want.
    pub lag: u64,
    /// The number of events that wait for a retry.
    pub retrying: usize,
    pub failing_since: Option<Timestamp>,
    /// Why the latest attempt failed, while the endpoint is failing.
    pub error: Option<String>,
    pub last_success_at: Option<Timestamp>,
    /// When the endpoint last skipped events that had expired before it accepted them. The current time, if it has yet to skip some.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub missed_events_at: Option<Timestamp>,
    /// Until then, requests are also signed with the secret before the last rotation.
    pub previous_secret_expires_at: Option<Timestamp>,
    pub created_at: Timestamp,
    pub revision: u64,
}

impl WebhookView {
    pub fn of(
        read: &dyn ReadBytes,
        id: WebhookId,
        endpoint: Endpoint,
        progress: Progress,
        now: Timestamp,
    ) -> Result<Self, Fault> {
        let missed_events_at = missed_events_at(read, &progress, now)?;
        let Endpoint { url, events, description, is_enabled, previous_secret, revision, header, .. } =
            endpoint;
        let (failing_since, error) = progress.failure.map(|failure| (failure.since, failure.error)).unzip();
        Ok(Self {
            id,
            url,
            events,
            description,
            header_name: header.map(|header| header.name),
            enabled: is_enabled,
            status: match (is_enabled, failing_since) {
                (false, _) => WebhookStatus::Disabled,
                (true, Some(_)) => WebhookStatus::Failing,
                (true, None) => WebhookStatus::Active,
            },
            lag: lag(read, progress.after)?,
            retrying: progress.retries.len(),
            failing_since,
            error,
            last_success_at: progress.last_success_at,
            missed_events_at,
            previous_secret_expires_at: previous_secret.map(|(_, until)| until),
            created_at: id.created_at(),
            revision,
        })
    }
}

/// One attempt to deliver an event.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct WebhookDelivery {
    /// The request's `webhook-id`. Like the type and the subject, it is null once the event has expired.
    pub event_id: Option<EventId>,
    pub event_type: Option<String>,
    pub subject: Option<String>,
    pub seq: u64,
    /// From 1. 0 means that the event had expired, and was not sent.
    pub attempt: u32,
    pub created_at: Timestamp,
    /// The status of the response, if there was one.
    pub status: Option<u16>,
    pub duration_ms: u32,
    /// Why the attempt failed, with the start of the response. Null for a success.
    pub error: Option<String>,
}

impl WebhookDelivery {
    pub fn of(read: &dyn ReadBytes, created_at: Timestamp, delivery: Delivery) -> Result<Self, Fault> {
        let Delivery { seq, attempt, status, millis, error } = delivery;
        let recorded = event_at(read, seq)?;
        let event = recorded.as_ref().map(|recorded| recorded.event.describe());
        Ok(Self {
            event_id: recorded.as_ref().map(|recorded| EventId::of(recorded.at, seq)),
            event_type: event.map(|event| event.kind()),
            subject: event.map(|event| event.key()),
            seq,
            attempt,
            created_at,
            status,
            duration_ms: millis,
            error,
        })
    }
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct DeliveriesQuery {
    /// Only attempts that have failed.
    #[param(inline)]
    pub status: Option<DeliveryFilter>,
    pub limit: Option<Limit>,
    pub cursor: Option<Cursor>,
}

/// The status by which deliveries can be filtered.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum DeliveryFilter {
    Failed,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct WebhookResend {
    pub event_id: EventId,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct WebhookReplay {
    /// The time of the first event to send. It may be before the endpoint was created.
    pub since: Timestamp,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, default)]
pub struct WebhookRotation {
    /// The seconds for which requests are also signed with the current secret. Default: one day. Use 0 after a leak.
    #[schema(maximum = 604_800)]
    pub overlap_seconds: Option<u32>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct WebhookSecret {
    /// It is not shown again.
    #[schema(value_type = String)]
    pub secret: Private<String>,
    pub previous_secret_expires_at: Timestamp,
}
