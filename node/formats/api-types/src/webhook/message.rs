//! Signed requests by Standard Webhooks 1.0 (<https://www.standardwebhooks.com>), for the worker and `shopctl webhook listen`.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use hmac::{Hmac, KeyInit, Mac};
use serde::Serialize;
use sha2::Sha256;
use shop::Timestamp;

use crate::CloudEvent;

/// Returns a secret as the standard's libraries take it.
pub fn secret_text(key: &[u8]) -> String {
    format!("whsec_{}", STANDARD.encode(key))
}

#[derive(Debug)]
pub struct Message {
    pub headers: [(&'static str, String); 4],
    pub body: Vec<u8>,
}

/// The event as the feed has it, and its time under the standard's name.
#[derive(Serialize)]
struct Body<'a> {
    #[serde(flatten)]
    event: &'a CloudEvent,
    timestamp: Timestamp,
}

impl Message {
    /// Signs an event with each key. Receivers compare `now` with their own clock.
    pub fn of(event: &CloudEvent, keys: &[impl AsRef<[u8]>], now: Timestamp) -> Self {
        let body = serde_json::to_vec(&Body { event, timestamp: event.time }).unwrap_or_default();
        let id = event.id.to_string();
        let seconds = (now.millis() / 1_000).to_string();
        let sign = |key: &[u8]| {
            let mac = Hmac::<Sha256>::new_from_slice(key).ok()?;
            let mac = mac.chain_update(format!("{id}.{seconds}.")).chain_update(&body);
            Some(format!("v1,{}", STANDARD.encode(mac.finalize().into_bytes())))
        };
        let signatures = Vec::from_iter(keys.iter().filter_map(|key| sign(key.as_ref()))).join(" ");
        let headers = [
            ("content-type", "application/json".to_owned()),
            ("webhook-id", id),
            ("webhook-timestamp", seconds),
            ("webhook-signature", signatures),
        ];
        Self { headers, body }
    }
}
