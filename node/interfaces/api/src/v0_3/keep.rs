//! Keeps later fields where a request replaces a whole object or list. Elsewhere, a merge patch keeps them by itself.

use serde_json::{Value, json};
use shopnode_operations::{self as op, Operation};

/// Handlers refuse a longer list, so it is not worth comparing.
const MAX_ENTRIES: usize = 1_000;

/// For an operation that replaces later fields, returns how its resource's `GET` body becomes a request that changes nothing.
pub(super) fn stored_form(operation: &str) -> Option<fn(Value) -> Value> {
    if operation == op::PutShipping::DESCRIPTION.name || operation == op::PatchSettings::DESCRIPTION.name {
        Some(|same| same)
    } else if operation == op::ReplaceDraft::DESCRIPTION.name {
        Some(|mut draft| draft["content"].take())
    } else if operation == op::ReplaceCartItems::DESCRIPTION.name {
        Some(|cart| json!({"items": Value::from_iter(items(&cart["items"]).map(cart_line))}))
    } else {
        None
    }
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

fn cart_line(item: &Value) -> Value {
    let fields =
        items(&item["fields"]).filter_map(|field| Some((field["key"].as_str()?, field["value"].clone())));
    let fields = Value::from_iter(fields);
    json!({"sku": item["sku"], "quantity": item["quantity"], "recipient": item["recipient"], "fields": fields})
}

/// Adds to `request` each field that is in `stored`, but not in `known`, which is what the client sees of it.
pub(super) fn restore(request: &mut Value, stored: &Value, known: &Value) {
    match (request, stored, known) {
        _ if stored == known => {}
        (Value::Object(request), Value::Object(stored), Value::Object(known)) => {
            for (name, stored) in stored {
                match (request.get_mut(name), known.get(name)) {
                    (None, None) => _ = request.insert(name.clone(), stored.clone()),
                    (Some(request), Some(known)) => restore(request, stored, known),
                    // Details that look empty to the client may have a later field.
                    (None, Some(known)) if name == "details" => {
                        restore(request.entry(name.clone()).or_insert(json!({})), stored, known);
                    }
                    _ => {}
                }
            }
        }
        (Value::Array(request), Value::Array(stored), Value::Array(known))
            if request.len() <= MAX_ENTRIES =>
        {
            let mut sent = Vec::from_iter(request);
            let mut unclaimed = Vec::from_iter(stored.iter().zip(known));
            // Two lines can have one SKU, so unchanged entries choose first.
            for is_same in [is_unchanged, is_same_rate, has_same_name, is_renamed] {
                sent.retain_mut(|entry| {
                    let Some(at) = unclaimed.iter().position(|(_, known)| is_same(entry, known)) else {
                        return true;
                    };
                    let (stored, known) = unclaimed.remove(at);
                    restore(entry, stored, known);
                    false
                });
            }
        }
        _ => {}
    }
}

fn is_unchanged(sent: &Value, known: &Value) -> bool {
    differs_only_in(&[], sent, known)
}

/// A shipping method can have one entry for each zone and range of weights.
fn is_same_rate(sent: &Value, known: &Value) -> bool {
    has_same_name(sent, known)
        && ["zone", "min_grams", "max_grams"].iter().all(|name| sent[name] == known[name])
}

fn has_same_name(sent: &Value, known: &Value) -> bool {
    fn name(entry: &Value) -> Option<&str> {
        ["id", "name", "sku", "title"].iter().find_map(|field| entry[field].as_str())
    }
    name(sent).zip(name(known)).is_some_and(|(sent, known)| sent.trim().eq_ignore_ascii_case(known))
}

fn is_renamed(sent: &Value, known: &Value) -> bool {
    differs_only_in(&["id", "name"], sent, known)
}

fn differs_only_in(names: &[&str], sent: &Value, known: &Value) -> bool {
    let mut fields = sent.as_object().into_iter().flatten();
    fields.all(|(name, value)| names.contains(&name.as_str()) || *value == known[name])
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::restore;

    /// Returns the field `later` that each entry of a request gets.
    fn kept(stored: &Value, mut request: Value) -> Value {
        let mut known = stored.clone();
        for entry in known.as_array_mut().unwrap() {
            entry.as_object_mut().unwrap().remove("later");
        }
        restore(&mut request, stored, &known);
        request.as_array().unwrap().iter().map(|entry| entry["later"].clone()).collect()
    }

    #[test]
    fn a_later_field_follows_its_entry() {
        let methods =
            json!([{"name": "a", "price": 1, "later": "A"}, {"name": "b", "price": 2, "later": "B"}]);
        let moved =
            json!([{"name": "new", "price": 1}, {"name": "b", "price": 9}, {"name": "a", "price": 2}]);
        assert_eq!(kept(&methods, moved), json!([null, "B", "A"]));
        let renamed_and_replaced = json!([{"name": "c", "price": 1}, {"name": "d", "price": 5}]);
        assert_eq!(kept(&methods, renamed_and_replaced), json!(["A", null]));
        assert_eq!(kept(&methods, json!([{"name": "a", "later": null}])), json!([null]));

        let zones =
            json!([{"name": "a", "zone": ["DE"], "later": "A"}, {"name": "a", "zone": ["AT"], "later": "B"}]);
        assert_eq!(kept(&zones, json!([{"name": "a", "zone": ["AT"], "price": 1}])), json!(["B"]));

        let lines =
            json!([{"sku": "A", "quantity": 1, "later": "Ada"}, {"sku": "A", "quantity": 2, "later": "Bob"}]);
        let changed =
            json!([{"sku": "B", "quantity": 2}, {"sku": "a", "quantity": 3}, {"sku": "A", "quantity": 1}]);
        assert_eq!(kept(&lines, changed), json!([null, "Bob", "Ada"]));
    }
}
