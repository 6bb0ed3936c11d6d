//! The grants that issue access tokens, refresh tokens and ID tokens.

use http::header::HeaderMap;
use sha2::{Digest, Sha256};
use shop::ids::{GrantId, SessionId, StaffSessionId};
use shop::oauth::{
    self, DEVICE_MILLIS, DeviceAnswer, Grant, OpenGrant, Outcome, Person, RedeemDevice, RotateGrant, device,
};
use shop::user::{Scope, Scopes};
use shop::{Code, Command};
use shopnode_api_types::oauth::TokenView;
use shopnode_auth::grant::AuthorizationCode;
use shopnode_auth::{Principal, SigningKeys, token};
use shopnode_gateway::{App, Call, Problem, unexpected, verify};

use super::client::{Caller, authenticate};
use super::error::{OAuthError, TokenError};
use super::form::Form;
use super::id_token;

/// The grant type of devices without a browser (RFC 8628, section 3.4).
pub const DEVICE_CODE: &str = "urn:ietf:params:oauth:grant-type:device_code";

/// Authenticates the client, and issues the tokens for the grant in the form `body`.
pub async fn issue_tokens(call: &Call, headers: &HeaderMap, body: &[u8]) -> Result<TokenView, OAuthError> {
    let form = Form::read(body)?;
    let kind = form.get("grant_type").ok_or(TokenError::new("invalid_request", "grant_type is missing"))?;
    if !["client_credentials", "authorization_code", "refresh_token", DEVICE_CODE].contains(&kind) {
        return Err(TokenError::new(
            "unsupported_grant_type",
            "unsupported grant type: see grant_types_supported in the server metadata",
        )
        .into());
    }
    let caller = authenticate(&call.app, headers, &form).await?;
    match kind {
        "client_credentials" => client_credentials_grant(&call.app, &caller, &form).await,
        "authorization_code" => authorization_code_grant(call, &caller, &form).await,
        "refresh_token" => refresh_token_grant(call, &caller, &form).await,
        _ => device_code_grant(call, &caller, &form).await,
    }
}

async fn client_credentials_grant(app: &App, caller: &Caller, form: &Form) -> Result<TokenView, OAuthError> {
    let Some(client) = caller.client.as_ref().filter(|_| !caller.is_public()) else {
        return Err(TokenError::new(
            "unauthorized_client",
            "a public app cannot use the client_credentials grant",
        )
        .into());
    };
    // Only people can grant the others.
    let scopes = narrowed(client.scopes.without(Scopes::OF_PEOPLE), form.get("scope"))?.to_string();
    if scopes.is_empty() {
        return Err(TokenError::new("invalid_scope", "the client has no scopes of its own").into());
    }
    let client_id = caller.id.to_string();
    signed(app, scopes, |keys, us, scopes, now_s| token::issue(keys, us, (&client_id, scopes), now_s)).await
}

async fn authorization_code_grant(
    call: &Call,
    caller: &Caller,
    form: &Form,
) -> Result<TokenView, OAuthError> {
    let code = call.app.keys.grants.open_code(form.need("code")?).ok_or(TokenError::grant())?;
    let uri: [u8; 32] = Sha256::digest(form.need("redirect_uri")?).into();
    let matches = code.client == caller.id && code.redirect_uri == uri;
    if !matches || !code.is_proven_by(form.get("code_verifier")) {
        return Err(TokenError::grant().into());
    }
    // The command ends the grant of a code that is used twice, also after the person has signed out.
    if !has_session(&call.app, &code).await? && !has_grant(&call.app, code.id)? {
        return Err(TokenError::grant().into());
    }
    let command = OpenGrant {
        id: code.id,
        person: code.person,
        client: code.client,
        scopes: code.scopes,
        signed_in_at: code.signed_in_at,
        has_agreed: code.has_agreed,
    };
    let (id, grant) = execute_grant(call, command).await?;
    tokens(&call.app, id, &grant, (code.nonce, None)).await
}

/// Returns whether the session in which the person got the code is open. Without this check, a code would outlive the sign-out of all
/// devices by a minute, and its refresh tokens by a year.
async fn has_session(app: &App, code: &AuthorizationCode) -> Result<bool, Problem> {
    // Another node may have just opened or ended the session.
    verify::catch_up(app).await?;
    let found = match code.person {
        Person::Customer(_) => verify::session(app, SessionId(code.session))?,
        Person::Staff(_) => verify::staff_session(app, StaffSessionId(code.session))?,
    };
    // An old backup has the key that seals codes. With it, any session would otherwise stand for anybody.
    Ok(match found {
        Some(Principal::Customer { id, .. }) => code.person == Person::Customer(id),
        Some(Principal::Staff { id, .. }) => code.person == Person::Staff(id),
        _ => false,
    })
}

fn has_grant(app: &App, id: GrantId) -> Result<bool, Problem> {
    let now = app.clock.now();
    Ok(app.read_now(|view| Ok(oauth::grant(view, id, now)?))?.value.is_some())
}

async fn refresh_token_grant(call: &Call, caller: &Caller, form: &Form) -> Result<TokenView, OAuthError> {
    let shown = call.app.keys.grants.open_refresh_token(form.need("refresh_token")?);
    let (id, number) = shown.ok_or(TokenError::grant())?;
    let requested = form.get("scope");
    if requested.is_some() {
        check_scopes(&call.app, caller, id, requested).await?;
    }
    let (id, grant) = execute_grant(call, RotateGrant { id, client: caller.id, number }).await?;
    tokens(&call.app, id, &grant, (None, requested)).await
}

/// Rejects scopes that the person has not granted, before the refresh token is exchanged. Otherwise the app would lose it. A grant
/// keeps its scopes, so an old state of this node is good enough.
async fn check_scopes(
    app: &App,
    caller: &Caller,
    id: GrantId,
    requested: Option<&str>,
) -> Result<(), OAuthError> {
    let now = app.clock.now();
    let look = || app.read_now(|view| Ok(oauth::grant(view, id, now)?));
    let mut found = look()?.value;
    if found.is_none() {
        verify::catch_up(app).await?;
        found = look()?.value;
    }
    // The command rejects a grant that has ended, and that of another app.
    if let Some(grant) = found.filter(|grant| grant.client == caller.id) {
        narrowed(grant.scopes, requested)?;
    }
    Ok(())
}

async fn device_code_grant(call: &Call, caller: &Caller, form: &Form) -> Result<TokenView, OAuthError> {
    let app = &call.app;
    let id = app.keys.grants.open_device_code(form.need("device_code")?).ok_or(TokenError::grant())?;
    if app.device_polls.is_too_soon(id) {
        return Err(
            TokenError::new("slow_down", "polling too fast: increase the interval by 5 seconds").into()
        );
    }
    let now = app.clock.now();
    // A request that this node does not know is used, too old, or newer than the node's state. The command finds out which.
    let request = app.read_now(|view| Ok(device(view, id, now)?))?.value;
    if let Some(request) = request.filter(|request| request.client == caller.id) {
        match request.answer {
            None => {
                let detail = "the user has not yet approved or denied the request";
                return Err(TokenError::new("authorization_pending", detail).into());
            }
            Some(DeviceAnswer::Refused) => {
                return Err(TokenError::new("access_denied", "the user denied the request").into());
            }
            Some(DeviceAnswer::Allowed { .. }) => {}
        }
    } else if now.since(id.created_at()) >= DEVICE_MILLIS {
        return Err(
            TokenError::new("expired_token", "the device code has expired: request a new code").into()
        );
    }
    let (id, grant) = execute_grant(call, RedeemDevice { id, client: caller.id }).await?;
    tokens(app, id, &grant, (None, None)).await
}

/// Carries out a command that opens or renews a grant. With an `Idempotency-Key`, a copied token would get the stored response, and
/// nobody would notice the copy.
async fn execute_grant(call: &Call, command: impl Into<Command>) -> Result<(GrantId, Grant), OAuthError> {
    let done = call.execute_without_key(command).await?;
    match done.outcome {
        shop::Outcome::Grant(Outcome::Granted { id, grant }) => Ok((id, grant)),
        shop::Outcome::Grant(Outcome::Misused) => {
            tracing::warn!("a code or refresh token was reused, so its grant was revoked");
            Err(TokenError::grant().into())
        }
        other => Err(unexpected(&other).into()),
    }
}

/// Returns the tokens of a grant. An ID token contains the nonce of the request that opened it.
async fn tokens(
    app: &App,
    id: GrantId,
    grant: &Grant,
    (nonce, requested): (Option<String>, Option<&str>),
) -> Result<TokenView, OAuthError> {
    let scopes = narrowed(grant.scopes, requested)?;
    let person = grant.person.to_string();
    let client = grant.client.to_string();
    let view = signed(app, scopes.to_string(), |keys, us, scopes, now_s| {
        token::issue_for(keys, us, (&person, &client, scopes), id, now_s)
    });
    let mut view = view.await?;
    view.refresh_token = (grant.number > 0).then(|| app.keys.grants.refresh_token(id, grant.number));
    if scopes.names(Scope::OpenId) {
        view.id_token = Some(id_token::issue(app, grant, nonce).await?);
    }
    Ok(view)
}

async fn signed(
    app: &App,
    scope: String,
    sign: impl FnOnce(&SigningKeys, (&str, &str), &str, u64) -> Result<String, token::TokenError>,
) -> Result<TokenView, OAuthError> {
    let keys = verify::ensure_signing_key(app).await?;
    let us = (app.public_base.as_str(), app.keys.audience.as_str());
    let access_token = sign(&keys, us, &scope, app.clock.now_ms() / 1_000).map_err(|error| {
        tracing::error!(%error, "failed to sign a token");
        Problem::new(Code::NotReady, "this shop has no token signing key yet").retry_after(1)
    })?;
    Ok(TokenView {
        access_token,
        token_type: "Bearer".to_owned(),
        expires_in: token::MAX_LIFETIME_S,
        scope,
        refresh_token: None,
        id_token: None,
    })
}

/// Returns the requested scopes if they are all allowed. Without a request, returns all that are allowed.
fn narrowed(allowed: Scopes, requested: Option<&str>) -> Result<Scopes, TokenError> {
    let Some(requested) = requested.filter(|requested| !requested.trim().is_empty()) else {
        return Ok(allowed);
    };
    match requested.parse::<Scopes>() {
        Ok(requested) if allowed.covers(requested) => Ok(requested),
        Ok(_) => Err(TokenError::new("invalid_scope", "the client does not have all of these scopes")),
        Err(_) => Err(TokenError::new("invalid_scope", "unknown scope")),
    }
}
