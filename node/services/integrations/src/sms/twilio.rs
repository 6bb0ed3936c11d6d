//! Sends text messages, and searches for sent ones. Each request is bounded in time and size, and is never
//! repeated.
//!
//! The table shows what each response proves. The codes are those of Twilio's Error and Warning Dictionary
//! (<https://www.twilio.com/docs/api/errors>). Each row has a test in `tests/table.rs`.
//!
//! | answer | proves | the worker |
//! | --- | --- | --- |
//! | 201 with an id | accepted | records the text as sent |
//! | [`FINAL`]: the number is invalid, not a mobile one, or its owner has opted out; the text is empty, too long, or cannot be sent | refused permanently | gives this text up |
//! | [`REGIONAL`]: account or sender cannot reach that region or number yet | not accepted | tries this text again later |
//! | any other 4xx: a suspended account, a full queue, an unfit sender or messaging service, and codes that are unknown here | not accepted | holds all texts back |
//! | 401 (RFC 9110, 15.5.2), no connection | not accepted | holds all texts back |
//! | 429 (RFC 6585, 4; Twilio's error 20429) | not accepted | slows down; holds all texts back if none is accepted |
//! | 408, 5xx, a time-out, a broken connection, an unreadable response (RFC 9110, 15.5.9, 15.6) | nothing | looks the text up, and holds the others back |
//!
//! The API has no idempotency keys. So the worker sends a text again only after a response proves that the
//! provider did not accept it.

use std::fmt;
use std::time::Duration;

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use jiff::fmt::rfc2822;
use reqwest::header::{AUTHORIZATION, HeaderMap, HeaderValue, RETRY_AFTER};
use reqwest::{RequestBuilder, Url, redirect, retry};
use secrecy::{ExposeSecret, SecretString};
use serde::Deserialize;
use shopnode_base::http_client;
use shopnode_telemetry::trace_fields;
use tokio::time::timeout;

use super::{SmsError, Text};

/// The largest response that is read. No response of this API comes near it.
const MAX_ANSWER_BYTES: usize = 256 * 1024;
/// The longest wait that is honoured when the provider asks for one.
const MAX_RETRY_AFTER: Duration = Duration::from_secs(3600);
/// Messages on one page of a look-up.
const PAGE_SIZE: usize = 50;
/// The most pages that one look-up reads.
const MAX_PAGES: usize = 10;
/// The deadline for all requests of one look-up together.
const LOOK_UP_TIMEOUT: Duration = Duration::from_secs(30);

/// Codes that refuse the recipient's number or this text permanently. After any other code the text waits, also
/// after codes that are newer than this list (<https://www.twilio.com/docs/api/errors>).
const FINAL: [u32; 14] = [
    21211, // the number is invalid
    21214, // the number cannot be reached
    21217, // the number does not seem valid
    21265, // the number is a short code
    21266, // the number is the sender's own
    21268, // the number is a premium or information service
    21610, // the number's owner has opted out
    21614, // the number is not a mobile one
    21635, // the number is a landline
    21602, 21619, // the text is empty
    21605, 21617, // the text is too long
    21618, // the text cannot be sent
];
/// Codes that refuse only numbers of some regions, or unverified numbers while the account is on trial.
const REGIONAL: [u32; 3] = [
    21408, // the account may not send to that region yet
    21608, // the account is on trial, and the number is not verified
    21612, // this sender cannot reach that number
];

/// The sender of a text message.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Sender {
    /// A number of the account, or a name.
    From(String),
    /// The id of a messaging service, which chooses the number.
    MessagingService(String),
}

/// How to reach the provider.
#[derive(Debug, Clone)]
pub struct TwilioConfig {
    /// `https://api.twilio.com`. Plain http only to this machine.
    pub base_url: Url,
    /// The account's id.
    pub account: String,
    /// The account's token; never logged.
    pub token: SecretString,
    pub sender: Sender,
    /// The deadline for a whole request, including the response's body.
    pub total_timeout: Duration,
}

/// Why a provider of text messages cannot be set up as configured.
#[derive(Debug, thiserror::Error)]
pub enum ConfigError {
    #[error("sms.base_url {0} must be https: plain http is allowed only for a provider on this machine")]
    Insecure(Url),
    #[error("the account or its token is empty or contains characters that are invalid in a header")]
    Credentials,
    #[error("the HTTP client for SMS could not be created: {0}")]
    Client(#[source] reqwest::Error),
}

/// A provider of text messages.
pub struct Twilio {
    http: reqwest::Client,
    base: String,
    /// The path of the account's messages.
    path: String,
    authorization: HeaderValue,
    sender: Sender,
}

impl fmt::Debug for Twilio {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Twilio").field("base", &self.base).finish_non_exhaustive()
    }
}

/// A complete answer.
pub(super) struct Answer {
    pub status: u16,
    pub retry_after: Option<Duration>,
    pub body: Vec<u8>,
}

#[derive(Deserialize)]
struct Accepted {
    sid: String,
}

#[derive(Deserialize)]
struct ErrorBody {
    code: u32,
}

#[derive(Deserialize)]
struct Page {
    messages: Vec<Listed>,
    next_page_uri: Option<String>,
}

#[derive(Deserialize)]
struct Listed {
    to: String,
    body: Option<String>,
    date_created: Option<String>,
}

impl Twilio {
    /// Creates the client. It sends nothing yet.
    ///
    /// # Errors
    /// When the base URL is plain http to another machine, or the credentials do not fit into a header.
    pub fn new(config: TwilioConfig) -> Result<Twilio, ConfigError> {
        let loopback = crate::stripe::is_loopback(&config.base_url);
        if config.base_url.scheme() != "https" && !loopback {
            return Err(ConfigError::Insecure(config.base_url));
        }
        let mut builder = http_client::builder(config.base_url.as_str())
            .connect_timeout(config.total_timeout.min(Duration::from_secs(2)))
            .timeout(config.total_timeout)
            // A redirect would carry the token elsewhere, and a repeated POST might be a second text.
            .redirect(redirect::Policy::none())
            .retry(retry::never())
            .pool_idle_timeout(Duration::from_secs(30))
            .user_agent(concat!("shopnode/", env!("CARGO_PKG_VERSION")));
        if loopback {
            builder = builder.no_proxy();
        }
        Ok(Twilio {
            http: builder.build().map_err(ConfigError::Client)?,
            base: config.base_url.as_str().trim_end_matches('/').to_owned(),
            path: format!("/2010-04-01/Accounts/{}/Messages.json", config.account),
            authorization: basic(&config.account, &config.token)?,
            sender: config.sender,
        })
    }

    /// Sends a text message.
    ///
    /// # Errors
    /// See [`SmsError`].
    pub async fn send(&self, text: &Text) -> Result<(), SmsError> {
        let sender = match &self.sender {
            Sender::From(number) => ("From", number),
            Sender::MessagingService(id) => ("MessagingServiceSid", id),
        };
        let form = [("To", &text.to), sender, ("Body", &text.body)];
        read_answer(&self.exchange(self.http.post(format!("{}{}", self.base, self.path)).form(&form)).await?)
    }

    /// Returns whether the provider has accepted this text message since a time in seconds since 1970. It reads
    /// all messages to the number, newest first: a filter by sending time would omit those that still wait to
    /// be sent.
    ///
    /// # Errors
    /// When the search does not decide it.
    pub async fn find(&self, text: &Text, since_s: i64) -> Result<bool, SmsError> {
        let looked = timeout(LOOK_UP_TIMEOUT, self.search(text, since_s)).await;
        looked.unwrap_or(Err(SmsError::Unknown { code: "timeout" }))
    }

    async fn search(&self, text: &Text, since_s: i64) -> Result<bool, SmsError> {
        let page_size = PAGE_SIZE.to_string();
        let query = [("To", text.to.as_str()), ("PageSize", page_size.as_str())];
        let mut request = self.http.get(format!("{}{}", self.base, self.path)).query(&query);
        for _ in 0..MAX_PAGES {
            let answer = self.exchange(request).await?;
            match answer.status {
                200 => {}
                429 => return Err(SmsError::NotAccepted { code: "rate_limited", after: answer.retry_after }),
                _ => return Err(SmsError::Unknown { code: "provider_error" }),
            }
            let malformed = || SmsError::Unknown { code: "malformed_answer" };
            let page: Page = serde_json::from_slice(&answer.body).map_err(|_| malformed())?;
            if page.messages.iter().any(|message| message.is(text, since_s)) {
                return Ok(true);
            }
            let Some(next) = page.next_page_uri.filter(|next| !next.is_empty()) else { return Ok(false) };
            // Only pages of the same list on the same host are followed, so that the token goes nowhere else.
            let is_of_list = next.strip_prefix(&self.path).is_some_and(|rest| rest.starts_with('?'));
            request =
                is_of_list.then(|| self.http.get(format!("{}{next}", self.base))).ok_or_else(malformed)?;
        }
        Err(SmsError::Unknown { code: "too_many_messages" })
    }

    async fn exchange(&self, request: RequestBuilder) -> Result<Answer, SmsError> {
        let request = request.headers(trace_fields(None)).header(AUTHORIZATION, self.authorization.clone());
        let mut response = request.send().await.map_err(|error| classify_failure(&error))?;
        let status = response.status().as_u16();
        let retry_after = retry_after(response.headers());
        let mut body = Vec::new();
        while let Some(chunk) = response.chunk().await.map_err(|error| classify_failure(&error))? {
            if body.len() + chunk.len() > MAX_ANSWER_BYTES {
                return Err(SmsError::Unknown { code: "malformed_answer" });
            }
            body.extend_from_slice(&chunk);
        }
        Ok(Answer { status, retry_after, body })
    }
}

impl Listed {
    /// Returns whether this is the text. The body is searched, because the provider puts words before it for
    /// trial accounts. A message without a readable date counts: a text wrongly taken for sent is better than
    /// one sent twice.
    fn is(&self, text: &Text, since_s: i64) -> bool {
        let date = self.date_created.as_deref().and_then(|date| rfc2822::parse(date).ok());
        self.to == text.to
            && self.body.as_ref().is_some_and(|body| body.contains(&text.body))
            && date.is_none_or(|date| date.timestamp().as_second() >= since_s)
    }
}

/// Decides what a response to a text message proves.
pub(super) fn read_answer(answer: &Answer) -> Result<(), SmsError> {
    match answer.status {
        200 | 201 => match serde_json::from_slice::<Accepted>(&answer.body) {
            Ok(accepted) if !accepted.sid.is_empty() => Ok(()),
            _ => Err(SmsError::Unknown { code: "malformed_answer" }),
        },
        // A proxy timed out after the request was sent.
        408 | 499 => Err(SmsError::Unknown { code: "provider_error" }),
        // This says nothing about the message: it can be sent once the token is corrected.
        401 => Err(SmsError::NotAccepted { code: "unauthorized", after: None }),
        429 => Err(SmsError::NotAccepted { code: "rate_limited", after: answer.retry_after }),
        status @ 400..=498 => {
            let code = serde_json::from_slice::<ErrorBody>(&answer.body).ok().map(|body| body.code);
            let shown = code.map_or_else(|| format!("http_{status}"), |code| code.to_string());
            Err(match code {
                Some(code) if FINAL.contains(&code) => SmsError::Refused { code: shown },
                Some(code) if REGIONAL.contains(&code) => {
                    SmsError::Blocked { code: shown, is_general: false }
                }
                _ => SmsError::Blocked { code: shown, is_general: true },
            })
        }
        _ => Err(SmsError::Unknown { code: "provider_error" }),
    }
}

/// Decides whether the provider may have accepted the text of a failed request. Before a connection exists it
/// cannot have; after that it may have.
fn classify_failure(error: &reqwest::Error) -> SmsError {
    if error.is_builder() {
        SmsError::NotAccepted { code: "invalid_request", after: None }
    } else if error.is_connect() {
        SmsError::NotAccepted { code: "connect", after: None }
    } else if error.is_timeout() {
        SmsError::Unknown { code: "timeout" }
    } else {
        SmsError::Unknown { code: "connection_lost" }
    }
}

fn basic(account: &str, token: &SecretString) -> Result<HeaderValue, ConfigError> {
    let token = token.expose_secret().trim();
    if account.is_empty() || token.is_empty() {
        return Err(ConfigError::Credentials);
    }
    let pair = BASE64_STANDARD.encode(format!("{account}:{token}"));
    let mut value = HeaderValue::from_str(&format!("Basic {pair}")).map_err(|_| ConfigError::Credentials)?;
    value.set_sensitive(true);
    Ok(value)
}

/// Reads only the form in seconds, because the other one (an HTTP date) needs a clock.
fn retry_after(headers: &HeaderMap) -> Option<Duration> {
    let seconds = headers.get(RETRY_AFTER)?.to_str().ok()?.trim().parse().ok()?;
    Some(Duration::from_secs(seconds).min(MAX_RETRY_AFTER))
}
