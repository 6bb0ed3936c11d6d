//! Settings of the shop, tax, shipping, staff, API clients and webhooks.

mod carrier_services;
mod clients;
mod general;
pub mod prices;
mod services;
mod shipping;
mod staff;
mod tax;
mod waiting_room;
mod webhooks;
mod wholesale;

use axum::response::{IntoResponse, Response};
use serde_json::{Value, json};
use shop::Code;
use shopnode_gateway::{Media, Problem, Routes, recent_staff};
use shopnode_operations::{self as op, Operation};

use crate::kit::{ConsoleRoutes, Form, Page, Screen};

/// The largest logo, and the rest of its form.
pub(crate) const WITH_LOGO_BYTES: usize = shopnode_api_types::catalog::MAX_IMAGE_BYTES + (64 << 10);

pub fn routes(routes: Routes) -> Routes {
    let with_logo = op::PatchSettings.rights().reads(Media::Any, Some(WITH_LOGO_BYTES));
    routes
        .get("/console/settings/shop", general::show, op::GetSettings)
        .post("/console/settings/shop", general::save, with_logo)
        .get(prices::PATH, prices::show, op::GetMissingPrices)
        .post(prices::PATH, prices::convert, op::ConvertPrices)
        .get("/console/settings/tax", tax::show, op::GetTax)
        .post("/console/settings/tax", tax::save, op::PutTax)
        .get("/console/settings/shipping", shipping::show, op::GetShipping)
        .post("/console/settings/shipping", shipping::save, op::PutShipping)
        .get(wholesale::PATH, wholesale::show, op::GetSettings)
        .post(wholesale::PATH, wholesale::save, op::PatchSettings)
        .get(services::PATH, services::show, op::GetServices)
        .post(services::PATH, services::save, op::PutServices)
        .get("/console/settings/staff", staff::show, op::ListStaff)
        .post("/console/settings/staff", staff::change, op::InviteStaff)
        .get("/console/settings/staff/roles", staff::show_roles, op::ListRoles)
        .post("/console/settings/staff/roles", staff::change_role, op::PutRole)
        .get(waiting_room::PATH, waiting_room::show, op::GetGuardRules)
        .post(waiting_room::PATH, waiting_room::save, op::PutWaitingRoom)
        .get("/console/settings/clients", clients::show, op::ListClients)
        .post("/console/settings/clients", clients::change, op::CreateClient)
        .get(webhooks::LIST, webhooks::list, op::ListWebhooks)
        .post(webhooks::LIST, webhooks::create, op::CreateWebhook)
        .get("/console/settings/webhooks/{id}", webhooks::show, op::GetWebhook)
        .post("/console/settings/webhooks/{id}", webhooks::change, op::UpdateWebhook)
}

/// Checks that the form showed this revision. Its command must still name the revision, because it may change meanwhile.
fn check_revision(form: &Form, current: u64) -> Result<(), Problem> {
    if form.text("_revision").parse() == Ok(current) {
        return Ok(());
    }
    Err(Problem::new(Code::PreconditionFailed, "the settings have changed"))
}

/// Returns whether a form of the tax or shipping table was saved before. Saving it again would add its new rows twice.
async fn is_saved(form: &Form) -> Result<bool, Problem> {
    form.is_repeated().await
}

/// Tells a template whether the member has to sign in again before they change access.
fn sign_in(page: &Page) -> Value {
    json!({"is_recent": recent_staff(&page.call.principal, page.call.app.clock.now()).is_ok()})
}

/// Responds to a form that makes a secret. A redirect could not show it. A reload sends the same key, and gets the same secret.
pub(crate) fn with_secret(screen: Screen, form: &Form, made: Result<Value, Problem>) -> Response {
    match made {
        Ok(content) => screen.and(content).into_response(),
        Err(problem) => screen.with_form(form, Some(problem)).into_response(),
    }
}

pub(crate) fn unknown_action() -> Problem {
    Problem::new(Code::MalformedBody, "the form is damaged: load its page again")
}
