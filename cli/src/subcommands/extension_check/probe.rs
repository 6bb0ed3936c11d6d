//! Sends calls to the extension, and reads its responses as the shop does.

use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;
use std::time::Duration;

use reqwest::Url;
use serde_json::{Value, json};
use shop::providers::Account;
use shopnode_contract::manifest::GetManifest;
use shopnode_contract::{Call, NOT_FOUND, Response, Violation, decode, encode, signature};

use super::report::{Checked, Stop, ensure};
use crate::client::{cause, http_client};
use crate::failure::Failure;
use crate::subcommands::webhook::listen::now;

const MAX_UNKNOWN_FIELDS: usize = 20;

pub struct Probe {
    http: reqwest::Client,
    url: Url,
    pub key: Vec<u8>,
    pub account: Option<Account>,
    pub unknown_fields: RefCell<BTreeSet<String>>,
    /// Whether any response has denied test mode. Nothing is sent after that.
    is_live: Cell<bool>,
}

#[derive(Clone)]
pub struct Request {
    kind: &'static str,
    pub headers: Vec<(&'static str, String)>,
    pub body: Vec<u8>,
    deadline: Duration,
    max_bytes: usize,
}

pub struct Reply {
    pub status: u16,
    body: Vec<u8>,
}

impl Probe {
    pub fn new(url: Url, key: Vec<u8>) -> Result<Self, Failure> {
        // Without a pool, dropping a response closes its connection.
        let http = http_client(std::slice::from_ref(&url), |builder| {
            builder.no_proxy().http1_only().pool_max_idle_per_host(0)
        })?;
        Ok(Self {
            http,
            url,
            key,
            account: None,
            unknown_fields: RefCell::default(),
            is_live: Cell::new(false),
        })
    }

    /// Requests the manifest, and fails if the URL or the secret seems wrong.
    pub async fn reach(&self) -> Result<Reply, Failure> {
        match self.exchange(&self.request(&GetManifest {})).await {
            Ok(Reply { status: 401, .. }) => Err(Failure::Failed(
                "the extension rejects the signature: check that it has the same secret, verifies the unparsed \
                 body, and has the right time"
                    .to_owned(),
            )),
            Ok(reply) => Ok(reply),
            Err(Stop::Violation { problem, .. } | Stop::Skipped(problem)) => {
                Err(Failure::Unreachable(format!("cannot reach the extension: {problem}")))
            }
        }
    }

    pub fn request<C: Call>(&self, call: &C) -> Request {
        let body = encode(call, self.account.as_ref().filter(|_| C::TYPE != GetManifest::TYPE));
        Request {
            kind: C::TYPE,
            headers: self.sign(&body),
            body,
            deadline: C::DEADLINE,
            max_bytes: C::MAX_RESPONSE_BYTES,
        }
    }

    /// Returns a correctly signed request in which one field has another value.
    pub fn altered(&self, request: &Request, field: &str, value: Value) -> Request {
        let mut body: Value = serde_json::from_slice(&request.body).unwrap_or_default();
        body[field] = value;
        let body = body.to_string().into_bytes();
        Request { headers: self.sign(&body), body, ..*request }
    }

    fn sign(&self, body: &[u8]) -> Vec<(&'static str, String)> {
        signature::headers(&[&self.key], &new_key(), now(), body).into()
    }

    /// Returns as soon as the response begins.
    pub async fn send(&self, request: &Request) -> Checked<reqwest::Response> {
        if self.is_live.get() {
            return Err(Stop::Skipped("a response was not in test mode".to_owned()));
        }
        let post = self.http.post(self.url.clone()).timeout(request.deadline).body(request.body.clone());
        let post = request.headers.iter().fold(post, |post, (name, value)| post.header(*name, value));
        post.send().await.map_err(|error| request.failed(&error))
    }

    pub async fn exchange(&self, request: &Request) -> Checked<Reply> {
        let mut response = self.send(request).await?;
        let mut body = Vec::new();
        while body.len() <= request.max_bytes
            && let Some(chunk) = response.chunk().await.map_err(|error| request.failed(&error))?
        {
            body.extend_from_slice(&chunk);
        }
        Ok(Reply { status: response.status().as_u16(), body })
    }

    pub fn read<C: Call>(&self, call: &C, reply: &Reply) -> Checked<Response<C::Output>> {
        let sent: Value = serde_json::from_slice(&reply.body).unwrap_or_default();
        if self.account.is_some() && sent["data"]["test_mode"] == false {
            self.is_live.set(true);
            return Err(Stop::violation(
                format!("{} is not in test mode, although the manifest was", C::TYPE),
                "derive the manifest's test_mode from the service's API key",
            ));
        }
        let response =
            decode(call, reply.status, &reply.body).map_err(|violation| invalid(C::TYPE, &violation))?;
        self.note_unknown(C::TYPE, "", &sent, &json!(response));
        Ok(response)
    }

    pub async fn ask<C: Call>(&self, call: &C) -> Checked<Response<C::Output>> {
        self.read(call, &self.exchange(&self.request(call)).await?)
    }

    /// Asks for something that must exist.
    pub async fn get<C: Call>(&self, call: &C) -> Checked<C::Output> {
        done::<C>(self.ask(call).await?)
    }

    /// Asks for something that cannot exist.
    pub async fn lacks<C: Call>(&self, call: &C) -> Checked {
        ensure(
            matches!(self.ask(call).await?, Response::Refused { code, .. } if code == NOT_FOUND),
            &format!("{} does not say that a made-up key or ID is unknown", C::TYPE),
            "refuse it with the code not_found",
        )
    }

    fn note_unknown(&self, kind: &str, path: &str, sent: &Value, known: &Value) {
        for (index, item) in sent.as_array().into_iter().flatten().enumerate() {
            self.note_unknown(kind, path, item, &known[index]);
        }
        for (name, value) in sent.as_object().into_iter().flatten() {
            if let Some(known) = known.get(name) {
                self.note_unknown(kind, &format!("{path}{name}."), value, known);
            } else if !value.is_null() && self.unknown_fields.borrow().len() < MAX_UNKNOWN_FIELDS {
                self.unknown_fields.borrow_mut().insert(format!("{path}{name:.60} of {kind}"));
            }
        }
    }
}

impl Request {
    fn failed(&self, error: &reqwest::Error) -> Stop {
        if error.is_timeout() {
            let problem = format!("{} took more than {} seconds", self.kind, self.deadline.as_secs());
            return Stop::violation(
                problem,
                "give calls to the service a shorter timeout, and do not retry them",
            );
        }
        Stop::violation(
            format!("{}: {}", self.kind, cause(error)),
            "see the extension's log: it sent no complete response",
        )
    }
}

pub fn done<C: Call>(response: Response<C::Output>) -> Checked<C::Output> {
    let problem = match response {
        Response::Done { data } => return Ok(data),
        Response::Refused { code, message } => format!("{} was refused with {code}: {message}", C::TYPE),
        Response::Pending => return Err(Stop::Skipped(format!("{} is still pending", C::TYPE))),
    };
    Err(Stop::violation(
        problem,
        "accept every ID that you have returned, and respond with its object as it is now",
    ))
}

pub fn invalid(kind: &str, violation: &Violation) -> Stop {
    let fix = match violation.field.as_str() {
        "HTTP status" => "respond with 200, also to refuse; if the extension has failed, see its log",
        field if field.ends_with("amount") => "return the service's amount as an integer in minor units",
        _ => "correct the response: `shopctl extension openapi` describes it",
    };
    Stop::violation(format!("{kind}: {violation}"), fix)
}

pub fn new_key() -> String {
    format!("check_{:016x}", rand::random::<u64>())
}
