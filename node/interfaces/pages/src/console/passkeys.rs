//! The passkeys of a staff member, and the accounts at the company's provider.

use axum::response::Response;
use http::StatusCode;
use serde::Serialize;
use shop::Code;
use shop::ids::PasskeyId;
use shop::private::Private;
use shopnode_api_types::passkey::{PasskeyNameInput, PasskeyView};
use shopnode_app::identity_provider::LinkedAccount;
use shopnode_app::passkeys::{list, remove, rename};
use shopnode_app::staff::identity_provider::{Intent, linked_accounts, provider_link, unlink};
use shopnode_app::staff::passkeys::passkey_owner;
use shopnode_gateway::{Call, PathId, Policy, Problem, Routes, get, post};

use super::StaffForms;
use crate::account::{PASSKEY_NAME, Renamed};
use crate::form::Form;
use crate::login::ProviderLink;
use crate::response::{page, refused_page, see_other};

pub(super) const LIST: &str = "/console/account/passkeys";
const TEMPLATE: &str = "console/passkeys.html";
const RENAME: &str = "account/passkey.html";

pub fn routes(routes: Routes) -> Routes {
    let changed = Policy::member().form().recent();
    routes
        .staff_form(LIST, get(show), changed)
        .staff_form("/console/account/passkeys/{id}", get(show_one).post(save_one), changed)
        .staff_form("/console/account/passkeys/{id}/remove", post(remove_one), changed)
        .staff_form("/console/account/unlink", post(unlink_one), changed)
}

/// The content of `console/passkeys.html`. The form has no fields, only the reason why something was not removed.
#[derive(Serialize)]
struct List {
    form: Form,
    passkeys: Vec<PasskeyView>,
    accounts: Vec<LinkedAccount>,
    /// The way to the company's provider, which adds an account there.
    provider: Option<ProviderLink>,
}

impl List {
    async fn of(call: &Call, form: Form) -> Result<Self, Problem> {
        let person = passkey_owner(call)?;
        let provider = provider_link(call, Intent::Add(person.session))?;
        Ok(Self {
            form,
            passkeys: list(call, person.owner).await?.value.data,
            accounts: linked_accounts(call).await?,
            provider: provider.map(|(name, href)| ProviderLink { name, href }),
        })
    }
}

async fn show(call: Call) -> Result<Response, Problem> {
    page(&call, StatusCode::OK, TEMPLATE, &List::of(&call, Form::default()).await?)
}

async fn show_one(call: Call, PathId(id): PathId<PasskeyId>) -> Result<Response, Problem> {
    let passkeys = list(&call, passkey_owner(&call)?.owner).await?.value.data;
    let found = passkeys.into_iter().find(|passkey| passkey.id == id);
    let missing = || Problem::new(Code::NotFound, "passkey not found");
    let name = found.ok_or_else(missing)?.name.into_inner();
    let content = Renamed { form: Form::of([(PASSKEY_NAME, name)]), above: LIST };
    page(&call, StatusCode::OK, RENAME, &content)
}

async fn save_one(call: Call, PathId(id): PathId<PasskeyId>, form: Form) -> Result<Response, Problem> {
    let input = PasskeyNameInput { name: Private(form.text(PASSKEY_NAME).to_owned()) };
    match rename(&call, passkey_owner(&call)?.owner, id, &input, form.fingerprint()).await {
        Ok(_) => Ok(see_other(LIST)),
        Err(problem) => {
            let problem = problem.renamed("/name", &format!("/{PASSKEY_NAME}"));
            let content = Renamed { form: form.refused(&problem), above: LIST };
            refused_page(&call, &problem, RENAME, &content)
        }
    }
}

async fn remove_one(call: Call, PathId(id): PathId<PasskeyId>, _: Form) -> Result<Response, Problem> {
    let removed = remove(&call, passkey_owner(&call)?.owner, id).await.map(drop);
    removed_page(&call, removed).await
}

/// Removes the account in the field `account`.
async fn unlink_one(call: Call, form: Form) -> Result<Response, Problem> {
    let removed = unlink(&call, form.text("account")).await;
    removed_page(&call, removed).await
}

/// Shows the list again, with the reason if nothing was removed.
async fn removed_page(call: &Call, removed: Result<(), Problem>) -> Result<Response, Problem> {
    let Err(problem) = removed else { return Ok(see_other(LIST)) };
    let content = List::of(call, Form::default().refused(&problem)).await?;
    refused_page(call, &problem, TEMPLATE, &content)
}
