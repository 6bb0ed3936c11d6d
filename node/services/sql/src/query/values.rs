//! Parameters from JSON, and rows to JSON.

use rusqlite::Statement;
use rusqlite::types::{Value, ValueRef};
use serde_json::Value as Json;
use shop::{Code, Detail, Rejection};
use shopnode_api_types::sql::SqlResult;
use shopnode_api_types::{item, member};

use super::limits::{Exceeded, Limits};
use crate::Error;

const PARAMETERS: &str = "/parameters";
/// Every JSON parser reads integers up to this one exactly (RFC 7493, section 2.2).
const MAX_EXACT_INTEGER: u64 = (1 << 53) - 1;
/// The least that a value counts towards the size of a result, because a short one takes more memory than JSON.
const MIN_VALUE_BYTES: usize = 8;

/// Binds an array by position, or an object by name. Each parameter must have a value, and each value must be used.
pub(super) fn bind(statement: &mut Statement<'_>, parameters: &Json) -> Result<(), Error> {
    // Without the leading `?`, `:`, `@` or `$`.
    let name = |index| Some(statement.parameter_name(index)?.get(1..)?.to_owned());
    let names: Vec<Option<String>> = (1..=statement.parameter_count()).map(name).collect();
    let values = match parameters {
        Json::Null => by_position(&names, &[])?,
        Json::Array(values) => by_position(&names, values)?,
        Json::Object(values) => by_name(&names, values)?,
        _ => return Err(invalid(PARAMETERS, "the parameters must be an array or an object").into()),
    };
    for (index, value) in values.into_iter().enumerate() {
        statement.raw_bind_parameter(index + 1, value)?;
    }
    Ok(())
}

fn by_position(names: &[Option<String>], values: &[Json]) -> Result<Vec<Value>, Rejection> {
    let miscount = |wanted: usize| {
        invalid(
            PARAMETERS,
            format!("wrong number of parameters: the query takes {wanted}, and got {}", values.len()),
        )
    };
    if names.len() != values.len() {
        return Err(miscount(names.len()));
    }
    let value = |(index, name): (usize, &Option<String>)| {
        // SQLite numbers `$2` and `$1` in the order of their appearance, which nobody means.
        let number = name.as_ref().and_then(|name| name.parse::<usize>().ok()?.checked_sub(1));
        let index = number.unwrap_or(index);
        from_json(values.get(index).ok_or_else(|| miscount(index + 1))?, item(PARAMETERS, index))
    };
    names.iter().enumerate().map(value).collect()
}

fn by_name(
    names: &[Option<String>],
    values: &serde_json::Map<String, Json>,
) -> Result<Vec<Value>, Rejection> {
    let value = |name: &Option<String>| {
        let name =
            name.as_ref().ok_or_else(|| invalid(PARAMETERS, "the parameters for ? must be an array"))?;
        let missing = || invalid(PARAMETERS, format!("the parameter \"{name}\" has no value"));
        from_json(values.get(name).ok_or_else(missing)?, member(PARAMETERS, name))
    };
    let bound = names.iter().map(value).collect::<Result<_, _>>()?;
    match values.keys().find(|key| !names.iter().flatten().any(|name| name == *key)) {
        Some(unused) => Err(invalid(member(PARAMETERS, unused), "the query has no parameter with this name")),
        None => Ok(bound),
    }
}

fn from_json(value: &Json, pointer: String) -> Result<Value, Rejection> {
    match value {
        Json::Null => Ok(Value::Null),
        Json::Bool(value) => Ok(Value::Integer(i64::from(*value))),
        Json::String(text) => Ok(Value::Text(text.clone())),
        Json::Number(number) => {
            let real = || number.as_f64().filter(|_| number.is_f64()).map(Value::Real);
            let value = number.as_i64().map(Value::Integer).or_else(real);
            value
                .ok_or_else(|| invalid(pointer, "the integer does not fit into 64 bits: send it as a string"))
        }
        Json::Array(_) | Json::Object(_) => Err(invalid(
            pointer,
            "a parameter must be null, a boolean, a number or a string; send a list as a string of JSON, and \
             write IN (SELECT value FROM json_each(?))",
        )),
    }
}

fn invalid(pointer: impl Into<String>, detail: impl Into<Detail>) -> Rejection {
    Rejection::at(Code::QueryInvalid, pointer, detail)
}

/// Runs the statement, and returns all its rows or an error.
pub(super) fn collect(statement: &mut Statement<'_>, limits: Limits) -> Result<SqlResult, Error> {
    let columns: Vec<String> = statement.column_names().map(str::to_owned).collect();
    let mut found = statement.raw_query();
    let mut rows = Vec::new();
    let mut bytes = 0;
    while let Some(row) = found.next()? {
        if rows.len() == limits.rows {
            return Err(limits.error(Exceeded::Rows));
        }
        let mut values = Vec::with_capacity(columns.len());
        for index in 0..columns.len() {
            let value = to_json(row.get_ref(index)?);
            bytes += MIN_VALUE_BYTES.max(value.to_string().len() + 1);
            if bytes > limits.result_bytes {
                return Err(limits.error(Exceeded::ResultSize));
            }
            values.push(value);
        }
        rows.push(values);
    }
    Ok(SqlResult { columns, rows })
}

fn to_json(value: ValueRef<'_>) -> Json {
    match value {
        ValueRef::Null => Json::Null,
        ValueRef::Integer(number) if number.unsigned_abs() > MAX_EXACT_INTEGER => number.to_string().into(),
        ValueRef::Integer(number) => number.into(),
        ValueRef::Real(f64::INFINITY) => "Infinity".into(),
        ValueRef::Real(f64::NEG_INFINITY) => "-Infinity".into(),
        ValueRef::Real(number) => number.into(),
        ValueRef::Text(text) => String::from_utf8_lossy(text).into(),
        ValueRef::Blob(bytes) => bytes.iter().map(|byte| format!("{byte:02X}")).collect::<String>().into(),
    }
}
