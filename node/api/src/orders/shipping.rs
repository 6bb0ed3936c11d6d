//! Routes that pack and ship many orders at once.

use axum::response::Response;
use http::StatusCode;
use shop::user::Scope;
use shopnode_api_types::Page;
use shopnode_api_types::order::{PackingList, PackingQuery, ShipmentResult, ShipmentsInput};
use shopnode_app::orders::packing::{named_orders, packing_list};
use shopnode_app::orders::shipments::ship_orders;
use shopnode_gateway::{Call, Json, Policy, Problem, Query, Routes, json, routes};

pub fn routes(routes: Routes) -> Routes {
    routes
        .add(routes!(pack), Policy::only(Scope::OrdersRead))
        .add(routes!(ship), Policy::only(Scope::OrdersWrite).key_required())
}

/// Returns the pick list and the packing slips of some orders.
#[utoipa::path(
    get, path = "/admin/v1/packing-list", tag = "orders", operation_id = "get_packing_list",
    params(PackingQuery),
    responses((status = 200, description = "What to fetch and pack", body = PackingList))
)]
async fn pack(call: Call, Query(query): Query<PackingQuery>) -> Result<Response, Problem> {
    packing_list(&call, named_orders(&call, &query.orders).await?).await?.answer()
}

/// Ships everything that is left of each of several orders.
///
/// Each order succeeds or fails by itself, so check each result's `error`.
#[utoipa::path(
    post, path = "/admin/v1/fulfilments", tag = "orders", operation_id = "fulfil_orders",
    request_body = ShipmentsInput,
    responses((status = 200, description = "One result for each order, in the order of the request", body = Page<ShipmentResult>))
)]
async fn ship(call: Call, body: Json<ShipmentsInput>) -> Result<Response, Problem> {
    let data = ship_orders(&call, &body.value.orders, body.fingerprint).await?;
    json(StatusCode::OK, &Page { data, next_cursor: None }, None)
}
