//! The records of webhook endpoints.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use storage::Since;

use crate::event::Event;
use crate::ids::WebhookId;
use crate::table;
use crate::time::Timestamp;

table!(
    /// What staff have set.
    Endpoints: WebhookId => Endpoint,
    audit: Redacted(|id| id.to_string(), |endpoint| {
        endpoint.url = endpoint.origin().to_owned();
        endpoint.sealed_secret.clear();
        endpoint.header.iter_mut().for_each(|header| header.sealed_value.clear());
        endpoint.previous_secret.iter_mut().for_each(|(sealed, _)| sealed.clear());
    }),
    secrets: Delete, files: None, personal: None;

    /// What the worker has achieved.
    Progresses: WebhookId => Progress,
    audit: None, secrets: Delete, files: None, personal: None;

    /// The delivery log, by endpoint and round.
    Deliveries: (WebhookId, u64) => DeliveryRound,
    audit: None, secrets: Delete, files: None, personal: None;
);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Endpoint {
    pub url: String,
    /// Patterns: `*`, `order.*`, `order.placed` or `topic:NAME`.
    pub events: Vec<String>,
    pub description: String,
    pub is_enabled: bool,
    pub sealed_secret: Vec<u8>,
    /// The secret before the last rotation, and until when it signs too.
    pub previous_secret: Option<(Vec<u8>, Timestamp)>,
    pub revision: u64,
    #[serde(with = "Since::<10>")]
    pub header: Option<Header>,
}

storage::versioned!(Endpoint, 1);

/// A fixed header of each request, such as `Authorization`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Header {
    pub name: String,
    pub sealed_value: Vec<u8>,
}

impl Endpoint {
    pub fn wants(&self, event: &Event) -> bool {
        let event = event.describe();
        matches(&self.events, event.topic(), &event.kind())
    }

    /// Returns the URL without its path and query, which may contain a token.
    pub fn origin(&self) -> &str {
        self.url.match_indices('/').nth(2).map_or(&self.url, |(end, _)| &self.url[..end])
    }
}

/// Returns whether one of the patterns chooses an event. All choose a restore, which may have discarded any event.
pub fn matches(patterns: &[String], topic: &str, kind: &str) -> bool {
    let name = short_type(kind);
    if name == Some("shop.restored") {
        return true;
    }
    patterns.iter().any(|pattern| match (pattern.strip_prefix("topic:"), pattern.strip_suffix('*')) {
        (Some(wanted), _) => wanted == topic,
        (_, Some(start)) => start.is_empty() || name.is_some_and(|name| name.starts_with(start)),
        _ => name == Some(pattern.as_str()),
    })
}

/// Returns `order.placed` for `shopnode.order.placed.v1`, and `None` for a partner's type.
pub fn short_type(kind: &str) -> Option<&str> {
    kind.strip_circumfix("shopnode.", ".v1")
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Progress {
    /// Each wanted event up to this sequence number was delivered, or is in `retries`.
    pub after: u64,
    /// By sequence number.
    pub retries: BTreeMap<u64, Retry>,
    /// Counts reports and replays. A report about an earlier revision is ignored.
    pub revision: u64,
    /// The number of the next round in the log.
    pub logged: u64,
    /// Set from the failure of a new event until the next success.
    pub failure: Option<Failure>,
    pub paused_until: Timestamp,
    pub last_success_at: Option<Timestamp>,
    /// When it last skipped events that had expired. The delivery log says so too, but soon forgets.
    #[serde(with = "Since::<12>")]
    pub missed_events_at: Option<Timestamp>,
}

storage::versioned!(Progress, 1);

impl Progress {
    /// Returns whether a round may have work, if the feed ends at `last_seq`.
    pub fn is_due(&self, last_seq: u64, now: Timestamp) -> bool {
        let is_retried = |retry: &Retry| self.failure.is_some() || retry.due_at <= now;
        let has_news = self.after < last_seq && self.retries.len() < super::MAX_RETRIES;
        self.paused_until <= now && (has_news || self.retries.values().any(is_retried))
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Retry {
    /// The attempts that have failed.
    pub attempts: u32,
    pub due_at: Timestamp,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Failure {
    pub since: Timestamp,
    /// Of the latest attempt.
    pub status: Option<u16>,
    pub error: String,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeliveryRound {
    pub at: Timestamp,
    pub deliveries: Vec<Delivery>,
}

storage::versioned!(DeliveryRound, 1);

/// One attempt to deliver an event.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Delivery {
    pub seq: u64,
    /// From 1. 0 means that the event had expired, and was not sent.
    pub attempt: u32,
    pub status: Option<u16>,
    pub millis: u32,
    /// `None` for a success.
    pub error: Option<String>,
}
