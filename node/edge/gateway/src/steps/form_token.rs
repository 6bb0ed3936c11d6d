//! Takes an access token from a form, and puts it into `Authorization` (RFC 6750, section 2.2). An app may ask for a person's claims
//! like this (OpenID Connect Core, section 5.3.1). No other route reads credentials from a body.

use std::time::Duration;

use axum::body::to_bytes;
use axum::extract::Request;
use http::Method;
use http::header::{AUTHORIZATION, HeaderValue};
use shop::Code;
use tokio::time::timeout;

use crate::{Problem, form_pairs, media_type};

/// The largest form. The longest token that is verified has half of it.
const FORM_BYTES: usize = 8 * 1024;
/// How long the form may take.
const PATIENCE: Duration = Duration::from_secs(5);

/// Moves the token of a form into the header. Other requests stay as they are.
///
/// # Errors
/// `request_timeout` or `bad_request` when the form is late, too large or incomplete.
pub async fn take(request: &mut Request) -> Result<(), Problem> {
    let is_asked = request.method() == Method::POST && request.uri().path() == "/oauth/userinfo";
    let is_form = media_type(request.headers()) == "application/x-www-form-urlencoded";
    if !is_asked || !is_form || request.headers().contains_key(AUTHORIZATION) {
        return Ok(());
    }
    let body = std::mem::take(request.body_mut());
    let read = timeout(PATIENCE, to_bytes(body, FORM_BYTES)).await;
    let read = read.map_err(|_| Problem::new(Code::RequestTimeout, "timed out reading the form"))?;
    let form = read.map_err(|_| {
        Problem::new(Code::BadRequest, format!("the form is incomplete or larger than {FORM_BYTES} bytes"))
    })?;
    let pairs = form_pairs(&String::from_utf8_lossy(&form));
    let token = pairs.into_iter().find(|(name, _)| name == "access_token").map(|(_, token)| token);
    if let Some(token) = token.filter(|token| !token.is_empty())
        && let Ok(mut value) = HeaderValue::from_bytes(format!("Bearer {token}").as_bytes())
    {
        value.set_sensitive(true);
        request.headers_mut().insert(AUTHORIZATION, value);
    }
    Ok(())
}
