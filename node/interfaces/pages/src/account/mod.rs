//! The pages on which customers manage their account. `/account` lists the others.

mod addresses;
mod apps;
mod business;
mod details;
mod email;
mod erase;
mod orders;
mod passkeys;
mod sessions;

use axum::response::Response;
use http::Uri;
use http::header::SET_COOKIE;
use serde::Serialize;
use shopnode_app::customer::sign_in::{clear_session_cookie, revoke_current_session};
use shopnode_app::customer::{current_session, load_customer};
use shopnode_gateway::{Call, Policy, Problem, Routes, get, post};

use super::form::Form;
use crate::language::entry_page;
use crate::response::{page, see_other};
use crate::storefront::{QUICK_ORDER, with_cart_units, with_units};

pub use passkeys::{PASSKEY_NAME, Renamed};
pub use sessions::{Device, devices};

/// The pages that `/account` lists: the path, and the name of the title in the section `[account]` of the texts.
const PAGES: &[(&str, &str)] = &[
    ("/account/orders", "orders"),
    (QUICK_ORDER, "quick_order"),
    ("/account/details", "details"),
    ("/account/email", "email"),
    ("/account/addresses", "addresses"),
    (business::PATH, "business"),
    ("/account/passkeys", "passkeys"),
    ("/account/sessions", "sessions"),
    ("/account/apps", "apps"),
    ("/account/erase", "erase"),
];

pub fn routes(routes: Routes) -> Routes {
    let routes = routes.page("/account", &[], get(show), Policy::customer().takes_any_query()).page(
        "/account/sign-out",
        &[],
        post(sign_out),
        Policy::open().form(),
    );
    let routes = orders::routes(routes);
    let routes = details::routes(routes);
    let routes = business::routes(routes);
    let routes = email::routes(routes);
    let routes = addresses::routes(routes);
    let routes = passkeys::routes(routes);
    let routes = sessions::routes(routes);
    let routes = apps::routes(routes);
    erase::routes(routes)
}

/// The content of `account.html`.
#[derive(Serialize)]
struct Account {
    email: String,
    pages: Vec<(&'static str, &'static str)>,
}

async fn show(call: Call, uri: Uri) -> Result<Response, Problem> {
    let (id, _) = current_session(&call)?;
    let (_, personal) = load_customer(&call, id).await?;
    let has_business = business::Business::read(&call).await?.is_some();
    let mut pages = PAGES.to_vec();
    pages.retain(|(path, _)| match *path {
        business::PATH => has_business,
        QUICK_ORDER => personal.terms.group.is_some(),
        _ => true,
    });
    let response = entry_page(&call, &uri, "account.html", &Account { email: personal.email, pages })?;
    with_cart_units(&call, response).await
}

/// Signs out. The session may have ended before.
async fn sign_out(call: Call, _: Form) -> Result<Response, Problem> {
    revoke_current_session(&call).await?;
    let mut response = see_other("/login");
    response.headers_mut().append(SET_COOKIE, clear_session_cookie()?);
    // The cart stays with the account.
    with_units(0, 0, response)
}
