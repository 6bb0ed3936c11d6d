//! `Shopnode-Version` names the release that a program was written for. If a request lacks it, its API client's setting is added
//! as that field, so later steps look at the field alone.

use axum::response::{IntoResponse, Response};
use http::{HeaderMap, HeaderName};
use shop::Code;
use shop::user::{ApiVersion, client};
use shopnode_auth::Principal;

use super::{authenticate, authorize, verify};
use crate::handler::problem::Problem;
use crate::state::app::App;

pub const VERSION: HeaderName = HeaderName::from_static("shopnode-version");

/// Returns whether a request asks for the API of 0.3.0.
///
/// # Errors
/// `invalid_parameter` for a version that this node does not serve.
pub fn wants_0_3(headers: &HeaderMap) -> Result<bool, Problem> {
    let Some(value) = headers.get(VERSION) else { return Ok(false) };
    match value.to_str().unwrap_or_default().parse::<ApiVersion>() {
        Ok(version) => Ok(version == ApiVersion::V0_3),
        Err(error) => Err(Problem::new(Code::InvalidParameter, format!("Shopnode-Version: {error}"))),
    }
}

/// Returns whether the caller's document lacks the 403 with which this route hides the catalogue.
pub(super) fn lacks_forbidden(route: &str, headers: &HeaderMap) -> bool {
    matches!(
        route,
        "/store/v1/availability"
            | "/store/v1/categories"
            | "/store/v1/products"
            | "/store/v1/products/{id_or_slug}"
    ) && wants_0_3(headers).unwrap_or(false)
}

/// Replaces that response by a 401.
pub(super) fn without_forbidden(response: Response) -> Response {
    match response.extensions().get::<Problem>() {
        Some(problem) if problem.code() == Code::CustomerGroupRequired => {
            authorize::challenge(Problem::new(Code::Unauthenticated, problem.detail().clone()), "")
                .into_response()
        }
        _ => response,
    }
}

/// Returns the version that is set on the caller's API client.
pub(super) async fn of_client(
    app: &App,
    principal: &Principal,
    headers: &HeaderMap,
) -> Result<Option<ApiVersion>, Problem> {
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
    let Some(id) = id else { return Ok(None) };
    Ok(app.read_now(|view| Ok(client(view, id)?))?.value.and_then(|client| client.api_version))
}
