//! The device authorization grant (RFC 8628): a device without a browser requests a code, which the user enters at `/device`.

use http::header::HeaderMap;
use shop::Code;
use shop::oauth::{DEVICE_MILLIS, Outcome, RequestDevice};
use shop::user::Scopes;
use shopnode_api_types::oauth::DeviceAuthorizationView;
use shopnode_auth::grant::UserCode;
use shopnode_gateway::state::polls;
use shopnode_gateway::{Call, ClientAddress, Problem, unexpected};

use super::client::authenticate;
use super::error::{OAuthError, TokenError};
use super::form::Form;

/// Authenticates the app, and creates the codes for a device.
pub async fn authorize_device(
    call: &Call,
    address: ClientAddress,
    headers: &HeaderMap,
    body: &[u8],
) -> Result<DeviceAuthorizationView, OAuthError> {
    let app = &call.app;
    let form = Form::read(body)?;
    let caller = authenticate(app, headers, &form).await?;
    let requested = form.get("scope").unwrap_or_default();
    let requested: Scopes =
        requested.parse().map_err(|_| TokenError::new("invalid_scope", "unknown scope"))?;
    let allowed = caller.as_app()?.scopes;
    if requested.is_empty() || !allowed.covers(requested) {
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
    let command = RequestDevice { client: caller.id, scopes: requested, code: tag };
    let id = match call.execute(command, fingerprint).await?.outcome {
        shop::Outcome::Grant(Outcome::DeviceWaits { id }) => id,
        other => return Err(unexpected(&other).into()),
    };
    let user_code = code.text();
    let verification_uri = format!("{}/device", app.public_base);
    Ok(DeviceAuthorizationView {
        device_code: app.keys.grants.device_code(id),
        verification_uri_complete: format!("{verification_uri}?user_code={user_code}"),
        user_code,
        verification_uri,
        expires_in: DEVICE_MILLIS / 1_000,
        interval: polls::INTERVAL.as_secs(),
    })
}
