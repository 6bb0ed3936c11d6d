//! The device authorization endpoint (RFC 8628).

use axum::extract::Extension;
use axum::response::Response;
use http::header::HeaderMap;
use serde::{Deserialize, Serialize};
use shopnode_app::oauth::device::{DeviceAuthorizationView, authorize_device};
use shopnode_gateway::{Call, ClientAddress, Media, Policy, Problem, Raw, Routes, routes};
use utoipa::ToSchema;

use super::error::{TokenErrorView, answer};
use super::token::BODY_BYTES;

pub fn routes(routes: Routes) -> Routes {
    routes.add(routes!(begin), Policy::open().stateless().reads(Media::Form, Some(BODY_BYTES)))
}

/// The form parameters of a device authorization request.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct DeviceAuthorizationRequest {
    /// Send with `client_secret`, unless both are sent with HTTP Basic authentication. Public apps have no secret.
    pub client_id: Option<String>,
    pub client_secret: Option<String>,
    /// Scopes, separated by spaces.
    #[schema(example = "openid offline_access")]
    pub scope: Option<String>,
}

/// Starts sign-in on a device without a browser.
#[utoipa::path(
    post, path = "/oauth/device_authorization", tag = "auth", operation_id = "device_authorization",
    request_body(content = DeviceAuthorizationRequest, content_type = "application/x-www-form-urlencoded"),
    responses(
        (status = 200, description = "The codes", body = DeviceAuthorizationView),
        (status = 400, description = "The request is invalid", content(
            (TokenErrorView = "application/json"), (shopnode_api_types::Problem = "application/problem+json"))),
        (status = 401, description = "The client is unknown or revoked, or the secret is incorrect", body = TokenErrorView,
            headers(("WWW-Authenticate" = String, description = "The authentication challenge"))),
    )
)]
async fn begin(
    call: Call,
    Extension(address): Extension<ClientAddress>,
    headers: HeaderMap,
    Raw(body): Raw,
) -> Result<Response, Problem> {
    answer(&call.app, address, authorize_device(&call, address, &headers, &body).await)
}
