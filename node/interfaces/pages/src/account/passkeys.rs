//! The customer's passkeys. A browser adds one with a script, because only scripts can ask an authenticator.

use axum::response::Response;
use http::StatusCode;
use serde::Serialize;
use shop::Code;
use shop::ids::PasskeyId;
use shop::private::Private;
use shopnode_api_types::passkey::{PasskeyNameInput, PasskeyView};
use shopnode_app::customer::identity_provider::linked_accounts;
use shopnode_app::customer::passkeys::passkey_owner;
use shopnode_app::identity_provider::LinkedAccount;
use shopnode_app::passkeys::{list, remove, rename};
use shopnode_gateway::{PathId, get, post};

use super::{Call, Form, Policy, Problem, Routes, current_session, page, see_other};
use crate::response::refused_page;

const LIST: &str = "/account/passkeys";
/// The field for the name. Names of people have another limit, and so another text for an error.
pub const PASSKEY_NAME: &str = "passkey_name";

pub fn routes(routes: Routes) -> Routes {
    let form = Policy::customer().form();
    routes
        .page(LIST, &[], get(show), Policy::customer())
        .page("/account/passkeys/{id}", &[], get(show_one).post(save_one), form)
        .page("/account/passkeys/{id}/remove", &[], post(remove_one), form)
}

/// The content of `account/passkeys.html`.
#[derive(Serialize)]
struct List {
    passkeys: Vec<PasskeyView>,
    /// Whether the sign-in is recent enough to add one.
    is_recent: bool,
    /// The accounts at the outside provider.
    accounts: Vec<LinkedAccount>,
}

/// The content of `account/passkey.html`. The form has the field `passkey_name`.
#[derive(Serialize)]
pub struct Renamed {
    pub form: Form,
    /// The page that lists the passkeys.
    pub above: &'static str,
}

async fn show(call: Call) -> Result<Response, Problem> {
    let person = passkey_owner(&call)?;
    let passkeys = list(&call, person.owner).await?.value.data;
    let (customer, _) = current_session(&call)?;
    let accounts = linked_accounts(&call, customer).await?;
    let content = List { passkeys, is_recent: person.has_signed_in_recently(&call), accounts };
    page(&call, StatusCode::OK, "account/passkeys.html", &content)
}

async fn show_one(call: Call, PathId(id): PathId<PasskeyId>) -> Result<Response, Problem> {
    let passkeys = list(&call, passkey_owner(&call)?.owner).await?.value.data;
    let found = passkeys.into_iter().find(|passkey| passkey.id == id);
    let missing = || Problem::new(Code::NotFound, "passkey not found");
    let name = found.ok_or_else(missing)?.name.into_inner();
    page(
        &call,
        StatusCode::OK,
        "account/passkey.html",
        &Renamed { form: Form::of([(PASSKEY_NAME, name)]), above: LIST },
    )
}

async fn save_one(call: Call, PathId(id): PathId<PasskeyId>, form: Form) -> Result<Response, Problem> {
    let input = PasskeyNameInput { name: Private(form.text(PASSKEY_NAME).to_owned()) };
    match rename(&call, passkey_owner(&call)?.owner, id, &input, form.fingerprint()).await {
        Ok(_) => Ok(see_other(LIST)),
        Err(problem) => {
            let problem = problem.renamed("/name", &format!("/{PASSKEY_NAME}"));
            let content = Renamed { form: form.refused(&problem), above: LIST };
            refused_page(&call, &problem, "account/passkey.html", &content)
        }
    }
}

async fn remove_one(call: Call, PathId(id): PathId<PasskeyId>, _: Form) -> Result<Response, Problem> {
    remove(&call, passkey_owner(&call)?.owner, id).await?;
    Ok(see_other(LIST))
}
