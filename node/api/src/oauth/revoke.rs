//! Token revocation (RFC 7009) and introspection (RFC 7662).

use axum::extract::Extension;
use axum::response::Response;
use http::header::HeaderMap;
use serde::{Deserialize, Serialize};
use shop::ids::{ClientId, GrantId};
use shop::oauth::{CODE_MILLIS, EndGrant, grant, registered};
use shop::user::Scopes;
use shopnode_gateway::{App, Call, ClientAddress, Media, Policy, Problem, Raw, Routes, verify};
use utoipa::ToSchema;
use utoipa_axum::routes;

use super::client::{Caller, authenticate};
use super::error::{Refusal, TokenError, TokenErrorView, answer};
use super::form::Form;
use super::token::BODY_BYTES;

/// The age up to which this node may not have applied a grant yet. A grant has the id of its code, which is valid for a while.
const YOUNG_MILLIS: u64 = 2 * CODE_MILLIS;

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

/// The response to a revocation: an empty object.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct RevokedView {}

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
    answer(&call.app, address, end(&call, &headers, &body).await)
}

async fn end(call: &Call, headers: &HeaderMap, body: &[u8]) -> Result<RevokedView, Refusal> {
    let form = Form::read(body)?;
    let caller = authenticate(&call.app, headers, &form).await?;
    let token = form.need("token")?;
    let id = match call.app.keys.grants.open_refresh_token(token) {
        Some((id, _)) => Some(id),
        None => match verify::claims_of(&call.app, token).await? {
            Ok(claims) if claims.grant.is_none() && claims.client_id == caller.id.to_string() => {
                // These tokens are stateless, so they cannot be revoked individually (section 2.2.1).
                let detail = "a client credentials token cannot be revoked individually: wait until it expires, or revoke the client";
                return Err(TokenError::new("unsupported_token_type", detail).into());
            }
            claims => claims.ok().and_then(|claims| claims.grant),
        },
    };
    if let Some(id) = id {
        call.execute(EndGrant { id, client: caller.id }, call.fingerprint(body)).await?;
    }
    Ok(RevokedView {})
}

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
    answer(&call.app, address, look_up(&call.app, &headers, &body).await)
}

async fn look_up(app: &App, headers: &HeaderMap, body: &[u8]) -> Result<IntrospectionView, Refusal> {
    let form = Form::read(body)?;
    let caller = authenticate(app, headers, &form).await?;
    if caller.is_public() {
        // Anybody can name a public app, and would learn whether a stolen token is valid (section 2.1).
        return Err(TokenError::new("unauthorized_client", "a public app cannot introspect tokens").into());
    }
    let token = form.need("token")?;
    match app.keys.grants.open_refresh_token(token) {
        Some((id, number)) => Ok(of_refresh_token(app, &caller, id, number).await?),
        None => of_access_token(app, &caller, token).await,
    }
}

fn may_see(caller: &Caller, client: ClientId) -> bool {
    let is_staff = caller.client.as_ref().is_some_and(|client| client.scopes == Scopes::EVERY);
    caller.id == client || is_staff
}

async fn of_refresh_token(
    app: &App,
    caller: &Caller,
    id: GrantId,
    number: u32,
) -> Result<IntrospectionView, Problem> {
    let now = app.clock.now();
    let look = || {
        app.read_now(|view| {
            let Some(found) = grant(view, id, now)? else { return Ok(None) };
            // The grants of a revoked app stay, and open nothing.
            Ok(registered(view, found.client)?.map(|_| found))
        })
    };
    let mut found = look()?.value;
    // Another node may have just opened the grant.
    if found.is_none() && now.since(id.created_at()) < YOUNG_MILLIS {
        verify::catch_up(app).await?;
        found = look()?.value;
    }
    // The one before the newest still gives its successor for a while.
    let found = found.filter(|grant| may_see(caller, grant.client) && number + 1 >= grant.number);
    Ok(found.map_or_else(IntrospectionView::default, |grant| IntrospectionView {
        active: true,
        scope: Some(grant.scopes.to_string()),
        client_id: Some(grant.client.to_string()),
        sub: Some(grant.person.to_string()),
        exp: Some(grant.expires_at.millis() / 1_000),
        iss: Some(app.public_base.clone()),
        ..IntrospectionView::default()
    }))
}

async fn of_access_token(app: &App, caller: &Caller, token: &str) -> Result<IntrospectionView, Refusal> {
    let is_good = verify::bearer(app, token).await?.is_ok();
    let claims = verify::claims_of(app, token).await?;
    let Ok(claims) = claims.as_ref() else { return Ok(IntrospectionView::default()) };
    if !is_good || !claims.client_id.parse().is_ok_and(|client| may_see(caller, client)) {
        return Ok(IntrospectionView::default());
    }
    Ok(IntrospectionView {
        active: true,
        scope: Some(claims.scope.clone()),
        client_id: Some(claims.client_id.clone()),
        sub: Some(claims.sub.clone()),
        token_type: Some("Bearer".to_owned()),
        exp: Some(claims.exp),
        iat: Some(claims.iat),
        iss: Some(claims.iss.clone()),
        aud: Some(claims.aud.clone()),
    })
}
