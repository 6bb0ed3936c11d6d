//! Public routes for the published catalogue, served from this node's state. The node caches the responses and
//! invalidates them when their data changes. They have strong entity tags, so other caches can revalidate them.

use axum::response::Response;
use http::Uri;
use serde::Serialize;
use shop::Timestamp;
use shop::catalog::{categories, products};
use shopnode_api_types::Page;
use shopnode_api_types::catalog::{CategoryView, ProductView, SearchQuery, StoreProductsQuery};
use shopnode_app::catalog::products::{PublicProduct, public_product};
use shopnode_app::catalog::search::search_products;
use shopnode_app::pricing::members::callers_prices;
use shopnode_cluster::replica::changes::{CATEGORIES, PRODUCTS, STOREFRONT, published_tag};
use shopnode_gateway::cache::Sources;
use shopnode_gateway::{Call, Problem, Query, ReadResult, ValidUntil, form_pairs};
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::ListStoreProducts, list_products);
    api.add(op::GetStoreProduct, async |call, name| {
        let prices = callers_prices(&call).await?;
        let seen = call
            .read_records(|view| public_product(view, &name, &prices, call.app.health.shop_time()))
            .await?;
        let PublicProduct { product, until, tags } = seen.value;
        answer(&call, ReadResult { value: (product, until), index: seen.index }, &tags.join(" "))
    });
    api.add(op::ListStoreCategories, async |call, query| {
        let (after, limit) = query.read()?;
        let seen = call.read(move |view| {
            Ok(Page::of(categories(view, after, limit)?, |(slug, category)| {
                CategoryView::of(slug, &category)
            }))
        });
        seen.await?.answer_public(&call, CATEGORIES)
    });
}

async fn list_products(call: Call, uri: Uri) -> Result<Response, Problem> {
    let parameters = form_pairs(uri.query().unwrap_or_default());
    if SearchQuery::is_search(&parameters) {
        // Every order may change the results, so the response has no `Surrogate-Key`, and no cache keeps it.
        return search_products(&call, SearchQuery::parse(&parameters)?).await?.answer();
    }
    let Query(query) = Query::<StoreProductsQuery>::of(&uri)?;
    let (filter, after, limit) = query.read()?;
    let now = call.app.health.shop_time();
    let prices = callers_prices(&call).await?;
    let seen = call.read(move |view| {
        let found = products(view, &filter, after, limit)?;
        // The storefront's tag also stands for which custom fields are public.
        let mut tags = vec![STOREFRONT.to_owned(), published_tag(filter.category.as_ref())];
        tags.extend(found.items.iter().map(|(id, _)| id.to_string()));
        let found = found.try_map(|(id, product)| {
            ProductView::public(view, id, &product, now)
                .map(|(shown, until)| (shown.for_viewer(&product, &prices), until))
        })?;
        let until = found.items.iter().filter_map(|(_, until)| *until).min();
        Ok((Page::of(found, |(product, _)| product), until, tags))
    });
    let ReadResult { value: (page, until, tags), index } = seen.await?;
    let mut response = answer(&call, ReadResult { value: (page, until), index }, PRODUCTS)?;
    response.extensions_mut().insert(Sources::new(index, tags.iter().map(String::as_str), Vec::new()));
    Ok(response)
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
        call.app
            .response_cache
            .outside
            .end_in(until.since(call.app.health.shop_time()), response.headers_mut());
    }
    Ok(response)
}
