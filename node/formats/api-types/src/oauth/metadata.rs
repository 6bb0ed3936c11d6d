//! The metadata of the authorization server.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The capabilities of this authorization server (RFC 8414; OpenID Connect Discovery, section 3).
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct MetadataView {
    pub issuer: String,
    pub authorization_endpoint: String,
    pub token_endpoint: String,
    pub userinfo_endpoint: String,
    pub revocation_endpoint: String,
    pub introspection_endpoint: String,
    pub device_authorization_endpoint: String,
    pub end_session_endpoint: String,
    pub jwks_uri: String,
    pub scopes_supported: Vec<String>,
    pub response_types_supported: Vec<String>,
    pub response_modes_supported: Vec<String>,
    pub grant_types_supported: Vec<String>,
    pub subject_types_supported: Vec<String>,
    pub id_token_signing_alg_values_supported: Vec<String>,
    pub token_endpoint_auth_methods_supported: Vec<String>,
    pub code_challenge_methods_supported: Vec<String>,
    pub claims_supported: Vec<String>,
    pub ui_locales_supported: Vec<String>,
    pub claims_parameter_supported: bool,
    pub request_parameter_supported: bool,
    /// Stated explicitly, because the specification's default is true.
    pub request_uri_parameter_supported: bool,
    /// Authorization responses include the issuer (RFC 9207).
    pub authorization_response_iss_parameter_supported: bool,
    pub service_documentation: String,
}
