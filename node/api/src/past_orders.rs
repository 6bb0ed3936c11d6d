//! Routes for the orders that were imported from another system.

use axum::response::Response;
use shop::past_order::PastOrder;
use shop::user::Scope;
use shopnode_api_types::Page;
use shopnode_api_types::past_order::{MyPastOrdersQuery, PastOrdersQuery};
use shopnode_app::past_orders::{list_past_orders, own_past_orders};
use shopnode_gateway::{Call, Policy, Problem, Query, Routes, routes};

pub fn routes(routes: Routes) -> Routes {
    routes.add(routes!(list), Policy::staff(Scope::OrdersRead)).add(routes!(list_own), Policy::account())
}

/// Lists the orders that were imported from another system, newest first.
#[utoipa::path(
    get, path = "/admin/v1/past-orders", tag = "orders", operation_id = "list_past_orders",
    params(PastOrdersQuery),
    responses((status = 200, description = "Past orders", body = Page<PastOrder>))
)]
async fn list(call: Call, Query(query): Query<PastOrdersQuery>) -> Result<Response, Problem> {
    list_past_orders(&call, query).await?.answer()
}

/// Lists the customer's orders that were imported from another system, newest first.
#[utoipa::path(
    get, path = "/store/v1/me/past-orders", tag = "store", operation_id = "list_my_past_orders",
    params(MyPastOrdersQuery),
    responses((status = 200, description = "Past orders", body = Page<PastOrder>))
)]
async fn list_own(call: Call, Query(query): Query<MyPastOrdersQuery>) -> Result<Response, Problem> {
    own_past_orders(&call, query).await?.answer()
}
