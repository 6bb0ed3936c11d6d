//! Sendcloud's API, version 3: shipping options, shipments, their documents, service points and webhooks.

mod parcels_page;
mod points;
mod shipments;

use std::collections::VecDeque;
use std::io;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use axum::extract::{Request, State};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::{get, post};
use axum::{Json, Router};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use hmac::{Hmac, KeyInit, Mac};
use http::{StatusCode, header};
use serde_json::{Value, json};
use sha2::Sha256;
use tokio::net::TcpListener;
use tokio::time::Instant;

use crate::harness::{Server, lock};

pub const PUBLIC_KEY: &str = "sendcloud-public";
/// Another key of the same account, with the same secret.
pub const SECOND_PUBLIC_KEY: &str = "sendcloud-public-2";
pub const SECRET_KEY: &str = "sendcloud-secret";
/// Home delivery, whose labels are canceled at once.
pub const HOME: &str = "dhl_de:paket";
/// Delivery to a service point.
pub const TO_POINT: &str = "dhl_de:paket/service_point";
/// Home delivery, whose cancellations are queued.
pub const QUEUED: &str = "dpd:home";
/// Home delivery that needs the recipient's phone number.
pub const EXPRESS: &str = "dhl_express:domestic";
/// Listed only for other countries.
pub const ABROAD: &str = "dhl_de:weltpaket";

const MINUTE: Duration = Duration::from_secs(60);

/// A shipment with its one parcel.
#[derive(Debug, Clone)]
pub struct Parcel {
    pub id: u64,
    /// The `external_reference_id`.
    pub reference: String,
    /// Sendcloud's code, such as `READY_TO_SEND`.
    pub status: String,
    /// The body of the announcement.
    pub request: Value,
    announced: Instant,
}

impl Parcel {
    /// Returns whether a label was made, even if it was canceled since.
    pub fn is_bought(&self) -> bool {
        self.status != "ANNOUNCEMENT_FAILED"
    }

    pub fn tracking_number(&self) -> String {
        if self.is_bought() { format!("FAKE{}", self.id) } else { String::new() }
    }
}

#[derive(Default)]
struct Account {
    parcels: Vec<Parcel>,
    /// The times of the last minute's writes, and of its reads.
    calls: [VecDeque<Instant>; 2],
    writes_per_minute: usize,
    webhook_url: Option<String>,
}

type Shared = Arc<Mutex<Account>>;

pub struct Handle {
    pub server: Server,
    account: Shared,
}

/// Serves the fake until the handle is dropped.
///
/// # Errors
/// As [`Server::start`].
pub fn serve(listener: TcpListener) -> io::Result<Handle> {
    let account = Arc::new(Mutex::new(Account { writes_per_minute: 100, ..Account::default() }));
    let router = Router::new()
        .route("/api/v3/shipping-options", post(shipments::options))
        .route("/api/v3/shipments", get(shipments::list))
        .route("/api/v3/shipments/announce", post(shipments::announce))
        .route("/api/v3/shipments/{id}", get(shipments::retrieve))
        .route("/api/v3/shipments/{id}/cancel", post(shipments::cancel))
        .route("/api/v3/parcels/{id}/documents/{kind}", get(shipments::document))
        .route("/api/v3/service-points", get(points::search))
        .route("/api/v3/service-points/{id}", get(points::retrieve))
        .route("/api/v3/service-points/{id}/check-availability", post(points::check))
        .route_layer(from_fn_with_state(account.clone(), admit))
        .route("/", get(async || Redirect::to("/fake/parcels")))
        .route("/fake/parcels", get(parcels_page::show))
        .route("/fake/parcels/{id}/{status}", post(parcels_page::advance))
        .with_state(account.clone());
    Ok(Handle { server: Server::start(listener, router)?, account })
}

impl Handle {
    /// Returns the ledger, oldest first.
    pub fn parcels(&self) -> Vec<Parcel> {
        lock(&self.account).parcels.clone()
    }

    /// Acts as the carrier. Returns the body and the signature of the webhook, which is sent if there is a URL.
    pub fn set_status(&self, parcel: u64, status: &str) -> Option<(String, String)> {
        lock(&self.account).set_status(parcel, status)
    }

    pub fn set_webhook_url(&self, url: String) {
        lock(&self.account).webhook_url = Some(url);
    }

    pub fn set_writes_per_minute(&self, limit: usize) {
        lock(&self.account).writes_per_minute = limit;
    }
}

impl Account {
    fn set_status(&mut self, id: u64, status: &str) -> Option<(String, String)> {
        let parcel = self.parcels.iter_mut().find(|parcel| parcel.id == id && parcel.is_bought())?;
        status.clone_into(&mut parcel.status);
        let event = json!({
            "action": "parcel_status_changed",
            "timestamp": jiff::Timestamp::now().as_millisecond(),
            "parcel": {
                "id": id, "order_number": parcel.request["order_number"],
                "tracking_number": parcel.tracking_number(), "status": {"message": status},
            },
        });
        let body = event.to_string();
        let mac = Hmac::<Sha256>::new_from_slice(SECRET_KEY.as_bytes()).ok()?.chain_update(&body);
        let signature =
            String::from_iter(mac.finalize().into_bytes().iter().map(|byte| format!("{byte:02x}")));
        if let Some(url) = &self.webhook_url {
            let client =
                reqwest::Client::builder().no_proxy().tls_certs_only([]).timeout(MINUTE).build().ok()?;
            let request = client.post(url).header(header::CONTENT_TYPE, "application/json");
            tokio::spawn(request.header("sendcloud-signature", &signature).body(body.clone()).send());
        }
        Some((body, signature))
    }

    /// Counts a call, or returns how long it has to wait.
    fn charge(&mut self, is_read: bool) -> Result<(), Duration> {
        let calls = &mut self.calls[usize::from(is_read)];
        calls.retain(|at| at.elapsed() < MINUTE);
        if calls.len() >= if is_read { 1_000 } else { self.writes_per_minute } {
            return Err(MINUTE.saturating_sub(calls.front().map(Instant::elapsed).unwrap_or_default()));
        }
        calls.push_back(Instant::now());
        Ok(())
    }
}

async fn admit(State(account): State<Shared>, request: Request, next: Next) -> Response {
    let accepted = [PUBLIC_KEY, SECOND_PUBLIC_KEY]
        .map(|key| format!("Basic {}", STANDARD.encode(format!("{key}:{SECRET_KEY}"))));
    if request
        .headers()
        .get(header::AUTHORIZATION)
        .is_none_or(|given| accepted.iter().all(|known| given != known))
    {
        return Refusal::new(401, "authentication_failed", "Invalid username/password.").into_response();
    }
    let charged = lock(&account).charge(request.method().is_safe());
    match charged {
        Ok(()) => next.run(request).await,
        Err(wait) => {
            let retry = [(header::RETRY_AFTER, (wait.as_secs() + 1).to_string())];
            (retry, Refusal::new(429, "invalid", "Request was throttled.")).into_response()
        }
    }
}

/// A status with an error in the form of JSON:API.
struct Refusal(u16, Value);

impl Refusal {
    fn new(status: u16, code: &str, detail: &str) -> Self {
        Self(status, json!({"status": status.to_string(), "code": code, "detail": detail}))
    }

    fn at(pointer: &str, detail: &str) -> Self {
        let mut refusal = Self::new(400, "invalid", detail);
        refusal.1["source"] = json!({"pointer": pointer});
        refusal
    }

    fn not_found() -> Self {
        Self::new(404, "not_found", "Not found")
    }
}

impl IntoResponse for Refusal {
    fn into_response(self) -> Response {
        (StatusCode::from_u16(self.0).unwrap_or_default(), Json(json!({"errors": [self.1]}))).into_response()
    }
}

fn data(status: StatusCode, data: Value) -> Response {
    (status, Json(json!({"data": data}))).into_response()
}

fn parameter(uri: &http::Uri, name: &str) -> Option<String> {
    let url = reqwest::Url::parse(&format!("http://localhost{uri}")).ok()?;
    url.query_pairs().find(|(key, _)| key == name).map(|(_, value)| value.into_owned())
}
