//! Searches and browses the published catalogue.

use shop::Code;
use shop::catalog::{Outline, Product, Status, fields, product};
use shop::inventory::queries::is_orderable;
use shop::settings::{Hidden, settings};
use shop::storefront::storefront;
use shopnode_api_types::catalog::{ProductView, SearchQuery, SearchResults};
use shopnode_gateway::{Call, Problem, ReadResult};
use shopnode_sql::Lane;
use shopnode_sql::search::{Collection, Found, SearchWatch, search};
use storage::{Fault, View};

use crate::pricing::members::callers_prices;

/// Returns the ids of one page of products, with their count and facets.
///
/// # Errors
/// `not_found` for an unknown collection, `invalid_parameter` for the cursor of another list, and as [`Call::query`].
pub async fn find_products(call: &Call, query: SearchQuery) -> Result<ReadResult<Found>, Problem> {
    watch_products(call, query).await.map(|(found, _)| found)
}

/// As [`find_products`], with what a cache needs to learn when the result changes. There is none during a rebuild.
///
/// # Errors
/// As [`find_products`].
pub async fn watch_products(
    call: &Call,
    mut query: SearchQuery,
) -> Result<(ReadResult<Found>, Option<SearchWatch>), Problem> {
    let now = call.app.health.shop_time();
    let read = call.read_records(|view| Ok((settings(view)?, storefront(view)?.settings.languages)));
    let (settings, languages) = read.await?.value;
    if query.facets || query.q.is_some() || !query.field.is_empty() {
        query.public_fields = call.app.read_now(|view| Ok(fields(view)?))?.value;
        query.public_fields.retain(|field| field.is_public);
    }
    let mut keys = query.field.iter().filter_map(|choice| choice.split(':').next());
    if let Some(key) = keys.find(|key| query.filters().all(|field| field.key.as_str() != *key)) {
        let detail =
            format!("field: {key:.64} is not a public filter: /store/v1/product-fields lists the fields");
        return Err(Problem::new(Code::InvalidParameter, detail));
    }
    let mut collection = None;
    if let Some(slug) = query.collection.clone() {
        let app = call.app.clone();
        let found = call.app.read_local(move |view| {
            let outline = app.derived.get::<Outline>(view)?;
            let missing = || Problem::new(Code::NotFound, format!("there is no collection {slug}"));
            Collection::read(view, &outline, &slug)?.ok_or_else(missing)
        });
        collection = Some(found.await?.value);
    }
    let listings = call.app.read_model.listings();
    let snapshot = Box::pin(call.snapshot(Lane::Catalog)).await?;
    let index = snapshot.index();
    let position = snapshot.journal_position();
    let searched = snapshot
        .run(call.deadline, move |db| search(db, &listings, &query, collection, &settings, &languages, now));
    let (found, selection) = Box::pin(searched).await?;
    Ok((ReadResult { value: found, index }, position.map(|position| SearchWatch::new(selection, position))))
}

/// Returns one page of products. The read model selects and orders them. It may lag, so they are read from the state.
///
/// # Errors
/// As [`find_products`].
pub async fn search_products(call: &Call, query: SearchQuery) -> Result<ReadResult<SearchResults>, Problem> {
    let now = call.app.health.shop_time();
    let viewer = call.viewer()?;
    let prices = callers_prices(call).await?;
    if query.uses_prices() {
        viewer.require(Hidden::Prices)?;
    }
    let query =
        SearchQuery { group: viewer.group.clone(), hides_prices: viewer.hidden != Hidden::Nothing, ..query };
    let ReadResult { value: found, index } = find_products(call, query).await?;
    let ids = found.products;
    let shown = call.app.read_local(move |view| {
        let mut data = Vec::new();
        for id in ids {
            if let Some(product) = product(view, id)?.filter(|product| product.status == Status::Published) {
                let shown = ProductView::public(view, id, &product, now)?.0.for_viewer(&product, &prices);
                data.push(ProductView { in_stock: Some(is_in_stock(view, &product, now)?), ..shown });
            }
        }
        Ok(data)
    });
    let results = SearchResults {
        data: shown.await?.value,
        next_cursor: found.next_cursor,
        count: found.count,
        partial_match: found.is_partial,
        facets: found.facets,
    };
    Ok(ReadResult { value: results, index })
}

fn is_in_stock(view: &View<'_>, product: &Product, now: shop::Timestamp) -> Result<bool, Fault> {
    for variant in &product.variants {
        if is_orderable(view, &variant.sku, now)? {
            return Ok(true);
        }
    }
    Ok(false)
}
