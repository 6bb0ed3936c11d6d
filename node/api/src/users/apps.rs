//! Routes for the apps that a customer has signed in to.

use axum::response::Response;
use shop::Timestamp;
use shop::ids::ClientId;
use shop::oauth::{ForgetApp, Person, apps_of, registered};
use shopnode_api_types::Page;
use shopnode_api_types::oauth::GrantedAppView;
use shopnode_gateway::{Call, CommandResult, PathId, Policy, Problem, ReadResult, Routes};
use storage::{Fault, View};
use utoipa_axum::routes;

use super::me::customer_of;

pub fn routes(routes: Routes) -> Routes {
    routes.add(routes!(list), Policy::customer()).add(routes!(forget), Policy::customer())
}

/// Lists the apps that may use the customer's account, in one page.
#[utoipa::path(
    get, path = "/store/v1/me/apps", tag = "store", operation_id = "list_my_apps",
    responses((status = 200, description = "Apps", body = Page<GrantedAppView>))
)]
async fn list(call: Call) -> Result<Response, Problem> {
    granted(&call).await?.answer()
}

/// Returns the apps that may use the account of the customer of the request.
///
/// # Errors
/// As [`Call::read`].
pub async fn granted(call: &Call) -> Result<ReadResult<Page<GrantedAppView>>, Problem> {
    let (person, now) = (Person::Customer(customer_of(call)?), call.app.clock.now());
    call.read(move |view| Ok(Page { data: apps(view, person, now)?, next_cursor: None })).await
}

/// Returns the apps that may act for a person.
pub(super) fn apps(view: &View<'_>, person: Person, now: Timestamp) -> Result<Vec<GrantedAppView>, Fault> {
    let mut apps = Vec::new();
    for (client_id, consent) in apps_of(view, person, now)? {
        let Some(app) = registered(view, client_id)? else { continue };
        let (scopes, signed_in_at) = (consent.scopes, consent.given_at);
        apps.push(GrantedAppView { client_id, name: app.name, scopes, signed_in_at });
    }
    Ok(apps)
}

/// Revokes an app's access to the customer's account, on all devices.
#[utoipa::path(
    delete, path = "/store/v1/me/apps/{id}", tag = "store", operation_id = "forget_my_app",
    params(("id" = ClientId, Path)),
    responses((status = 204, description = "The app's access was revoked"))
)]
async fn forget(call: Call, PathId(client): PathId<ClientId>) -> Result<Response, Problem> {
    Ok(end(&call, client).await?.no_content())
}

/// Ends everything that an app may do for the customer of the request.
///
/// # Errors
/// As [`Call::submit`].
pub async fn end(call: &Call, client: ClientId) -> Result<CommandResult, Problem> {
    let person = Person::Customer(customer_of(call)?);
    call.execute(ForgetApp { person, client }, call.no_body()).await
}
