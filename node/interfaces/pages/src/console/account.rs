//! The pages on which a staff member manages password, authenticator app, recovery codes and sessions. `passkeys.rs` has the
//! others.

use axum::response::Response;
use http::StatusCode;
use http::header::SET_COOKIE;
use serde::Serialize;
use shop::staff::WhichSessions;
use shopnode_app::staff::account::{
    active_sessions, change_password, change_totp, current_member, load_member, next_totp,
    renew_recovery_codes, revoke_sessions,
};
use shopnode_app::staff::sign_in::{clear_session_cookie, revoke_current_session};
use shopnode_gateway::{Call, Policy, Problem, Routes, get, post};

use super::passkeys::LIST;
use super::{ACCOUNT, App, StaffForms, named};
use crate::account::{Device, devices};
use crate::form::Form;
use crate::response::{page, refused_page, see_other};

const PASSWORD: &str = "/console/account/password";
const APP: &str = "/console/account/app";
const CODES: &str = "/console/account/recovery-codes";
const SESSIONS: &str = "/console/account/sessions";

/// The pages that the account lists: the path, and the name of the title in the section `[member]` of the texts.
const PAGES: &[(&str, &str)] =
    &[(LIST, "passkeys"), (PASSWORD, "password"), (APP, "app"), (CODES, "codes"), (SESSIONS, "sessions")];

pub fn routes(routes: Routes) -> Routes {
    let seen = Policy::member();
    let changed = Policy::member().form().recent();
    routes
        .page(ACCOUNT, &[], get(show), seen.takes_any_query())
        .page("/console/sign-out", &[], post(sign_out), Policy::open().form())
        .staff_form(PASSWORD, get(show_password).post(set_password), changed)
        .staff_form(APP, get(show_app).post(set_app), changed)
        .staff_form(CODES, get(offer_codes).post(renew_codes), changed)
        .page(SESSIONS, &[], get(show_sessions), seen)
        .staff_form("/console/account/sessions/end", post(end_some), seen.form())
}

/// The content of `console/account.html`.
#[derive(Serialize)]
struct Account {
    email: String,
    role: String,
    recovery_codes: usize,
    pages: Vec<(&'static str, &'static str)>,
}

async fn show(call: Call) -> Result<Response, Problem> {
    let member = load_member(&call).await?.value;
    let passwords = call.app.staff_passwords;
    let has_password = member.credentials.as_ref().is_some_and(|credentials| credentials.has_password());
    let is_shown = |path: &str| match path {
        APP => passwords && has_password,
        PASSWORD => passwords,
        _ => true,
    };
    let content = Account {
        email: member.personal.reveal().email.clone(),
        recovery_codes: member.credentials.map_or(0, |credentials| credentials.recovery_codes.len()),
        role: member.role,
        pages: PAGES.iter().copied().filter(|(path, _)| is_shown(path)).collect(),
    };
    page(&call, StatusCode::OK, "console/account.html", &content)
}

/// Signs out. The session may have ended before.
async fn sign_out(call: Call, _: Form) -> Result<Response, Problem> {
    revoke_current_session(&call).await?;
    let mut response = see_other("/console/login");
    response.headers_mut().append(SET_COOKIE, clear_session_cookie()?);
    Ok(response)
}

/// The content of `console/password.html`. The form has the field `password`, and with an app also `factor`.
#[derive(Serialize)]
struct NewPassword {
    form: Form,
    /// The authenticator app that comes with the first password.
    app: Option<App>,
}

impl NewPassword {
    async fn of(call: &Call, form: Form) -> Result<Self, Problem> {
        let current = load_member(call).await?.value.credentials;
        let is_first = !current.is_some_and(|credentials| credentials.has_password());
        let app = if is_first { Some(App::of(&next_totp(call).await?)?) } else { None };
        Ok(Self { form, app })
    }
}

async fn show_password(call: Call) -> Result<Response, Problem> {
    page(&call, StatusCode::OK, "console/password.html", &NewPassword::of(&call, Form::default()).await?)
}

async fn set_password(call: Call, form: Form) -> Result<Response, Problem> {
    let changed = change_password(&call, form.exact("password"), form.text("factor"), form.fingerprint());
    match changed.await {
        Ok(_) => Ok(see_other(ACCOUNT)),
        Err(problem) => {
            let problem = named(problem);
            let content = NewPassword::of(&call, form.refused(&problem)).await?;
            refused_page(&call, &problem, "console/password.html", &content)
        }
    }
}

/// The content of `console/app.html`. The form has the field `factor`.
#[derive(Serialize)]
struct NewApp {
    form: Form,
    app: App,
}

async fn show_app(call: Call) -> Result<Response, Problem> {
    let content = NewApp { form: Form::default(), app: App::of(&next_totp(&call).await?)? };
    page(&call, StatusCode::OK, "console/app.html", &content)
}

async fn set_app(call: Call, form: Form) -> Result<Response, Problem> {
    match change_totp(&call, form.text("factor"), form.fingerprint()).await {
        Ok(_) => Ok(see_other(ACCOUNT)),
        Err(problem) => {
            let problem = named(problem);
            let content = NewApp { form: form.refused(&problem), app: App::of(&next_totp(&call).await?)? };
            refused_page(&call, &problem, "console/app.html", &content)
        }
    }
}

/// The content of `console/codes.html`. Without codes the page offers to make some.
#[derive(Serialize)]
struct Codes {
    codes: Vec<String>,
}

async fn offer_codes(call: Call) -> Result<Response, Problem> {
    show_codes(&call, Vec::new())
}

/// Answers with the new codes, and not with a redirect: nothing shows them again.
async fn renew_codes(call: Call, form: Form) -> Result<Response, Problem> {
    let (_, codes) = renew_recovery_codes(&call, form.fingerprint()).await?;
    show_codes(&call, codes)
}

pub(super) fn show_codes(call: &Call, codes: Vec<String>) -> Result<Response, Problem> {
    page(call, StatusCode::OK, "console/codes.html", &Codes { codes })
}

async fn show_sessions(call: Call) -> Result<Response, Problem> {
    let open = active_sessions(&call).await?.value.data.into_iter();
    let shown = open.map(|session| {
        Device::of(session.id.to_string(), &session.user_agent, session.created_at, session.is_current)
    });
    devices(&call, ACCOUNT, shown.collect())
}

/// Ends the session in the field `session`, or without it all but the current one.
async fn end_some(call: Call, form: Form) -> Result<Response, Problem> {
    let (_, current) = current_member(&call)?;
    let which = match form.optional("session") {
        Some(_) => WhichSessions::One(form.parse("session")?),
        None => WhichSessions::AllBut(current),
    };
    revoke_sessions(&call, which).await?;
    Ok(see_other(SESSIONS))
}
