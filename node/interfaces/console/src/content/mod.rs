//! What the storefront shows besides products: pages, blogs, menus, languages, translations and redirects.

mod articles;
mod languages;
mod menus;
mod pages;
mod positions;
mod redirects;
mod translations;

use serde_json::Value;
use shop::storefront::{Storefront, storefront};
use shopnode_api_types::catalog::MAX_IMAGE_BYTES;
use shopnode_api_types::language::MAX_REQUEST_BYTES;
use shopnode_app::storefront::update_storefront;
use shopnode_gateway::{Call, Media, Problem, Routes};
use shopnode_operations::{self as op, Operation};

pub use self::menus::targets;
use crate::kit::{ConsoleRoutes, Form, done};

pub fn routes(routes: Routes) -> Routes {
    let with_image = op::PutArticle.rights().reads(Media::Any, Some(MAX_IMAGE_BYTES + (2 << 20)));
    let with_file = op::PutLanguage.rights().reads(Media::Any, Some(MAX_REQUEST_BYTES));
    routes
        .get("/console/pages", pages::list, op::ListPages)
        // `new` is a valid slug, and `-` is none.
        .get("/console/pages/-/new", pages::blank, op::PutPage)
        .post("/console/pages/-/new", pages::create, op::PutPage)
        .get("/console/pages/{slug}", pages::show, op::GetPage)
        .post("/console/pages/{slug}", pages::save, op::PutPage)
        .post("/console/pages/{slug}/delete", pages::delete, op::DeletePage)
        .get("/console/articles", articles::list, op::ListArticles)
        .get("/console/articles/new", articles::blank, op::PutArticle)
        .post("/console/articles/new", articles::create, with_image)
        .get("/console/articles/{blog}/{slug}", articles::show, op::GetArticle)
        .post("/console/articles/{blog}/{slug}", articles::save, with_image)
        .post("/console/articles/{blog}/{slug}/delete", articles::delete, op::DeleteArticle)
        .get("/console/menus", menus::show, op::GetStorefront)
        .post("/console/menus", menus::save, op::PatchStorefront)
        .get("/console/languages", languages::list, op::ListLanguages)
        .post("/console/languages", languages::choose, op::PatchStorefront)
        .post("/console/languages/-/new", languages::add, with_file)
        .get("/console/languages/{tag}", languages::show, op::GetLanguage)
        .post("/console/languages/{tag}", languages::save, op::PatchLanguage)
        .get("/console/languages/{tag}/download", languages::download, op::GetLanguage.rights().download())
        .post("/console/languages/{tag}/upload", languages::upload, with_file)
        .post("/console/languages/{tag}/delete", languages::delete, op::DeleteLanguage)
        .get("/console/translations", translations::show, op::GetStorefront)
        .post("/console/translations", translations::save, op::PatchStorefront)
        .get("/console/redirects", redirects::list, op::ListRedirects)
        .post("/console/redirects", redirects::save, op::PatchRedirects)
        .post("/console/redirects/new", redirects::add, op::PatchRedirects)
}

async fn read_storefront(call: &Call) -> Result<Storefront, Problem> {
    Ok(call.read_records(|view| Ok(storefront(view)?)).await?.value)
}

/// Returns the address that confirms the change.
async fn save_storefront(form: &Form, patch: Value) -> Result<String, Problem> {
    let index = update_storefront(&form.call, patch, form.fingerprint).await?.0.index;
    Ok(done(format!("{}?undo={index}", form.call.path), "saved"))
}
