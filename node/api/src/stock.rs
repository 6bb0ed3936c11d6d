//! Routes for stock and locations: availability for shoppers, and stock for staff.

use axum::response::Response;
use http::StatusCode;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use shop::catalog::{ParseSkuError, Sku};
use shop::ids::LocationId;
use shop::inventory::{self, queries};
use shop::user::Scope;
use shop::{Code, Command, Outcome, input};
use shopnode_api_types::inventory::{
    AdjustStockInput, AvailabilityView, LocationInput, LocationPatch, LocationView, MovementView,
    MovementsQuery, SetStockInput, StockChanges, StockQuery, StockView, ThresholdsInput, TransferStockInput,
};
use shopnode_api_types::{CountedPage, Page};
use shopnode_app::lists::list_stock;
use shopnode_app::names::{Place, resolve};
use shopnode_app::stock::{self, change_stock, list_movements, named_location};
use shopnode_gateway::{
    Call, CommandResult, Json, Policy, Problem, Query, Routes, Tagged, routes, unexpected,
};
use utoipa::{IntoParams, ToSchema};

use crate::names::Named;

pub fn routes(routes: Routes) -> Routes {
    let write = Policy::only(Scope::StockWrite);
    routes
        .add(routes!(availability), Policy::open())
        .add(routes!(list), Policy::only(Scope::StockRead))
        .add(routes!(movements), Policy::only(Scope::StockRead))
        .add(routes!(set), write.key_required())
        .add(routes!(adjust), write.key_required())
        .add(routes!(transfer), write.key_required())
        .add(routes!(thresholds), write.key_required())
        .add(routes!(change), write.key_required())
        .add(routes!(patch_location), write.conditional())
        .add(routes!(locations), Policy::only(Scope::StockRead))
        .add(routes!(create_location), write)
}

/// The query of `GET /store/v1/availability`.
#[derive(Debug, Clone, Serialize, Deserialize, IntoParams, ToSchema)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct AvailabilityQuery {
    /// 1 to 100 SKUs, separated by commas. A SKU that contains a comma must be requested on its own.
    #[param(example = "TEA-1,TEA-2", min_length = 1, max_length = 6500)]
    pub sku: String,
}

/// The number of SKUs that one request may name.
const MAX_SKUS: usize = 100;

/// Returns how many units of each SKU can be ordered now.
///
/// SKUs that are not for sale are omitted from the response.
#[utoipa::path(
    get, path = "/store/v1/availability", tag = "store", operation_id = "get_availability",
    params(AvailabilityQuery),
    responses((status = 200, description = "Available units across all locations", body = Page<AvailabilityView>))
)]
async fn availability(call: Call, Query(query): Query<AvailabilityQuery>) -> Result<Response, Problem> {
    let invalid = |detail: String| Problem::new(Code::InvalidParameter, format!("sku: {detail}"));
    let skus: Result<Vec<Sku>, _> = query.sku.split(',').take(MAX_SKUS + 1).map(str::parse).collect();
    let whole = query.sku.parse::<Sku>().ok().filter(|_| query.sku.contains(','));
    if skus.as_ref().is_ok_and(|skus| skus.len() > MAX_SKUS) {
        return Err(invalid(format!("at most {MAX_SKUS} SKUs per request")));
    }
    let seen = call.read(move |view| {
        let mut data = Vec::new();
        if let Some(whole) = whole
            && let Some(found) = available(view, whole)?
        {
            return Ok(Page { data: vec![found], next_cursor: None });
        }
        let skus = skus.map_err(|error: ParseSkuError| invalid(error.to_string()))?;
        for sku in skus {
            data.extend(available(view, sku)?);
        }
        Ok(Page { data, next_cursor: None })
    });
    seen.await?.answer()
}

fn available(view: &storage::View<'_>, typed: Sku) -> Result<Option<AvailabilityView>, storage::Fault> {
    if let Some(found) = queries::availability(view, &typed)? {
        return Ok(Some(AvailabilityView::of(typed, found)));
    }
    let Some(meant) = input::sku(view, &typed)?.filter(|meant| *meant != typed) else { return Ok(None) };
    Ok(queries::availability(view, &meant)?.map(|found| AvailabilityView::of(meant, found)))
}

/// Lists stock by SKU and location.
///
/// With a SKU, the response contains all locations of that SKU.
#[utoipa::path(
    get, path = "/admin/v1/stock", tag = "stock", operation_id = "list_stock",
    params(StockQuery),
    responses((status = 200, description = "Stock levels", body = CountedPage<StockView>))
)]
async fn list(call: Call, Query(query): Query<StockQuery>) -> Result<Response, Problem> {
    list_stock(&call, query).await?.answer()
}

/// Lists the stock movements of a SKU at a location, newest first.
#[utoipa::path(
    get, path = "/admin/v1/stock/movements", tag = "stock", operation_id = "list_movements",
    params(MovementsQuery),
    responses((status = 200, description = "Movements", body = Page<MovementView>))
)]
async fn movements(call: Call, Query(query): Query<MovementsQuery>) -> Result<Response, Problem> {
    list_movements(&call, query).await?.answer()
}

/// Makes up to 1,000 changes of stock, in order.
///
/// Either all changes are made, or none.
#[utoipa::path(
    post, path = "/admin/v1/stock/changes", tag = "stock", operation_id = "change_stock",
    request_body = StockChanges,
    responses((status = 200, description = "The stock levels after each change", body = Page<StockView>))
)]
async fn change(call: Call, body: Json<StockChanges>) -> Result<Response, Problem> {
    let done = change_stock(&call, body.value, body.fingerprint).await?;
    done.answer(StatusCode::OK, &Page { data: rows_of(&done)?, next_cursor: None })
}

/// Sets the units on hand of a SKU.
///
/// With `if_on_hand`, the request succeeds only if the current quantity matches.
#[utoipa::path(
    post, path = "/admin/v1/stock/set", tag = "stock", operation_id = "set_stock",
    request_body = SetStockInput,
    responses((status = 200, description = "The updated stock level", body = StockView))
)]
async fn set(call: Call, body: Json<SetStockInput>) -> Result<Response, Problem> {
    let location = named_location(&call, body.value.location_id.clone()).await?;
    one_row(&call, body.value.command(location)?.into(), body.fingerprint).await
}

/// Adds units to the stock of a SKU, or removes them.
#[utoipa::path(
    post, path = "/admin/v1/stock/adjust", tag = "stock", operation_id = "adjust_stock",
    request_body = AdjustStockInput,
    responses((status = 200, description = "The updated stock level", body = StockView))
)]
async fn adjust(call: Call, body: Json<AdjustStockInput>) -> Result<Response, Problem> {
    let location = named_location(&call, body.value.location_id.clone()).await?;
    one_row(&call, body.value.command(location)?.into(), body.fingerprint).await
}

/// Moves units of a SKU from one location to another.
#[utoipa::path(
    post, path = "/admin/v1/stock/transfer", tag = "stock", operation_id = "transfer_stock",
    request_body = TransferStockInput,
    responses((status = 200, description = "Both updated stock levels", body = Page<StockView>))
)]
async fn transfer(call: Call, body: Json<TransferStockInput>) -> Result<Response, Problem> {
    let from = resolve(&call, body.value.from_location_id.clone(), Place::Field("/from_location_id")).await?;
    let to = resolve(&call, body.value.to_location_id.clone(), Place::Field("/to_location_id")).await?;
    let done = call
        .execute(body.value.command(from, to)?, body.fingerprint)
        .await
        .map_err(|problem| problem.renamed("/from", "/from_location_id").renamed("/to", "/to_location_id"))?;
    done.answer(StatusCode::OK, &Page { data: rows_of(&done)?, next_cursor: None })
}

/// Sets a SKU's safety stock, which is withheld from sale, and its low-stock threshold.
#[utoipa::path(
    post, path = "/admin/v1/stock/thresholds", tag = "stock", operation_id = "set_stock_thresholds",
    request_body = ThresholdsInput,
    responses((status = 200, description = "The updated stock level", body = StockView))
)]
async fn thresholds(call: Call, body: Json<ThresholdsInput>) -> Result<Response, Problem> {
    let location = named_location(&call, body.value.location_id.clone()).await?;
    one_row(&call, body.value.command(location)?.into(), body.fingerprint).await
}

/// Lists all locations, the default one first.
#[utoipa::path(
    get, path = "/admin/v1/locations", tag = "stock", operation_id = "list_locations",
    responses((status = 200, description = "Locations", body = Page<LocationView>))
)]
async fn locations(call: Call) -> Result<Response, Problem> {
    let seen =
        call.read(|view| Ok(Page { data: LocationView::all(&queries::locations(view)?), next_cursor: None }));
    seen.await?.answer()
}

/// Creates a location.
#[utoipa::path(
    post, path = "/admin/v1/locations", tag = "stock", operation_id = "create_location",
    request_body = LocationInput,
    responses((status = 201, description = "The location", body = LocationView))
)]
async fn create_location(call: Call, body: Json<LocationInput>) -> Result<Response, Problem> {
    let (done, view) = stock::create_location(&call, body.value, body.fingerprint).await?;
    done.created("/admin/v1/locations", &view)
}

/// Updates a location with a JSON merge patch (RFC 7396).
#[utoipa::path(
    patch, path = "/admin/v1/locations/{id}", tag = "stock", operation_id = "patch_location",
    params(Named<LocationId>),
    request_body(content = LocationPatch, content_type = "application/merge-patch+json"),
    responses((status = 200, description = "The updated location", body = LocationView))
)]
async fn patch_location(
    call: Call,
    Named(id): Named<LocationId>,
    body: Json<Value>,
) -> Result<Response, Problem> {
    let (done, view) = stock::update_location(&call, id, body.value, body.fingerprint).await?;
    done.answer(StatusCode::OK, &view)?.tagged(view.revision)
}

async fn one_row(call: &Call, command: Command, fingerprint: [u8; 32]) -> Result<Response, Problem> {
    let done = call.execute(command, fingerprint).await?;
    match rows_of(&done)?.first() {
        Some(row) => done.answer(StatusCode::OK, row),
        None => Err(unexpected(&done.outcome)),
    }
}

fn rows_of(done: &CommandResult) -> Result<Vec<StockView>, Problem> {
    match &done.outcome {
        Outcome::Inventory(inventory::Outcome::Stock(rows)) => Ok(rows.iter().map(StockView::from).collect()),
        other => Err(unexpected(other)),
    }
}
