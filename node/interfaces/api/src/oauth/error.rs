//! Responses of the endpoints that apps call, in the form of RFC 6749.

use axum::response::Response;
use http::StatusCode;
use http::header::{CACHE_CONTROL, HeaderValue, PRAGMA, WWW_AUTHENTICATE};
use serde::Serialize;
use shopnode_api_types::oauth::TokenErrorView;
use shopnode_app::oauth::error::{OAuthError, TokenError};
use shopnode_gateway::{App, ClientAddress, OwnErrorBody, Problem, json};

fn error_response(error: TokenError) -> Result<Response, Problem> {
    let body = TokenErrorView { error: error.error.into(), error_description: error.description.into() };
    let mut response = without_cache(json(error.status, &body, None)?);
    if error.status == StatusCode::UNAUTHORIZED {
        let challenge = HeaderValue::from_static("Basic realm=\"shopnode\", charset=\"UTF-8\"");
        response.headers_mut().insert(WWW_AUTHENTICATE, challenge);
    }
    response.extensions_mut().insert(OwnErrorBody);
    Ok(response)
}

/// Responds to an app. A failure that may be a guess counts against its IP address.
pub(super) fn answer<T: Serialize>(
    app: &App,
    address: ClientAddress,
    result: Result<T, OAuthError>,
) -> Result<Response, Problem> {
    match result {
        Ok(view) => Ok(without_cache(json(StatusCode::OK, &view, None)?)),
        Err(OAuthError::Problem(problem)) => Err(problem),
        Err(OAuthError::Named(error)) => {
            if error.status == StatusCode::UNAUTHORIZED || error == TokenError::grant() {
                app.rate_limits.charge_failure(address)?;
            }
            error_response(error)
        }
    }
}

/// Forbids caches to store a response with a token (section 5.1).
fn without_cache(mut response: Response) -> Response {
    response.headers_mut().insert(CACHE_CONTROL, HeaderValue::from_static("no-store"));
    response.headers_mut().insert(PRAGMA, HeaderValue::from_static("no-cache"));
    response
}
