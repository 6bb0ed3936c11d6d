//! The pages behind the links that confirm and end a subscription. No theme changes them, and they work while the
//! storefront is closed or off.
//!
//! A GET only asks, because mail scanners open links. The token in the query is the whole credential, so a POST needs no
//! cookie and no `Origin`, its body is ignored, and it is never redirected (RFC 8058, sections 3.1 and 3.2).

use axum::response::Response;
use http::{StatusCode, Uri};
use serde::Serialize;
use shop::subscriber::{ConfirmSubscription, Unsubscribe, queries};
use shopnode_app::subscribers::links::{notice_of, recipient_of};
use shopnode_auth::LinkAction;
use shopnode_gateway::{Call, Media, Policy, Problem, Routes, get};
use shopnode_languages::texts_for;

use crate::form::parameter;
use crate::response::{page, page_in};

const TEMPLATE: &str = "subscription.html";

pub fn routes(routes: Routes) -> Routes {
    // Mail tools add parameters to links, and mail providers send either kind of form.
    let policy = Policy::open().takes_any_query().linearizable().reads(Media::Any, Some(4_096));
    routes.page(LinkAction::Confirm.path(), &[], get(confirm).post(confirm), policy).page(
        LinkAction::Unsubscribe.path(),
        &[],
        get(unsubscribe).post(unsubscribe),
        policy,
    )
}

#[derive(Default, Serialize)]
struct Subscription<'a> {
    /// The name of a text in `[customer.subscription]`.
    step: &'a str,
    email: &'a str,
    wording: &'a str,
}

async fn confirm(call: Call, uri: Uri) -> Result<Response, Problem> {
    let token = parameter(&uri, "token").unwrap_or_default();
    let Some(notice) = notice_of(&call.app, LinkAction::Confirm, &token) else {
        return gone(&call, "expired");
    };
    let found = call.read_records(|view| Ok(queries::to_confirm(view, notice, call.app.clock.now())?));
    let Some((_, found, consent)) = found.await?.value else { return gone(&call, "expired") };
    if !call.method.is_safe() {
        call.execute_further(ConfirmSubscription { notice }).await?;
    }
    let step = if call.method.is_safe() && !found.has_agreed_to(&consent) { "confirm" } else { "confirmed" };
    show(
        &call,
        Some(&consent.language),
        &Subscription { step, email: found.email.reveal(), wording: &consent.wording },
    )
}

async fn unsubscribe(call: Call, uri: Uri) -> Result<Response, Problem> {
    let token = parameter(&uri, "token").unwrap_or_default();
    let found = call.read_records(|view| Ok(recipient_of(&call.app, view, &token)?));
    let Some((email, language)) = found.await?.value else { return gone(&call, "unknown") };
    if !call.method.is_safe() {
        call.execute_further(Unsubscribe { email: email.clone() }).await?;
    }
    let step = if call.method.is_safe() { "unsubscribe" } else { "unsubscribed" };
    show(&call, language.as_deref(), &Subscription { step, email: email.reveal(), wording: "" })
}

fn show(call: &Call, language: Option<&str>, content: &Subscription<'_>) -> Result<Response, Problem> {
    let texts = call.app.read_now(|view| Ok(texts_for(view, language)?))?.value;
    page_in(call, &texts, StatusCode::OK, TEMPLATE, content)
}

fn gone(call: &Call, step: &str) -> Result<Response, Problem> {
    page(call, StatusCode::NOT_FOUND, TEMPLATE, &Subscription { step, ..Subscription::default() })
}
