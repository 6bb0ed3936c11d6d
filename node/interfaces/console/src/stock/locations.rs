//! The places that hold stock.

use axum::response::Response;
use serde_json::{Value, json};
use shop::ids::LocationId;
use shop::{Code, detail};
use shopnode_api_types::inventory::LocationView;
use shopnode_app::stock::{create_location, location_not_found, update_location};
use shopnode_gateway::{PathId, Problem};

use super::{all_locations, authorize, change};
use crate::kit::{Form, Page, Screen, done};

pub async fn list(page: Page) -> Result<Screen, Problem> {
    authorize(&page)?;
    Ok(page.show("stock/locations.html", json!({"locations": all_locations(&page).await?})))
}

pub async fn create(page: Page, form: Form) -> Response {
    let created = async {
        let (_, location) = create_location(&form.call, form.read()?, form.fingerprint).await?;
        Ok(done(format!("/console/locations/{}", location.id), "created"))
    };
    form.submit(created, list(page)).await
}

async fn find(page: &Page, id: LocationId) -> Result<(LocationView, Vec<LocationView>), Problem> {
    authorize(page)?;
    let (mut own, others): (Vec<_>, Vec<_>) =
        all_locations(page).await?.into_iter().partition(|location| location.id == id);
    Ok((own.pop().ok_or_else(location_not_found)?, others))
}

pub async fn show(page: Page, PathId(id): PathId<LocationId>) -> Result<Screen, Problem> {
    let (location, others) = find(&page, id).await?;
    Ok(page.show("stock/location.html", json!({"location": location, "others": others})))
}

pub async fn save(page: Page, PathId(id): PathId<LocationId>, form: Form) -> Response {
    let saved = async {
        let patch = match form.text("_form") {
            "move" => {
                change(&form, &transfers(&form, id)?).await?;
                return Ok(done(&form.call.path, "moved"));
            }
            "close" => json!({"is_closed": true}),
            "reopen" => json!({"is_closed": false}),
            _ => form.patch(&find(&page, id).await?.0)?,
        };
        update_location(&form.call, id, patch, form.fingerprint).await?;
        Ok(done(&form.call.path, "saved"))
    };
    form.submit(saved, show(page.clone(), PathId(id))).await
}

fn transfers(form: &Form, to: LocationId) -> Result<Vec<(String, Value)>, Problem> {
    let body = form.json()?;
    let missing =
        |field: &str| Problem::at(Code::InvalidValue, format!("/{field}"), detail!("fill in this field"));
    let mut transfers = Vec::new();
    for (at, line) in body["lines"].as_array().ok_or_else(|| missing("lines/+0/sku"))?.iter().enumerate() {
        let field = |name| format!("lines/{at}/{name}");
        if let Some(name) = ["sku", "quantity"].into_iter().find(|name| line[*name].is_null()) {
            return Err(missing(&field(name)));
        }
        let transfer = json!({"sku": line["sku"], "quantity": line["quantity"], "from_location_id": body["from"], "to_location_id": to});
        transfers.push((field("sku"), json!({"transfer": transfer})));
    }
    Ok(transfers)
}
