//! Sends a purchase to Meta's Conversions API: `POST /{pixel}/events`.
//!
//! Sources: "Server Event Parameters", "Customer Information Parameters" and "Troubleshooting", below
//! <https://developers.facebook.com/docs/marketing-api/conversions-api>.
//!
//! A request has one event, because one bad event fails all others of its request.

use std::sync::OnceLock;
use std::time::Duration;

use reqwest::{Client, StatusCode, Url, redirect, retry};
use serde_json::{Value, json};
use sha2::{Digest, Sha256};
use shop::meta::Purchase;
use shop::order::Order;
use shopnode_base::http_client;

use super::stripe::is_loopback;

const TIMEOUT: Duration = Duration::from_secs(8);
const MAX_ANSWER_BYTES: usize = 64 * 1024;

pub struct Meta {
    base_url: Url,
    /// Built at the first call, so that a shop that makes none needs no CA certificates.
    http: OnceLock<Option<Client>>,
}

/// Each has a message without the token.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum MetaError {
    /// The token is invalid, or has no right to the pixel.
    Token(String),
    /// Meta will never accept this event.
    Event(String),
    Unavailable(String),
}

/// The event of a purchase. It has personal data.
pub struct PurchaseEvent {
    pixel: String,
    json: Value,
}

impl PurchaseEvent {
    /// Returns `None` once the personal data is gone. `phone` is in E.164 form.
    pub fn new(purchase: &Purchase, order: &Order, phone: Option<&str>, public_base: &str) -> Option<Self> {
        let browser = purchase.browser()?.reveal();
        let buyer = order.personal.as_ref()?.reveal();
        let address = buyer.billing_address.as_ref().or(buyer.shipping_address.as_ref());
        let mut user =
            json!({"client_ip_address": browser.ip_address, "client_user_agent": browser.user_agent});
        let hashed = [
            ("em", Some(buyer.email.as_str()), ""),
            ("ph", phone, "+"),
            ("ct", address.map(|it| it.city.as_str()), "0123456789.-()"),
            ("zp", address.and_then(|it| it.postal_code.as_deref()?.split('-').next()), ""),
            ("country", address.map(|it| it.country.as_str()), ""),
        ];
        for (name, value, dropped) in hashed {
            let mut text = value.unwrap_or_default().to_lowercase();
            text.retain(|letter| !letter.is_whitespace() && !dropped.contains(letter));
            if !text.is_empty() {
                user[name] =
                    json!([String::from_iter(Sha256::digest(text).iter().map(|byte| format!("{byte:02x}")))]);
            }
        }
        for (name, cookie) in [("fbp", &browser.fbp), ("fbc", &browser.fbc)] {
            if let Some(cookie) = cookie {
                user[name] = json!(cookie);
            }
        }
        let contents = order.lines.iter().map(|line| json!({"id": line.sku, "quantity": line.quantity}));
        let json = json!({
            "event_name": "Purchase",
            "event_id": purchase.order,
            "event_time": purchase.since.millis() / 1_000,
            "action_source": "website",
            // The order's own address has its token.
            "event_source_url": format!("{public_base}/checkout"),
            "user_data": user,
            "custom_data": {
                "currency": order.currency,
                "value": order.totals.total as f64 / f64::from(10_u32.pow(order.currency.exponent())),
                "order_id": order.number.to_string(),
                "content_type": "product",
                "contents": Value::from_iter(contents),
            },
        });
        Some(Self { pixel: purchase.pixel.clone(), json })
    }
}

impl Meta {
    pub fn new(base_url: Url) -> Self {
        Self { base_url, http: OnceLock::new() }
    }

    pub async fn send(&self, token: &str, event: &PurchaseEvent) -> Result<(), MetaError> {
        let http = self.http.get_or_init(|| {
            let builder = http_client::builder(self.base_url.as_str());
            let builder = builder.redirect(redirect::Policy::none()).retry(retry::never()).timeout(TIMEOUT);
            if is_loopback(&self.base_url) { builder.no_proxy() } else { builder }.build().ok()
        });
        let unusable = || MetaError::Unavailable("cannot set up HTTPS: check the CA certificates".to_owned());
        let host = self.base_url.host_str().unwrap_or_default();
        let silent = |_: reqwest::Error| MetaError::Unavailable(format!("no response from {host}"));
        let url = format!("{}/{}/events", self.base_url.as_str().trim_end_matches('/'), event.pixel);
        let request = http.as_ref().ok_or_else(unusable)?.post(url);
        let request = request.json(&json!({"data": [event.json], "access_token": token}));
        let mut response = request.send().await.map_err(silent)?;
        let mut body = Vec::new();
        while body.len() <= MAX_ANSWER_BYTES
            && let Some(chunk) = response.chunk().await.map_err(silent)?
        {
            body.extend_from_slice(&chunk);
        }
        verdict(response.status(), &serde_json::from_slice(&body).unwrap_or_default(), token)
    }
}

/// Meta responds with 400 to a bad token and to too many calls too, so the code decides. An unknown one loses no event.
fn verdict(status: StatusCode, answer: &Value, token: &str) -> Result<(), MetaError> {
    if status.is_success() && answer["events_received"] == 1 {
        return Ok(());
    }
    let error = &answer["error"];
    let text = error["error_user_title"].as_str().or(error["message"].as_str());
    // Meta quotes a malformed token.
    let message = text.map_or_else(
        || format!("unexpected response with status {status}"),
        |text| text.replace(token, "(token)"),
    );
    Err(match (error["code"].as_u64(), error["error_subcode"].as_u64()) {
        _ if status.is_server_error() || error["is_transient"] == true => MetaError::Unavailable(message),
        (Some(10 | 102 | 190 | 200..=299), _) | (Some(100), Some(33)) => MetaError::Token(message),
        (Some(100), Some(_)) => MetaError::Event(message),
        _ => MetaError::Unavailable(message),
    })
}
