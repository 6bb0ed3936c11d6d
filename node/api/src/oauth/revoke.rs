//! The endpoints for token revocation (RFC 7009) and introspection (RFC 7662).

use axum::extract::Extension;
use axum::response::Response;
use http::header::HeaderMap;
use serde::{Deserialize, Serialize};
use shopnode_app::oauth::introspect::{IntrospectionView, introspect_token};
use shopnode_app::oauth::revoke::{RevokedView, revoke_token};
use shopnode_gateway::{Call, ClientAddress, Media, Policy, Problem, Raw, Routes, routes};
use utoipa::ToSchema;

use super::error::{TokenErrorView, answer};
use super::token::BODY_BYTES;

pub fn routes(routes: Routes) -> Routes {
    let policy = Policy::open().stateless().reads(Media::Form, Some(BODY_BYTES));
    routes.add(routes!(revoke), policy).add(routes!(introspect), policy)
}

/// The form parameters of a revocation or introspection request.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct TokenQuestion {
    pub token: String,
    /// Send with `client_secret`, unless both are sent with HTTP Basic authentication. Public apps have no secret.
    pub client_id: Option<String>,
    pub client_secret: Option<String>,
}

/// Revokes the grant of a refresh token or access token, including all tokens of that grant.
///
/// The request also succeeds for an unknown token.
#[utoipa::path(
    post, path = "/oauth/revoke", tag = "auth", operation_id = "revoke_token",
    request_body(content = TokenQuestion, content_type = "application/x-www-form-urlencoded"),
    responses(
        (status = 200, description = "The token is no longer valid", body = RevokedView),
        (status = 400, description = "The request is invalid", content(
            (TokenErrorView = "application/json"), (shopnode_api_types::Problem = "application/problem+json"))),
        (status = 401, description = "The client is unknown or revoked, or the secret is incorrect", body = TokenErrorView,
            headers(("WWW-Authenticate" = String, description = "The authentication challenge"))),
    )
)]
async fn revoke(
    call: Call,
    Extension(address): Extension<ClientAddress>,
    headers: HeaderMap,
    Raw(body): Raw,
) -> Result<Response, Problem> {
    answer(&call.app, address, revoke_token(&call, &headers, &body).await)
}

/// Returns whether a token is active.
///
/// A client can introspect its own tokens. The shop's own clients can introspect all tokens.
#[utoipa::path(
    post, path = "/oauth/introspect", tag = "auth", operation_id = "introspect_token",
    request_body(content = TokenQuestion, content_type = "application/x-www-form-urlencoded"),
    responses(
        (status = 200, description = "Whether the token is active, and its subject", body = IntrospectionView),
        (status = 400, description = "The request is invalid", content(
            (TokenErrorView = "application/json"), (shopnode_api_types::Problem = "application/problem+json"))),
        (status = 401, description = "The client is unknown or revoked, or the secret is incorrect", body = TokenErrorView,
            headers(("WWW-Authenticate" = String, description = "The authentication challenge"))),
    )
)]
async fn introspect(
    call: Call,
    Extension(address): Extension<ClientAddress>,
    headers: HeaderMap,
    Raw(body): Raw,
) -> Result<Response, Problem> {
    // The caller may ask for a state that has a revocation which another node has taken.
    call.read_records(|_| Ok(())).await?;
    answer(&call.app, address, introspect_token(&call.app, &headers, &body).await)
}
