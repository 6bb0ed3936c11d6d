//! Tables of JSON as it is, for responses that the types of this shopctl cannot hold.

use std::collections::BTreeSet;

use serde_json::Value;

use super::{Cell, Table};

impl Table {
    /// Makes a row for each value in a response, with its JSON Pointer.
    pub fn of_fields(response: &Value) -> Self {
        let mut table = Self::new(&["FIELD", "VALUE"]);
        table.add_fields("", response);
        table
    }

    /// Makes a row for each item, without its nested values.
    pub fn of_items(items: &[Value]) -> Self {
        let fields = items.iter().filter_map(Value::as_object).flatten();
        let flat = fields.filter(|(_, value)| value.is_string() || value.is_number());
        let names = BTreeSet::from_iter(flat.map(|(name, _)| name.as_str()));
        // Some lists wrap their items, and would show nothing that names them.
        if !["id", "name", "slug", "sku"].iter().any(|name| names.contains(name)) {
            return Self::of_fields(&items.into());
        }
        let mut table = Self::with_columns(&Vec::from_iter(names.iter().map(|name| name.to_uppercase())));
        for item in items {
            table.row(names.iter().map(|name| cell(&item[*name])).collect());
        }
        table
    }

    fn add_fields(&mut self, pointer: &str, value: &Value) {
        match value {
            Value::Null => {}
            Value::Object(fields) => {
                for (name, value) in fields {
                    self.add_fields(&format!("{pointer}/{name}"), value);
                }
            }
            Value::Array(items) => {
                for (index, item) in items.iter().enumerate() {
                    self.add_fields(&format!("{pointer}/{index}"), item);
                }
            }
            value => self.row(vec![Cell::text(pointer), cell(value)]),
        }
    }
}

fn cell(value: &Value) -> Cell {
    match value {
        Value::String(text) => Cell::text(text),
        other => Cell::maybe((!other.is_null()).then_some(other)),
    }
}
