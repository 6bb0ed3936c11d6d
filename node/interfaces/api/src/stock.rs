//! Routes for stock and locations: availability for shoppers, and stock for staff.

use axum::response::Response;
use http::StatusCode;
use shop::catalog::{ParseSkuError, Sku};
use shop::inventory::{self, queries};
use shop::{Code, Command, Outcome, input};
use shopnode_api_types::Page;
use shopnode_api_types::inventory::{AvailabilityQuery, AvailabilityView, LocationView, StockView};
use shopnode_app::lists::list_stock;
use shopnode_app::names::{Place, resolve};
use shopnode_app::stock::{self, change_stock, list_movements, named_location};
use shopnode_gateway::{Call, CommandResult, Problem, Tagged, unexpected};
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::GetAvailability, availability);
    api.add(op::ListStock, async |call, query| list_stock(&call, query).await?.answer());
    api.add(op::ListMovements, async |call, query| list_movements(&call, query).await?.answer());
    api.add(op::ChangeStock, async |call, body| {
        let done = change_stock(&call, body.value, body.fingerprint).await?;
        done.answer(StatusCode::OK, &Page { data: rows_of(&done)?, next_cursor: None })
    });
    api.add(op::SetStock, async |call, body| {
        let location = named_location(&call, body.value.location_id.clone()).await?;
        one_row(&call, body.value.command(location)?.into(), body.fingerprint).await
    });
    api.add(op::AdjustStock, async |call, body| {
        let location = named_location(&call, body.value.location_id.clone()).await?;
        one_row(&call, body.value.command(location)?.into(), body.fingerprint).await
    });
    api.add(op::TransferStock, async |call, body| {
        let from =
            resolve(&call, body.value.from_location_id.clone(), Place::Field("/from_location_id")).await?;
        let to = resolve(&call, body.value.to_location_id.clone(), Place::Field("/to_location_id")).await?;
        let done =
            call.execute(body.value.command(from, to)?, body.fingerprint).await.map_err(|problem| {
                problem.renamed("/from", "/from_location_id").renamed("/to", "/to_location_id")
            })?;
        done.answer(StatusCode::OK, &Page { data: rows_of(&done)?, next_cursor: None })
    });
    api.add(op::SetStockThresholds, async |call, body| {
        let location = named_location(&call, body.value.location_id.clone()).await?;
        one_row(&call, body.value.command(location)?.into(), body.fingerprint).await
    });
    api.add(op::ListLocations, async |call, ()| {
        let seen = call.read(|view| {
            let book = queries::locations(view)?;
            Ok(Page { data: LocationView::all(&book), next_cursor: None })
        });
        seen.await?.answer()
    });
    api.add(op::CreateLocation, async |call, body| {
        let (done, view) = stock::create_location(&call, body.value, body.fingerprint).await?;
        done.created("/admin/v1/locations", &view)
    });
    api.add(op::PatchLocation, async |call, (id, body)| {
        let (done, view) = stock::update_location(&call, id, body.value, body.fingerprint).await?;
        done.answer(StatusCode::OK, &view)?.tagged(view.revision)
    });
}

/// The number of SKUs that one request may name.
const MAX_SKUS: usize = 100;

async fn availability(call: Call, query: AvailabilityQuery) -> Result<Response, Problem> {
    let invalid = |detail: String| Problem::new(Code::InvalidParameter, format!("sku: {detail}"));
    let skus: Result<Vec<Sku>, _> = query.sku.split(',').take(MAX_SKUS + 1).map(str::parse).collect();
    let whole = query.sku.parse::<Sku>().ok().filter(|_| query.sku.contains(','));
    if skus.as_ref().is_ok_and(|skus| skus.len() > MAX_SKUS) {
        return Err(invalid(format!("at most {MAX_SKUS} SKUs per request")));
    }
    let now = call.app.clock.now();
    let seen = call.read(move |view| {
        let mut data = Vec::new();
        if let Some(whole) = whole
            && let Some(found) = available(view, whole, now)?
        {
            return Ok(Page { data: vec![found], next_cursor: None });
        }
        let skus = skus.map_err(|error: ParseSkuError| invalid(error.to_string()))?;
        for sku in skus {
            data.extend(available(view, sku, now)?);
        }
        Ok(Page { data, next_cursor: None })
    });
    seen.await?.answer()
}

fn available(
    view: &storage::View<'_>,
    typed: Sku,
    now: shop::Timestamp,
) -> Result<Option<AvailabilityView>, storage::Fault> {
    let read = |sku: Sku| {
        let Some(found) = queries::availability(view, &sku)? else { return Ok(None) };
        let orderable = queries::is_orderable(view, &sku, now)?;
        Ok::<_, storage::Fault>(Some(AvailabilityView { orderable, ..AvailabilityView::of(sku, found) }))
    };
    if let Some(found) = read(typed.clone())? {
        return Ok(Some(found));
    }
    input::sku(view, &typed)?.filter(|meant| *meant != typed).map_or(Ok(None), read)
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
