//! Duplicates a product.

use axum::response::Response;
use shop::ids::ProductId;
use shop::user::Scope;
use shop::{Outcome, catalog};
use shopnode_api_types::catalog::VariantStock;
use shopnode_app::catalog::duplicate::copy_of;
use shopnode_app::catalog::products::create_product;
use shopnode_gateway::{PathId, Problem, unexpected};

use crate::kit::{Form, Page, done};
use crate::stock::open_locations;

pub async fn create(page: Page, PathId(id): PathId<ProductId>, form: Form) -> Response {
    form.submit(store(&page, id, &form), super::form::show(page.clone(), PathId(id))).await
}

async fn store(page: &Page, id: ProductId, form: &Form) -> Result<String, Problem> {
    page.call.require(Scope::CatalogRead)?;
    let title = form.text("title").to_owned();
    let mut copy = form.call.read(move |view| copy_of(view, id, &title)).await?.value;
    // A count of zero puts a variant into the list of stock, as the form of a new product does.
    if page.may(Scope::StockWrite) && !open_locations(page).await?.is_empty() {
        for variant in copy.variants.iter_mut().filter(|variant| variant.details.tracks_stock) {
            variant.stock.push(VariantStock { location_id: None, on_hand: 0, if_on_hand: None });
        }
    }
    let saved = Box::pin(create_product(&form.call, copy, form.fingerprint)).await?;
    let Outcome::Catalog(catalog::Outcome::Product { id, .. }) = &saved.outcome else {
        return Err(unexpected(&saved.outcome));
    };
    Ok(done(format!("/console/products/{id}"), "created"))
}
