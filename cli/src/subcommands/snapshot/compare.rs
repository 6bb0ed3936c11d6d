//! Compares a shop's record with its file. A missing field equals `null`.

use std::collections::BTreeSet;

use serde::Serialize;
use serde_json::Value;
use shopnode_api_types::{item, member};

use super::json::members;

#[derive(Debug, Serialize)]
pub struct Difference {
    pub pointer: String,
    pub old: Value,
    pub new: Value,
}

pub fn differences(pointer: &str, old: &Value, new: &Value) -> Vec<Difference> {
    match (old, new) {
        _ if old == new => Vec::new(),
        (Value::Object(_), Value::Object(_)) => names(old, new)
            .flat_map(|name| differences(&member(pointer, name), &old[name], &new[name]))
            .collect(),
        (Value::Array(old), Value::Array(new)) => {
            let (start, old, new) = differing_part(old, new);
            let compare = |index: usize| {
                let old = old.get(index).unwrap_or(&Value::Null);
                let new = new.get(index).unwrap_or(&Value::Null);
                differences(&item(pointer, start + index), old, new)
            };
            (0..old.len().max(new.len())).flat_map(compare).collect()
        }
        _ => vec![Difference { pointer: pointer.to_owned(), old: old.clone(), new: new.clone() }],
    }
}

/// Removes the common start and end of two lists. Returns the length of that start, and what is left.
pub fn differing_part<'a, T: PartialEq>(old: &'a [T], new: &'a [T]) -> (usize, &'a [T], &'a [T]) {
    let start = old.iter().zip(new).take_while(|(old, new)| old == new).count();
    let from_end = old[start..].iter().rev().zip(new[start..].iter().rev());
    let end = from_end.take_while(|(old, new)| old == new).count();
    (start, &old[start..old.len() - end], &new[start..new.len() - end])
}

/// Returns the merge patch (RFC 7396) that turns `old` into `new`.
pub fn patch(old: &Value, new: &Value) -> Value {
    if !old.is_object() || !new.is_object() {
        return new.clone();
    }
    let changed = names(old, new).filter(|name| old[name] != new[name]);
    changed.map(|name| (name, patch(&old[name], &new[name]))).collect()
}

fn names<'a>(old: &'a Value, new: &'a Value) -> impl Iterator<Item = &'a str> {
    BTreeSet::from_iter(members(old).chain(members(new)).map(|(name, _)| name.as_str())).into_iter()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_what_differs_is_shown_and_sent() {
        let old = json!({"rows": [1, 2, 3], "texts": {"a": "x", "b": "y"}, "title": null});
        let new = json!({"rows": [1, 3], "texts": {"a": "x"}});
        let expected = json!([
            {"pointer": "/rows/1", "old": 2, "new": null},
            {"pointer": "/texts/b", "old": "y", "new": null},
        ]);
        assert_eq!(json!(differences("", &old, &new)), expected);
        assert_eq!(patch(&old, &new), json!({"rows": [1, 3], "texts": {"b": null}}));
    }
}
