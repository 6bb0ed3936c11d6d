//! Meta's Conversions API, for development and tests: `POST /{pixel}/events` with a JSON body.
//!
//! It accepts every token that starts with `EAA`, and lists the last 1,000 events at `GET /events`. Its rules are those of "Server
//! Event Parameters" and "Customer Information Parameters".

use std::collections::VecDeque;
use std::io;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, PoisonError};

use axum::extract::{Path, State};
use axum::routing::{get, post};
use axum::{Json, Router};
use http::StatusCode;
use jiff::Timestamp;
use serde_json::{Value, json};
use tokio::net::TcpListener;
use tokio_util::sync::{CancellationToken, DropGuard};

const MAX_EVENTS: usize = 1_000;
const WEEK_S: i64 = 7 * 24 * 60 * 60;
const HASHED: [&str; 10] = ["em", "ph", "fn", "ln", "ge", "db", "ct", "st", "zp", "country"];

type Events = Arc<Mutex<VecDeque<Value>>>;

/// A running fake. Dropping the handle stops it.
pub struct Handle {
    address: SocketAddr,
    events: Events,
    _stop_on_drop: DropGuard,
}

impl Handle {
    pub fn base_url(&self) -> String {
        format!("http://{}", self.address)
    }

    /// Returns the accepted events, oldest first, each with its `pixel`.
    pub fn events(&self) -> Vec<Value> {
        list(&self.events)
    }
}

/// Starts the fake on the current runtime.
///
/// # Errors
/// When the listener has no address.
pub fn serve(listener: TcpListener) -> io::Result<Handle> {
    let address = listener.local_addr()?;
    let events = Events::default();
    let stop = CancellationToken::new();
    let router = Router::new()
        .route("/{pixel}/events", post(receive))
        .route("/events", get(async |State(events): State<Events>| Json(list(&events))))
        .with_state(events.clone());
    tokio::spawn(crate::sandbox::server::accept(listener, router, stop.clone()));
    Ok(Handle { address, events, _stop_on_drop: stop.drop_guard() })
}

fn list(events: &Events) -> Vec<Value> {
    events.lock().unwrap_or_else(PoisonError::into_inner).iter().cloned().collect()
}

async fn receive(
    State(events): State<Events>,
    Path(pixel): Path<String>,
    Json(body): Json<Value>,
) -> (StatusCode, Json<Value>) {
    let refuse = |error: Value| (StatusCode::BAD_REQUEST, Json(json!({"error": error})));
    let token = body["access_token"].as_str().unwrap_or_default();
    if !token.starts_with("EAA") {
        return refuse(json!({"code": 190, "message": format!("Malformed access token {token}")}));
    }
    if pixel.parse::<u64>().is_err() {
        return refuse(json!({"code": 100, "error_subcode": 33, "message": "Unsupported post request"}));
    }
    let Some(data) = body["data"].as_array().filter(|data| (1..=MAX_EVENTS).contains(&data.len())) else {
        return refuse(json!({"code": 100, "message": "data must have 1 to 1000 events"}));
    };
    if let Some(title) = data.iter().find_map(fault) {
        // Meta has a subcode for each fault.
        return refuse(
            json!({"code": 100, "error_subcode": 2_804_003, "message": "Invalid parameter", "error_user_title": title}),
        );
    }
    let mut events = events.lock().unwrap_or_else(PoisonError::into_inner);
    for mut event in data.iter().cloned() {
        event["pixel"] = json!(pixel);
        if events.len() == MAX_EVENTS {
            events.pop_front();
        }
        events.push_back(event);
    }
    (StatusCode::OK, Json(json!({"events_received": data.len(), "messages": []})))
}

fn fault(event: &Value) -> Option<&'static str> {
    let user = &event["user_data"];
    let custom = &event["custom_data"];
    let age_s = Timestamp::now().as_second().saturating_sub(event["event_time"].as_i64().unwrap_or(0));
    let has = |value: &Value| value.as_str().is_some_and(|text| !text.is_empty());
    let is_hash = |value: &Value| {
        value
            .as_str()
            .is_some_and(|text| text.len() == 64 && text.bytes().all(|byte| byte.is_ascii_hexdigit()))
    };
    let is_hashed = |name: &&str| match &user[*name] {
        Value::Array(values) => values.iter().all(is_hash),
        value => value.is_null() || is_hash(value),
    };
    let has_page = event["event_source_url"].as_str().is_some_and(|url| url.starts_with("http"));
    let rules = [
        (has(&event["event_name"]) && has(&event["action_source"]), "Missing event name or action source"),
        (age_s <= WEEK_S, "Event timestamp too old"),
        (age_s >= -60, "Event timestamp in the future"),
        (
            ["em", "ph", "fbp", "fbc", "client_ip_address"].iter().any(|name| !user[*name].is_null()),
            "Missing customer information",
        ),
        (HASHED.iter().all(is_hashed), "Customer information is not hashed"),
        (
            event["action_source"] != "website" || (has_page && has(&user["client_user_agent"])),
            "Missing URL or user agent",
        ),
        (
            event["event_name"] != "Purchase" || (has(&custom["currency"]) && custom["value"].is_number()),
            "Missing currency or value",
        ),
    ];
    rules.into_iter().find(|(holds, _)| !holds).map(|(_, title)| title)
}
