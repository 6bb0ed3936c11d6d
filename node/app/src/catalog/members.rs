//! Finds the products of a collection, whatever their status. The storefront's search has only the published ones.

use shop::catalog::{Outline, Products, Slug, category, product};
use shop::ids::ProductId;
use shop::pricing::LazyCollections;
use shop::settings::settings;
use shopnode_api_types::catalog::{CollectionMembers, ProductsQuery};
use shopnode_gateway::{Call, Problem};

use crate::table_search::search_table;

/// Widens a query's filter by category to all products of that collection.
///
/// # Errors
/// As [`Call::read`].
pub async fn with_whole_collection(call: &Call, query: ProductsQuery) -> Result<ProductsQuery, Problem> {
    let Some(slug) = query.category.clone() else { return Ok(query) };
    let app = call.app.clone();
    let top = slug.clone();
    let read = call.read(move |view| {
        let outline = app.derived.get::<Outline>(view)?;
        let mut members = CollectionMembers::default();
        let mut has_conditions = false;
        for (slug, _) in outline.tree.branch(&top) {
            members.categories.push(slug.clone());
            if let Some(found) = category(view, slug)? {
                members.products.extend_from_slice(&found.details.products);
                has_conditions |= !found.details.conditions.is_empty();
            }
        }
        Ok((members, has_conditions))
    });
    let (mut members, has_conditions) = read.await?.value;
    if has_conditions {
        members.products = search_members(call, slug).await?;
    } else if members.products.is_empty() && members.categories.len() == 1 {
        return Ok(query);
    }
    Ok(ProductsQuery { category: None, members: Some(members), ..query })
}

/// Reads every product, because no index answers conditions for those that are not published.
async fn search_members(call: &Call, slug: Slug) -> Result<Vec<ProductId>, Problem> {
    let currency = call.read_records(|view| Ok(settings(view)?.currency)).await?.value;
    let now = call.app.health.shop_time();
    let collections = LazyCollections::default();
    search_table::<Products, _>(call, move |view, id, found| {
        Ok(collections.includes(view, &slug, (id, &found), currency, now)?.then_some(id))
    })
    .await
}

/// Returns those of the products that a collection has.
///
/// # Errors
/// As [`Call::read`].
pub async fn members_among(call: &Call, slug: Slug, ids: Vec<ProductId>) -> Result<Vec<ProductId>, Problem> {
    let now = call.app.health.shop_time();
    let read = call.read(move |view| {
        let currency = settings(view)?.currency;
        let collections = LazyCollections::default();
        let mut members = Vec::new();
        for id in ids {
            if let Some(found) = product(view, id)?
                && collections.includes(view, &slug, (id, &found), currency, now)?
            {
                members.push(id);
            }
        }
        Ok(members)
    });
    Ok(read.await?.value)
}
