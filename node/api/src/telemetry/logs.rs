//! The route that searches log lines.

use axum::response::Response;
use http::StatusCode;
use shop::user::Scope;
use shopnode_app::telemetry::logs::{LevelQuery, LogsView, search};
use shopnode_app::telemetry::parameters::SearchQuery;
use shopnode_gateway::{Call, Policy, Problem, Query, Routes, json, routes};

pub fn routes(routes: Routes) -> Routes {
    routes.add(routes!(list), Policy::only(Scope::LogsRead).stateless())
}

/// Searches the logs of all nodes, newest first.
///
/// `order` and `sku` match the lines that mention the order or SKU, and the lines of its recent traces.
#[utoipa::path(
    get, path = "/admin/v1/logs", tag = "operations", operation_id = "search_logs",
    params(SearchQuery, LevelQuery),
    responses((status = 200, description = "Log lines, and the nodes whose lines are missing", body = LogsView))
)]
async fn list(
    call: Call,
    Query(asked): Query<SearchQuery>,
    Query(level): Query<LevelQuery>,
) -> Result<Response, Problem> {
    json(StatusCode::OK, &search(&call.app, &asked, &level).await?, None)
}
