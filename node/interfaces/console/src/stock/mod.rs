//! Stock and locations.

mod item;
mod list;
mod locations;

use serde_json::{Value, json};
use shop::catalog::{self, Sku};
use shop::detail;
use shop::user::Scope;
use shopnode_api_types::inventory::{LocationView, StockQuery};
use shopnode_api_types::{Limit, from_value};
use shopnode_app::lists::list_stock;
use shopnode_app::stock::{change_stock, item_of, list_locations, repoint};
use shopnode_gateway::{Problem, Routes};
use shopnode_operations as op;
use storage::View;

use crate::kit::{ConsoleRoutes, Form, Page};

pub fn routes(routes: Routes) -> Routes {
    routes
        .get("/console/stock", list::show, op::ListStock)
        .post("/console/stock", list::save, op::ChangeStock)
        .get("/console/stock/item", item::show, op::ListMovements)
        .post("/console/stock/item", item::save, op::ChangeStock)
        .get("/console/locations", locations::list, op::ListLocations)
        .post("/console/locations", locations::create, op::CreateLocation)
        .get("/console/locations/{id}", locations::show, op::ListLocations)
        .post("/console/locations/{id}", locations::save, op::PatchLocation)
}

/// Returns how many rows `/console/stock?low=true` has, and whether there are more than that.
pub async fn low_count(page: &Page) -> Result<(u64, bool), Problem> {
    let yes = Some(true);
    let limit = Limit::new(1);
    let query = StockQuery { low: yes, in_use: yes, count: yes, limit, ..StockQuery::default() };
    let found = list_stock(&page.call, query).await?.value;
    Ok((found.count.unwrap_or(0), found.count_capped == Some(true)))
}

/// Returns the locations that take stock, the default one first. There are none for a member who may not see stock.
pub async fn open_locations(page: &Page) -> Result<Vec<LocationView>, Problem> {
    Ok(all_locations(page).await?.into_iter().filter(|location| !location.is_closed).collect())
}

async fn all_locations(page: &Page) -> Result<Vec<LocationView>, Problem> {
    Ok(if page.may(Scope::StockRead) { list_locations(&page.call).await?.value } else { Vec::new() })
}

/// A refused form is shown again with the stock, which a member who may only change it must not see.
fn authorize(page: &Page) -> Result<(), Problem> {
    page.call.require(Scope::StockRead)
}

/// Returns what a SKU is, or null if no variant has it.
fn variant_of(view: &View<'_>, sku: &Sku) -> Result<Value, Problem> {
    let Some(record) = catalog::sku(view, sku)? else { return Ok(Value::Null) };
    let image =
        catalog::indexed_product(view, record.product)?.and_then(|product| product.image_of(sku).cloned());
    Ok(json!({"product": record.product, "title": record.title, "options": record.options, "image": image}))
}

/// Makes all changes or none. Each is an item of the API's batch, after the field that shows its errors.
async fn change(form: &Form, changes: &[(String, Value)]) -> Result<(), Problem> {
    if changes.is_empty() {
        return Ok(());
    }
    let changed = async {
        let input = from_value(json!({"changes": Vec::from_iter(changes.iter().map(|(_, change)| change))}))?;
        change_stock(&form.call, input, form.fingerprint).await
    };
    let field = |pointer: &str| Some(format!("/{}", changes.get(item_of(pointer, "/changes")?.0)?.0));
    Box::pin(changed).await.map(drop).map_err(|problem| repoint(problem, field))
}

/// Returns the changes of the fields named `COLUMN/LOCATION/SKU`. A count goes before a delivery.
fn cells(form: &Form) -> Result<Vec<(String, Value)>, Problem> {
    let mut cells = Vec::new();
    for change in form.changes()? {
        let [column, location, sku] = change.name.splitn(3, '/').collect::<Vec<_>>()[..] else { continue };
        let units = change.after.as_i64().filter(|units| *units >= 0).ok_or_else(|| {
            Problem::at(
                shop::Code::InvalidValue,
                format!("/{}", change.name),
                detail!("enter a whole number from 0"),
            )
        })?;
        let body = match column {
            "count" => {
                json!({"set": {"sku": sku, "location_id": location, "on_hand": units, "if_on_hand": change.before}})
            }
            "received" if units == 0 => continue,
            "received" => {
                json!({"adjust": {"sku": sku, "location_id": location, "by": units, "reason": "delivery"}})
            }
            threshold => json!({"thresholds": {"sku": sku, "location_id": location, threshold: units}}),
        };
        cells.push((change.name.to_owned(), body));
    }
    cells.sort_by_key(|(name, _)| !name.starts_with("count/"));
    Ok(cells)
}
