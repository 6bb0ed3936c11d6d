//! A fake extension that takes payments and sells labels. It promises no more than its manifest: a key that has lapsed
//! pays, refunds or buys again, and by default a payment's page cannot be closed.
//!
//! A fault of [`Server::inject`] can name a call, such as `refund.create`.

mod advice;
mod labels;
mod pages;
mod payments;

use std::io;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use axum::Json;
use axum::extract::State;
use axum::routing::post;
use bytes::Bytes;
use http::{HeaderMap, StatusCode};
use serde::Serialize;
use serde_json::{Value, json};
use shop::Timestamp;
use shopnode_contract::manifest::{CurrencyRule, Manifest, PaymentRules, ShippingRules};
use shopnode_contract::payment::Payment;
use shopnode_contract::shipping::Label;
use shopnode_contract::{Callback, NOT_FOUND, Request, VERSION, signature};
use tokio::net::TcpListener;

use crate::harness::{Keys, Server, lock};

/// The signing secret that the fake has at first.
pub const SECRET: &str = "whsec_ZmFrZS1leHRlbnNpb24tc2lnbmluZy1zZWNyZXQh";
const KEY_SECONDS: u32 = 3_600;

pub struct Handle {
    pub server: Server,
    fake: Shared,
}

impl Handle {
    /// Locks the fake. Drop the guard before the shop calls it.
    pub fn fake(&self) -> MutexGuard<'_, Fake> {
        lock(&self.fake)
    }
}

type Shared = Arc<Mutex<Fake>>;

/// The `data` of a response, or the code and message of a refusal.
type Answer = Result<Value, (&'static str, &'static str)>;

pub struct Fake {
    /// What the fake declares, and does.
    pub manifest: Manifest,
    pub secret: String,
    /// How long a response takes after its call was executed.
    pub delay: Duration,
    /// Responds to every call with 503.
    pub is_down: bool,
    /// Makes responses wrong: a call's type, a JSON pointer into its response, and the value to put there.
    pub wrong: Vec<(&'static str, &'static str, Value)>,
    /// How long a payment can be paid.
    pub page_lifetime: Duration,
    advice: Value,
    payments: Vec<payments::Record>,
    labels: Vec<labels::Record>,
    /// The position of what each key has created.
    keys: Keys<usize>,
    last_id: u64,
    base_url: String,
    shops: Vec<String>,
}

/// Starts the fake. Its URL is [`Server::base_url`]. Callbacks go only to `shops`, the base URLs of nodes, if there are any.
///
/// # Errors
/// When the listener has no address.
pub fn serve(listener: TcpListener, shops: Vec<String>) -> io::Result<Handle> {
    let currencies = ["EUR", "USD", "GBP", "CHF"].into_iter().flat_map(str::parse);
    let currencies = currencies.map(|currency| CurrencyRule { currency, minimum: 1, step: None }).collect();
    let manifest = Manifest {
        version: VERSION,
        title: "Acme".to_owned(),
        account: "acme_1".to_owned(),
        test_mode: true,
        payments: Some(PaymentRules {
            key_lifetime_seconds: KEY_SECONDS,
            can_cancel: false,
            shop_captures: false,
            currencies,
        }),
        shipping: Some(ShippingRules {
            key_lifetime_seconds: KEY_SECONDS,
            calls_per_minute: Some(6_000),
            needs_house_number: false,
            has_pickup_points: true,
        }),
        advice: false,
        shipping_rates: false,
        only_rates: false,
    };
    let fake = Arc::new(Mutex::new(Fake {
        manifest,
        secret: SECRET.to_owned(),
        delay: Duration::ZERO,
        is_down: false,
        wrong: Vec::new(),
        page_lifetime: Duration::from_secs(3_600),
        advice: Value::Null,
        payments: Vec::new(),
        labels: Vec::new(),
        keys: Keys::new(Duration::from_secs(KEY_SECONDS.into())),
        // A shop may still have the ids of an earlier run.
        last_id: now().millis(),
        base_url: format!("http://{}", listener.local_addr()?),
        shops,
    }));
    let router = pages::routes().merge(advice::routes()).route("/", post(receive)).with_state(fake.clone());
    Ok(Handle { server: Server::start(listener, router)?, fake })
}

async fn receive(
    State(fake): State<Shared>,
    headers: HeaderMap,
    body: Bytes,
) -> Result<Json<Value>, StatusCode> {
    let response = lock(&fake).respond(&headers, &body);
    let delay = lock(&fake).delay;
    tokio::time::sleep(delay).await;
    response.map(Json)
}

impl Fake {
    /// Sets how long keys last, and declares it in the manifest.
    pub fn set_key_lifetime(&mut self, seconds: u32) {
        self.keys.lifetime = Duration::from_secs(seconds.into());
        self.manifest.payments.iter_mut().for_each(|rules| rules.key_lifetime_seconds = seconds);
        self.manifest.shipping.iter_mut().for_each(|rules| rules.key_lifetime_seconds = seconds);
    }

    /// Returns every payment with its refunds, oldest first.
    pub fn payments(&self) -> Vec<Payment> {
        self.payments.iter().map(payments::Record::now).collect()
    }

    /// Returns every label that was bought, oldest first.
    pub fn labels(&self) -> Vec<Label> {
        self.labels.iter().map(|record| record.label.clone()).collect()
    }

    fn respond(&mut self, headers: &HeaderMap, body: &[u8]) -> Result<Value, StatusCode> {
        if self.is_down {
            return Err(StatusCode::SERVICE_UNAVAILABLE);
        }
        let key = signature::key(&self.secret);
        if !key
            .is_some_and(|key| signature::verify(&key, |name| headers.get(name)?.to_str().ok(), now(), body))
        {
            return Err(StatusCode::UNAUTHORIZED);
        }
        let request = Request::parse(body).ok_or(StatusCode::BAD_REQUEST)?;
        let body: Value = serde_json::from_slice(body).unwrap_or_default();
        let is_ours =
            body["account"] == self.manifest.account && body["test_mode"] == self.manifest.test_mode;
        if !is_ours && !matches!(request, Request::GetManifest(_)) {
            return Err(StatusCode::CONFLICT);
        }
        let mut response = match self.execute(request).ok_or(StatusCode::BAD_REQUEST)? {
            Ok(data) => json!({"status": "done", "data": data}),
            Err((code, message)) => json!({"status": "refused", "code": code, "message": message}),
        };
        for (_, pointer, value) in self.wrong.iter().filter(|(kind, ..)| body["type"] == *kind) {
            response.pointer_mut(pointer).into_iter().for_each(|field| field.clone_from(value));
        }
        Ok(response)
    }

    /// Returns `None` for a call that the manifest does not declare.
    fn execute(&mut self, request: Request) -> Option<Answer> {
        match request {
            Request::GetManifest(_) => Some(done(&self.manifest)),
            Request::Advise(_) => self.manifest.advice.then(|| done(&self.advice)),
            other => self.payment_call(&other).or_else(|| self.shipping_call(&other)),
        }
    }

    fn new_id(&mut self, prefix: &str) -> String {
        self.last_id += 1;
        format!("{prefix}{}", self.last_id)
    }

    /// Sends a callback once, to the first node that takes it.
    fn call_back(&self, url: Option<&str>, callback: &Callback) {
        let url = url.and_then(|url| reqwest::Url::parse(url).ok()).filter(|_| !self.shops.is_empty());
        let (Some(url), Some(key)) = (url, signature::key(&self.secret)) else { return };
        let shops = self.shops.clone();
        let body = json!(callback).to_string();
        let headers = signature::headers(&[key], &format!("msg_{}", now().millis()), now(), body.as_bytes());
        tokio::spawn(async move {
            let client =
                reqwest::Client::builder().no_proxy().tls_certs_only([]).timeout(Duration::from_secs(5));
            let Ok(client) = client.build() else { return };
            for shop in shops {
                let request = client.post(shop + url.path()).body(body.clone());
                let request =
                    headers.iter().fold(request, |request, (name, value)| request.header(*name, value));
                if request.send().await.is_ok_and(|response| response.status().is_success()) {
                    break;
                }
            }
        });
    }
}

fn done(data: impl Serialize) -> Answer {
    Ok(json!(data))
}

const MISSING: (&str, &str) = (NOT_FOUND, "There is no such object.");

fn now() -> Timestamp {
    Timestamp::from_millis(jiff::Timestamp::now().as_millisecond().unsigned_abs())
}
