//! Errors of the endpoints that apps call, in the form of RFC 6749.

use http::StatusCode;
use shop::Code;
use shopnode_gateway::Problem;

/// An error that the standards name.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TokenError {
    pub status: StatusCode,
    pub error: &'static str,
    pub description: &'static str,
}

impl TokenError {
    pub(super) const fn new(error: &'static str, description: &'static str) -> Self {
        Self { status: StatusCode::BAD_REQUEST, error, description }
    }

    /// Returns the same error for an unknown client, a revoked client and a wrong secret.
    pub(super) const fn client() -> Self {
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
}

/// Why a request of an app failed.
#[derive(Debug)]
pub enum OAuthError {
    /// The app gets an error that the standards name.
    Named(TokenError),
    /// The node cannot serve the request now.
    Problem(Problem),
}

impl From<TokenError> for OAuthError {
    fn from(error: TokenError) -> Self {
        Self::Named(error)
    }
}

impl From<Problem> for OAuthError {
    fn from(problem: Problem) -> Self {
        if problem.code() == Code::GrantInvalid {
            Self::Named(TokenError::grant())
        } else {
            Self::Problem(problem)
        }
    }
}
