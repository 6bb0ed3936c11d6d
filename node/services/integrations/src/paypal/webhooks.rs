//! Registers the shop's webhook, and finds the payment that an event is about.
//!
//! An event only makes the shop look up one of its own payments, so its signature is not checked.

use reqwest::Method;
use serde_json::{Value, json};
use shop::ids::PaymentId;

use super::client::{PayPal, path_id};
use super::objects::{list, text};
use crate::payment::{Call, CallError};

const WEBHOOKS: &str = "/v1/notifications/webhooks";
const EVENTS: [&str; 9] = [
    "CHECKOUT.ORDER.APPROVED",
    "PAYMENT.CAPTURE.COMPLETED",
    "PAYMENT.CAPTURE.DECLINED",
    "PAYMENT.CAPTURE.DENIED",
    "PAYMENT.CAPTURE.REFUNDED",
    "PAYMENT.CAPTURE.REVERSED",
    "CUSTOMER.DISPUTE.CREATED",
    "CUSTOMER.DISPUTE.UPDATED",
    "CUSTOMER.DISPUTE.RESOLVED",
];

impl PayPal {
    /// Registers a webhook, unless the app has one for this URL.
    pub fn add_webhook<'a>(&'a self, url: &'a str) -> Call<'a, ()> {
        self.within_deadline(async move {
            if self.find_webhook(url).await?.is_none() {
                let body = json!({"url": url, "event_types": EVENTS.map(|name| json!({"name": name}))});
                self.post(WEBHOOKS, &body, None).await?;
            }
            Ok(())
        })
    }

    pub fn remove_webhook<'a>(&'a self, url: &'a str) -> Call<'a, ()> {
        self.within_deadline(async move {
            if let Some(id) = self.find_webhook(url).await? {
                self.send(Method::DELETE, &format!("{WEBHOOKS}/{}", path_id(&id)?), None, None).await?;
            }
            Ok(())
        })
    }

    async fn find_webhook(&self, url: &str) -> Result<Option<String>, CallError> {
        let all = self.get(WEBHOOKS).await?;
        Ok(list(&all["webhooks"]).iter().find(|it| it["url"] == url).map(|it| text(&it["id"]).to_owned()))
    }
}

/// Returns the payment attempt that an event names.
pub fn attempt_of_event(body: &[u8]) -> Option<PaymentId> {
    attempt_of(&serde_json::from_slice::<Value>(body).ok()?["resource"])
}

/// Returns the attempt of an order, a capture, a dispute, a transaction, or a refund from PayPal's website.
pub(super) fn attempt_of(resource: &Value) -> Option<PaymentId> {
    let places = [
        "/purchase_units/0/custom_id",
        "/custom_id",
        "/custom_field",
        "/invoice_id",
        "/disputed_transactions/0/custom",
        "/disputed_transactions/0/invoice_number",
    ];
    places.into_iter().find_map(|place| resource.pointer(place)?.as_str()?.parse().ok())
}
