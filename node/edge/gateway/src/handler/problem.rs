//! Errors as `application/problem+json` (RFC 9457). Every step answers with a [`Problem`]. The outermost step writes
//! the body, because only that step knows the request's id.

use axum::body::Body;
use axum::response::{IntoResponse, Response};
use http::header::{CONTENT_TYPE, HeaderName, HeaderValue, RETRY_AFTER, WWW_AUTHENTICATE};
use http::{HeaderMap, StatusCode};
use shop::rejection::At;
use shop::{Code, Detail, Rejection};
use shopnode_api_types::Problem as Body9457;
use shopnode_cluster::peers::membership::ChangeRejected;

use super::reader::Reader;
use crate::state::app::App;
use shopnode_backup::BackupError;

/// The media type of RFC 9457.
pub const PROBLEM_JSON: &str = "application/problem+json";

/// An error that a client gets. It is boxed, because every `?` of every handler has code to move it.
#[derive(Debug, Clone)]
pub struct Problem(Box<Content>);

#[derive(Debug, Clone)]
struct Content {
    rejection: Rejection,
    headers: HeaderMap,
}

impl Problem {
    /// Makes a problem. `detail` says what failed and on which object. It never has a secret or personal data.
    pub fn new(code: Code, detail: impl Into<Detail>) -> Self {
        Rejection { code, detail: detail.into(), errors: Vec::new() }.into()
    }

    /// Makes a problem that points at one member of the body (RFC 6901).
    pub fn at(code: Code, pointer: impl Into<String>, detail: impl Into<Detail>) -> Self {
        Rejection::at(code, pointer, detail).into()
    }

    /// Replaces the pointer `domain` by `name`, for a member that has another name in the body than in the domain.
    pub fn renamed(mut self, domain: &str, name: &str) -> Self {
        for error in self.0.rejection.errors.iter_mut().filter(|error| error.pointer == domain) {
            error.pointer = name.to_owned();
        }
        self
    }

    /// Adds `Retry-After` (RFC 9110, section 10.2.3).
    pub fn retry_after(self, seconds: u64) -> Self {
        self.header(RETRY_AFTER, HeaderValue::from(seconds))
    }

    /// Adds a header field to the response.
    pub fn header(mut self, name: HeaderName, value: HeaderValue) -> Self {
        self.0.headers.insert(name, value);
        self
    }

    /// Returns the stable code.
    pub fn code(&self) -> Code {
        self.0.rejection.code
    }

    pub fn detail(&self) -> &Detail {
        &self.0.rejection.detail
    }

    /// Returns the places of the request that have errors.
    pub fn errors(&self) -> &[At] {
        &self.0.rejection.errors
    }

    /// Returns the HTTP status of the code.
    pub fn status(&self) -> StatusCode {
        StatusCode::from_u16(self.code().status()).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR)
    }

    /// Makes a problem from an HTTP status, for errors that a library answers with.
    pub fn of_status(status: StatusCode) -> Self {
        let code = match status {
            StatusCode::NOT_FOUND => Code::NotFound,
            StatusCode::METHOD_NOT_ALLOWED => Code::MethodNotAllowed,
            StatusCode::REQUEST_TIMEOUT => Code::RequestTimeout,
            StatusCode::PAYLOAD_TOO_LARGE => Code::BodyTooLarge,
            StatusCode::UNSUPPORTED_MEDIA_TYPE => Code::UnsupportedMediaType,
            StatusCode::REQUEST_HEADER_FIELDS_TOO_LARGE => Code::HeadersTooLarge,
            status if status.is_client_error() => Code::BadRequest,
            _ => Code::Internal,
        };
        Self::new(code, code.title())
    }

    /// Returns the body for the request `request_id`. `base` is the URL before the paths of the error pages.
    pub fn body(&self, base: &str, request_id: &str) -> Body9457 {
        let mut body = Body9457::from(&self.0.rejection).for_request(request_id);
        body.kind = format!("{base}{}", body.kind);
        body
    }
}

/// Marks an error whose body must stay as it is: it follows another standard (RFC 6749), or it is a page for people.
#[derive(Debug, Clone, Copy)]
pub struct OwnErrorBody;

impl IntoResponse for Problem {
    fn into_response(self) -> Response {
        let mut response = Response::new(Body::empty());
        *response.status_mut() = self.status();
        response.headers_mut().extend(self.0.headers.clone());
        response.extensions_mut().insert(self);
        response
    }
}

/// Replaces an error by a page for its reader. Every other answer stays as it is.
pub(crate) fn explain(app: &App, reader: &Reader, mut answer: Response, request_id: &str) -> Response {
    let status = answer.status();
    let has_body = answer.extensions().get::<OwnErrorBody>().is_some();
    let problem = match answer.extensions().get::<Problem>() {
        Some(problem) => problem.clone(),
        None if (status.is_client_error() || status.is_server_error()) && !has_body => {
            Problem::of_status(status)
        }
        None => return answer,
    };
    let Some(page) = (app.error_page)(app, reader, &problem, request_id) else { return answer };
    let (parts, body) = page.into_parts();
    *answer.status_mut() = parts.status;
    *answer.body_mut() = body;
    answer.headers_mut().remove(http::header::CONTENT_LENGTH);
    answer.headers_mut().extend(parts.headers);
    answer.extensions_mut().remove::<Problem>();
    answer.extensions_mut().insert(OwnErrorBody);
    answer.extensions_mut().insert(Answered(problem.code()));
    answer
}

/// Writes the body of an error. An error status without a [`Problem`] gets one.
pub(crate) fn render(response: Response, base: &str, request_id: &str) -> Response {
    let status = response.status();
    let (mut parts, body) = response.into_parts();
    let problem = match parts.extensions.remove::<Problem>() {
        Some(problem) => problem,
        None if status.is_client_error() || status.is_server_error() => {
            if parts.extensions.get::<OwnErrorBody>().is_some() {
                return Response::from_parts(parts, body);
            }
            Problem::of_status(status)
        }
        None => return Response::from_parts(parts, body),
    };
    parts.status = problem.status();
    parts.headers.remove(http::header::CONTENT_LENGTH);
    parts.headers.insert(CONTENT_TYPE, HeaderValue::from_static(PROBLEM_JSON));
    parts.headers.insert(http::header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
    // Strings and a number always serialize. Even an empty body would keep the status.
    let text = serde_json::to_vec(&problem.body(base, request_id)).unwrap_or_default();
    parts.extensions.insert(Answered(problem.code()));
    Response::from_parts(parts, Body::from(text))
}

/// The code of a rendered problem, for logs and metrics.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Answered(pub Code);

impl From<Rejection> for Problem {
    #[cold]
    #[inline(never)]
    fn from(rejection: Rejection) -> Self {
        let mut headers = HeaderMap::new();
        // A 401 needs a challenge (RFC 9110, section 11.6.1), also when apply has found the credentials revoked.
        if rejection.code == Code::Unauthenticated {
            let challenge = "Bearer realm=\"shopnode\", error=\"invalid_token\"";
            headers.insert(WWW_AUTHENTICATE, HeaderValue::from_static(challenge));
        }
        Self(Box::new(Content { rejection, headers }))
    }
}

impl From<ChangeRejected> for Problem {
    fn from(refusal: ChangeRejected) -> Self {
        let problem = Self::new(refusal.code, refusal.detail);
        if problem.status() == StatusCode::SERVICE_UNAVAILABLE { problem.retry_after(1) } else { problem }
    }
}

impl From<storage::Fault> for Problem {
    /// The client gets the code. The details of the fault are logged.
    fn from(fault: storage::Fault) -> Self {
        tracing::error!(code = fault.code(), %fault, "a read of the state failed");
        Self::new(Code::StorageFault, Code::StorageFault.title()).retry_after(1)
    }
}

impl From<shop::Halt> for Problem {
    fn from(halt: shop::Halt) -> Self {
        match halt {
            shop::Halt::Rejected(rejection) => rejection.into(),
            shop::Halt::Fault(fault) => fault.into(),
        }
    }
}

impl From<BackupError> for Problem {
    fn from(error: BackupError) -> Problem {
        match error {
            BackupError::NotConfigured(_) => Problem::new(Code::BackupNotConfigured, error.to_string()),
            BackupError::Unknown(_) => Problem::new(Code::NotFound, error.to_string()),
            other => {
                // The client must not learn paths on this machine; the log has them.
                tracing::warn!(code = other.code(), error = %other, "cannot access backups");
                Problem::new(
                    Code::BackupUnusable,
                    format!("{}; see the node's log for details", other.code()),
                )
            }
        }
    }
}
