//! The password of a storefront that is not open yet, and the end of a preview.

use axum::response::Response;
use http::header::SET_COOKIE;
use http::{StatusCode, Uri};
use serde::Serialize;
use shopnode_gateway::cookies::{self, set_cookie};
use shopnode_gateway::{Call, ClientAddress, Problem};

use super::visit::{Head, Visit};
use crate::form::{Form, parameter};
use crate::response::{local_path, see_other};

const PASS_S: u64 = 30 * 24 * 3_600;

#[derive(Serialize)]
struct PasswordPage<'a> {
    head: Head,
    /// The page that the visitor has asked for.
    next: &'a str,
    is_wrong: bool,
}

pub async fn show(visit: Visit, call: Call, uri: Uri) -> Result<Response, Problem> {
    let next = parameter(&uri, "next").unwrap_or_default();
    if let Some(pass) =
        parameter(&uri, "staff").filter(|pass| call.app.keys.storefront.staff_session(pass).is_some())
    {
        let mut response = go_on(&visit, &next);
        response.headers_mut().append(SET_COOKIE, set_cookie(cookies::STAFF_PASS, &pass, PASS_S)?);
        return Ok(response);
    }
    if visit.is_admitted(&call.headers).await? {
        return Ok(go_on(&visit, &next));
    }
    let page = PasswordPage { head: visit.head("/password"), next: &next, is_wrong: false };
    visit.personal(StatusCode::OK, "pages/password.html", &page)
}

pub async fn enter(visit: Visit, call: Call, form: Form) -> Result<Response, Problem> {
    let keys = &call.app.keys.storefront;
    let next = form.text("next");
    call.app.rate_limits.charge_failure(ClientAddress(call.address))?;
    let Some(hash) = visit.storefront.password.filter(|hash| keys.is_password(hash, form.text("password")))
    else {
        let page = PasswordPage { head: visit.head("/password"), next, is_wrong: true };
        return visit.personal(StatusCode::UNPROCESSABLE_ENTITY, "pages/password.html", &page);
    };
    let mut response = go_on(&visit, next);
    response.headers_mut().append(SET_COOKIE, set_cookie(cookies::PASS, &keys.pass(&hash), PASS_S)?);
    Ok(response)
}

pub async fn end_preview() -> Result<Response, Problem> {
    let mut response = see_other("/");
    response.headers_mut().append(SET_COOKIE, set_cookie(cookies::PREVIEW, "", 0)?);
    Ok(response)
}

fn go_on(visit: &Visit, next: &str) -> Response {
    see_other(local_path(next).unwrap_or(&visit.frame.link("/")))
}
