//! Device authorization: the user enters the code that a device shows, and gives consent (RFC 8628, section 3.3).

use axum::extract::Extension;
use axum::response::Response;
use http::{StatusCode, Uri};
use serde::Serialize;
use shop::oauth::{AnswerDevice, Audience, DeviceAnswer, RegisteredApp, device_by_code, registered};
use shop::private::Private;
use shop::user::Scopes;
use shop::{Code, Timestamp};
use shopnode_auth::grant::UserCode;
use shopnode_gateway::cookies::refuse_cross_site;
use shopnode_gateway::{Call, ClientAddress, Media, Policy, Problem, RECENT_S, Raw, Routes, get, verify};

use super::parameters::{Parameters, encoded};
use super::person::{SignedIn, signed_in, to_sign_in};
use super::{texts_of, to_their_host};
use crate::{page, see_other};

const PATH: &str = "/device";
const BODY_BYTES: usize = 4 * 1024;

pub fn routes(routes: Routes) -> Routes {
    let policy = Policy::open().stateless().reads(Media::Form, Some(BODY_BYTES));
    routes.page(PATH, &["user_code", "done"], get(ask).post(answer), policy)
}

/// The content of `device.html`.
#[derive(Default, Serialize)]
struct DevicePage<'a> {
    /// What was typed, if no device waits with this code.
    wrong: Option<&'a str>,
    /// `allow` or `refuse`, after the person has answered.
    done: Option<&'a str>,
}

/// The content of `device_consent.html`.
#[derive(Serialize)]
struct DeviceConsentPage<'a> {
    app: &'a str,
    email: &'a Private<String>,
    code: &'a str,
    scopes: Vec<&'static str>,
}

async fn ask(
    call: Call,
    Extension(address): Extension<ClientAddress>,
    uri: Uri,
) -> Result<Response, Problem> {
    let parameters = Parameters::read(uri.query().unwrap_or_default())?;
    let Some(typed) = parameters.get("user_code") else {
        let done = parameters.get("done").filter(|done| ["allow", "refuse"].contains(done));
        return page(&call, StatusCode::OK, "apps/device.html", &DevicePage { done, wrong: None });
    };
    let Some((code, app, scopes)) = find(&call, address, typed).await? else { return wrong(&call, typed) };
    let shown = code.text();
    if let Some(response) = to_their_host(&call, app.app.audience, &format!("{PATH}?user_code={shown}")) {
        return response;
    }
    let before = signed_in(&call, app.app.audience).await?;
    let Some(person) = before.as_ref().filter(|person| may_answer(&app, person, call.app.clock.now())) else {
        return Ok(to_login(&app, &shown, before.as_ref()));
    };
    // The shop's own apps ask too: somebody else may have sent the person this link (RFC 8628, section 5.4).
    let content =
        DeviceConsentPage { app: &app.name, email: &person.email, code: &shown, scopes: texts_of(scopes) };
    page(&call, StatusCode::OK, "apps/device_consent.html", &content)
}

async fn answer(
    call: Call,
    Extension(address): Extension<ClientAddress>,
    Raw(body): Raw,
) -> Result<Response, Problem> {
    refuse_cross_site(&call.app.http, &call.headers)?;
    let parameters = Parameters::of_form(&body)?;
    let typed = parameters.get("user_code").unwrap_or_default();
    let Some((code, app, _)) = find(&call, address, typed).await? else { return wrong(&call, typed) };
    let before = signed_in(&call, app.app.audience).await?;
    let Some(person) = before.as_ref().filter(|person| may_answer(&app, person, call.app.clock.now())) else {
        return Ok(to_login(&app, &code.text(), before.as_ref()));
    };
    let allows = parameters.get("answer") == Some("allow");
    let answer = if allows {
        DeviceAnswer::Allowed { person: person.person, signed_in_at: person.at }
    } else {
        DeviceAnswer::Refused
    };
    let command = AnswerDevice { code: call.app.keys.grants.user_code_tag(&code), answer };
    match call.execute(command, call.fingerprint(&body)).await {
        Ok(_) => Ok(see_other(&format!("{PATH}?done={}", if allows { "allow" } else { "refuse" }))),
        Err(problem) if problem.code() == Code::GrantInvalid => wrong(&call, typed),
        Err(problem) => Err(problem),
    }
}

/// Returns whether the person may let a device in. It gets what a staff member may do, and stays signed in. So staff must have
/// signed in recently.
fn may_answer(app: &RegisteredApp, person: &SignedIn, now: Timestamp) -> bool {
    app.app.audience == Audience::Customers || now.since(person.at) <= RECENT_S * 1_000
}

/// Sends the browser to sign in, also if the last sign-in was too long ago.
fn to_login(app: &RegisteredApp, code: &str, before: Option<&SignedIn>) -> Response {
    // Without `again` the page would send a person back at once who is signed in.
    let again = if before.is_some() { "&again=1" } else { "" };
    to_sign_in(app.app.audience, &format!("{PATH}?user_code={}", encoded(code)), again)
}

/// Returns the device's app and what it asks for, if a device waits with this code.
async fn find(
    call: &Call,
    address: ClientAddress,
    typed: &str,
) -> Result<Option<(UserCode, RegisteredApp, Scopes)>, Problem> {
    let Some(code) = UserCode::parse(typed) else { return Ok(None) };
    let tag = call.app.keys.grants.user_code_tag(&code);
    let now = call.app.clock.now();
    let look = || {
        call.app.read_now(|view| {
            let Some((_, request)) = device_by_code(view, tag, now)? else { return Ok(None) };
            Ok(registered(view, request.client)?.map(|app| (app, request.scopes)))
        })
    };
    let mut found = look()?.value;
    if found.is_none() {
        // Strangers could guess codes. The limit is charged before the node asks the others.
        call.app.rate_limits.charge_failure(address)?;
        verify::catch_up(&call.app).await?;
        found = look()?.value;
    }
    Ok(found.map(|(app, scopes)| (code, app, scopes)))
}

fn wrong(call: &Call, typed: &str) -> Result<Response, Problem> {
    let content = DevicePage { wrong: Some(typed), done: None };
    page(call, StatusCode::UNPROCESSABLE_ENTITY, "apps/device.html", &content)
}
