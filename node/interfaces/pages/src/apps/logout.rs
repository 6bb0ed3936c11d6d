//! An app sends a person here to sign out (OpenID Connect RP-Initiated Logout).
//!
//! With the person's ID token the shop signs out at once. Otherwise another site could have sent the browser, so the page asks
//! first.

use axum::response::Response;
use http::header::SET_COOKIE;
use http::{StatusCode, Uri};
use serde::Serialize;
use shop::oauth::{Audience, registered};
use shop::user::{EndSessions, WhichSessions};
use shop::{Actor, Code, staff};
use shopnode_app::oauth::id_token;
use shopnode_auth::Principal;
use shopnode_auth::id_token::read_hint;
use shopnode_gateway::cookies::{self, refuse_cross_site, set_cookie};
use shopnode_gateway::get;
use shopnode_gateway::{Call, Media, Policy, Problem, Raw, Routes, signed_in_customer, signed_in_member};

use super::parameters::{Parameters, extended};
use super::{leave, to_their_host};
use crate::{page, see_other};

const PATH: &str = "/oauth/logout";
const BODY_BYTES: usize = 16 * 1024;

pub fn routes(routes: Routes) -> Routes {
    let policy = Policy::open().stateless().takes_any_query().reads(Media::Form, Some(BODY_BYTES));
    routes.page(PATH, &[], get(ask).post(answer), policy)
}

async fn ask(call: Call, uri: Uri) -> Result<Response, Problem> {
    sign_out(&call, &Parameters::read(uri.query().unwrap_or_default())?, false).await
}

async fn answer(call: Call, Raw(body): Raw) -> Result<Response, Problem> {
    let parameters = Parameters::of_form(&body)?;
    if parameters.get("answer").is_none() {
        // Browsers send no cookies with a POST from another site, and do send them when they follow this.
        return Ok(see_other(&format!("{PATH}?{}", parameters.query())));
    }
    refuse_cross_site(&call.app.http, &call.headers)?;
    sign_out(&call, &parameters, true).await
}

async fn sign_out(call: &Call, parameters: &Parameters, is_confirmed: bool) -> Result<Response, Problem> {
    let keys = id_token::keys(&call.app).await?;
    let hint = parameters.get("id_token_hint");
    let claims = hint.and_then(|hint| read_hint(&keys, &call.app.public_base, hint));
    let named = parameters.get("client_id");
    let claims = claims.filter(|claims| named.is_none_or(|client| client == claims.aud));
    let unknown = |detail: &str| Problem::new(Code::AppUnknown, detail);
    if hint.is_some() && claims.is_none() {
        return Err(unknown("id_token_hint is not an ID token that this shop issued to this app"));
    }
    let target = match parameters.get("post_logout_redirect_uri") {
        Some(uri) => {
            let client = claims.as_ref().and_then(|claims| claims.aud.parse().ok());
            let client = client.ok_or_else(|| unknown("post_logout_redirect_uri requires id_token_hint"))?;
            let app = call.app.read_now(|view| Ok(registered(view, client)?))?.value;
            let app = app.filter(|app| app.app.may_leave_to(uri));
            let app =
                app.ok_or_else(|| unknown("post_logout_redirect_uri is not registered for this app"))?;
            Some((app.name, extended(uri, &[("state", parameters.get("state"))])))
        }
        None => None,
    };
    let client =
        claims.as_ref().map(|claims| claims.aud.as_str()).or(named).and_then(|client| client.parse().ok());
    let app = call
        .app
        .read_now(|view| Ok(client.map(|client| registered(view, client)).transpose()?))?
        .value
        .flatten();
    let audience = match app {
        Some(app) => app.app.audience,
        None if signed_in_customer(&call.app, &call.headers).await?.is_some() => Audience::Customers,
        None => Audience::Staff,
    };
    if let Some(response) = to_their_host(call, audience, &format!("{PATH}?{}", parameters.query())) {
        return response;
    }
    let meant = claims.map(|claims| claims.sub);
    let is_meant = |person: &str| meant.as_deref() == Some(person);
    // An app of customers does not sign staff out, and the other way round. Without a token nobody says which of them is meant.
    let member = match signed_in_member(&call.app, &call.headers).await? {
        Some(Principal::Staff { id, session: Some(session), .. })
            if meant.is_none() || is_meant(&id.to_string()) =>
        {
            Some((id, session))
        }
        _ => None,
    };
    let customer = match signed_in_customer(&call.app, &call.headers).await? {
        Some(Principal::Customer { id, session }) if meant.is_none() || member.is_none() => {
            Some((id, session))
        }
        _ => None,
    };
    let is_sure = is_confirmed
        || member.is_some_and(|(id, _)| is_meant(&id.to_string()))
        || customer.is_some_and(|(id, _)| is_meant(&id.to_string()));
    if !is_sure && (member.is_some() || customer.is_some()) {
        return page(call, StatusCode::OK, "apps/sign_out.html", &SignOutPage { fields: parameters });
    }
    let mut expired = Vec::new();
    if let Some((id, session)) = member {
        let command = staff::EndSessions { member: id, which: staff::WhichSessions::One(session) };
        call.execute_further_as(Actor::Staff(id), command).await?;
        expired.push(set_cookie(cookies::STAFF, "", 0)?);
    }
    if let Some((id, session)) = customer {
        let command = EndSessions { customer: id, which: WhichSessions::One(session) };
        call.execute_further_as(Actor::Customer(id), command).await?;
        expired.push(set_cookie(cookies::SESSION, "", 0)?);
    }
    let mut response = match &target {
        Some((app, uri)) => leave(call, app, uri)?,
        None => page(call, StatusCode::OK, "apps/signed_out.html", &SignedOutPage {})?,
    };
    for cookie in expired {
        response.headers_mut().append(SET_COOKIE, cookie);
    }
    Ok(response)
}

/// The content of `sign_out.html`.
#[derive(Serialize)]
struct SignOutPage<'a> {
    fields: &'a Parameters,
}

/// The content of `signed_out.html`.
#[derive(Serialize)]
struct SignedOutPage {}
