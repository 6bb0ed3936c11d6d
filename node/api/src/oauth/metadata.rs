//! Routes for the authorization server's public keys and metadata.

use axum::extract::State;
use axum::response::Response;
use http::StatusCode;
use http::header::{CACHE_CONTROL, HeaderValue};
use serde::{Deserialize, Serialize};
use shop::user::Scope;
use shop::version::APPS_SINCE;
use shopnode_app::oauth::id_token;
use shopnode_app::oauth::token::DEVICE_CODE;
use shopnode_auth::{Jwk, id_token as tokens};
use shopnode_gateway::{App, Policy, Problem, Routes, json, routes, verify};
use utoipa::ToSchema;

pub fn routes(routes: Routes) -> Routes {
    let policy = Policy::open().stateless();
    routes.add(routes!(keys), policy).add(routes!(metadata), policy).add(routes!(openid), policy)
}

/// A JSON Web Key Set.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct JwksView {
    pub keys: Vec<Jwk>,
}

/// Returns the public keys that verify access tokens and ID tokens.
#[utoipa::path(
    get, path = "/.well-known/jwks.json", tag = "auth", operation_id = "jwks",
    responses((status = 200, description = "A JSON Web Key Set", body = JwksView))
)]
async fn keys(State(app): State<App>) -> Result<Response, Problem> {
    let mut keys = verify::ensure_signing_key(&app).await?.published();
    if app.health.active_version() >= APPS_SINCE {
        // Apps fetch the keys before anybody signs in, and some do not fetch them again for a while.
        let of_id_tokens = match id_token::ensure(&app).await {
            Ok(keys) => keys,
            Err(_) => id_token::keys(&app).await?,
        };
        let now = app.clock.now();
        keys.extend(of_id_tokens.iter().filter(|key| tokens::is_published(key, now)).map(tokens::published));
    }
    let mut response = json(StatusCode::OK, &JwksView { keys }, None)?;
    response.headers_mut().insert(CACHE_CONTROL, HeaderValue::from_static("public, max-age=300"));
    Ok(response)
}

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

/// Returns the metadata of the authorization server (RFC 8414).
#[utoipa::path(
    get, path = "/.well-known/oauth-authorization-server", tag = "auth", operation_id = "oauth_metadata",
    responses((status = 200, description = "The metadata", body = MetadataView))
)]
async fn metadata(State(app): State<App>) -> Result<Response, Problem> {
    json(StatusCode::OK, &view(&app), None)
}

/// Returns the authorization server metadata at the OpenID Connect Discovery location.
#[utoipa::path(
    get, path = "/.well-known/openid-configuration", tag = "auth", operation_id = "openid_configuration",
    responses((status = 200, description = "The metadata", body = MetadataView))
)]
async fn openid(State(app): State<App>) -> Result<Response, Problem> {
    json(StatusCode::OK, &view(&app), None)
}

fn view(app: &App) -> MetadataView {
    let base = &app.public_base;
    let texts = |texts: &[&str]| texts.iter().map(|text| (*text).to_owned()).collect();
    let secrets = texts(&["client_secret_basic", "client_secret_post", "none"]);
    MetadataView {
        issuer: base.clone(),
        authorization_endpoint: format!("{base}/oauth/authorize"),
        token_endpoint: format!("{base}/oauth/token"),
        userinfo_endpoint: format!("{base}/oauth/userinfo"),
        revocation_endpoint: format!("{base}/oauth/revoke"),
        introspection_endpoint: format!("{base}/oauth/introspect"),
        device_authorization_endpoint: format!("{base}/oauth/device_authorization"),
        end_session_endpoint: format!("{base}/oauth/logout"),
        jwks_uri: format!("{base}/.well-known/jwks.json"),
        scopes_supported: Scope::ALL.iter().map(|scope| scope.as_str().to_owned()).collect(),
        response_types_supported: texts(&["code"]),
        response_modes_supported: texts(&["query"]),
        grant_types_supported: texts(&[
            "authorization_code",
            "refresh_token",
            "client_credentials",
            DEVICE_CODE,
        ]),
        subject_types_supported: texts(&["public"]),
        id_token_signing_alg_values_supported: texts(&["RS256"]),
        token_endpoint_auth_methods_supported: secrets,
        code_challenge_methods_supported: texts(&["S256"]),
        claims_supported: texts(&[
            "sub",
            "iss",
            "aud",
            "exp",
            "iat",
            "auth_time",
            "nonce",
            "name",
            "updated_at",
            "email",
            "email_verified",
            "address",
            "phone_number",
            "phone_number_verified",
        ]),
        ui_locales_supported: texts(&["en", "de"]),
        claims_parameter_supported: false,
        request_parameter_supported: false,
        request_uri_parameter_supported: false,
        authorization_response_iss_parameter_supported: true,
        service_documentation: format!("{base}/openapi.json"),
    }
}
