//! Gets the access tokens for XOAUTH2 from an OAuth 2.0 token endpoint, and keeps each until shortly before it expires.
//!
//! | provider | grant | document |
//! | --- | --- | --- |
//! | Microsoft 365 | client credentials (RFC 6749, 4.4) | "Authenticate an IMAP, POP or SMTP connection using OAuth" |
//! | Google | refresh token (RFC 6749, 6) | Gmail, "OAuth 2.0 Mechanism" |
//!
//! Every failure holds all mail back. Only its code is kept, because a provider's description may quote the request.

use std::time::Duration;

use reqwest::{StatusCode, Url, redirect, retry};
use secrecy::{ExposeSecret, SecretString};
use serde_json::Value;
use shopnode_base::http_client;
use tokio::sync::Mutex;
use tokio::time::Instant;

use crate::email::MailError;
use crate::stripe::is_loopback;

/// The scope that Exchange Online requires with client credentials.
const EXCHANGE_SCOPE: &str = "https://outlook.office365.com/.default";
const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);
const MAX_RESPONSE_BYTES: usize = 64 * 1024;
/// A token is renewed this long before it expires, so that it outlasts the slowest dialogue.
const RENEW_BEFORE: Duration = Duration::from_secs(5 * 60);
/// Also the lifetime of a token whose response names none.
const MAX_LIFETIME: Duration = Duration::from_secs(60 * 60);

const UNAVAILABLE: &str = "mail_oauth_unavailable";
const INVALID_RESPONSE: &str = "mail_oauth_response_invalid";

/// The shop's OAuth client at its mail provider.
#[derive(Debug, Clone)]
pub struct OAuthConfig {
    pub token_url: Url,
    pub client_id: String,
    pub client_secret: SecretString,
    /// `None`: the client credentials grant.
    pub refresh_token: Option<SecretString>,
    /// `None`: that of the refresh token, or of Exchange Online.
    pub scope: Option<String>,
}

/// The access tokens of one node.
pub(super) struct Tokens {
    http: reqwest::Client,
    /// Locked during a request, so that concurrent mails share one token.
    state: Mutex<State>,
}

struct State {
    config: OAuthConfig,
    /// The current token, and when to renew it.
    token: Option<(SecretString, Instant)>,
}

impl Tokens {
    /// Creates the client. It sends nothing yet.
    pub(super) fn new(config: OAuthConfig) -> Result<Self, reqwest::Error> {
        let mut builder = http_client::builder(config.token_url.as_str())
            .timeout(REQUEST_TIMEOUT)
            // A redirect would carry the secret elsewhere.
            .redirect(redirect::Policy::none())
            .retry(retry::never())
            .user_agent(concat!("shopnode/", env!("CARGO_PKG_VERSION")));
        if is_loopback(&config.token_url) {
            builder = builder.no_proxy();
        }
        Ok(Self { http: builder.build()?, state: Mutex::new(State { config, token: None }) })
    }

    /// Returns the current token, or requests a new one.
    pub(super) async fn get(&self) -> Result<SecretString, MailError> {
        let mut state = self.state.lock().await;
        let now = Instant::now();
        if let Some((token, _)) = state.token.as_ref().filter(|(_, renew_at)| now < *renew_at) {
            return Ok(token.clone());
        }
        let failed = |code| MailError::Unavailable { code, reply: None };
        let response = self.request(&state.config).await.map_err(failed)?;
        let secret = |name: &str| {
            let is_token = |text: &&str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_graphic());
            response[name].as_str().filter(is_token).map(SecretString::from)
        };
        let token = secret("access_token").ok_or_else(|| failed(INVALID_RESPONSE))?;
        // Microsoft's older endpoints send the number as a string.
        let seconds =
            response["expires_in"].as_u64().or_else(|| response["expires_in"].as_str()?.parse().ok());
        let lifetime = seconds.map_or(MAX_LIFETIME, Duration::from_secs).min(MAX_LIFETIME);
        state.token = Some((token.clone(), now + lifetime - RENEW_BEFORE.min(lifetime / 2)));
        if let (Some(old), Some(new)) = (&mut state.config.refresh_token, secret("refresh_token")) {
            *old = new;
        }
        Ok(token)
    }

    /// Drops a token that the mail server has refused, unless another mail has replaced it already.
    pub(super) async fn discard(&self, refused: &SecretString) {
        let mut state = self.state.lock().await;
        state.token.take_if(|(token, _)| token.expose_secret() == refused.expose_secret());
    }

    /// Returns the body of a successful response (RFC 6749, 5.1), or the code of the failure.
    async fn request(&self, config: &OAuthConfig) -> Result<Value, &'static str> {
        let mut form = vec![
            ("client_id", config.client_id.as_str()),
            ("client_secret", config.client_secret.expose_secret()),
        ];
        let scope = config.scope.as_deref();
        match &config.refresh_token {
            Some(token) => {
                form.extend([("grant_type", "refresh_token"), ("refresh_token", token.expose_secret())]);
                form.extend(scope.map(|scope| ("scope", scope)));
            }
            None => form
                .extend([("grant_type", "client_credentials"), ("scope", scope.unwrap_or(EXCHANGE_SCOPE))]),
        }
        let request = self.http.post(config.token_url.clone()).form(&form);
        let mut response = request.send().await.map_err(|_| UNAVAILABLE)?;
        let mut bytes = Vec::new();
        while let Some(chunk) = response.chunk().await.map_err(|_| UNAVAILABLE)? {
            if bytes.len() + chunk.len() > MAX_RESPONSE_BYTES {
                return Err(INVALID_RESPONSE);
            }
            bytes.extend_from_slice(&chunk);
        }
        let status = response.status();
        let body: Value = serde_json::from_slice(&bytes).unwrap_or_default();
        // The errors are those of RFC 6749, 5.2.
        match body["error"].as_str() {
            _ if status.is_success() => Ok(body),
            _ if status.is_server_error() || status == StatusCode::TOO_MANY_REQUESTS => Err(UNAVAILABLE),
            Some("invalid_client" | "unauthorized_client") => Err("mail_oauth_client_refused"),
            Some("invalid_grant" | "unsupported_grant_type") => Err("mail_oauth_grant_refused"),
            Some("invalid_scope") => Err("mail_oauth_scope_refused"),
            _ => Err("mail_oauth_request_refused"),
        }
    }
}
