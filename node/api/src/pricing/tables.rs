//! Routes for the tax table and the shipping table.

use axum::response::{IntoResponse, Response};
use http::StatusCode;
use shop::pricing::SetTax;
use shop::pricing::shipping::{Shipping, ShippingTable};
use shop::pricing::tax::{Tax, TaxTable};
use shop::user::Scope;
use shopnode_app::pricing::tax_table::put_tax_table;
use shopnode_gateway::{Call, Json, Policy, Problem, Routes, routes};
use storage::Read;

use super::zone::with_zone;

pub fn routes(routes: Routes) -> Routes {
    let policy = Policy::staff(Scope::SettingsWrite);
    routes
        .add(routes!(get_tax), policy)
        .add(routes!(put_tax), policy)
        .add(routes!(delete_tax), policy)
        .add(routes!(get_shipping), policy)
        .add(routes!(put_shipping), policy)
}

/// Returns the tax table.
#[utoipa::path(
    get, path = "/admin/v1/tax", tag = "pricing", operation_id = "get_tax",
    responses((status = 200, description = "The table", body = TaxTable), (status = 204, description = "The shop charges no tax"))
)]
async fn get_tax(call: Call) -> Result<Response, Problem> {
    let seen = call.read(|view| Ok(view.get::<Tax>(&())?)).await?;
    let response = if seen.value.is_some() { seen.answer()? } else { StatusCode::NO_CONTENT.into_response() };
    with_zone(&call, response).await
}

/// Sets up tax, or replaces the tax table.
#[utoipa::path(
    put, path = "/admin/v1/tax", tag = "pricing", operation_id = "put_tax",
    request_body = TaxTable,
    responses((status = 204, description = "The tax table applies from the next order on"))
)]
async fn put_tax(call: Call, body: Json<TaxTable>) -> Result<Response, Problem> {
    Ok(put_tax_table(&call, body.value, body.fingerprint).await?.no_content())
}

/// Deletes the tax table, so that the shop charges no tax.
#[utoipa::path(
    delete, path = "/admin/v1/tax", tag = "pricing", operation_id = "delete_tax",
    responses((status = 204, description = "The tax table was deleted"))
)]
async fn delete_tax(call: Call) -> Result<Response, Problem> {
    Ok(call.execute(SetTax { table: None }, call.no_body()).await?.no_content())
}

/// Returns the shipping table.
#[utoipa::path(
    get, path = "/admin/v1/shipping", tag = "pricing", operation_id = "get_shipping",
    responses((status = 200, description = "The table", body = ShippingTable))
)]
async fn get_shipping(call: Call) -> Result<Response, Problem> {
    let seen = call.read(|view| Ok(view.get::<Shipping>(&())?.unwrap_or_default())).await?;
    with_zone(&call, seen.answer()?).await
}

/// Replaces the shipping table.
#[utoipa::path(
    put, path = "/admin/v1/shipping", tag = "pricing", operation_id = "put_shipping",
    request_body = ShippingTable,
    responses((status = 204, description = "The shipping table applies from the next order on"))
)]
async fn put_shipping(call: Call, body: Json<ShippingTable>) -> Result<Response, Problem> {
    Ok(call
        .execute(shopnode_api_types::pricing::set_shipping(body.value)?, body.fingerprint)
        .await?
        .no_content())
}
