//! Sends requests under an OAuth token, and decides what a failure proves.

use std::time::Duration;

use reqwest::{Method, RequestBuilder, redirect, retry};
use secrecy::{ExposeSecret, SecretString};
use serde_json::Value;
use shop::providers::Account;
use shopnode_base::config::Payments;
use shopnode_base::http_client;
use tokio::sync::Mutex;
use tokio::time::Instant;

use super::objects::{code, text};
use crate::payment::{Call, CallError, IdempotencyKey, codes};
use crate::stripe::client::{classify_failure, retry_after};

/// A dispute comes with all its messages.
const MAX_RESPONSE_BYTES: usize = 1024 * 1024;
const MAX_TOKEN_SECONDS: u64 = 24 * 60 * 60;

pub struct PayPal {
    http: reqwest::Client,
    base: String,
    client_id: String,
    secret: SecretString,
    deadline: Duration,
    /// The token, and when to replace it. PayPal limits requests for tokens, so concurrent calls wait for one.
    token: Mutex<Option<(SecretString, Instant)>>,
}

impl PayPal {
    /// The account's id is the app's client ID.
    ///
    /// # Errors
    /// When the system has no CA certificates.
    pub fn new(config: &Payments, account: &Account, secret: String) -> anyhow::Result<Self> {
        let base = match &config.paypal.base_url {
            Some(url) => url.as_str().trim_end_matches('/'),
            None if account.is_live => "https://api-m.paypal.com",
            None => "https://api-m.sandbox.paypal.com",
        };
        let builder = http_client::builder(base)
            .connect_timeout(Duration::from_secs(5))
            .redirect(redirect::Policy::none())
            .retry(retry::never())
            .pool_idle_timeout(Duration::from_secs(30))
            .user_agent(concat!("shopnode/", env!("CARGO_PKG_VERSION")));
        // The configuration allows plain HTTP only on this machine.
        let builder = if base.starts_with("http://") { builder.no_proxy() } else { builder };
        Ok(PayPal {
            http: builder.build()?,
            base: base.to_owned(),
            client_id: account.id.clone(),
            secret: secret.into(),
            deadline: Duration::from_millis(config.timeout_ms),
            token: Mutex::default(),
        })
    }

    /// Asks for a token, which proves the credentials.
    pub fn sign_in(&self) -> Call<'_, ()> {
        self.within_deadline(async move { self.token(None).await.map(drop) })
    }

    /// Limits the time of all requests of one call together.
    pub(super) fn within_deadline<'a, T: 'a>(
        &'a self,
        call: impl Future<Output = Result<T, CallError>> + Send + 'a,
    ) -> Call<'a, T> {
        Box::pin(async move {
            let ended = tokio::time::timeout(self.deadline, call).await;
            ended.unwrap_or_else(|_| Err(unknown(codes::TIMEOUT, "no response within the deadline")))
        })
    }

    pub(super) async fn get(&self, path: &str) -> Result<Value, CallError> {
        self.send(Method::GET, path, None, None).await
    }

    pub(super) async fn post(
        &self,
        path: &str,
        body: &Value,
        key: Option<&IdempotencyKey>,
    ) -> Result<Value, CallError> {
        self.send(Method::POST, path, Some(body), key).await
    }

    pub(super) async fn send(
        &self,
        method: Method,
        path: &str,
        body: Option<&Value>,
        key: Option<&IdempotencyKey>,
    ) -> Result<Value, CallError> {
        let mut refused = None;
        loop {
            let token = self.token(refused.as_ref()).await?;
            let url = format!("{}{path}", self.base);
            let mut request = self.http.request(method.clone(), url).bearer_auth(token.expose_secret());
            if let Some(body) = body {
                request = request.json(body);
            }
            if let Some(key) = key {
                request = request
                    .header("paypal-request-id", key.as_str())
                    .header("prefer", "return=representation");
            }
            match exchange(request).await {
                // PayPal can revoke a token early. It has not executed the request.
                Err(error) if error.code() == codes::UNAUTHORIZED && refused.is_none() => {
                    refused = Some(token)
                }
                result => return result,
            }
        }
    }

    async fn token(&self, refused: Option<&SecretString>) -> Result<SecretString, CallError> {
        let mut cached = self.token.lock().await;
        if let Some((token, until)) = &*cached
            && Instant::now() < *until
            && refused.is_none_or(|refused| refused.expose_secret() != token.expose_secret())
        {
            return Ok(token.clone());
        }
        *cached = None;
        let request = (self.http.post(format!("{}/v1/oauth2/token", self.base)))
            .basic_auth(&self.client_id, Some(self.secret.expose_secret()))
            .form(&[("grant_type", "client_credentials")]);
        // Without a token the call itself is not sent, so it is neither unknown nor refused permanently.
        let no_token = || not_done(codes::CONNECT, "PayPal did not issue a token");
        let issued = exchange(request).await.map_err(|error| match error.code() {
            codes::UNAUTHORIZED | codes::RATE_LIMITED | codes::CONNECT => error,
            _ => no_token(),
        })?;
        let token = SecretString::from(issued["access_token"].as_str().ok_or_else(no_token)?);
        let seconds = issued["expires_in"].as_u64().unwrap_or(0).min(MAX_TOKEN_SECONDS).saturating_sub(60);
        *cached = Some((token.clone(), Instant::now() + Duration::from_secs(seconds)));
        Ok(token)
    }
}

async fn exchange(request: RequestBuilder) -> Result<Value, CallError> {
    let mut response = request.send().await.map_err(|error| classify_failure(&error))?;
    let status = response.status().as_u16();
    let after = retry_after(response.headers());
    let mut bytes = Vec::new();
    while let Some(chunk) = response.chunk().await.map_err(|error| classify_failure(&error))? {
        if bytes.len() + chunk.len() > MAX_RESPONSE_BYTES {
            return Err(unknown(codes::MALFORMED_ANSWER, "the response is too large"));
        }
        bytes.extend_from_slice(&chunk);
    }
    let body: Value = serde_json::from_slice(&bytes).unwrap_or_default();
    if status == 204 || (matches!(status, 200 | 201) && body.is_object()) {
        return Ok(body);
    }
    let name = text(&body["name"]);
    let first = &body["details"][0];
    let issue = first["issue"].as_str().unwrap_or(name);
    // `value` is left out, because it may be a part of the buyer's address.
    let description = first["description"].as_str().unwrap_or(text(&body["message"]));
    // PayPal's support asks for this id.
    let debug_id = body["debug_id"].as_str().map(|id| format!(" [debug ID {id:.32}]")).unwrap_or_default();
    let detail = format!("{issue:.64}: {description:.200}{debug_id}");
    Err(match status {
        401 => not_done(codes::UNAUTHORIZED, "PayPal does not accept the client ID and secret"),
        429 => CallError::RetryLater { code: codes::RATE_LIMITED.to_owned(), after },
        _ if status == 409 || issue.ends_with("_IN_PROGRESS") => unknown(codes::IN_PROGRESS, &detail),
        404 if name == "RESOURCE_NOT_FOUND" => not_done(codes::NOT_FOUND, &detail),
        403 if !name.is_empty() => not_done(FORBIDDEN, &detail),
        400 | 422 if !name.is_empty() => not_done(&code(issue), &detail),
        // A response without PayPal's error may be a proxy's.
        _ => {
            unknown(codes::PROVIDER_ERROR, &format!("an unexpected response with status {status}{debug_id}"))
        }
    })
}

/// Not done: the app lacks a permission.
pub(super) const FORBIDDEN: &str = "permission_denied";

pub(super) fn not_done(code: &str, detail: &str) -> CallError {
    CallError::NotDone { code: code.to_owned(), detail: detail.to_owned(), observed: None }
}

pub(super) fn unknown(code: &str, detail: &str) -> CallError {
    CallError::Unknown { code: code.to_owned(), detail: detail.to_owned() }
}

/// Returns one of PayPal's ids, unless it could name another path.
pub(super) fn path_id(id: &str) -> Result<&str, CallError> {
    let is_id =
        (1..=255).contains(&id.len()) && id.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-');
    if is_id { Ok(id) } else { Err(unknown(codes::MALFORMED_ANSWER, "an id is missing or invalid")) }
}
