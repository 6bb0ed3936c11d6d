//! What all pages of the console share. The crate's README shows how a page uses it.

pub mod directory;
mod files;
mod filters;
mod form;
mod live;
mod page;
mod pickers;
mod texts;

use axum::handler::Handler;
use shopnode_gateway::{App, Media, Policy, Routes, get, post};
use shopnode_pages::StaffForms;

pub use self::form::{Form, done, malformed};
pub use self::page::{Page, Screen};
pub use self::pickers::{Words, collection_called, listed_collections, listed_pages, matching_collections};
pub use self::texts::{keyed, with_keyed};

/// The form of a product with 2,048 variants is about half as large.
const FORM_BYTES: usize = 8 << 20;

/// Adds routes. Each has the rights of the API's operation that does the same, and names no scope of its own.
///
/// `policy` is that operation, or a [`Policy`] if the route needs more: `op::ExportOrders.rights().download()`.
pub trait ConsoleRoutes {
    fn get<T: 'static>(self, path: &str, handler: impl Handler<T, App>, policy: impl Into<Policy>) -> Self;

    /// Adds a route that takes a [`Form`]. A form with files needs a policy with its own size.
    fn post<T: 'static>(self, path: &str, handler: impl Handler<T, App>, policy: impl Into<Policy>) -> Self;
}

impl ConsoleRoutes for Routes {
    fn get<T: 'static>(self, path: &str, handler: impl Handler<T, App>, policy: impl Into<Policy>) -> Self {
        self.page(path, &[], get(handler), policy.into().takes_any_query())
    }

    fn post<T: 'static>(self, path: &str, handler: impl Handler<T, App>, policy: impl Into<Policy>) -> Self {
        self.staff_form(path, post(handler), for_form(policy.into()))
    }
}

fn for_form(policy: Policy) -> Policy {
    policy.reads(Media::Any, policy.body_bytes.or(Some(FORM_BYTES))).takes_any_query()
}

pub fn routes(routes: Routes) -> Routes {
    routes
        .get("/console/suggestions", pickers::suggest, shopnode_operations::ListCategories)
        .get("/console/assets/{file}", files::asset, Policy::open())
        .get("/console/live", live::stream, Policy::member())
}
