//! A client of one node's HTTP API, which returns what tests check: status, headers, body.

use std::time::Duration;

use anyhow::{Context, Result};
use reqwest::header::HeaderMap;
use reqwest::{Method, RequestBuilder};
use serde_json::Value;

use crate::wait;

/// An answer, with its whole body.
#[derive(Debug, Clone)]
pub struct Answer {
    pub status: u16,
    pub headers: HeaderMap,
    pub text: String,
}

impl Answer {
    /// Returns the body as JSON; `null` if it is not JSON.
    pub fn json(&self) -> Value {
        serde_json::from_str(&self.text).unwrap_or(Value::Null)
    }
    pub fn header(&self, name: &str) -> Option<&str> {
        self.headers.get(name).and_then(|value| value.to_str().ok())
    }
    /// Returns the `code` of a problem.
    pub fn code(&self) -> String {
        self.json()["code"].as_str().unwrap_or_default().to_owned()
    }
    /// Returns the body if the status is the expected one. Otherwise returns an error that shows the answer.
    pub fn expect(self, status: u16) -> Result<Value> {
        anyhow::ensure!(self.status == status, "wanted {status}, got {}: {}", self.status, self.text);
        Ok(self.json())
    }
}

/// A base URL, with optional credentials.
#[derive(Debug, Clone)]
pub struct Api {
    http: reqwest::Client,
    base: String,
    token: Option<String>,
}

impl Api {
    /// Returns the credential, if there is one.
    pub fn token(&self) -> Option<&str> {
        self.token.as_deref()
    }

    pub fn new(base: &str, token: Option<&str>) -> Result<Self> {
        // It speaks plain HTTP, and loading the system's certificates takes long.
        let http = reqwest::Client::builder()
            .tls_certs_only([])
            .timeout(Duration::from_secs(20))
            // Below the node's `http.idle_timeout_ms`: a test that blocks its runtime does not see the node close a connection.
            .pool_idle_timeout(Duration::from_secs(30))
            .no_proxy()
            .build()?;
        Ok(Self { http, base: base.trim_end_matches('/').to_owned(), token: token.map(str::to_owned) })
    }

    /// Returns a client for another server, with its own credentials, over the same connections.
    pub fn to(&self, base: &str, token: Option<&str>) -> Self {
        Self {
            http: self.http.clone(),
            base: base.trim_end_matches('/').to_owned(),
            token: token.map(str::to_owned),
        }
    }

    /// Returns a client for the same node with other credentials.
    pub fn with_token(&self, token: Option<&str>) -> Self {
        Self { token: token.map(str::to_owned), ..self.clone() }
    }

    pub fn request(&self, method: Method, path: &str) -> RequestBuilder {
        let request = self.http.request(method, format!("{}{path}", self.base));
        match &self.token {
            Some(token) => request.bearer_auth(token),
            None => request,
        }
    }

    pub async fn get(&self, path: &str) -> Result<Answer> {
        answer(self.request(Method::GET, path)).await
    }

    /// Sends JSON by POST, with a new idempotency key.
    pub async fn post(&self, path: &str, body: &Value) -> Result<Answer> {
        self.post_with_key(path, body, &fresh_key()).await
    }

    pub async fn post_with_key(&self, path: &str, body: &Value, key: &str) -> Result<Answer> {
        answer(self.request(Method::POST, path).header("Idempotency-Key", key).json(body)).await
    }

    /// Sends a GET, or a POST of `body`. A node on a busy machine may be late and say so: then the request is repeated.
    pub async fn served(&self, path: &str, body: Option<&Value>) -> Result<Answer> {
        let key = fresh_key();
        let answer = wait::until(path, Duration::from_secs(60), || async {
            let answer = match body {
                Some(body) => self.post_with_key(path, body, &key).await,
                None => self.get(path).await,
            };
            (!answer.as_ref().is_ok_and(|answer| answer.header("Retry-After").is_some())).then_some(answer)
        });
        answer.await?
    }
}

/// Sends a request, and reads the whole answer.
pub async fn answer(request: RequestBuilder) -> Result<Answer> {
    let response = request.send().await.context("no answer")?;
    let status = response.status().as_u16();
    let headers = response.headers().clone();
    Ok(Answer { status, headers, text: response.text().await.context("the answer broke off")? })
}

/// Returns a key that no other request of this test run uses.
pub fn fresh_key() -> String {
    use std::sync::atomic::{AtomicU64, Ordering};
    static NEXT: AtomicU64 = AtomicU64::new(0);
    format!("test-{}-{}", std::process::id(), NEXT.fetch_add(1, Ordering::Relaxed))
}
