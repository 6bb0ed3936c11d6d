//! Token revocation (RFC 7009).

use http::header::HeaderMap;
use shop::oauth::EndGrant;
use shopnode_api_types::oauth::RevokedView;
use shopnode_gateway::{Call, verify};

use super::client::authenticate;
use super::error::{OAuthError, TokenError};
use super::form::Form;

/// Authenticates the client, and revokes the grant of the token in the form `body`.
pub async fn revoke_token(call: &Call, headers: &HeaderMap, body: &[u8]) -> Result<RevokedView, OAuthError> {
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
