//! The time of the last change in the routes for rules.

use axum::response::Response;
use http::HeaderValue;
use shop::audit::queries::last_change;
use shopnode_api_types::pricing::RULES_CHANGED_AT;
use shopnode_gateway::{Call, Problem};

/// Adds `Shopnode-Rules-Changed-At` to the response to a read. `objects` is how the rules' names in the audit trail begin.
pub(super) async fn with_last_change(
    call: &Call,
    objects: &'static str,
    mut response: Response,
) -> Result<Response, Problem> {
    let at = call.app.read_local(move |view| Ok(last_change(view, objects)?)).await?.value;
    if let Ok(at) = HeaderValue::from_str(&at.to_string()) {
        response.headers_mut().insert(RULES_CHANGED_AT, at);
    }
    Ok(response)
}
