//! What the storefront shows besides products: pages, menus, the theme, translations and redirects.

mod menus;
mod pages;
mod positions;
mod redirects;
mod theme;
mod translations;

use serde_json::Value;
use shop::storefront::{Storefront, storefront};
use shop::user::Scope;
use shopnode_app::storefront::update_storefront;
use shopnode_gateway::{Call, Media, Policy, Problem, Routes};
use storage::MAX_BLOB_BYTES;

use crate::kit::{ConsoleRoutes, Form, done};

pub fn routes(routes: Routes) -> Routes {
    let (read, write) = (Policy::only(Scope::CatalogRead), Policy::only(Scope::CatalogWrite));
    let (settings, themes) = (Policy::only(Scope::SettingsWrite), Policy::only(Scope::ThemesWrite));
    routes
        .get("/console/pages", pages::list, read)
        // `new` is a valid slug, and `-` is none.
        .get("/console/pages/-/new", pages::blank, write)
        .post("/console/pages/-/new", pages::create, write)
        .get("/console/pages/{slug}", pages::show, read)
        .post("/console/pages/{slug}", pages::save, write)
        .post("/console/pages/{slug}/delete", pages::delete, write)
        .get("/console/menus", menus::show, settings)
        .post("/console/menus", menus::save, settings)
        .get("/console/theme", theme::show, settings)
        .post("/console/theme", theme::save, settings.reads(Media::Any, Some(4 * MAX_BLOB_BYTES)))
        .get("/console/theme/{number}/preview", theme::preview, themes)
        .post("/console/theme/{number}/publish", theme::publish, themes)
        .get("/console/translations", translations::show, settings)
        .post("/console/translations", translations::save, settings)
        .get("/console/redirects", redirects::list, read)
        .post("/console/redirects", redirects::save, write)
        .post("/console/redirects/new", redirects::add, write)
}

async fn read_storefront(call: &Call) -> Result<Storefront, Problem> {
    Ok(call.read_records(|view| Ok(storefront(view)?)).await?.value)
}

/// Returns the address that confirms the change.
async fn save_storefront(form: &Form, patch: Value) -> Result<String, Problem> {
    let index = update_storefront(&form.call, patch, form.fingerprint).await?.0.index;
    Ok(done(format!("{}?undo={index}", form.call.path), "saved"))
}
