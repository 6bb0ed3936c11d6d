//! The menus in the storefront's header and footer.

use axum::response::Response;
use serde_json::{Value, json};
use shop::storefront::Storefront;
use shop::user::Scope;
use shopnode_api_types::Limit;
use shopnode_api_types::storefront::ContentQuery;
use shopnode_app::storefront::list_pages;
use shopnode_gateway::Problem;

use super::positions::{arranged, numbered};
use super::{read_storefront, save_storefront};
use crate::discounts::collections;
use crate::kit::{Form, Page, Screen};

fn record(storefront: &Storefront) -> Value {
    numbered(json!({"menus": storefront.settings.menus}))
}

/// Returns the collections, pages and blogs that the field of a link suggests.
pub async fn targets(page: &Page) -> Result<Value, Problem> {
    let mut pages = Vec::new();
    if page.may(Scope::CatalogRead) {
        pages =
            list_pages(&page.call, &ContentQuery { limit: Limit::new(100), cursor: None }).await?.value.data;
    }
    let collections = collections(page).await?;
    let blogs = super::articles::blogs(page).await?;
    Ok(json!({"collections": collections, "pages": pages, "blogs": blogs}))
}

pub async fn show(page: Page) -> Result<Screen, Problem> {
    let (storefront, targets) = (read_storefront(&page.call).await?, targets(&page).await?);
    let content = json!({"record": record(&storefront), "revision": storefront.revision});
    Ok(page.show("content/menus.html", content).and(targets))
}

pub async fn save(page: Page, form: Form) -> Response {
    let saved = async {
        let current = read_storefront(&form.call).await?;
        save_storefront(&form, arranged(&current, form.patch(&record(&current))?)?).await
    };
    form.submit(saved, show(page)).await
}
