//! Pages for people: the storefront, signing in, the customer's account, consent, and errors. The server renders them, and they work
//! without JavaScript.
//!
//! - `templates/` has the HTML, and `messages/` the texts for staff. `render.rs` joins them with those of a language.
//! - `storefront/` has the shop itself. Its templates are the theme's.
//! - `login.rs` and `outside.rs` sign customers in, and `account/` has the pages of their account.
//! - `console/` has the pages for staff: signing in, a member's own account, and the console.
//! - `waiting_room.rs` lets visitors wait until they may buy.
//! - `response.rs` makes the response, with a strict content security policy.
//! - `form.rs` reads forms, and shows them again with the errors at their fields.
//! - `problem.rs` makes the page of an error.
//! - `assets.rs` serves the style sheet and the scripts.
//!
//! A handler uses the same commands and checks as the routes in `api`. It never sends HTTP to its own node.

mod account;
pub mod apps;
mod assets;
mod console;
mod form;
mod language;
mod login;
mod outside;
mod problem;
mod progress;
mod render;
mod response;
mod storefront;
mod subscription;
mod undo_email;
mod waiting_room;

use shopnode_gateway::{App, Routes};

pub use console::StaffForms;
pub use form::{Form, parameter};
pub use problem::error_page;
pub use response::{html, local_path, page, refused_page, see_other};

fn all(routes: Routes) -> Routes {
    let routes = assets::routes(routes);
    let routes = login::routes(routes);
    let routes = outside::routes(routes);
    let routes = account::routes(routes);
    let routes = console::routes(routes);
    let routes = undo_email::routes(routes);
    let routes = subscription::routes(routes);
    let routes = waiting_room::routes(routes);
    apps::routes(routes)
}

/// Adds the routes of all pages. A storefront behind the node keeps the paths of the built-in one.
pub fn routes(app: &App, routes: Routes) -> Routes {
    if app.storefront.is_some() { all(routes) } else { storefront::routes(all(routes)) }
}
