//! Reads arguments that are words or names in the API's JSON, by the API's own types.

use serde::de::DeserializeOwned;
use serde_json::Value;

/// Reads a value by its word in the API, like `published`; the error lists the words.
pub fn word<T: DeserializeOwned>(text: &str) -> Result<T, String> {
    serde_json::from_value(Value::String(text.to_owned())).map_err(|error| error.to_string())
}
