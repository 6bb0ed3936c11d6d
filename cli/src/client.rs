//! The HTTP client. Reads are retried when a response is lost. Changes carry an idempotency key and are
//! retried with the same one. Their result is success, rejected or *unknown*, never a guess.

mod download;
mod lines;
mod wire;

use std::time::{Duration, Instant};

use reqwest::header::{ACCEPT, AUTHORIZATION, HeaderMap, HeaderValue, IF_MATCH};
use reqwest::{ClientBuilder, Url};
use serde::Serialize;
use serde::de::DeserializeOwned;
use shop::Timestamp;
use shopnode_api_types::pricing::{RULES_CHANGED_AT, ShopZone};
use shopnode_operations::Target;

use crate::failure::Failure;
use crate::interrupt::{Interrupt, Meaning};
use crate::login::Login;
use crate::output::{self, Output};
use crate::retry::{self, Verdict};

pub use wire::{Answer, Payload, cause};
use wire::{Request, Seen, pairs};

const CONNECT_TIMEOUT: Duration = Duration::from_secs(3);
/// The maximum number of attempts for a read.
const READ_ATTEMPTS: u32 = 4;
/// The maximum number of attempts for a change, regardless of the deadline.
const CHANGE_ATTEMPTS: u32 = 100;

/// A client of one shop, which may have several servers.
#[derive(Debug)]
pub struct Client {
    http: reqwest::Client,
    servers: Vec<Url>,
    /// The sign-in whose access token requests carry, if they have no other credential.
    login: Option<Login>,
    /// The server that responded last. The client tries the others when it is unreachable.
    current: std::cell::Cell<usize>,
    zone: std::cell::RefCell<ShopZone>,
    rules_changed_at: std::cell::Cell<Option<Timestamp>>,
    deadline: Duration,
    key: Option<String>,
    output: Output,
    interrupt: Interrupt,
}

/// The settings of a client's requests.
#[derive(Debug)]
pub struct Settings {
    /// The time limit for one change, including retries.
    pub deadline: Duration,
    /// The `Idempotency-Key` of the change, if the user repeats an earlier one.
    pub key: Option<String>,
}

impl Client {
    pub fn new(
        shop: crate::target::Target,
        settings: Settings,
        output: Output,
        interrupt: Interrupt,
    ) -> Result<Self, Failure> {
        let wrong = |error: &dyn std::fmt::Display| Failure::Usage(format!("cannot make requests: {error}"));
        let mut headers = HeaderMap::new();
        headers.insert(ACCEPT, HeaderValue::from_static("application/json, application/problem+json"));
        if let Some(token) = &shop.token {
            let mut value = HeaderValue::from_str(&format!("Bearer {}", token.reveal()))
                .map_err(|error| wrong(&error))?;
            value.set_sensitive(true);
            headers.insert(AUTHORIZATION, value);
        }
        let loopback = shop.servers.iter().all(is_loopback);
        if (shop.token.is_some() || shop.login.is_some())
            && !loopback
            && shop.servers.iter().any(|server| server.scheme() == "http")
        {
            output.say("warning: the token is sent over unencrypted http and can be intercepted");
        }
        let http = http_client(&shop.servers, |builder| {
            let builder = builder.default_headers(headers.clone()).connect_timeout(CONNECT_TIMEOUT);
            if loopback { builder.no_proxy() } else { builder }
        })?;
        let Settings { deadline, key } = settings;
        Ok(Self {
            http,
            servers: shop.servers,
            login: shop.login,
            current: std::cell::Cell::new(0),
            zone: std::cell::RefCell::default(),
            rules_changed_at: std::cell::Cell::default(),
            deadline,
            key,
            output,
            interrupt,
        })
    }

    /// Reads from the shop. A lost response is retried a few times, because a read changes nothing.
    pub async fn get(&self, target: &Target, query: &impl Serialize) -> Result<Answer, Failure> {
        let query = pairs(query)?;
        self.read(Request {
            target,
            query,
            payload: Payload::Nothing,
            headers: HeaderMap::new(),
            is_raw: false,
        })
        .await
    }

    /// Reads a resource as one of the API's types.
    pub async fn fetch<T: DeserializeOwned>(&self, target: &Target) -> Result<T, Failure> {
        output::read(&self.get(target, &()).await?.body)
    }

    /// Reads a resource that may not exist.
    pub async fn find(&self, target: &Target) -> Result<Option<Answer>, Failure> {
        match self.get(target, &()).await {
            Err(Failure::Refused(refusal)) if refusal.status == 404 => Ok(None),
            answer => answer.map(Some),
        }
    }

    /// Like [`Client::get`], for a read that has a body.
    pub async fn query(&self, target: &Target, body: &impl Serialize) -> Result<Answer, Failure> {
        let payload = Payload::Query(serde_json::json!(body).to_string());
        self.read(Request { target, query: Vec::new(), payload, headers: HeaderMap::new(), is_raw: false })
            .await
    }

    async fn read(&self, request: Request<'_>) -> Result<Answer, Failure> {
        let end = Instant::now() + self.deadline;
        let mut last = Failure::Unreachable("timed out waiting for a response".into());
        for attempt in 0..READ_ATTEMPTS {
            let retry_after = match self.attempt(&request, end).await? {
                Seen::Answer(answer) => return self.note_rules(&answer).map(|()| answer),
                Seen::NotSent(reason) => return Err(Failure::Unreachable(reason)),
                Seen::Refused(refusal) if refusal.status == 429 => {
                    let wait = refusal.retry_after.or(Some(1));
                    last = Failure::Refused(Box::new(refusal));
                    wait
                }
                Seen::Refused(refusal) => return Err(Failure::Refused(Box::new(refusal))),
                Seen::Lost(reason) => {
                    last = Failure::Unreachable(reason);
                    None
                }
            };
            if attempt + 1 == READ_ATTEMPTS || !self.sleep(attempt, retry_after, end).await {
                break;
            }
        }
        Err(last)
    }

    /// Returns the shop's time zone. The shop names it with its pricing rules, so read those first.
    pub fn zone(&self) -> ShopZone {
        self.zone.borrow().clone()
    }

    /// Returns when the promotions, tax or shipping that were read have last changed, if the shop has said so.
    pub fn rules_changed_at(&self) -> Option<Timestamp> {
        self.rules_changed_at.get()
    }

    /// Keeps what the shop says with its pricing rules.
    fn note_rules(&self, answer: &Answer) -> Result<(), Failure> {
        let changed_at = answer.headers.get(RULES_CHANGED_AT).and_then(|value| value.to_str().ok());
        let changed_at = changed_at.and_then(|text| text.parse::<Timestamp>().ok());
        self.rules_changed_at.set(self.rules_changed_at.get().max(changed_at));
        let Some(name) = &answer.time_zone else { return Ok(()) };
        let unknown = || {
            Failure::Unreadable(format!("this shopctl does not know the shop's time zone {name}: upgrade it"))
        };
        self.zone.replace(ShopZone::named(name).ok_or_else(unknown)?);
        Ok(())
    }

    /// Like [`Client::get`], for polling. While servers are unreachable or not ready, it retries until the
    /// deadline.
    pub async fn watch(&self, target: &Target, query: &impl Serialize) -> Result<Answer, Failure> {
        let end = Instant::now() + self.deadline;
        for attempt in 0.. {
            let failure = match self.get(target, query).await {
                Err(failure) if failure.may_pass() => failure,
                done => return done,
            };
            if attempt == 0 {
                self.output.say(&format!("waiting for the shop: {failure}"));
            }
            if !self.sleep(attempt, None, end).await {
                return Err(failure);
            }
        }
        Err(Failure::Unreachable("timed out waiting for a response".into()))
    }

    /// Changes something. The request carries an idempotency key, unless its method makes a repetition harmless.
    pub async fn change(&self, target: &Target, payload: Payload) -> Result<Answer, Failure> {
        self.change_with(target, &(), payload).await
    }

    /// Like [`Client::change`], with a query.
    pub async fn change_with(
        &self,
        target: &Target,
        query: &impl Serialize,
        payload: Payload,
    ) -> Result<Answer, Failure> {
        self.keyed(target, pairs(query)?, payload, HeaderMap::new()).await
    }

    /// Like [`Client::change`], if the resource still has the revision that the user has confirmed.
    pub async fn change_confirmed(
        &self,
        target: &Target,
        payload: Payload,
        revision: u64,
    ) -> Result<Answer, Failure> {
        let mut headers = HeaderMap::new();
        headers.insert(IF_MATCH, header_value(&shopnode_api_types::etag(revision))?);
        self.keyed(target, Vec::new(), payload, headers).await
    }

    async fn keyed(
        &self,
        target: &Target,
        query: Vec<(String, String)>,
        payload: Payload,
        mut headers: HeaderMap,
    ) -> Result<Answer, Failure> {
        let key = (!target.method.is_idempotent()).then(|| self.key.clone().unwrap_or_else(fresh_key));
        if let Some(key) = &key {
            let wrong = |_| Failure::Usage("--idempotency-key accepts only visible ASCII characters".into());
            headers.insert("idempotency-key", HeaderValue::from_str(key).map_err(wrong)?);
        }
        self.write(Request { target, query, payload, headers, is_raw: false }, key).await
    }

    /// Changes a resource if it still has this revision, or whatever its revision is for `None`.
    pub async fn change_if(
        &self,
        target: &Target,
        payload: Payload,
        revision: Option<u64>,
    ) -> Result<Answer, Failure> {
        let tag = revision.map_or_else(|| "*".to_owned(), shopnode_api_types::etag);
        self.write_if(target, payload, &tag).await
    }

    /// Changes a resource if it is still as in `read`.
    pub async fn write_back(
        &self,
        target: &Target,
        payload: Payload,
        read: &Answer,
    ) -> Result<Answer, Failure> {
        let Some(tag) = &read.etag else {
            return Err(Failure::Unreadable("the response has no ETag: let your proxy pass it on".into()));
        };
        self.write_if(target, payload, tag).await
    }

    /// The key keeps a retry from failing on the revision that the lost attempt has raised. The user never needs it,
    /// because repeating the command does no harm.
    async fn write_if(&self, target: &Target, payload: Payload, tag: &str) -> Result<Answer, Failure> {
        let mut headers = HeaderMap::new();
        headers.insert(IF_MATCH, header_value(tag)?);
        headers.insert("idempotency-key", header_value(&fresh_key())?);
        self.write(Request { target, query: Vec::new(), payload, headers, is_raw: false }, None).await
    }

    /// Sends any request. Every change carries an idempotency key, which `headers` may name. A response that is not
    /// JSON is left in [`Answer::file`].
    pub async fn send(
        &self,
        target: &Target,
        query: Vec<(String, String)>,
        payload: Payload,
        headers: HeaderMap,
    ) -> Result<Answer, Failure> {
        let mut request = Request { target, query, payload, headers, is_raw: true };
        if target.method.is_safe() {
            return self.read(request).await;
        }
        let key = match request.headers.get("idempotency-key") {
            Some(key) => String::from_utf8_lossy(key.as_bytes()).into_owned(),
            None => self.key.clone().unwrap_or_else(fresh_key),
        };
        request.headers.insert("idempotency-key", header_value(&key)?);
        self.write(request, Some(key)).await
    }

    async fn write(&self, request: Request<'_>, key: Option<String>) -> Result<Answer, Failure> {
        let end = Instant::now() + self.deadline + request.payload.time();
        // The reason why the outcome is in doubt: set once an attempt may have been executed.
        let mut doubt: Option<String> = None;
        let mut refused = None;
        let unknown = |reason: String| Failure::Unknown { key: key.clone(), reason };
        for attempt in 0..CHANGE_ATTEMPTS {
            self.interrupt.means(Meaning::InDoubt(key.clone()));
            let seen = match self.attempt(&request, end).await {
                // The sign-in cannot be renewed, and an earlier attempt may have been executed.
                Err(failure) if doubt.is_some() => return Err(unknown(failure.to_string())),
                seen => seen?,
            };
            self.interrupt.means(if doubt.is_some() { Meaning::InDoubt(key.clone()) } else { Meaning::Stop });
            let retry_after = match seen {
                Seen::Answer(answer) => {
                    self.interrupt.means(Meaning::Stop);
                    return Ok(Answer { key, ..answer });
                }
                Seen::NotSent(reason) => match &doubt {
                    None => return Err(Failure::Unreachable(reason)),
                    Some(_) => None,
                },
                Seen::Lost(reason) => {
                    self.say_once(&doubt, &reason, key.as_deref());
                    doubt = Some(reason);
                    None
                }
                Seen::Refused(refusal) => match retry::judge(&refusal, doubt.is_some()) {
                    Verdict::Final => return Err(Failure::Refused(Box::new(refusal))),
                    Verdict::StillUnknown => return Err(unknown(refusal.to_string())),
                    Verdict::Later => {
                        let wait = refusal.retry_after.or(Some(1));
                        refused = Some(refusal);
                        wait
                    }
                    Verdict::InDoubt => {
                        let reason = refusal.to_string();
                        self.say_once(&doubt, &reason, key.as_deref());
                        doubt = Some(reason);
                        refusal.retry_after
                    }
                },
            };
            if doubt.is_some() {
                self.interrupt.means(Meaning::InDoubt(key.clone()));
            }
            if !self.sleep(attempt, retry_after, end).await {
                break;
            }
        }
        match (doubt, refused) {
            (None, Some(refusal)) => Err(Failure::Refused(Box::new(refusal))),
            (doubt, _) => Err(unknown(doubt.unwrap_or_else(|| "deadline exceeded".into()))),
        }
    }

    fn say_once(&self, doubt: &Option<String>, reason: &str, key: Option<&str>) {
        if doubt.is_none() {
            let with = key.map_or(String::new(), |key| format!(" with the same Idempotency-Key ({key})"));
            self.output.say(&format!("no response yet ({reason}): retrying{with}"));
        }
    }

    /// Waits before the next attempt. Returns false if the deadline would pass meanwhile.
    async fn sleep(&self, attempt: u32, retry_after: Option<u64>, end: Instant) -> bool {
        let pause = retry::pause(attempt, rand::random(), retry_after);
        if Instant::now() + pause >= end {
            return false;
        }
        tokio::time::sleep(pause).await;
        true
    }

    /// Sends the request once: to the current server, or to the next that can be connected to.
    async fn attempt(&self, request: &Request<'_>, end: Instant) -> Result<Seen, Failure> {
        let authorization = match &self.login {
            Some(login) => Some(login.authorization(&self.http, &self.servers).await?),
            None => None,
        };
        let mut refused = Vec::new();
        for step in 0..self.servers.len() {
            let index = (self.current.get() + step) % self.servers.len();
            let Some(server) = self.servers.get(index) else { break };
            match wire::send(&self.http, server, request, authorization.as_ref(), end).await? {
                Seen::NotSent(reason) => refused.push(reason),
                seen => {
                    // After a lost response, the next attempt goes to another server: every node knows the
                    // key.
                    let next = if matches!(seen, Seen::Lost(_)) { index + 1 } else { index };
                    self.current.set(next % self.servers.len());
                    return Ok(seen);
                }
            }
        }
        Ok(Seen::NotSent(refused.join("; ")))
    }
}

pub fn header_value(text: &str) -> Result<HeaderValue, Failure> {
    HeaderValue::from_str(text).map_err(|_| Failure::Usage(format!("{text:?} is not a valid header value")))
}

/// Returns a new key: a random UUID (RFC 9562, version 4).
pub fn fresh_key() -> String {
    let random = rand::random::<u128>() & !(0xf << 76) & !(0x3 << 62) | (0x4 << 76) | (0x2 << 62);
    let hex = format!("{random:032x}");
    let part = |from: usize, to: usize| hex.get(from..to).unwrap_or_default();
    [part(0, 8), part(8, 12), part(12, 16), part(16, 20), part(20, 32)].join("-")
}

/// Creates an HTTP client for `servers`. Only https needs the system's CA certificates.
pub fn http_client(
    servers: &[Url],
    configure: impl Fn(ClientBuilder) -> ClientBuilder,
) -> Result<reqwest::Client, Failure> {
    let builder = || {
        configure(reqwest::Client::builder())
            .user_agent(concat!("shopctl/", env!("CARGO_PKG_VERSION")))
            // A redirect could carry the credential elsewhere; the API makes none.
            .redirect(reqwest::redirect::Policy::none())
    };
    builder().build().or_else(|_| match builder().tls_certs_only([]).build() {
        Ok(client) if servers.iter().all(|server| server.scheme() == "http") => Ok(client),
        Ok(_) => Err(Failure::Usage(
            "https needs CA certificates, and this machine has none: install the package ca-certificates"
                .to_owned(),
        )),
        Err(error) => Err(Failure::Usage(format!("cannot make requests: {error}"))),
    })
}

fn is_loopback(server: &Url) -> bool {
    match server.host_str() {
        Some("localhost") => true,
        Some(host) => {
            host.trim_matches(['[', ']']).parse::<std::net::IpAddr>().is_ok_and(|ip| ip.is_loopback())
        }
        None => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_fresh_key_is_a_version_4_uuid() {
        let key = fresh_key();
        assert_eq!((key.len(), key.matches('-').count()), (36, 4), "{key}");
        assert_eq!(key.as_bytes()[14], b'4', "{key}");
        assert!(matches!(key.as_bytes()[19], b'8' | b'9' | b'a' | b'b'), "{key}");
        assert_ne!(key, fresh_key());
    }

    #[test]
    fn loopback_is_recognised() {
        let check =
            |url: &str, expect: bool| assert_eq!(is_loopback(&Url::parse(url).unwrap()), expect, "{url}");
        check("http://127.0.0.1:8080", true);
        check("http://[::1]:8080", true);
        check("http://localhost", true);
        check("http://192.0.2.1", false);
        check("http://localhost.example", false);
    }
}
