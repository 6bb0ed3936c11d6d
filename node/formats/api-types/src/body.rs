//! Reads JSON bodies: into a typed value, or a rejection that points at the error.

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::{Error, Value};
use serde_path_to_error::{Deserializer, Path, Segment, Track};
use shop::codes::Code;
use shop::detail;
use shop::input::{NOT_WHOLE, read_refusal};
use shop::rejection::Rejection;
use utoipa::ToSchema;

use crate::checks::{item, member};
use crate::objects::ObjectsOnly;

/// An empty body: `{}`, or none at all.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Empty {}

/// Converts a JSON value, such as the result of a merge patch, to the type that a route reads.
///
/// # Errors
/// `invalid_value` for any error. The patch itself could be read, but its result is not allowed (RFC 5789,
/// section 2.2).
pub fn from_value<T: DeserializeOwned>(value: Value) -> Result<T, Rejection> {
    read(&value, |error, path| place(Code::InvalidValue, error, path))
}

/// Converts a request's body to the type that a route reads.
///
/// # Errors
/// As [`misread`].
pub fn from_body<T: DeserializeOwned>(body: &Value) -> Result<T, Rejection> {
    read(body, misread)
}

fn read<T: DeserializeOwned>(value: &Value, reject: fn(&Error, &Path) -> Rejection) -> Result<T, Rejection> {
    let mut track = Track::new();
    let read = T::deserialize(Deserializer::new(ObjectsOnly(value), &mut track));
    read.map_err(|error| reject(&error, &track.path()))
}

/// Makes the rejection of a body that could not be read. `malformed_body` means that it is not JSON, or does
/// not have the route's shape (types, missing and unknown members). `invalid_value` means that a value has
/// the right type but is not allowed, like an unknown currency or a number out of range. The rejection points
/// at the place, unless the body is not JSON at all.
pub fn misread(error: &Error, path: &Path) -> Rejection {
    if !error.is_data() {
        return Rejection::new(Code::MalformedBody, without_content(error));
    }
    let shape = ["invalid type: ", "invalid length ", "missing field ", "unknown field ", "duplicate field "];
    let said = error.to_string();
    match shape.iter().any(|kind| said.starts_with(kind)) || said.contains(NOT_WHOLE) {
        true => place(Code::MalformedBody, error, path),
        false => place(Code::InvalidValue, error, path),
    }
}

fn place(code: Code, error: &Error, path: &Path) -> Rejection {
    let mut detail = without_content(error);
    // The pointer names the place better than line and column do. In the message, these would seem to belong
    // to the example before them.
    if error.line() > 0
        && let Some(end) = detail.rfind(" at line ")
    {
        detail.truncate(end);
    }
    let keyed = match detail.strip_circumfix("missing field `", '`') {
        Some(missing) => detail!("missing field `{missing}`", missing),
        None => read_refusal(&detail),
    };
    Rejection::at(code, pointer(path, &detail), keyed)
}

/// Returns the message without the client's own text, which may be personal and goes into the client's logs.
pub fn without_content(error: &Error) -> String {
    let text = error.to_string();
    for (kind, expected) in [("invalid type: ", ", expected "), ("invalid value: ", ", expected ")] {
        if let Some(rest) = text.strip_prefix(kind)
            && let Some((found, expected)) = rest.rsplit_once(expected)
        {
            // `string "ada"` becomes `string`.
            let kind_found = found.split([' ', '`']).next().unwrap_or_default();
            return format!("{kind}{kind_found}, expected {expected}");
        }
    }
    match text.strip_prefix("unknown variant `").and_then(|rest| rest.split_once("`, ")) {
        Some((_, expected)) => format!("unknown variant, {expected}"),
        None => text,
    }
}

fn pointer(path: &Path, detail: &str) -> String {
    let pointer = path.iter().fold(String::new(), |pointer, segment| match segment {
        Segment::Seq { index } => item(&pointer, *index),
        Segment::Map { key } | Segment::Enum { variant: key } => member(&pointer, key),
        Segment::Unknown => pointer,
    });
    // The message names an unknown field; the path does not always have it.
    let unknown = detail.strip_prefix("unknown field `").and_then(|rest| rest.split_once('`'));
    match unknown {
        Some((name, _)) if !pointer.ends_with(&member("", name)) => member(&pointer, name),
        _ => pointer,
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::{Strategy, any, proptest};
    use serde::Deserialize;
    use serde_json::{Value, json};
    use shop::money::Money;

    use super::from_value;

    #[derive(Debug, Deserialize)]
    #[serde(deny_unknown_fields)]
    struct Body {
        #[serde(rename = "pri/ces")]
        #[allow(dead_code)]
        prices: Vec<Money>,
    }

    #[test]
    fn troubles_have_a_code_and_a_pointer_and_repeat_nothing() {
        let check = |body: Value, pointer: &str| {
            let rejection = from_value::<Body>(body.clone()).unwrap_err();
            assert_eq!(rejection.code.as_str(), "invalid_value", "{body}");
            assert_eq!(rejection.errors[0].pointer, pointer, "{body}");
            assert!(!rejection.detail.contains("ada"), "{}", rejection.detail);
        };
        let price =
            |amount: Value, currency: &str| json!({"pri/ces": [{"amount": amount, "currency": currency}]});
        check(price(json!("ada"), "EUR"), "/pri~1ces/0/amount");
        check(price(json!(1), "xyz"), "/pri~1ces/0/currency");
        check(json!({"pri/ces": [], "x~": 1}), "/x~0");
        check(json!({"pri/ces": [[1, "EUR"]]}), "/pri~1ces/0");
        check(json!([]), "");
        check(json!({}), "");
    }

    fn json_of(depth: u32) -> impl Strategy<Value = Value> {
        let leaf = any::<Option<i64>>().prop_map(|number| json!(number));
        leaf.prop_recursive(depth, 64, 4, |inner| {
            let pair = ("pri/ces|amount|currency|x", inner.clone());
            let members = proptest::collection::btree_map(pair.0, pair.1, 0..4);
            let items = proptest::collection::vec(inner, 0..4);
            proptest::prop_oneof![
                members.prop_map(|members| json!(members)),
                items.prop_map(|items| json!(items))
            ]
        })
    }

    proptest! {
        #[test]
        fn any_value_is_read_without_a_panic(value in json_of(4)) {
            let _ = from_value::<Body>(value);
        }
    }
}
