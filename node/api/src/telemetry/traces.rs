//! Routes that search spans and return traces.

use axum::response::Response;
use http::StatusCode;
use shop::user::Scope;
use shopnode_app::telemetry::parameters::SearchQuery;
use shopnode_app::telemetry::traces::{OutcomeQuery, SpansView, TraceView, find, search};
use shopnode_gateway::{Call, PathId, Policy, Problem, Query, Routes, json, routes};

pub fn routes(routes: Routes) -> Routes {
    let policy = Policy::only(Scope::LogsRead).stateless();
    routes.add(routes!(list), policy).add(routes!(get), policy)
}

/// Searches the traces of all nodes, newest first.
///
/// Lists the top-level spans of requests, payments, emails, SMS messages and jobs. With `text` or `failed`, their child
/// spans are included.
#[utoipa::path(
    get, path = "/admin/v1/traces", tag = "operations", operation_id = "search_traces",
    params(SearchQuery, OutcomeQuery),
    responses((status = 200, description = "Spans, and the nodes whose spans are missing", body = SpansView))
)]
async fn list(
    call: Call,
    Query(asked): Query<SearchQuery>,
    Query(outcome): Query<OutcomeQuery>,
) -> Result<Response, Problem> {
    json(StatusCode::OK, &search(&call.app, &asked, &outcome).await?, None)
}

/// Returns one trace, with the spans of all nodes.
///
/// A span named `missing` is a placeholder for a span that no node has, but whose children are known.
#[utoipa::path(
    get, path = "/admin/v1/traces/{id}", tag = "operations", operation_id = "get_trace",
    params(("id" = String, Path, description = "A trace id, a request id, or the id or number of an order")),
    responses((status = 200, description = "The trace", body = TraceView))
)]
async fn get(call: Call, PathId(id): PathId<String>) -> Result<Response, Problem> {
    json(StatusCode::OK, &find(&call.app, &id).await?, None)
}
