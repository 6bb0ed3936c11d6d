//! The apps that a customer has signed in to.

use shop::Timestamp;
use shop::ids::ClientId;
use shop::oauth::{ForgetApp, Person, apps_of, registered};
use shopnode_api_types::Page;
use shopnode_api_types::oauth::GrantedAppView;
use shopnode_gateway::{Call, CommandResult, Problem, ReadResult};
use storage::{Fault, View};

use super::current_customer;

/// Returns the apps that may use the account of the customer of the request.
///
/// # Errors
/// As [`Call::read`].
pub async fn granted_apps(call: &Call) -> Result<ReadResult<Page<GrantedAppView>>, Problem> {
    let person = Person::Customer(current_customer(call)?);
    let now = call.app.clock.now();
    call.read(move |view| Ok(Page { data: apps_of_person(view, person, now)?, next_cursor: None })).await
}

/// Returns the apps that may act for a person.
pub(crate) fn apps_of_person(
    view: &View<'_>,
    person: Person,
    now: Timestamp,
) -> Result<Vec<GrantedAppView>, Fault> {
    let mut apps = Vec::new();
    for (client_id, consent) in apps_of(view, person, now)? {
        let Some(app) = registered(view, client_id)? else { continue };
        let scopes = consent.scopes;
        let signed_in_at = consent.given_at;
        apps.push(GrantedAppView { client_id, name: app.name, scopes, signed_in_at });
    }
    Ok(apps)
}

/// Ends everything that an app may do for the customer of the request.
///
/// # Errors
/// As [`Call::submit`].
pub async fn revoke_app(call: &Call, client: ClientId) -> Result<CommandResult, Problem> {
    let person = Person::Customer(current_customer(call)?);
    call.execute(ForgetApp { person, client }, call.no_body()).await
}
