//! The route that returns metrics over time.

use axum::response::Response;
use http::StatusCode;
use shop::user::Scope;
use shopnode_app::telemetry::metrics::{MetricsRangeView, RangeQuery, range};
use shopnode_gateway::{Call, Policy, Problem, Query, Routes, json, routes};

pub fn routes(routes: Routes) -> Routes {
    routes.add(routes!(get), Policy::only(Scope::ClusterRead).stateless())
}

/// Returns requests, errors, latency, orders, payments, queues, lag, disk and memory over time.
///
/// Each node retains one day at 10-second resolution, and 30 days at 5-minute resolution.
#[utoipa::path(
    get, path = "/admin/v1/metrics/range", tag = "operations", operation_id = "get_metrics_range",
    params(RangeQuery),
    responses((status = 200, description = "Points, oldest first", body = MetricsRangeView))
)]
async fn get(call: Call, Query(asked): Query<RangeQuery>) -> Result<Response, Problem> {
    json(StatusCode::OK, &range(&call.app, &asked).await?, None)
}
