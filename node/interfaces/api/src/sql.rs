//! The routes for SQL queries.

use http::StatusCode;
use shopnode_app::sql::run_query;
use shopnode_gateway::json;
use shopnode_operations as op;
use shopnode_sql::query::describe;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::RunSqlQuery, async |call, body| run_query(&call, body.value).await?.answer());
    api.add(op::GetSqlSchema, async |call, ()| json(StatusCode::OK, &describe(call.rights()), None));
}
