//! SQL queries, their results, and the schema.

use serde::{Deserialize, Serialize};
use serde_json::Value;
use utoipa::ToSchema;

/// The body of `POST /admin/v1/sql`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SqlQuery {
    /// One `SELECT` statement in SQLite's dialect.
    #[schema(example = "SELECT number, total FROM orders WHERE payment_status = ? LIMIT 10")]
    pub query: String,
    /// An array with a value for each `?` or `?N`, or an object with a value for each `:name`. A value is null, a boolean, a
    /// number or a string.
    #[serde(default)]
    #[schema(example = json!(["paid"]))]
    pub parameters: Value,
}

/// The complete result of a query.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct SqlResult {
    pub columns: Vec<String>,
    /// The values of each row, in the order of `columns`: null, a number or a string. Blobs (in hexadecimal), infinities and
    /// integers beyond 53 bits are strings.
    pub rows: Vec<Vec<Value>>,
}

/// The tables and columns that the caller may read.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SqlSchema {
    pub tables: Vec<SqlTable>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SqlTable {
    pub name: String,
    pub description: String,
    pub columns: Vec<SqlColumn>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SqlColumn {
    pub name: String,
    /// `INTEGER`, `REAL` or `TEXT`.
    #[serde(rename = "type")]
    pub sql_type: String,
    /// Empty if the name says it all.
    pub description: String,
}
