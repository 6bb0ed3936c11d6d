//! A client of the shop's HTTP API, with the admin's key.

use std::net::SocketAddr;
use std::time::Duration;

use anyhow::{Context, Result, anyhow, bail};
use reqwest::header::{CONTENT_TYPE, IF_MATCH};
use reqwest::{Method, RequestBuilder, StatusCode};
use serde_json::Value;
use shopnode_base::clock::random;

/// How often a request is sent while the shop is busy or elects a leader, and the pause in between.
const ATTEMPTS: usize = 20;
const PAUSE: Duration = Duration::from_millis(500);
const TIMEOUT: Duration = Duration::from_secs(30);

#[derive(Debug, thiserror::Error)]
#[error("{request} returned {status}: {body}")]
struct Refused {
    request: String,
    status: StatusCode,
    body: String,
}

#[derive(Clone)]
pub struct Api {
    http: reqwest::Client,
    nodes: Vec<SocketAddr>,
    token: String,
}

impl Api {
    pub fn new(http: reqwest::Client, nodes: Vec<SocketAddr>, token: String) -> Self {
        Self { http, nodes, token }
    }

    pub async fn get(&self, path: &str) -> Result<Value> {
        self.send(Method::GET, path, |request| request).await
    }

    /// Like [`Api::get`], but returns `None` for status 404.
    pub async fn find(&self, path: &str) -> Result<Option<Value>> {
        match self.get(path).await {
            Err(error)
                if error
                    .downcast_ref::<Refused>()
                    .is_some_and(|refused| refused.status == StatusCode::NOT_FOUND) =>
            {
                Ok(None)
            }
            response => response.map(Some),
        }
    }

    pub async fn post(&self, path: &str, body: &Value) -> Result<Value> {
        let key = idempotency_key()?;
        self.send(Method::POST, path, |request| request.header("Idempotency-Key", &key).json(body)).await
    }

    pub async fn put(&self, path: &str, body: &Value) -> Result<Value> {
        self.send(Method::PUT, path, |request| request.json(body)).await
    }

    pub async fn put_text(&self, path: &str, text: &'static str) -> Result<Value> {
        self.send(Method::PUT, path, |request| request.body(text)).await
    }

    pub async fn patch(&self, path: &str, body: &Value) -> Result<Value> {
        let key = idempotency_key()?;
        self.send(Method::PATCH, path, |request| {
            request.header(IF_MATCH, "*").header("Idempotency-Key", &key).json(body)
        })
        .await
    }

    /// Uploads a WebP file, and returns its URL.
    pub async fn upload(&self, webp: &'static [u8]) -> Result<String> {
        let body = |request: RequestBuilder| request.header(CONTENT_TYPE, "image/webp").body(webp);
        Ok(text(&self.send(Method::POST, "/admin/v1/images", body).await?, "/url")?.to_owned())
    }

    /// Returns a client of one node that is ready, and the node's address.
    pub async fn ready_node(&self) -> Result<(Self, SocketAddr)> {
        for node in &self.nodes {
            let response = self.http.get(format!("http://{node}/readyz")).send().await;
            if response.is_ok_and(|response| response.status().is_success()) {
                return Ok((Self { nodes: vec![*node], ..self.clone() }, *node));
            }
        }
        bail!("no node is ready")
    }

    /// Returns the same client without the admin's key.
    pub fn anonymous(&self) -> Self {
        Self { token: String::new(), ..self.clone() }
    }

    /// Sends a request to the first node. Repeats go to one node after the other, because users kill nodes.
    async fn send(
        &self,
        method: Method,
        path: &str,
        add: impl Fn(RequestBuilder) -> RequestBuilder,
    ) -> Result<Value> {
        let mut failure = anyhow!("there is no node");
        for node in self.nodes.iter().cycle().take(ATTEMPTS) {
            let mut request =
                self.http.request(method.clone(), format!("http://{node}{path}")).timeout(TIMEOUT);
            if !self.token.is_empty() {
                request = request.bearer_auth(&self.token);
            }
            match add(request).send().await {
                Ok(response) => {
                    let status = response.status();
                    let body = response.text().await.with_context(|| format!("{method} {path} broke off"))?;
                    if status.is_success() {
                        return Ok(serde_json::from_str(&body).unwrap_or_default());
                    }
                    failure = Refused { request: format!("{method} {path}"), status, body }.into();
                    if !matches!(status, StatusCode::TOO_MANY_REQUESTS | StatusCode::SERVICE_UNAVAILABLE) {
                        break;
                    }
                }
                Err(error) => failure = anyhow!("{method} {path} got no response: {error}"),
            }
            tokio::time::sleep(PAUSE).await;
        }
        Err(failure)
    }
}

fn idempotency_key() -> Result<String> {
    Ok(format!("dev-{:032x}", u128::from_be_bytes(random()?)))
}

/// Returns the string at a JSON Pointer in a response.
pub fn text<'a>(response: &'a Value, pointer: &str) -> Result<&'a str> {
    response
        .pointer(pointer)
        .and_then(Value::as_str)
        .with_context(|| format!("the response has no {pointer}"))
}
