//! Makes a JSON document of a form's fields.
//!
//! A field's name is a JSON pointer (RFC 6901) without its first slash. A step can also be:
//! - `@KEY`: the item of an array with that id, name or currency. It stays the same item if a colleague reorders the array.
//! - `+N`: a new item, which exists only if one of its fields was changed.
//! - `=NAME`: a member whose name could be taken for another kind of step.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Map, Value};
use shopnode_api_types::{Checks, member};
use shopnode_gateway::Problem;

use super::address::postal_code_error;
use super::kind::Kind;
use super::{Seen, Typed};

/// The members by which `@KEY` finds an item.
const KEYS: [&str; 7] = ["id", "sku", "name", "slug", "currency", "location_id", "key"];
const MAX_STEPS: usize = 16;

#[derive(Debug)]
enum Step {
    Member(String),
    Item(usize),
}

fn unescaped(step: &str) -> String {
    step.replace("~1", "/").replace("~0", "~")
}

fn is_item(step: &str) -> bool {
    step.starts_with(['@', '+']) || step.parse::<usize>().is_ok()
}

fn position(array: &Value, step: &str) -> Option<usize> {
    let items = array.as_array()?;
    let Some(key) = step.strip_prefix('@').map(unescaped) else {
        return step.parse().ok().filter(|at| !step.starts_with('+') && *at < items.len());
    };
    items.iter().position(|item| *item == key || KEYS.iter().any(|name| item[name] == key))
}

fn member_name(step: &str) -> String {
    unescaped(step.trim_prefix('='))
}

/// Returns the value of a field in a record.
pub(super) fn get<'a>(record: &'a Value, name: &str) -> &'a Value {
    name.split('/').fold(record, |value, step| match is_item(step) {
        true => position(value, step).map_or(&Value::Null, |at| &value[at]),
        false => &value[member_name(step)],
    })
}

/// Returns each start of a name that ends with a new item.
fn new_items(name: &str) -> impl Iterator<Item = &str> {
    name.match_indices("/+")
        .map(move |(at, _)| name[at + 1..].find('/').map_or(name, |end| &name[..at + 1 + end]))
}

/// Returns the document, and the pointer of each field in it. With a record, only changed fields are written to it.
pub(super) fn build(typed: &Typed, record: Option<Value>) -> Result<(Value, Vec<(String, String)>), Problem> {
    let fields = || typed.seen.iter().filter(|field| !field.0.starts_with('_'));
    let used: BTreeSet<_> =
        fields().filter(|field| typed.is_changed(field)).flat_map(|field| new_items(&field.0)).collect();
    let is_new = record.is_none();
    let record = record.unwrap_or_default();
    let mut document = record.clone();
    let mut checks = Checks::new();
    let mut places = Places::default();
    let mut located = Vec::new();
    let mut removed = Vec::new();
    for field @ Seen(name, kind, _) in fields() {
        if !new_items(name).all(|item| used.contains(item)) {
            continue;
        }
        let steps = places.steps(&record, name);
        let is_changed = typed.is_changed(field);
        if *kind == Kind::Remove {
            removed.extend(is_changed.then_some(steps));
            continue;
        }
        if is_changed || is_new || new_items(name).next().is_some() {
            match kind.read(typed.value(field), &typed.locale) {
                Ok(value) => set(&mut document, &steps, value),
                Err(detail) => checks.fail(format!("/{name}"), detail),
            }
        }
        if let Some(error) = postal_code_error(typed, name) {
            checks.fail(format!("/{name}"), error.detail());
        }
        located.push((name, steps));
    }
    checks.finish()?;
    removed.iter().for_each(|steps| set(&mut document, steps, Value::Null));
    hollow(&mut document);
    let pointers = located
        .into_iter()
        .filter_map(|(name, steps)| Some((name.clone(), pointer(&document, &steps)?)))
        .collect();
    Ok((without_nulls(document), pointers))
}

/// The positions of the items that a form adds, by array and step.
#[derive(Default)]
struct Places<'a>(BTreeMap<&'a str, Vec<&'a str>>);

impl<'a> Places<'a> {
    fn steps(&mut self, mut value: &Value, name: &'a str) -> Vec<Step> {
        let mut steps = Vec::new();
        let mut start = 0;
        for step in name.splitn(MAX_STEPS, '/') {
            if is_item(step) {
                let at = position(value, step).unwrap_or_else(|| {
                    let added = self.0.entry(&name[..start]).or_default();
                    let place = added.iter().rposition(|known| *known == step).unwrap_or_else(|| {
                        added.push(step);
                        added.len() - 1
                    });
                    value.as_array().map_or(0, Vec::len) + place
                });
                value = &value[at];
                steps.push(Step::Item(at));
            } else {
                value = &value[member_name(step)];
                steps.push(Step::Member(member_name(step)));
            }
            start += step.len() + 1;
        }
        steps
    }
}

fn set(document: &mut Value, steps: &[Step], value: Value) {
    match (steps.split_first(), document) {
        (None, place) => *place = value,
        (Some((Step::Member(name), rest)), Value::Object(members)) => {
            set(members.entry(name).or_insert(Value::Null), rest, value);
        }
        (Some((Step::Item(at), rest)), Value::Array(items)) => {
            items.resize(items.len().max(at + 1), Value::Null);
            set(&mut items[*at], rest, value);
        }
        (Some((step, _)), other) => {
            *other = if let Step::Item(_) = step { Value::Array(Vec::new()) } else { Map::new().into() };
            set(other, steps, value);
        }
    }
}

/// Replaces each object that has only nulls by null: an address whose fields are all empty is no address.
fn hollow(value: &mut Value) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(hollow),
        Value::Object(members) if !members.is_empty() => {
            members.values_mut().for_each(hollow);
            if members.values().all(Value::is_null) {
                *value = Value::Null;
            }
        }
        _ => {}
    }
}

/// Returns where a field will be once the nulls are gone; `None` in an item that will be gone too.
fn pointer(mut value: &Value, steps: &[Step]) -> Option<String> {
    let mut pointer = String::new();
    for step in steps {
        match step {
            Step::Member(name) => {
                pointer = member(&pointer, name);
                value = &value[name];
            }
            Step::Item(at) => {
                let before = value.as_array()?.get(..*at)?.iter().filter(|item| !item.is_null()).count();
                pointer = format!("{pointer}/{before}");
                value = Some(&value[at]).filter(|item| !item.is_null())?;
            }
        }
    }
    Some(pointer)
}

fn without_nulls(value: Value) -> Value {
    match value {
        Value::Null => Map::new().into(),
        Value::Array(items) => items.into_iter().filter(|item| !item.is_null()).map(without_nulls).collect(),
        Value::Object(members) => {
            let members = members.into_iter().filter(|(_, value)| !value.is_null());
            members.map(|(name, value)| (name, without_nulls(value))).collect()
        }
        other => other,
    }
}

/// Returns the merge patch from a record to a document that [`build`] has made of it.
pub(super) fn difference(mut record: Value, document: &Value) -> Value {
    fn between(before: &Value, after: &Value) -> Value {
        let (Value::Object(before), Value::Object(after)) = (before, after) else { return after.clone() };
        let gone =
            before.keys().filter(|name| !after.contains_key(*name)).map(|name| (name.clone(), Value::Null));
        let changed = after.iter().filter(|(name, value)| before.get(*name) != Some(value));
        changed
            .map(|(name, value)| (name.clone(), between(before.get(name).unwrap_or(&Value::Null), value)))
            .chain(gone)
            .collect()
    }
    hollow(&mut record);
    between(&without_nulls(record), document)
}
