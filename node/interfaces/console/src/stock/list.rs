//! The list of stock, in which staff count units and book deliveries.

use axum::response::Response;
use serde_json::{Value, json};
use shop::user::Scope;
use shopnode_api_types::inventory::{StockQuery, StockView};
use shopnode_api_types::{CountedPage, Limit};
use shopnode_app::lists::list_stock;
use shopnode_gateway::Problem;

use super::{all_locations, authorize, cells, change, variant_of};
use crate::kit::{Form, Page, Screen, done};

pub async fn show(page: Page) -> Result<Screen, Problem> {
    authorize(&page)?;
    let sees_products = page.may(Scope::CatalogRead);
    let rows = async {
        let mut query: StockQuery = page.query(&[])?;
        // Stock that is not in use may have no product that a search could find.
        let tries_products = *query.in_use.get_or_insert(true)
            && sees_products
            && query.product.is_none()
            && query.q.is_some();
        let query = StockQuery { count: Some(true), limit: query.limit.or(Limit::new(50)), ..query };
        let of_products = if tries_products { stock_of_products(&page, query.clone()).await? } else { None };
        let by_product = of_products.is_some();
        let CountedPage { data, next_cursor, count, count_capped } = match of_products {
            Some(found) => found,
            None => list_stock(&page.call, query).await?.value,
        };
        let rows = page.call.read(move |view| {
            let mut rows = Vec::new();
            for level in data {
                let variant = if sees_products { variant_of(view, &level.sku)? } else { Value::Null };
                rows.push(json!({"level": level, "variant": variant}));
            }
            Ok(rows)
        });
        let list = CountedPage { data: rows.await?.value, next_cursor, count, count_capped };
        Ok(json!({"list": list, "by_product": by_product}))
    };
    let screen = page.list("stock/list.html", rows.await)?;
    Ok(screen.and(json!({"locations": all_locations(&page).await?})))
}

/// Searches products for `q`. Returns `None` if no page has a match: that search does not find the middle of a SKU.
async fn stock_of_products(
    page: &Page,
    mut query: StockQuery,
) -> Result<Option<CountedPage<StockView>>, Problem> {
    query.product = query.q.take();
    let found = list_stock(&page.call, query).await?.value;
    let has_matches = !found.data.is_empty() || found.count.is_some_and(|count| count > 0);
    Ok(has_matches.then_some(found))
}

pub async fn save(page: Page, form: Form) -> Response {
    let saved = async {
        change(&form, &cells(&form)?).await?;
        Ok(done(format!("/console/stock?{}", form.text("_list").trim_start_matches('?')), "saved"))
    };
    form.submit(saved, show(page)).await
}
