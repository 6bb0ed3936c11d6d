//! Runs the SQL queries of staff and partners.

use shop::settings::settings;
use shopnode_api_types::settings::time_zone;
use shopnode_api_types::sql::{SqlQuery, SqlResult};
use shopnode_gateway::{Call, Problem, ReadResult};
use shopnode_sql::Lane;
use shopnode_sql::query::{Query, Turn};

/// Runs one `SELECT` statement with the caller's rights.
///
/// # Errors
/// As [`Turn::wait`], [`Call::snapshot`] and [`Query::run`].
pub async fn run_query(call: &Call, input: SqlQuery) -> Result<ReadResult<SqlResult>, Problem> {
    // The turn comes first, so that a waiting query takes no connection from reports and exports.
    let turn = Turn::wait(call.deadline).await?;
    let snapshot = call.snapshot(Lane::Long).await?;
    let zone = call.app.read_now(|view| Ok(settings(view)?.time_zone))?.value;
    let query = Query {
        input,
        caller: call.principal.identity(),
        rights: call.rights(),
        time_zone: time_zone(zone.as_deref()),
    };
    let index = snapshot.index();
    Ok(ReadResult { value: query.run(turn, snapshot, call.deadline).await?, index })
}
