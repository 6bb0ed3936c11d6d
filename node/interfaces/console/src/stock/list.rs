//! The list of stock, in which staff count units and book deliveries.

use axum::response::Response;
use serde_json::{Value, json};
use shop::user::Scope;
use shopnode_api_types::inventory::StockQuery;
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
        if *query.in_use.get_or_insert(true) && sees_products && query.product.is_none() {
            query.product = query.q.take();
        }
        let query = StockQuery { count: Some(true), limit: query.limit.or(Limit::new(50)), ..query };
        let CountedPage { data, next_cursor, count, count_capped } =
            list_stock(&page.call, query).await?.value;
        let rows = page.call.read(move |view| {
            let mut rows = Vec::new();
            for level in data {
                let variant = if sees_products { variant_of(view, &level.sku)? } else { Value::Null };
                rows.push(json!({"level": level, "variant": variant}));
            }
            Ok(rows)
        });
        Ok(json!({"list": CountedPage { data: rows.await?.value, next_cursor, count, count_capped }}))
    };
    let screen = page.list("stock/list.html", rows.await)?;
    Ok(screen.and(json!({"locations": all_locations(&page).await?})))
}

pub async fn save(page: Page, form: Form) -> Response {
    let saved = async {
        change(&form, &cells(&form)?).await?;
        Ok(done(format!("/console/stock?{}", form.text("_list").trim_start_matches('?')), "saved"))
    };
    form.submit(saved, show(page)).await
}
