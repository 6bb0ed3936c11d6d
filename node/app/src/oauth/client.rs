//! Authenticates the client that sends a request: by its secret, or as a public app that has none.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use http::header::{AUTHORIZATION, HeaderMap};
use shop::Code;
use shop::ids::ClientId;
use shop::oauth::{RegisteredApp, registered};
use shop::user::{self, Client};
use shopnode_gateway::{App, Problem, form_pairs, verify};
use shopnode_telemetry::Redacted;

use super::error::{OAuthError, TokenError};
use super::form::Form;

/// A client that has proven its identity, unless it is public.
#[derive(Debug)]
pub(crate) struct Caller {
    pub id: ClientId,
    /// Its record. The app of `shopctl` has none.
    pub client: Option<Client>,
    /// Set if people sign in for it.
    pub app: Option<RegisteredApp>,
}

impl Caller {
    pub fn is_public(&self) -> bool {
        self.app.as_ref().is_some_and(|app| app.app.is_public)
    }

    /// Returns the app, which people can sign in for.
    pub fn as_app(&self) -> Result<&RegisteredApp, TokenError> {
        let not_allowed = TokenError::new(
            "unauthorized_client",
            "this client is not an app, so users cannot sign in to it",
        );
        self.app.as_ref().ok_or(not_allowed)
    }
}

/// Returns the client of a request.
pub(crate) async fn authenticate(app: &App, headers: &HeaderMap, form: &Form) -> Result<Caller, OAuthError> {
    let (id, secret) = credentials(headers, form)?;
    let id: Option<ClientId> = id.parse().ok();
    let known = match id {
        Some(id) => find(app, id).await?,
        None => None,
    };
    let Some(secret) = secret else {
        return known.filter(Caller::is_public).ok_or(TokenError::client().into());
    };
    let hash =
        known.as_ref().and_then(|caller| caller.client.as_ref()).map(|client| client.secret_hash.clone());
    let verified = app.keys.passwords.verify(Redacted::new(secret), hash).await;
    let is_right =
        verified.map_err(|error| Problem::new(Code::Overloaded, error.to_string()).retry_after(1))?;
    known.filter(|_| is_right).ok_or(TokenError::client().into())
}

/// Returns a client that is not revoked. If this node does not know it yet, it catches up with the cluster and reads again.
async fn find(app: &App, id: ClientId) -> Result<Option<Caller>, Problem> {
    let look = || app.read_local(move |view| Ok((user::client(view, id)?, registered(view, id)?)));
    let mut found = look().await?.value;
    if matches!(found, (None, None)) {
        verify::catch_up(app).await?;
        found = look().await?.value;
    }
    let (client, registered) = found;
    let client = client.filter(|client| client.revoked_at.is_none());
    Ok((client.is_some() || registered.is_some()).then_some(Caller { id, client, app: registered }))
}

/// Returns the client's id and secret, from HTTP Basic or from the form, never from both (section 2.3.1).
fn credentials(headers: &HeaderMap, form: &Form) -> Result<(String, Option<String>), TokenError> {
    let id = form.get("client_id");
    let secret = form.get("client_secret");
    let Some(field) = headers.get(AUTHORIZATION) else {
        return Ok((id.ok_or(TokenError::client())?.to_owned(), secret.map(str::to_owned)));
    };
    if secret.is_some() {
        return Err(TokenError::new(
            "invalid_request",
            "the client used more than one authentication method",
        ));
    }
    let basic = field.to_str().ok().and_then(|text| text.split_once(' '));
    let encoded =
        basic.filter(|(scheme, _)| scheme.eq_ignore_ascii_case("basic")).map(|(_, encoded)| encoded.trim());
    let decoded = encoded.and_then(|encoded| String::from_utf8(STANDARD.decode(encoded).ok()?).ok());
    let pair = decoded.as_deref().and_then(|text| text.split_once(':'));
    // The client encodes both as in a form before it joins them (appendix B).
    let plain = |text: &str| form_pairs(text).into_iter().next().map_or_else(String::new, |(name, _)| name);
    match pair {
        Some((name, secret)) if id.is_none_or(|id| id == plain(name)) => {
            Ok((plain(name), Some(plain(secret)).filter(|secret| !secret.is_empty())))
        }
        Some(_) => Err(TokenError::new(
            "invalid_request",
            "client_id does not match the client in the Authorization header",
        )),
        None => Err(TokenError::client()),
    }
}
