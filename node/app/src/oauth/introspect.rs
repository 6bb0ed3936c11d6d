//! Token introspection (RFC 7662).

use std::time::Instant;

use http::header::HeaderMap;
use shop::ids::{ClientId, GrantId};
use shop::oauth::{grant, registered};
use shop::user::Scopes;
use shopnode_api_types::oauth::IntrospectionView;
use shopnode_base::terms::{Consistency, READ_TIMEOUT};
use shopnode_gateway::{App, Problem, verify};

use super::client::{Caller, authenticate};
use super::error::{OAuthError, TokenError};
use super::form::Form;

/// Authenticates the client, and describes the token in the form `body`.
pub async fn introspect_token(
    app: &App,
    headers: &HeaderMap,
    body: &[u8],
) -> Result<IntrospectionView, OAuthError> {
    let form = Form::read(body)?;
    let caller = authenticate(app, headers, &form).await?;
    if caller.is_public() {
        // Anybody can name a public app, and would learn whether a stolen token is valid (section 2.1).
        return Err(TokenError::new("unauthorized_client", "a public app cannot introspect tokens").into());
    }
    let token = form.need("token")?;
    // Another node may have just issued or revoked the token.
    app.core.barrier(Consistency::Lease, None, Instant::now() + READ_TIMEOUT).await.map_err(Problem::from)?;
    match app.keys.grants.open_refresh_token(token) {
        Some((id, number)) => Ok(of_refresh_token(app, &caller, id, number)?),
        None => of_access_token(app, &caller, token).await,
    }
}

fn may_see(caller: &Caller, client: ClientId) -> bool {
    let is_staff = caller.client.as_ref().is_some_and(|client| client.scopes == Scopes::EVERY);
    caller.id == client || is_staff
}

fn of_refresh_token(
    app: &App,
    caller: &Caller,
    id: GrantId,
    number: u32,
) -> Result<IntrospectionView, Problem> {
    let now = app.clock.now();
    let seen = app.read_now(|view| {
        let Some(found) = grant(view, id, now)? else { return Ok(None) };
        // The grants of a revoked app stay, and open nothing.
        Ok(registered(view, found.client)?.map(|_| found))
    })?;
    // The one before the newest still gives its successor for a while.
    let found = seen.value.filter(|grant| may_see(caller, grant.client) && number + 1 >= grant.number);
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

async fn of_access_token(app: &App, caller: &Caller, token: &str) -> Result<IntrospectionView, OAuthError> {
    let is_valid = verify::bearer(app, token).await?.is_ok();
    let claims = verify::claims_of(app, token).await?;
    let Ok(claims) = claims.as_ref() else { return Ok(IntrospectionView::default()) };
    if !is_valid || !claims.client_id.parse().is_ok_and(|client| may_see(caller, client)) {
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
