//! Settings for payments and email.

mod email;
mod offline_methods;
mod payments;
mod texts;

use axum::response::Response;
use serde_json::{Value, json};
use shop::user::{Scope, Scopes};
use shopnode_app::providers::SECRETS;
use shopnode_gateway::{Policy, Routes, recent_staff};
use shopnode_pages::see_other;

use crate::kit::{ConsoleRoutes, Page};

const PAYMENTS: &str = "/console/settings/payments";
const EMAIL: &str = "/console/settings/email";

pub fn routes(routes: Routes) -> Routes {
    let settings = Policy::only(Scope::SettingsWrite);
    routes
        .get(PAYMENTS, payments::show, settings)
        .post(PAYMENTS, payments::save, settings)
        // Opening the address of a form with secrets asks for a new sign-in, if that is needed.
        .get("/console/settings/payments/stripe", async || -> Response { see_other(PAYMENTS) }, SECRETS)
        .post("/console/settings/payments/stripe", payments::set_stripe, SECRETS)
        .post("/console/settings/payments/check", payments::check, settings)
        .get("/console/settings/payments/new", offline_methods::show_new, settings)
        .post("/console/settings/payments/new", offline_methods::add, settings)
        .get("/console/settings/payments/methods/{id}", offline_methods::show, settings)
        .post("/console/settings/payments/methods/{id}", offline_methods::save, settings)
        .get(EMAIL, email::show, settings)
        .post(EMAIL, email::save, settings)
        .get("/console/settings/email/server", async || -> Response { see_other(EMAIL) }, SECRETS)
        .post("/console/settings/email/server", email::set_server, SECRETS)
        .post("/console/settings/email/test", email::test, settings)
        .get("/console/settings/email/texts/{kind}", texts::show, settings)
        .post("/console/settings/email/texts/{kind}", texts::save, settings)
}

/// Says whether the reader can enter secrets, or has to sign in again first.
fn secrets(page: &Page) -> Value {
    let principal = &page.call.principal;
    let is_recent = recent_staff(principal, page.call.app.clock.now()).is_ok();
    json!({"secrets": {"may": principal.scopes().covers(Scopes::EVERY), "is_recent": is_recent}})
}
