//! The token endpoint.

use axum::extract::Extension;
use axum::response::Response;
use http::header::HeaderMap;
use serde::{Deserialize, Serialize};
use shopnode_app::oauth::token::{TokenView, issue_tokens};
use shopnode_gateway::{Call, ClientAddress, Media, Policy, Problem, Raw, Routes, routes};
use utoipa::ToSchema;

use super::error::{TokenErrorView, answer};

/// The limit of the body, above the size of any valid request.
pub(super) const BODY_BYTES: usize = 16 * 1024;

pub fn routes(routes: Routes) -> Routes {
    routes.add(routes!(issue), Policy::open().stateless().reads(Media::Form, Some(BODY_BYTES)))
}

/// The form parameters of a token request.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct TokenRequest {
    /// `client_credentials` for a client acting on its own behalf. Apps acting for a user send `authorization_code`,
    /// `refresh_token` or
    /// `urn:ietf:params:oauth:grant-type:device_code`.
    #[schema(example = "client_credentials")]
    pub grant_type: String,
    /// Send with `client_secret`, unless both are sent with HTTP Basic authentication. Public apps have no secret.
    pub client_id: Option<String>,
    pub client_secret: Option<String>,
    /// Scopes, separated by spaces. Default: all scopes of the client, or all that the user has granted.
    #[schema(example = "orders:place")]
    pub scope: Option<String>,
    /// The authorization code. Send it with the `redirect_uri` of the authorization request and the PKCE `code_verifier`.
    pub code: Option<String>,
    pub redirect_uri: Option<String>,
    pub code_verifier: Option<String>,
    pub refresh_token: Option<String>,
    pub device_code: Option<String>,
}

/// Issues an access token.
///
/// The client sends its id and secret in the form or with HTTP Basic authentication.
#[utoipa::path(
    post, path = "/oauth/token", tag = "auth", operation_id = "token",
    request_body(content = TokenRequest, content_type = "application/x-www-form-urlencoded"),
    responses(
        (status = 200, description = "An access token (RFC 9068)", body = TokenView),
        (status = 400, description = "The request is invalid, or requests scopes that the client does not have", content(
            (TokenErrorView = "application/json"), (shopnode_api_types::Problem = "application/problem+json"))),
        (status = 401, description = "The client is unknown or revoked, or the secret is incorrect", body = TokenErrorView,
            headers(("WWW-Authenticate" = String, description = "The authentication challenge"))),
    )
)]
async fn issue(
    call: Call,
    Extension(address): Extension<ClientAddress>,
    headers: HeaderMap,
    Raw(body): Raw,
) -> Result<Response, Problem> {
    answer(&call.app, address, issue_tokens(&call, &headers, &body).await)
}
