//! The route of the search for staff.

use axum::response::Response;
use shopnode_api_types::find::{FindQuery, Matches};
use shopnode_app::find::find;
use shopnode_gateway::{Call, Policy, Problem, Query, Routes, routes};

pub fn routes(routes: Routes) -> Routes {
    routes.add(routes!(search), Policy::any_staff())
}

/// Searches orders, customers, products, promotions and pages.
///
/// It is restricted to the shop's staff. Each type is searched only if the caller has the scope that lists it.
#[utoipa::path(
    get, path = "/admin/v1/search", tag = "reports", operation_id = "search_everything",
    params(FindQuery),
    responses((status = 200, description = "The matches", body = Matches))
)]
async fn search(call: Call, Query(query): Query<FindQuery>) -> Result<Response, Problem> {
    find(&call, query).await?.answer()
}
