//! The stock of one SKU at each location, with its movements.

use std::collections::BTreeMap;

use axum::response::Response;
use serde_json::{Value, json};
use shop::user::Scope;
use shop::{Code, catalog, order};
use shopnode_api_types::Reference;
use shopnode_api_types::inventory::{MovementsQuery, StockView};
use shopnode_app::lists::stock_of;
use shopnode_app::stock::list_movements;
use shopnode_gateway::Problem;
use shopnode_theme::format::encoded;

use super::{all_locations, authorize, cells, change, variant_of};
use crate::kit::{Form, Page, Screen, done};

pub async fn show(page: Page) -> Result<Screen, Problem> {
    authorize(&page)?;
    let missing = || Problem::new(Code::NotFound, "SKU not found");
    page.parameter("sku").ok_or_else(missing)?;
    let query: MovementsQuery = page.query(&[])?;
    let locations = all_locations(&page).await?;
    let is_asked = |id| query.location_id == Some(Reference::Id(id));
    let location = locations.iter().find(|location| is_asked(location.id)).or(locations.first()).cloned();
    let sku = query.sku.clone();
    let sees_products = page.may(Scope::CatalogRead);
    let sees_orders = page.may(Scope::OrdersView);
    let movements = list_movements(&page.call, query).await?.value;
    let read = page.call.read(move |view| {
        let rows = stock_of(view, &sku)?;
        let sku = rows.first().map_or(sku, |row| row.sku.clone());
        if rows.is_empty() && catalog::sku(view, &sku)?.is_none() {
            return Err(missing());
        }
        let mut numbers = BTreeMap::new();
        for id in movements.data.iter().filter_map(|movement| movement.order_id).filter(|_| sees_orders) {
            numbers.extend(order::queries::get(view, id)?.map(|order| (id.to_string(), order.number)));
        }
        let levels = BTreeMap::from_iter(rows.iter().map(|row| (row.location.to_string(), StockView::from(row))));
        let variant = if sees_products { variant_of(view, &sku)? } else { Value::Null };
        Ok(json!({"sku": sku, "variant": variant, "levels": levels, "movements": movements, "numbers": numbers}))
    });
    let content = read.await?.value;
    Ok(page.show("stock/item.html", content).and(json!({"locations": locations, "location": location})))
}

pub async fn save(page: Page, form: Form) -> Response {
    let saved = async {
        let changes = match form.text("_form") {
            "adjust" => vec![("by".to_owned(), json!({"adjust": form.json()?}))],
            "transfer" => vec![("quantity".to_owned(), json!({"transfer": form.json()?}))],
            _ => cells(&form)?,
        };
        change(&form, &changes).await?;
        Ok(done(
            format!("/console/stock/item?sku={}", encoded(page.parameter("sku").unwrap_or_default())),
            "saved",
        ))
    };
    form.submit(saved, show(page.clone())).await
}
