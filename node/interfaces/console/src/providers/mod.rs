//! Settings for payments, email and Meta.

mod connections;
mod email;
mod meta;
mod offline_methods;
mod payments;
mod paypal;
mod sendcloud;
mod texts;

use axum::response::Response;
use serde_json::{Value, json};
use shop::user::Scopes;
use shopnode_gateway::{Media, Routes, recent_staff};
use shopnode_operations::{self as op, Operation};
use shopnode_pages::see_other;

use crate::kit::{ConsoleRoutes, Page};
use crate::settings::WITH_LOGO_BYTES;

const PAYMENTS: &str = "/console/settings/payments";
const EMAIL: &str = "/console/settings/email";
const META: &str = "/console/settings/services/meta";

pub fn routes(routes: Routes) -> Routes {
    routes
        .get(PAYMENTS, payments::show, op::GetStripe)
        .post(PAYMENTS, payments::save, op::PatchSettings)
        // Opening the address of a form with secrets asks for a new sign-in, if that is needed.
        .get(
            "/console/settings/payments/stripe",
            async || -> Response { see_other(PAYMENTS) },
            op::ConnectStripe,
        )
        .post("/console/settings/payments/stripe", payments::set_stripe, op::ConnectStripe)
        .post("/console/settings/payments/check", payments::check, op::CheckStripe)
        .get(paypal::PAGE, paypal::show, op::GetStripe)
        .get(
            "/console/settings/payments/paypal/credentials",
            async || -> Response { see_other(paypal::PAGE) },
            op::ConnectPaypal,
        )
        .post("/console/settings/payments/paypal/credentials", paypal::connect, op::ConnectPaypal)
        .get("/console/settings/payments/new", offline_methods::show_new, op::PatchSettings)
        .post("/console/settings/payments/new", offline_methods::add, op::PatchSettings)
        .get("/console/settings/payments/methods/{id}", offline_methods::show, op::GetSettings)
        .post("/console/settings/payments/methods/{id}", offline_methods::save, op::PatchSettings)
        .get(sendcloud::PATH, sendcloud::show, op::ListConnections)
        .get(sendcloud::KEYS, async || -> Response { see_other(sendcloud::PATH) }, op::ConnectSendcloud)
        .post(sendcloud::KEYS, sendcloud::save, op::ConnectSendcloud)
        .get(META, meta::show, op::GetMeta)
        .get(
            "/console/settings/services/meta/token",
            async || -> Response { see_other(META) },
            op::ConnectMeta,
        )
        .post("/console/settings/services/meta/token", meta::set_token, op::ConnectMeta)
        .get(connections::LIST, connections::list, op::ListConnections)
        .post(connections::LIST, connections::add, op::AddExtension)
        .get("/console/settings/connections/{name}", connections::show, op::GetConnection)
        .post("/console/settings/connections/{name}", connections::change, op::UpdateConnection)
        .get(EMAIL, email::show, op::GetEmailSettings)
        .post(EMAIL, email::save, op::PatchEmailSettings)
        .get("/console/settings/email/server", async || -> Response { see_other(EMAIL) }, op::PutMailServer)
        .post("/console/settings/email/server", email::set_server, op::PutMailServer)
        .post("/console/settings/email/test", email::test, op::SendTestEmail)
        .get("/console/settings/email/texts/{kind}", texts::show, op::GetEmailSettings)
        .post(
            "/console/settings/email/texts/{kind}",
            texts::save,
            op::PatchEmailSettings.rights().reads(Media::Any, Some(WITH_LOGO_BYTES)),
        )
}

/// Says whether the reader can enter secrets, or has to sign in again first.
fn secrets(page: &Page) -> Value {
    let principal = &page.call.principal;
    let is_recent = recent_staff(principal, page.call.app.clock.now()).is_ok();
    json!({"secrets": {"may": principal.scopes().covers(Scopes::EVERY), "is_recent": is_recent}})
}
