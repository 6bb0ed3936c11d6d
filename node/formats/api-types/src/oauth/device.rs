//! The request and the response of the device authorization endpoint (RFC 8628).

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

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
