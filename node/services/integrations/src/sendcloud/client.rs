//! The keys, and one HTTP call with them.

use std::time::Duration;

use anyhow::Context;
use hmac::{Hmac, KeyInit, Mac};
use reqwest::header::{ACCEPT, RETRY_AFTER};
use reqwest::{Client, RequestBuilder, Url, redirect, retry};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use sha2::Sha256;
use shopnode_base::config::Config;
use shopnode_base::http_client;

use super::{items, text};
use crate::carrier::{CarrierError, MAX_FILE_BYTES};
use crate::stripe::is_loopback;

/// An announcement waits for the carrier. Two calls in a row stay below the minute that the interface allows.
const TIMEOUT: Duration = Duration::from_secs(28);
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
/// A response can have the label in Base64.
const MAX_JSON_BYTES: usize = 2 * MAX_FILE_BYTES;

/// The keys of an integration of the type "Sendcloud API". The connection has them sealed, as JSON.
#[derive(Clone, Serialize, Deserialize)]
pub struct Keys {
    pub public_key: String,
    pub secret_key: String,
}

impl Keys {
    /// Checks a webhook's `Sendcloud-Signature`: the body's HMAC-SHA256 in hexadecimal.
    pub fn have_signed(&self, body: &[u8], signature: &str) -> bool {
        let byte = |at: usize| u8::from_str_radix(signature.get(at..at + 2)?, 16).ok();
        let bytes: Option<Vec<u8>> = (0..signature.len()).step_by(2).map(byte).collect();
        let mac = Hmac::<Sha256>::new_from_slice(self.secret_key.as_bytes()).ok();
        mac.zip(bytes).is_some_and(|(mac, bytes)| mac.chain_update(body).verify_slice(&bytes).is_ok())
    }
}

pub struct Sendcloud {
    base_url: Url,
    keys: Keys,
    http: Client,
}

pub(super) struct Response {
    pub status: u16,
    pub body: Vec<u8>,
}

impl Sendcloud {
    pub fn new(config: &Config, keys: Keys) -> anyhow::Result<Self> {
        let base_url =
            config.shipping.sendcloud_base_url.clone().context("shipping.sendcloud_base_url is not set")?;
        let builder =
            http_client::builder(base_url.as_str()).redirect(redirect::Policy::none()).retry(retry::never());
        let builder = builder.timeout(TIMEOUT).connect_timeout(CONNECT_TIMEOUT);
        let http = if is_loopback(&base_url) { builder.no_proxy() } else { builder }.build()?;
        Ok(Self { base_url, keys, http })
    }

    /// Returns whether Sendcloud accepts the keys.
    pub async fn accepts_keys(&self) -> Result<bool, CarrierError> {
        let response = self.get(&["shipments"], &[("page_size", "1")]).await?;
        if response.is_unauthorized() { Ok(false) } else { response.shipments().map(|_| true) }
    }

    pub(super) async fn get(&self, path: &[&str], query: &[(&str, &str)]) -> Result<Response, CarrierError> {
        let mut url = self.url(path);
        if !query.is_empty() {
            url.query_pairs_mut().extend_pairs(query);
        }
        self.send(self.http.get(url), MAX_JSON_BYTES).await
    }

    pub(super) async fn get_pdf(&self, path: &[&str]) -> Result<Response, CarrierError> {
        self.send(self.http.get(self.url(path)).header(ACCEPT, "application/pdf"), MAX_FILE_BYTES).await
    }

    pub(super) async fn post(&self, path: &[&str], body: Option<Value>) -> Result<Response, CarrierError> {
        let mut request = self.http.post(self.url(path));
        if let Some(mut body) = body {
            drop_nulls(&mut body);
            request = request.json(&body);
        }
        self.send(request, MAX_JSON_BYTES).await
    }

    fn url(&self, path: &[&str]) -> Url {
        let mut url = self.base_url.clone();
        if let Ok(mut segments) = url.path_segments_mut() {
            segments.pop_if_empty().extend(["api", "v3"]).extend(path);
        }
        url
    }

    async fn send(&self, request: RequestBuilder, max_bytes: usize) -> Result<Response, CarrierError> {
        // The error's own text has the URL, which can have a postal code.
        let failed = |error: reqwest::Error| match error.is_connect() {
            true => CarrierError::NotDone("cannot connect to Sendcloud".to_owned()),
            false => CarrierError::Unknown("Sendcloud did not respond".to_owned()),
        };
        let request = request.basic_auth(&self.keys.public_key, Some(&self.keys.secret_key));
        let mut response = request.send().await.map_err(failed)?;
        let status = response.status().as_u16();
        let mut body = Vec::new();
        if status == 429 {
            let seconds =
                response.headers().get(RETRY_AFTER).and_then(|value| value.to_str().ok()?.parse().ok());
            return Err(CarrierError::RateLimited(seconds.map(Duration::from_secs)));
        }
        while let Some(chunk) = response.chunk().await.map_err(failed)? {
            if body.len() + chunk.len() > max_bytes {
                return Err(CarrierError::Unknown(format!("Sendcloud's response exceeds {max_bytes} bytes")));
            }
            body.extend_from_slice(&chunk);
        }
        Ok(Response { status, body })
    }
}

impl Response {
    /// Returns the member `data` of a success.
    pub fn data(&self) -> Result<Value, CarrierError> {
        let data = self.json().get_mut("data").map(Value::take);
        data.filter(|_| (200..300).contains(&self.status)).ok_or_else(|| self.unexpected())
    }

    /// Returns a list of shipments. Its schema allows no empty list, so Sendcloud's own 404 counts as one too.
    pub fn shipments(&self) -> Result<Vec<Value>, CarrierError> {
        if self.status == 404 && self.reasons().is_some() {
            return Ok(Vec::new());
        }
        serde_json::from_value(self.data()?).map_err(|_| self.unexpected())
    }

    /// Returns the messages of a failure. They can quote an address.
    pub fn reasons(&self) -> Option<String> {
        // "Shipments" has a bare list in its schema, and the member in its examples.
        let body = self.json();
        reasons(body.get("errors").unwrap_or(&body))
    }

    pub fn unexpected(&self) -> CarrierError {
        let status = self.status;
        match self.is_unauthorized() {
            true => CarrierError::NotDone(format!("Sendcloud rejects the keys with status {status}")),
            false => {
                CarrierError::Unknown(format!("unexpected response from Sendcloud with status {status}"))
            }
        }
    }

    fn is_unauthorized(&self) -> bool {
        matches!(self.status, 401 | 403)
    }

    fn json(&self) -> Value {
        serde_json::from_slice(&self.body).unwrap_or_default()
    }
}

/// Joins JSON:API errors, each with its field.
pub(super) fn reasons(errors: &Value) -> Option<String> {
    let reason = |error: &Value| {
        let detail = text(&error["detail"]).or_else(|| text(&error["title"]))?;
        Some(match text(&error["source"]["pointer"]) {
            Some(pointer) => format!("{detail} ({})", pointer.trim_start_matches('/')),
            None => detail,
        })
    };
    let reasons = Vec::from_iter(items(errors).iter().chain([errors]).filter_map(reason).take(5));
    (!reasons.is_empty()).then(|| reasons.join(" "))
}

/// Most optional fields must be left out, and may not be null.
fn drop_nulls(value: &mut Value) {
    match value {
        Value::Object(members) => {
            members.retain(|_, member| !member.is_null());
            members.values_mut().for_each(drop_nulls);
        }
        Value::Array(items) => items.iter_mut().for_each(drop_nulls),
        _ => {}
    }
}
