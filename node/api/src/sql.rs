//! The routes for SQL queries.

use axum::response::Response;
use http::StatusCode;
use shop::user::Scope;
use shopnode_api_types::sql::{SqlQuery, SqlResult, SqlSchema};
use shopnode_app::sql::run_query;
use shopnode_gateway::{Call, Json, Policy, Problem, Routes, json, routes};
use shopnode_sql::query::describe;

pub fn routes(routes: Routes) -> Routes {
    routes
        .add(routes!(query), Policy::only(Scope::SqlRead).changes_nothing())
        .add(routes!(schema), Policy::only(Scope::SqlRead).stateless())
}

/// Runs an SQL query.
///
/// The query is one `SELECT` statement in SQLite's dialect. Each table needs the scope that reads its data in the API, and
/// personal data needs `customers:read`. A query that exceeds a limit fails: a result is never truncated.
#[utoipa::path(
    post, path = "/admin/v1/sql", tag = "sql", operation_id = "run_sql_query",
    request_body = SqlQuery,
    responses((status = 200, description = "The result", body = SqlResult))
)]
async fn query(call: Call, body: Json<SqlQuery>) -> Result<Response, Problem> {
    run_query(&call, body.value).await?.answer()
}

/// Lists the tables and columns that the caller may query.
#[utoipa::path(
    get, path = "/admin/v1/sql/schema", tag = "sql", operation_id = "get_sql_schema",
    responses((status = 200, description = "The schema", body = SqlSchema))
)]
async fn schema(call: Call) -> Result<Response, Problem> {
    json(StatusCode::OK, &describe(call.rights()), None)
}
