//! The SQL of staff and partners: one `SELECT` on the documented tables, within limits.

mod access;
mod limits;
mod manual;
#[cfg(test)]
mod tests;
mod text;
mod values;

use std::sync::Arc;
use std::time::Instant;

use jiff::tz::TimeZone;
use rusqlite::config::DbConfig;
use rusqlite::functions::FunctionFlags;
use rusqlite::{Connection, ErrorCode};
use shop::Code;
use shopnode_api_types::sql::{SqlQuery, SqlResult};

use self::access::Access;
pub use self::limits::Turn;
use self::limits::{Exceeded, Limits, Watch};
pub use self::manual::describe;
use self::text::Text;
use crate::schema::Rights;
use crate::{Error, Snapshot};

/// The functions that convert a time to the shop's time zone, with their formats.
const LOCAL_FUNCTIONS: [(&str, &str); 2] = [("local_date", "%Y-%m-%d"), ("local_time", "%Y-%m-%d %H:%M:%S")];

/// A user's query, with all that it depends on.
pub struct Query {
    pub input: SqlQuery,
    /// Who asks, for the log.
    pub caller: String,
    pub rights: Rights,
    pub time_zone: TimeZone,
}

impl Query {
    /// Runs and logs the query. `snapshot` must be of [`Lane::Long`](crate::Lane::Long), because its connection is changed.
    /// The result comes before `deadline`. Dropping the future stops the query.
    ///
    /// # Errors
    /// `query_invalid`, `query_limit_exceeded`, or `forbidden`.
    pub async fn run(self, turn: Turn, snapshot: Snapshot, deadline: Instant) -> Result<SqlResult, Error> {
        self.run_within(Limits::until(deadline), turn, snapshot).await
    }

    async fn run_within(self, limits: Limits, turn: Turn, snapshot: Snapshot) -> Result<SqlResult, Error> {
        let watch = Watch::start(limits);
        let deadline = watch.deadline;
        let _stop = watch.stop_on_drop();
        let result = snapshot.run(deadline, move |db| {
            // The thread holds the turn, because it can outlast the request.
            let _turn = turn;
            let started = Instant::now();
            let text = Text::new(&self.input.query);
            let result = self.execute(db, &text, &watch);
            self.log(&text, started, &result);
            result
        });
        // SQLite cannot be interrupted within a function, so the response does not wait for it.
        let result = tokio::time::timeout_at(deadline.into(), result).await;
        result.unwrap_or_else(|_| Err(limits.error(Exceeded::Time)))
    }

    fn execute(&self, db: &mut Connection, text: &Text<'_>, watch: &Arc<Watch>) -> Result<SqlResult, Error> {
        let sql = text.statement()?;
        // Otherwise a misspelled name in double quotes is silently read as a string.
        db.set_db_config(DbConfig::SQLITE_DBCONFIG_DQS_DML, false)?;
        add_local_functions(db, &self.time_zone)?;
        let access = Access::new(db, self.rights)?;
        watch.install(db)?;
        access.install(db)?;
        let select = || {
            let mut statement = db.prepare(sql)?;
            access.check_plan(db, sql, text)?;
            values::bind(&mut statement, &self.input.parameters)?;
            values::collect(&mut statement, watch.limits)
        };
        select().map_err(|error| match error {
            Error::Sqlite(error) => {
                access.denial(text).or_else(|| watch.cause(&error)).unwrap_or_else(|| explain(error, text))
            }
            other => other,
        })
    }

    fn log(&self, text: &Text<'_>, started: Instant, result: &Result<SqlResult, Error>) {
        let outcome = match result {
            Ok(_) => "ok",
            Err(Error::Rejected(rejection)) => rejection.code.as_str(),
            Err(_) => Code::Internal.as_str(),
        };
        tracing::info!(
            caller = self.caller,
            query = text.redacted(result.is_ok()),
            rows = result.as_ref().ok().map(|result| result.rows.len()),
            elapsed_ms = started.elapsed().as_micros() as f64 / 1_000.0,
            outcome,
            "ran an SQL query"
        );
    }
}

/// Returns the error for the client. SQLite's messages quote the query, so none may reach the log as an internal error.
fn explain(error: rusqlite::Error, text: &Text<'_>) -> Error {
    use ErrorCode::{AuthorizationForStatementDenied, ConstraintViolation, TypeMismatch, Unknown};
    match error {
        rusqlite::Error::SqlInputError { msg, offset, .. } => {
            text.error(Code::QueryInvalid, usize::try_from(offset).ok(), &msg)
        }
        rusqlite::Error::SqliteFailure(cause, message) => match (cause.code, message) {
            (
                Unknown | TypeMismatch | ConstraintViolation | AuthorizationForStatementDenied,
                Some(message),
            ) => text.error(Code::QueryInvalid, text.place_of_message(&message), &message),
            _ => rusqlite::Error::SqliteFailure(cause, None).into(),
        },
        other => other.into(),
    }
}

fn add_local_functions(db: &Connection, zone: &TimeZone) -> rusqlite::Result<()> {
    for (name, format) in LOCAL_FUNCTIONS {
        let zone = zone.clone();
        let flags = FunctionFlags::SQLITE_UTF8 | FunctionFlags::SQLITE_DETERMINISTIC;
        db.create_scalar_function(name, 1, flags, move |arguments| {
            let invalid = || {
                let detail = format!("{name}() takes an RFC 3339 time, such as '2026-01-31T12:00:00Z'");
                rusqlite::Error::UserFunctionError(detail.into())
            };
            let Some(time) = arguments.get_raw(0).as_str_or_null().map_err(|_| invalid())? else {
                return Ok(None);
            };
            let time: jiff::Timestamp = time.parse().map_err(|_| invalid())?;
            Ok(Some(zone.to_datetime(time).strftime(format).to_string()))
        })?;
    }
    Ok(())
}
