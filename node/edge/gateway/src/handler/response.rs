//! Writes responses. The response to a command is made from its stored outcome alone; the response to a read has an index
//! and a tag.

use std::borrow::Cow;

use axum::body::Body;
use axum::response::Response;
use http::StatusCode;
use http::header::{CACHE_CONTROL, CONTENT_TYPE, ETAG, HeaderName, HeaderValue, LOCATION};
use percent_encoding::{CONTROLS, utf8_percent_encode};
use serde::Serialize;
use shop::{Code, Reply};
use shopnode_api_types::etag;

use super::call::Call;
use super::conditional::{body_tag, tagged};
use super::problem::Problem;
use crate::cache::SURROGATE_KEY;
use crate::state::app::App;
use crate::steps::idempotency::REPLAYED;

/// The applied index that a response reflects. A rejection, and a response that is not from the state, reflect at least
/// this index.
pub const INDEX: HeaderName = HeaderName::from_static("shopnode-index");
/// The greatest possible age of the state in a response, in milliseconds. It is the time since this node last heard
/// from the leader or, if it leads, from a majority. The field is missing until the node has heard from one.
pub const LAG: HeaderName = HeaderName::from_static("shopnode-lag");

/// Adds the index and the lag to a response that lacks them. `since` is the index that this node had applied when the
/// request arrived.
pub fn add_freshness(app: &App, since: u64, answer: &mut Response) {
    let headers = answer.headers_mut();
    headers.entry(INDEX).or_insert_with(|| HeaderValue::from(since));
    if !headers.contains_key(LAG)
        && let Some(silence) = app.health.silence()
    {
        headers.insert(LAG, HeaderValue::from(silence.as_millis() as u64));
    }
}

/// The result of a read, and the index that it reflects.
#[derive(Debug)]
pub struct ReadResult<T> {
    pub value: T,
    pub index: u64,
}

/// The result of a command that was carried out, by this request or an earlier one with the same key.
#[derive(Debug)]
pub struct CommandResult {
    pub outcome: shop::Outcome,
    pub index: u64,
    pub at: shop::Timestamp,
    pub replayed: bool,
}

impl CommandResult {
    pub fn of(reply: Reply) -> Result<Self, Problem> {
        match reply.result {
            Ok(outcome) => Ok(Self { outcome, index: reply.index, at: reply.at, replayed: reply.replayed }),
            Err(rejection) => Err(Problem::from(rejection).header(INDEX, HeaderValue::from(reply.index))),
        }
    }

    /// Answers with `value`. It must be made from the outcome alone, so that a repeated request gets the same bytes.
    ///
    /// # Errors
    /// `internal` when the value cannot be serialized.
    pub fn answer(&self, status: StatusCode, value: &impl Serialize) -> Result<Response, Problem> {
        let mut response = json(status, value, Some(self.index))?;
        if self.replayed {
            response.headers_mut().insert(REPLAYED, HeaderValue::from_static("true"));
        }
        Ok(response)
    }

    /// Answers 201 with the location of the new resource.
    ///
    /// # Errors
    /// As [`CommandResult::answer`].
    pub fn created(&self, location: &str, value: &impl Serialize) -> Result<Response, Problem> {
        let mut response = self.answer(StatusCode::CREATED, value)?;
        if let Some(location) = url_value(location) {
            response.headers_mut().insert(LOCATION, location);
        }
        Ok(response)
    }

    /// Answers 204.
    pub fn no_content(&self) -> Response {
        let mut response = Response::new(Body::empty());
        *response.status_mut() = StatusCode::NO_CONTENT;
        response.headers_mut().insert(INDEX, HeaderValue::from(self.index));
        if self.replayed {
            response.headers_mut().insert(REPLAYED, HeaderValue::from_static("true"));
        }
        response
    }
}

impl<T: Serialize> ReadResult<T> {
    /// Answers 200 with the value. Caches do not store it.
    ///
    /// # Errors
    /// `internal` when the value cannot be serialized.
    pub fn answer(&self) -> Result<Response, Problem> {
        json(StatusCode::OK, &self.value, Some(self.index))
    }

    /// Answers 200 with the revision as tag, or 304.
    ///
    /// # Errors
    /// As [`ReadResult::answer`].
    pub fn answer_revision(&self, revision: u64, call: &Call) -> Result<Response, Problem> {
        tagged(self.answer()?, &etag(revision), &call.headers)
    }

    /// Answers 200 with a tag of the body, or 304. This is for the catalogue. `shows` has the tags of what the response shows,
    /// with spaces between them: caches keep it until one of them changes, or revalidate it.
    ///
    /// # Errors
    /// As [`ReadResult::answer`].
    pub fn answer_public(&self, call: &Call, shows: &str) -> Result<Response, Problem> {
        let body = to_json(&self.value)?;
        let tag = body_tag(&body);
        let mut response = respond(StatusCode::OK, body, Some(self.index));
        call.app.response_cache.outside.add_to(response.headers_mut());
        if let Ok(shows) = HeaderValue::from_str(shows) {
            response.headers_mut().insert(SURROGATE_KEY, shows);
        }
        tagged(response, &tag, &call.headers)
    }
}

/// Adds a tag to a response that shows the current version of a resource.
pub trait Tagged: Sized {
    /// Adds the strong tag of the revision.
    ///
    /// # Errors
    /// None. It returns a result so that a handler can end with it.
    fn tagged(self, revision: u64) -> Result<Self, Problem>;
}

impl Tagged for Response {
    fn tagged(mut self, revision: u64) -> Result<Self, Problem> {
        if let Ok(value) = HeaderValue::from_str(&etag(revision)) {
            self.headers_mut().insert(ETAG, value);
        }
        Ok(self)
    }
}

/// Reports an outcome of another command: a fault of this program.
pub fn unexpected(outcome: &shop::Outcome) -> Problem {
    tracing::error!(kind = ?std::mem::discriminant(outcome), "a command returned the outcome of another command");
    Problem::new(Code::Internal, "the command returned an unexpected outcome")
}

/// Returns a JSON answer. `index` is for responses from the state.
///
/// # Errors
/// `internal` when the value cannot be serialized.
pub fn json(status: StatusCode, value: &impl Serialize, index: Option<u64>) -> Result<Response, Problem> {
    Ok(respond(status, to_json(value)?, index))
}

fn to_json(value: &impl Serialize) -> Result<Vec<u8>, Problem> {
    // Room for a usual order.
    let mut body = Vec::with_capacity(4_096);
    serde_json::to_writer(&mut body, value).map(|()| body).map_err(|error| {
        tracing::error!(%error, "a response cannot be serialized");
        Problem::new(Code::Internal, "the response cannot be serialized")
    })
}

fn respond(status: StatusCode, body: impl Into<Body>, index: Option<u64>) -> Response {
    let mut response = Response::new(body.into());
    *response.status_mut() = status;
    let headers = response.headers_mut();
    // Room for the fields that later steps add.
    headers.reserve(12);
    headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/json"));
    headers.insert(CACHE_CONTROL, HeaderValue::from_static("no-store"));
    if let Some(index) = index {
        headers.insert(INDEX, HeaderValue::from(index));
    }
    response
}

/// Returns a URL as the value of a header field. Slugs and searches have letters that it must encode (RFC 3986, section 2.1).
pub fn url_value(url: &str) -> Option<HeaderValue> {
    HeaderValue::from_str(&Cow::from(utf8_percent_encode(url, CONTROLS))).ok()
}
