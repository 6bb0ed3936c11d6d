//! The devices on which the customer is signed in.

use axum::response::Response;
use http::StatusCode;
use serde::Serialize;
use shop::Timestamp;
use shop::private::Private;
use shop::user::WhichSessions;
use shopnode_app::customer::sessions::{active_sessions, revoke_sessions};
use shopnode_base::user_agent::device;
use shopnode_gateway::{get, post};

use super::{Call, Form, Policy, Problem, Routes, current_session, page, see_other};

const LIST: &str = "/account/sessions";

pub fn routes(routes: Routes) -> Routes {
    routes.page(LIST, &[], get(show), Policy::customer()).page(
        "/account/sessions/end",
        &[],
        post(end_some),
        Policy::customer().form(),
    )
}

/// The content of `account/sessions.html`.
#[derive(Serialize)]
struct List {
    /// The page of the account. The forms are below it.
    account: &'static str,
    sessions: Vec<Device>,
}

/// A session, with the device on which it is open.
#[derive(Serialize)]
pub struct Device {
    id: String,
    /// Browser and system. Each is empty if the shop does not know it.
    device: (&'static str, &'static str),
    created_at: Timestamp,
    is_current: bool,
}

impl Device {
    pub fn of(id: String, user_agent: &Private<String>, created_at: Timestamp, is_current: bool) -> Self {
        Self { id, device: device(user_agent.reveal()), created_at, is_current }
    }
}

async fn show(call: Call) -> Result<Response, Problem> {
    let open = active_sessions(&call).await?.value.data.into_iter();
    let shown = open.map(|session| {
        Device::of(session.id.to_string(), &session.user_agent, session.created_at, session.is_current)
    });
    devices(&call, "/account", shown.collect())
}

/// Answers with the page of a person's sessions. `account` is the page above it.
pub fn devices(call: &Call, account: &'static str, mut sessions: Vec<Device>) -> Result<Response, Problem> {
    // The current session comes first, then the newest.
    sessions.sort_by_key(|session| (!session.is_current, std::cmp::Reverse(session.created_at)));
    page(call, StatusCode::OK, "account/sessions.html", &List { account, sessions })
}

/// Ends the session in the field `session`, or without it all but the current one.
async fn end_some(call: Call, form: Form) -> Result<Response, Problem> {
    let (_, current) = current_session(&call)?;
    let which = match form.optional("session") {
        Some(_) => WhichSessions::One(form.parse("session")?),
        None => WhichSessions::AllBut(current),
    };
    revoke_sessions(&call, which).await?;
    Ok(see_other(LIST))
}
