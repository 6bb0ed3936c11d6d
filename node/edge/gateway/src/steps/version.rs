//! Refuses a program that was written for a release which this one no longer serves: its writes could erase the fields that it
//! does not know. A program names its release in `Shopnode-Version`, or else in its API client's `api_version`.

use http::{HeaderMap, HeaderName};
use shop::Code;
use shop::user::{ApiVersion, client};
use shopnode_auth::Principal;

use super::{authenticate, verify};
use crate::handler::problem::Problem;
use crate::state::app::App;

const VERSION: HeaderName = HeaderName::from_static("shopnode-version");

/// # Errors
/// `invalid_parameter` if the request names a version that this node does not serve.
pub(super) fn check_header(headers: &HeaderMap) -> Result<(), Problem> {
    let Some(value) = headers.get(VERSION) else { return Ok(()) };
    match value.to_str().unwrap_or_default().parse::<ApiVersion>() {
        Ok(_) => Ok(()),
        Err(error) => Err(Problem::new(Code::InvalidParameter, format!("Shopnode-Version: {error}"))),
    }
}

/// # Errors
/// `invalid_parameter` if the request names no version, and this node does not serve that of the caller's API client.
pub(super) async fn check_client(
    app: &App,
    principal: &Principal,
    headers: &HeaderMap,
) -> Result<(), Problem> {
    if headers.contains_key(VERSION) {
        return Ok(());
    }
    let id = match principal {
        Principal::CustomerApp { client, .. } => Some(*client),
        // An app acts for a staff member, and only its token names the client.
        Principal::Staff { session: None, .. } => {
            let token = authenticate::token(headers)?.unwrap_or_default();
            let claims = Box::pin(verify::claims_of(app, token)).await?;
            claims.ok().and_then(|claims| claims.client_id.parse().ok())
        }
        _ => principal.client(),
    };
    let Some(id) = id else { return Ok(()) };
    let stored = app.read_now(|view| Ok(client(view, id)?))?.value.and_then(|client| client.api_version);
    let Some(version) = stored.filter(|version| *version < ApiVersion::OLDEST) else { return Ok(()) };
    let detail = format!(
        "this client's `api_version` is {version}, which is no longer served: update the program. Then send \
         `Shopnode-Version: {}`, or set `api_version` to null with PATCH /admin/v1/clients/{id}",
        ApiVersion::CURRENT
    );
    Err(Problem::new(Code::InvalidParameter, detail))
}
