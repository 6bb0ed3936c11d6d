//! Public routes for the published catalogue, served from this node's state. The node caches the responses and
//! invalidates them when their data changes. They have strong entity tags, so other caches can revalidate them.

use axum::response::Response;
use http::Uri;
use serde::Serialize;
use shop::Timestamp;
use shop::catalog::{categories, products};
use shopnode_api_types::Page;
use shopnode_api_types::catalog::{
    CategoriesQuery, CategoryView, ProductView, SearchQuery, SearchResults, StoreProductsQuery,
};
use shopnode_app::catalog::products::{PublicProduct, public_product};
use shopnode_app::catalog::search::search_products;
use shopnode_cluster::replica::changes::{CATEGORIES, PRODUCTS};
use shopnode_gateway::{
    Call, PathId, Policy, Problem, Query, ReadResult, Routes, ValidUntil, form_pairs, routes,
};

pub fn routes(routes: Routes) -> Routes {
    routes
        .add(routes!(list_products), Policy::open().same_for_all())
        .add(routes!(get_product), Policy::open().same_for_all())
        .add(routes!(list_categories), Policy::open().same_for_all())
}

/// Lists or searches the published products.
///
/// A request is a search unless it has only `limit`, `cursor`, one `category` and a `sort` by `created_at`. A search returns
/// `count`, puts sold-out products last, and is never cached.
#[utoipa::path(
    get, path = "/store/v1/products", tag = "store", operation_id = "list_store_products",
    params(SearchQuery),
    responses((status = 200, description = "Products", body = SearchResults), (status = 304, description = "Not modified"), (status = 404, description = "There is no such collection"))
)]
async fn list_products(call: Call, uri: Uri) -> Result<Response, Problem> {
    let parameters = form_pairs(uri.query().unwrap_or_default());
    if SearchQuery::is_search(&parameters) {
        // Every order may change the results, so the response has no `Surrogate-Key`, and no cache keeps it.
        return search_products(&call, SearchQuery::parse(&parameters)?).await?.answer();
    }
    let Query(query) = Query::<StoreProductsQuery>::of(&uri)?;
    let (filter, after, limit) = query.read()?;
    let now = call.app.clock.now();
    let seen = call.read(move |view| {
        let found = products(view, &filter, after, limit)?
            .try_map(|(id, product)| ProductView::public(view, id, &product, now))?;
        let until = found.items.iter().filter_map(|(_, until)| *until).min();
        Ok((Page::of(found, |(product, _)| product), until))
    });
    answer(&call, seen.await?, PRODUCTS)
}

/// Returns a published product, by id or slug, and whether each variant is in stock.
///
/// A slug that the product had before also finds it. Compare `slug` in the response to redirect the shopper.
#[utoipa::path(
    get, path = "/store/v1/products/{id_or_slug}", tag = "store", operation_id = "get_store_product",
    params(("id_or_slug" = String, Path, description = "The product's id or slug", example = "green-tea")),
    responses((status = 200, description = "The product", body = ProductView), (status = 304, description = "Not modified"))
)]
async fn get_product(call: Call, PathId(name): PathId<String>) -> Result<Response, Problem> {
    let seen = call.read_records(|view| public_product(view, &name, call.app.clock.now())).await?;
    let PublicProduct { product, until, tags } = seen.value;
    answer(&call, ReadResult { value: (product, until), index: seen.index }, &tags.join(" "))
}

/// Responds with products, and tells the cache when the next scheduled price starts or ends.
fn answer(
    call: &Call,
    seen: ReadResult<(impl Serialize, Option<Timestamp>)>,
    shows: &str,
) -> Result<Response, Problem> {
    let ReadResult { value: (value, until), index } = seen;
    let mut response = ReadResult { value, index }.answer_public(call, shows)?;
    if let Some(until) = until {
        response.extensions_mut().insert(ValidUntil(until));
        call.app.response_cache.outside.end_in(until.since(call.app.clock.now()), response.headers_mut());
    }
    Ok(response)
}

/// Lists the categories.
#[utoipa::path(
    get, path = "/store/v1/categories", tag = "store", operation_id = "list_store_categories",
    params(CategoriesQuery),
    responses((status = 200, description = "Categories", body = Page<CategoryView>), (status = 304, description = "Not modified"))
)]
async fn list_categories(call: Call, Query(query): Query<CategoriesQuery>) -> Result<Response, Problem> {
    let (after, limit) = query.read()?;
    let seen = call.read(move |view| {
        Ok(Page::of(categories(view, after, limit)?, |(slug, category)| CategoryView::of(slug, &category)))
    });
    seen.await?.answer_public(&call, CATEGORIES)
}
