//! The requests and responses of the endpoints that issue, revoke and introspect tokens.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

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

/// An access token (RFC 6749, section 5.1).
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct TokenView {
    pub access_token: String,
    #[schema(example = "Bearer")]
    pub token_type: String,
    /// The lifetime in seconds.
    #[schema(example = 900)]
    pub expires_in: u64,
    /// The scopes of the token, separated by spaces.
    pub scope: String,
    /// Returned to apps that may stay signed in. It replaces the refresh token that the app sent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub refresh_token: Option<String>,
    /// Returned with the scope `openid`. Identifies the user who signed in (OpenID Connect Core, section 2).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub id_token: Option<String>,
}

/// The error body of the endpoints that apps call (RFC 6749, section 5.2).
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct TokenErrorView {
    #[schema(example = "invalid_client")]
    pub error: String,
    pub error_description: String,
}

/// The form parameters of a revocation or introspection request.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct TokenQuestion {
    pub token: String,
    /// Send with `client_secret`, unless both are sent with HTTP Basic authentication. Public apps have no secret.
    pub client_id: Option<String>,
    pub client_secret: Option<String>,
}

/// The response to a revocation: an empty object.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct RevokedView {}

/// Whether a token is active. Only `active` is present if the token is inactive or belongs to another client.
#[derive(Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct IntrospectionView {
    pub active: bool,
    /// Scopes, separated by spaces.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub scope: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub client_id: Option<String>,
    /// The user, or the client itself.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sub: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub token_type: Option<String>,
    /// Expiry time, in seconds since the Unix epoch.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub exp: Option<u64>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub iat: Option<u64>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub iss: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub aud: Option<String>,
}
