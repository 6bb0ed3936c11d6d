//! Keeps webhook endpoints. They choose which events are sent, but the sandbox never calls their public URLs: events go
//! to its own `webhook_url`.
//!
//! Source: <https://docs.stripe.com/api/webhook_endpoints>.

use std::net::IpAddr;

use axum::Json;
use axum::extract::{Path, State};
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use reqwest::Url;
use secrecy::ExposeSecret;
use serde::Serialize;
use serde_json::{Value, json};

use super::form::Form;
use super::objects;
use super::pipeline::{admit, refused};
use super::refusal::Refusal;
use super::store::{App, Metadata, Store};

const MAX_ENDPOINTS: usize = 16;
/// Stripe's events about the objects that the sandbox has.
const EVENTS: &str = "* charge.refunded charge.refund.updated charge.dispute.closed charge.dispute.created \
    charge.dispute.funds_reinstated charge.dispute.funds_withdrawn charge.dispute.updated \
    checkout.session.async_payment_failed checkout.session.async_payment_succeeded checkout.session.completed \
    checkout.session.expired payment_intent.amount_capturable_updated payment_intent.canceled payment_intent.created \
    payment_intent.partially_funded payment_intent.payment_failed payment_intent.processing \
    payment_intent.requires_action payment_intent.succeeded refund.created refund.failed refund.updated";

#[derive(Serialize)]
pub(super) struct Endpoint {
    id: String,
    url: String,
    enabled_events: Vec<String>,
    api_version: Option<String>,
    metadata: Metadata,
}

/// Returns whether an event is sent. Without any endpoint, all are.
pub(super) fn is_subscribed(store: &Store, kind: &str) -> bool {
    let mut events = store.endpoints.iter().flat_map(|endpoint| &endpoint.enabled_events);
    store.endpoints.is_empty() || events.any(|event| event == "*" || event == kind)
}

pub(super) async fn create(State(app): State<App>, headers: HeaderMap, body: Bytes) -> Response {
    answer(&app, &headers, |store| {
        let mut form = Form::parse(&body)?;
        let endpoint = Endpoint {
            id: store.fresh_id("we"),
            url: form.take("url").unwrap_or_default(),
            enabled_events: form.take_all("enabled_events[]"),
            api_version: form.take("api_version"),
            metadata: form.take_metadata()?,
        };
        form.finish()?;
        let is_known = |event: &String| EVENTS.split(' ').any(|known| known == event.as_str());
        if endpoint.enabled_events.is_empty() || !endpoint.enabled_events.iter().all(is_known) {
            return Err(Refusal::parameter("enabled_events", "parameter_invalid"));
        }
        let refuse = |message: &str| Refusal::without_code(StatusCode::BAD_REQUEST, message);
        if !Url::parse(&endpoint.url).is_ok_and(|url| is_public(&url)) {
            return Err(refuse("Invalid URL: URL must be publicly accessible."));
        }
        if store.endpoints.len() >= MAX_ENDPOINTS {
            return Err(refuse("You have reached the maximum of 16 test webhook endpoints."));
        }
        // Only this response has the secret.
        let mut object = json!(endpoint);
        object["secret"] = json!(app.webhook_secret.expose_secret());
        store.endpoints.push(endpoint);
        Ok(object)
    })
    .await
}

pub(super) async fn list(State(app): State<App>, headers: HeaderMap) -> Response {
    answer(&app, &headers, |store| {
        let all = store.endpoints.iter().rev().map(|endpoint| json!(endpoint)).collect();
        Ok(objects::list("/v1/webhook_endpoints", all, false))
    })
    .await
}

pub(super) async fn delete(State(app): State<App>, Path(id): Path<String>, headers: HeaderMap) -> Response {
    answer(&app, &headers, |store| {
        let place = store.endpoints.iter().position(|endpoint| endpoint.id == id);
        store.endpoints.remove(place.ok_or_else(|| Refusal::missing("webhook endpoint", &id))?);
        Ok(json!({"id": id, "deleted": true}))
    })
    .await
}

fn is_public(url: &Url) -> bool {
    let host = url.host_str().unwrap_or_default();
    let is_public = match host.parse::<IpAddr>() {
        Ok(IpAddr::V4(address)) => {
            !(address.is_loopback() || address.is_private() || address.is_unspecified())
        }
        _ => host.contains('.') && !host.ends_with(".localhost"),
    };
    is_public && matches!(url.scheme(), "http" | "https")
}

async fn answer(
    app: &App,
    headers: &HeaderMap,
    execute: impl FnOnce(&mut Store) -> Result<Value, Refusal>,
) -> Response {
    if let Some(response) = admit(app, headers).await {
        return response;
    }
    let result = execute(&mut app.store());
    result.map_or_else(refused, |object| Json(object).into_response())
}
