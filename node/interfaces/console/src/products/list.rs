//! The list of products, and its saved views.

use std::sync::Arc;

use axum::response::Response;
use serde_json::{Value, json};
use shop::catalog::{self, IndexedProduct, Product};
use shop::ids::ProductId;
use shop::inventory::queries::stock_of;
use shop::user::Scope;
use shop::{Code, Currency};
use shopnode_api_types::catalog::{MAX_CHANGED_PRODUCTS, ProductView, ProductsQuery};
use shopnode_api_types::{CountedPage, Limit};
use shopnode_app::catalog::members::with_whole_collection;
use shopnode_app::catalog::products::shown_to;
use shopnode_app::lists::list_product_ids;
use shopnode_app::views::{delete_view, list_views, save_view};
use shopnode_gateway::Problem;
use storage::View;

use super::{MAX_SHOWN, choices};
use crate::kit::{Form, Page, Screen, collection_called, done};

type Listed = (ProductId, Arc<IndexedProduct>);

pub async fn show(mut page: Page) -> Result<Screen, Problem> {
    let resolved = resolve_collection(&mut page).await;
    let rows = async {
        resolved?;
        let CountedPage { data, next_cursor, count, count_capped } = indexed_products(&page, &[]).await?;
        let currency = page.settings.currency;
        let sees_stock = page.may(Scope::StockRead);
        let rows = page.call.read(move |view| {
            data.iter()
                .map(|(id, product)| row(view, *id, product, currency, sees_stock))
                .collect::<Result<Vec<_>, _>>()
        });
        Ok(json!({"list": CountedPage { data: rows.await?.value, next_cursor, count, count_capped }}))
    };
    let screen = page.list("products/list.html", rows.await)?;
    Ok(screen.and(choices(&page).await?).and(json!({"views": list_views(&page.call, "products").await?})))
}

/// Replaces a title in the filter by its slug, which the export and saved views need too.
async fn resolve_collection(page: &mut Page) -> Result<(), Problem> {
    let Some(name) = page.parameter("category") else { return Ok(()) };
    let slug = collection_called(page, name).await?;
    page.set_parameter("category", slug.map_err(|detail| Problem::new(Code::InvalidParameter, detail))?);
    Ok(())
}

/// Returns the products that the parameter `ids` names, or else a page of those that match the query.
pub(super) async fn indexed_products(page: &Page, own: &[&str]) -> Result<CountedPage<Listed>, Problem> {
    let CountedPage { data: ids, next_cursor, count, count_capped } = match page.parameter("ids") {
        Some(ids) => CountedPage { data: selected(ids)?, next_cursor: None, count: None, count_capped: None },
        None => {
            let query = Box::pin(with_whole_collection(&page.call, page.query(own)?)).await?;
            let query = ProductsQuery { count: Some(true), limit: query.limit.or(Limit::new(50)), ..query };
            list_product_ids(&page.call, query).await?.value
        }
    };
    let found = page.call.read(move |view| {
        let mut data = Vec::new();
        for id in ids {
            data.extend(catalog::indexed_product(view, id)?.map(|product| (id, product)));
        }
        Ok(data)
    });
    Ok(CountedPage { data: found.await?.value, next_cursor, count, count_capped })
}

/// Returns the [`selected`] products, as the member may see them.
pub(super) async fn selected_products(page: &Page, ids: &str) -> Result<Vec<ProductView>, Problem> {
    let ids = selected(ids)?;
    let show = shown_to(&page.call);
    let found = page.call.read(move |view| {
        let mut products = Vec::new();
        for id in ids {
            products.extend(catalog::product(view, id)?.map(|product| show(id, &product)));
        }
        Ok(products)
    });
    Ok(found.await?.value)
}

/// Reads ids with commas between them.
pub(super) fn selected(ids: &str) -> Result<Vec<ProductId>, Problem> {
    let ids = ids.split(',').map(str::parse).collect::<Result<Vec<ProductId>, _>>().ok();
    ids.filter(|ids| ids.len() <= MAX_CHANGED_PRODUCTS).ok_or_else(|| {
        Problem::new(Code::InvalidParameter, format!("select 1 to {MAX_CHANGED_PRODUCTS} products"))
    })
}

fn row(
    view: &View<'_>,
    id: ProductId,
    product: &Product,
    currency: Currency,
    sees_stock: bool,
) -> Result<Value, Problem> {
    let prices = product.variants.iter().flat_map(|variant| &variant.prices);
    let amounts = prices.filter(|price| price.currency == currency).map(|price| price.amount);
    let tracked = Vec::from_iter(product.variants.iter().filter(|variant| variant.details.tracks_stock));
    let mut stock = None;
    if sees_stock && tracked.len() <= MAX_SHOWN {
        let mut units = 0;
        let mut is_low = false;
        for variant in &tracked {
            for level in stock_of(view, &variant.sku)? {
                units += level.row.available();
                is_low |= level.row.available() <= level.row.low_at;
            }
        }
        stock = Some(json!({"is_tracked": !tracked.is_empty(), "units": units, "is_low": is_low}));
    }
    Ok(json!({
        "id": id, "title": product.title, "status": product.status, "image": product.images.first(),
        "category": product.category, "vendor": product.vendor, "variants": product.variants.len(),
        "least": amounts.clone().min(), "most": amounts.max(), "stock": stock,
    }))
}

/// Saves the list's query as a view, or deletes a view.
pub(super) async fn change_view(page: Page, form: Form) -> Response {
    let changed = async {
        let name = form.text("name");
        let query = form.text("query").trim_start_matches('?');
        if form.text("_form") == "delete-view" {
            delete_view(&form.call, "products", name).await?;
            return Ok(done("/console/products", "deleted"));
        }
        save_view(&form.call, "products", name.to_owned(), query.to_owned(), form.fingerprint).await?;
        Ok(done(format!("/console/products?{query}"), "saved"))
    };
    form.submit(changed, show(page)).await
}
