//! Pages for people: signing in, the customer's account, consent, and errors. The server renders them, and they work
//! without JavaScript.
//!
//! - `templates/` has the HTML, and `messages/` the texts of each language. `render.rs` joins them.
//! - `login.rs` and `outside.rs` sign customers in, and `account/` has the pages of their account.
//! - `console/` has the pages for staff: signing in, a member's own account, and the console.
//! - `waiting_room.rs` lets visitors wait until they may buy.
//! - `answer.rs` makes the response, with a strict content security policy.
//! - `form.rs` reads forms, and shows them again with the errors at their fields.
//! - `problem.rs` makes the page of an error.
//! - `assets.rs` serves the style sheet and the scripts.
//!
//! A handler uses the same commands and checks as the routes in `api`. It never sends HTTP to its own node.

mod account;
mod answer;
mod apps;
mod assets;
mod console;
mod countries;
mod form;
mod login;
mod outside;
mod problem;
mod progress;
mod render;
mod undo_email;
mod waiting_room;

use axum::routing::get;
use utoipa::openapi::OpenApi;

use crate::api;
use crate::gateway::{App, Policy, Routes};

pub use answer::{local_path, page, refused_page, see_other};
pub use form::{Form, parameter};
pub use problem::error_page;

fn all(routes: Routes) -> Routes {
    let routes = assets::routes(routes);
    let routes = login::routes(routes);
    let routes = outside::routes(routes);
    let routes = account::routes(routes);
    let routes = console::routes(routes);
    let routes = undo_email::routes(routes);
    let routes = waiting_room::routes(routes);
    apps::routes(routes)
}

/// Leads from the shop's address to the account. A storefront behind the node answers there itself.
fn home(routes: Routes) -> Routes {
    let policy = Policy::open().stateless().takes_any_query();
    routes.page("/", &[], get(async || see_other("/account")), policy)
}

/// Returns the router of the whole HTTP interface, and the document of the API's routes.
pub fn router(app: &App) -> (axum::Router<App>, OpenApi) {
    let has_storefront = app.storefront.is_some();
    api::router_with(app, |routes| if has_storefront { all(routes) } else { home(all(routes)) })
}
