//! Errors of the endpoints that apps call, in the form of RFC 6749.

use axum::response::Response;
use http::StatusCode;
use http::header::{CACHE_CONTROL, HeaderValue, PRAGMA, WWW_AUTHENTICATE};
use serde::{Deserialize, Serialize};
use shop::Code;
use shopnode_gateway::{App, ClientAddress, OwnErrorBody, Problem, json};
use utoipa::ToSchema;

/// The error body of the endpoints that apps call (RFC 6749, section 5.2).
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct TokenErrorView {
    #[schema(example = "invalid_client")]
    pub error: String,
    pub error_description: String,
}

/// An error that the standards name.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct TokenError {
    pub status: StatusCode,
    error: &'static str,
    description: &'static str,
}

impl TokenError {
    pub const fn new(error: &'static str, description: &'static str) -> Self {
        Self { status: StatusCode::BAD_REQUEST, error, description }
    }

    /// Returns the same error for an unknown client, a revoked client and a wrong secret.
    pub const fn client() -> Self {
        let description = "the client is unknown or revoked, or its secret is incorrect";
        Self { status: StatusCode::UNAUTHORIZED, error: "invalid_client", description }
    }

    /// Returns the same error for every code and refresh token that is not accepted.
    pub const fn grant() -> Self {
        Self::new(
            "invalid_grant",
            "the code or token is unknown, already used, expired or revoked, or was issued to another app",
        )
    }

    fn answer(self) -> Result<Response, Problem> {
        let body = TokenErrorView { error: self.error.into(), error_description: self.description.into() };
        let mut response = without_cache(json(self.status, &body, None)?);
        if self.status == StatusCode::UNAUTHORIZED {
            let challenge = HeaderValue::from_static("Basic realm=\"shopnode\", charset=\"UTF-8\"");
            response.headers_mut().insert(WWW_AUTHENTICATE, challenge);
        }
        response.extensions_mut().insert(OwnErrorBody);
        Ok(response)
    }
}

/// Why a request of an app failed.
#[derive(Debug)]
pub(super) enum Refusal {
    /// The app gets an error that the standards name.
    Named(TokenError),
    /// The node cannot serve the request now.
    Problem(Problem),
}

impl From<TokenError> for Refusal {
    fn from(error: TokenError) -> Self {
        Self::Named(error)
    }
}

impl From<Problem> for Refusal {
    fn from(problem: Problem) -> Self {
        if problem.code() == Code::GrantInvalid {
            Self::Named(TokenError::grant())
        } else {
            Self::Problem(problem)
        }
    }
}

/// Responds to an app. A failure that may be a guess counts against its IP address.
pub(super) fn answer<T: Serialize>(
    app: &App,
    address: ClientAddress,
    result: Result<T, Refusal>,
) -> Result<Response, Problem> {
    match result {
        Ok(view) => Ok(without_cache(json(StatusCode::OK, &view, None)?)),
        Err(Refusal::Problem(problem)) => Err(problem),
        Err(Refusal::Named(error)) => {
            if error.status == StatusCode::UNAUTHORIZED || error == TokenError::grant() {
                app.rate_limits.charge_failure(address)?;
            }
            error.answer()
        }
    }
}

/// Forbids caches to store a response with a token (section 5.1).
fn without_cache(mut response: Response) -> Response {
    response.headers_mut().insert(CACHE_CONTROL, HeaderValue::from_static("no-store"));
    response.headers_mut().insert(PRAGMA, HeaderValue::from_static("no-cache"));
    response
}
