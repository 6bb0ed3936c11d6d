//! Keeps the fields that this shopctl does not know when a verb reads a resource, changes it and writes it back.

use std::collections::BTreeMap;

use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use crate::failure::Failure;
use crate::output;

/// The fields that say which item of a list an object is. With another value in one of them, it is a new item.
const IDENTITY: [&str; 10] =
    ["key", "name", "list", "area", "category", "group", "kind", "currency", "tax_currency", "valid_from"];

/// Returns `edited` with those fields of `received` that the type `T` lacks. `received` is null for a new resource.
///
/// Requests must take `T` too: they reject the read-only fields of a view.
pub fn keep_unknown<T: Serialize + DeserializeOwned>(
    received: &Value,
    edited: &impl Serialize,
) -> Result<Value, Failure> {
    let known: Option<T> = output::read(&received.to_string())?;
    merge(received, &json!(known), json!(edited))
}

fn merge(received: &Value, known: &Value, edited: Value) -> Result<Value, Failure> {
    match (received, known, edited) {
        (_, _, edited) if received == known => Ok(edited),
        (Value::Object(received), Value::Object(known), Value::Object(mut edited)) => {
            for (name, value) in received {
                match (known.get(name), edited.get_mut(name)) {
                    (Some(known), Some(field)) => *field = merge(value, known, field.take())?,
                    (None, None) => _ = edited.insert(name.clone(), value.clone()),
                    // The edit has removed or set it.
                    _ => {}
                }
            }
            Ok(edited.into())
        }
        (Value::Array(received), Value::Array(known), Value::Array(edited)) => {
            merge_items(received, known, edited)
        }
        (_, _, edited) => Ok(edited),
    }
}

/// Items may have been added, removed or moved, so their positions say nothing.
fn merge_items(received: &[Value], known: &[Value], mut edited: Vec<Value>) -> Result<Value, Failure> {
    let mut stored = BTreeMap::<String, Vec<(&Value, &Value)>>::new();
    for (received, known) in received.iter().zip(known) {
        stored.entry(identity(known)).or_default().push((received, known));
    }
    let mut changed = Vec::new();
    for item in edited.iter_mut().filter(|item| item.is_object()) {
        let Some(candidates) = stored.get_mut(&identity(item)) else { continue };
        match candidates.iter().position(|(_, known)| **known == *item) {
            Some(at) => {
                let (received, known) = candidates.remove(at);
                *item = merge(received, known, item.take())?;
            }
            None => changed.push(item),
        }
    }
    for item in changed {
        let mut results = Vec::new();
        for (received, known) in stored.get(&identity(item)).into_iter().flatten() {
            results.push(merge(received, known, item.clone())?);
        }
        results.dedup();
        if results.len() > 1 {
            return Err(Failure::Failed(format!(
                "{item} could replace several rows, which differ in fields that this shopctl does not know: \
                 upgrade shopctl, or change one row at a time"
            )));
        }
        if let Some(result) = results.pop() {
            *item = result;
        }
    }
    Ok(edited.into())
}

fn identity(item: &Value) -> String {
    json!(IDENTITY.map(|name| &item[name])).to_string()
}
