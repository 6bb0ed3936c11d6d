//! Reads a response without the fields that this shopctl does not know.
//!
//! The shared types reject unknown fields, as requests and users' files need. So this deserializer hands a struct only
//! the fields that it declares. It cannot see into `flatten`, `tag`, `untagged` or a variant's named fields, which serde reads as maps.
//!
//! serde compiles a type again for each deserializer. So this one reads all responses, and calls no other.

use serde::de::value::{BorrowedStrDeserializer, MapAccessDeserializer, MapDeserializer, SeqDeserializer};
use serde::de::{self, Deserializer, Expected, IntoDeserializer, MapAccess, Unexpected, Visitor};
use serde_json::{Error, Map, Number, Value};

#[derive(Clone, Copy)]
pub struct Tolerant<'a>(pub &'a Value);

/// Returns whether a response has the expected shape, but a value that may be newer, such as a state or a scope.
pub fn is_unknown_value(error: &Error) -> bool {
    let text = error.to_string();
    error.is_data()
        && !["missing field", "invalid type", "invalid length"].iter().any(|start| text.starts_with(start))
}

impl<'de> Deserializer<'de> for Tolerant<'de> {
    type Error = Error;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        match self.0 {
            Value::Null => visitor.visit_unit(),
            Value::Bool(flag) => visitor.visit_bool(*flag),
            Value::Number(number) => number.deserialize_any(visitor),
            Value::String(text) => visitor.visit_borrowed_str(text),
            Value::Array(items) => SeqDeserializer::new(items.iter().map(Self)).deserialize_any(visitor),
            Value::Object(object) => visitor.visit_map(fields(object, None)),
        }
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        known: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        match self.0 {
            Value::Object(object) => visitor.visit_map(fields(object, Some(known))),
            other => Err(wrong_type(other, &visitor)),
        }
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        _: &'static str,
        _: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        match self.0 {
            Value::String(name) => visitor.visit_enum(BorrowedStrDeserializer::new(name)),
            Value::Object(object) if object.len() == 1 => {
                visitor.visit_enum(MapAccessDeserializer::new(fields(object, None)))
            }
            other => Err(wrong_type(other, &visitor)),
        }
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        if self.0.is_null() { visitor.visit_none() } else { visitor.visit_some(self) }
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        visitor: V,
    ) -> Result<V::Value, Error> {
        visitor.visit_newtype_struct(self)
    }

    serde::forward_to_deserialize_any! {
        bool i8 i16 i32 i64 i128 u8 u16 u32 u64 u128 f32 f64 char str string bytes byte_buf
        unit unit_struct seq tuple tuple_struct map identifier ignored_any
    }
}

impl<'de> IntoDeserializer<'de, Error> for Tolerant<'de> {
    type Deserializer = Self;

    fn into_deserializer(self) -> Self {
        self
    }
}

/// Returns the fields of an object: those that are `known`, or else all.
fn fields<'de>(
    object: &'de Map<String, Value>,
    known: Option<&'static [&'static str]>,
) -> impl MapAccess<'de, Error = Error> {
    let wanted =
        object.iter().filter(move |(name, _)| known.is_none_or(|known| known.contains(&name.as_str())));
    MapDeserializer::new(wanted.map(|(name, value)| (Name(name), Tolerant(value))))
}

fn wrong_type(found: &Value, expected: &dyn Expected) -> Error {
    let found = match found {
        Value::Null => "null",
        Value::Bool(_) => "boolean",
        Value::Number(_) => "number",
        Value::String(_) => "string",
        Value::Array(_) => "array",
        Value::Object(_) => "object",
    };
    de::Error::invalid_type(Unexpected::Other(found), expected)
}

/// The name of a field, or the key of a map.
struct Name<'a>(&'a str);

/// JSON writes a key as a text, even if it is a number such as a node's id.
macro_rules! integers {
    ($($method:ident)*) => {$(
        fn $method<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
            match self.0.parse::<Number>() {
                Ok(number) => number.deserialize_any(visitor),
                Err(_) => self.deserialize_any(visitor),
            }
        }
    )*};
}

impl<'de> Deserializer<'de> for Name<'de> {
    type Error = Error;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_borrowed_str(self.0)
    }

    integers!(deserialize_u8 deserialize_u16 deserialize_u32 deserialize_u64);
    integers!(deserialize_i8 deserialize_i16 deserialize_i32 deserialize_i64);

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        _: &'static str,
        _: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        visitor.visit_enum(BorrowedStrDeserializer::new(self.0))
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        visitor: V,
    ) -> Result<V::Value, Error> {
        visitor.visit_newtype_struct(self)
    }

    serde::forward_to_deserialize_any! {
        bool i128 u128 f32 f64 char str string bytes byte_buf option
        unit unit_struct seq tuple tuple_struct map struct identifier ignored_any
    }
}

impl<'de> IntoDeserializer<'de, Error> for Name<'de> {
    type Deserializer = Self;

    fn into_deserializer(self) -> Self {
        self
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use serde::Deserialize;
    use serde_json::{Value, json};

    use super::{Tolerant, is_unknown_value};

    #[derive(Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
    #[serde(rename_all = "snake_case", deny_unknown_fields)]
    enum State {
        Ready,
        Behind(Lag),
    }

    #[derive(Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
    #[serde(deny_unknown_fields)]
    struct Lag {
        entries: u32,
    }

    #[derive(Debug, PartialEq, Deserialize)]
    #[serde(deny_unknown_fields)]
    struct Cluster {
        nodes: BTreeMap<u64, Vec<Option<State>>>,
        counts: BTreeMap<State, i64>,
    }

    fn read(response: &Value) -> serde_json::Result<Cluster> {
        Cluster::deserialize(Tolerant(response))
    }

    #[test]
    fn unknown_fields_are_left_out_at_any_depth() {
        let states = json!(["ready", null, {"behind": {"entries": 3, "new": 1}}]);
        let response = json!({"nodes": {"2": states}, "counts": {"ready": -1}, "new": {}});
        let states = vec![Some(State::Ready), None, Some(State::Behind(Lag { entries: 3 }))];
        let expected = Cluster { nodes: [(2, states)].into(), counts: [(State::Ready, -1)].into() };
        assert_eq!(read(&response).unwrap(), expected);
    }

    #[test]
    fn a_new_value_is_told_apart_from_another_shape() {
        let is_new = |nodes| is_unknown_value(&read(&json!({"nodes": nodes, "counts": {}})).unwrap_err());
        assert!(is_new(json!({"2": ["paused"]})));
        assert!(!is_new(json!({"2": [7]})));
        assert!(!is_new(json!({"two": []})));
        assert!(!is_unknown_value(&read(&json!([{}, {}])).unwrap_err()));
    }
}
