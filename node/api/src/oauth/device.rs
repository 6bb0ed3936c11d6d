//! The device authorization grant (RFC 8628): a device without a browser requests a code, which the user enters at `/device`.

use axum::extract::Extension;
use axum::response::Response;
use http::header::HeaderMap;
use serde::{Deserialize, Serialize};
use shop::Code;
use shop::oauth::{DEVICE_MILLIS, Outcome, RequestDevice};
use shop::user::Scopes;
use shopnode_auth::grant::UserCode;
use shopnode_gateway::state::polls;
use shopnode_gateway::{Call, ClientAddress, Media, Policy, Problem, Raw, Routes, unexpected};
use utoipa::ToSchema;
use utoipa_axum::routes;

use super::client::authenticate;
use super::error::{Refusal, TokenError, TokenErrorView, answer};
use super::form::Form;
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

/// The device authorization response (RFC 8628, section 3.2).
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct DeviceAuthorizationView {
    /// The device polls `/oauth/token` with this code until the user approves or denies the request.
    pub device_code: String,
    /// The code that the user enters at `verification_uri`.
    #[schema(example = "BCDF-GHJK")]
    pub user_code: String,
    pub verification_uri: String,
    /// `verification_uri` with the user code included, for a link or a QR code.
    pub verification_uri_complete: String,
    /// The lifetime of the codes in seconds.
    #[schema(example = 600)]
    pub expires_in: u64,
    /// The minimum number of seconds between requests to `/oauth/token`.
    #[schema(example = 5)]
    pub interval: u64,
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
    answer(&call.app, address, request(&call, address, &headers, &body).await)
}

async fn request(
    call: &Call,
    address: ClientAddress,
    headers: &HeaderMap,
    body: &[u8],
) -> Result<DeviceAuthorizationView, Refusal> {
    let app = &call.app;
    let form = Form::read(body)?;
    let caller = authenticate(app, headers, &form).await?;
    let asked = form.get("scope").unwrap_or_default();
    let asked: Scopes = asked.parse().map_err(|_| TokenError::new("invalid_scope", "unknown scope"))?;
    let allowed = caller.as_app()?.scopes;
    if asked.is_empty() || !allowed.covers(asked) {
        return Err(TokenError::new(
            "invalid_scope",
            "request one or more scopes, and only those that the app is allowed",
        )
        .into());
    }
    // Anybody can name a public app, and each request adds a record. So it counts like failed credentials.
    app.rate_limits.charge_failure(address)?;
    // A repeated request gets the same code.
    let fingerprint = call.fingerprint(body);
    let random = app.keys.derived_secrets.secret(&call.dedupe(fingerprint)).map_err(|error| {
        tracing::error!(%error, "failed to generate a code");
        Problem::new(Code::Internal, "failed to generate a code")
    })?;
    let code = UserCode::of(&random);
    let tag = app.keys.grants.user_code_tag(&code);
    let command = RequestDevice { client: caller.id, scopes: asked, code: tag };
    let id = match call.execute(command, fingerprint).await?.outcome {
        shop::Outcome::Grant(Outcome::DeviceWaits { id }) => id,
        other => return Err(unexpected(&other).into()),
    };
    let (user_code, verification_uri) = (code.text(), format!("{}/device", app.public_base));
    Ok(DeviceAuthorizationView {
        device_code: app.keys.grants.device_code(id),
        verification_uri_complete: format!("{verification_uri}?user_code={user_code}"),
        user_code,
        verification_uri,
        expires_in: DEVICE_MILLIS / 1_000,
        interval: polls::INTERVAL.as_secs(),
    })
}
