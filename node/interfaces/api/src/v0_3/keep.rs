//! Keeps later fields where a request replaces a whole object or list. Elsewhere, a merge patch keeps them by itself.

use serde_json::{Map, Value, json};
use shop::{Code, Rejection};
use shopnode_api_types::{item, member};
use shopnode_operations::{self as op, Operation};

type Fields = Map<String, Value>;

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

/// Adds to `request` each field that is in `stored`, but not in `known`, which is what the client sees of it. It refuses
/// where it would have to guess. `at` points to the request's part.
pub(super) fn restore(at: &str, request: &mut Value, stored: &Value, known: &Value) -> Result<(), Rejection> {
    match (request, stored, known) {
        _ if stored == known => Ok(()),
        (Value::Object(request), Value::Object(stored), Value::Object(known)) => {
            restore_fields(at, request, stored, known)
        }
        (Value::Array(request), Value::Array(stored), Value::Array(known))
            if request.len() <= MAX_ENTRIES =>
        {
            match known.iter().any(|entry| entry.get("quantity").is_some()) {
                true => restore_lines(at, request, stored, known),
                false => restore_entries(at, request, stored, known),
            }
        }
        // The client writes a placeholder back.
        (request, Value::String(_), _) if request == known => {
            request.clone_from(stored);
            Ok(())
        }
        _ => Ok(()),
    }
}

fn restore_fields(at: &str, request: &mut Fields, stored: &Fields, known: &Fields) -> Result<(), Rejection> {
    for (name, value) in stored {
        let is_pickup = request.get("pickup_at").is_some_and(|area| !area.is_null());
        let has_other_iban = iban(request) != iban(stored);
        let has_moved = request.get("pickup_at") != stored.get("pickup_at");
        match (request.get_mut(name), known.get(name)) {
            (_, Some(Value::Array(shown))) if shown.len() < items(value).count() => {
                return Err(refusal(member(at, name), "the stored list has further entries"));
            }
            (None, None) if name == "pickup_address" && !is_pickup => {}
            (None, None) if name == "service" && is_pickup => {}
            (None, None) if name == "pickup_address" && has_moved && !is_empty(value) => {
                return Err(refusal(member(at, "pickup_at"), "the pickup also has an address"));
            }
            // Buyers would see the numbers of two accounts.
            (None, None) if name == "account_number" && has_other_iban => {
                return Err(refusal(member(at, "iban"), "the account also has a national number"));
            }
            (None, None) => _ = request.insert(name.clone(), value.clone()),
            (Some(request), Some(known)) => restore(&member(at, name), request, value, known)?,
            // Details that look empty to the client may have a later field.
            (None, Some(known)) if name == "details" => {
                restore(&member(at, name), request.entry(name.clone()).or_insert(json!({})), value, known)?;
            }
            _ => {}
        }
    }
    Ok(())
}

fn iban(account: &Fields) -> Option<String> {
    Some(account.get("iban")?.as_str()?.replace(' ', "").to_ascii_uppercase())
}

/// Lines have no ids, so those of one SKU are matched in their order. If they have later fields, that is safe only for a
/// request that appends to them, or changes one of them in place.
fn restore_lines(
    at: &str,
    request: &mut [Value],
    stored: &[Value],
    known: &[Value],
) -> Result<(), Rejection> {
    let mut rest = Vec::from_iter(stored.iter().zip(known));
    while let Some((_, first)) = rest.first().copied() {
        let group =
            Vec::from_iter(rest.extract_if(.., |(_, line)| *line == first || has_same_name(line, first)));
        let sent =
            Vec::from_iter(request.iter_mut().enumerate().filter(|(_, line)| has_same_name(line, first)));
        let is_in_place = sent.len() == group.len()
            && sent
                .iter()
                .all(|(position, line)| known.get(*position).is_some_and(|known| has_same_name(line, known)));
        let changed = sent.iter().zip(&group).filter(|((_, line), (_, known))| !is_unchanged(line, known));
        let is_safe = match Vec::from_iter(changed).as_slice() {
            [] => sent.len() >= group.len(),
            [((_, line), _)] => is_in_place && !group.iter().any(|(_, other)| is_unchanged(line, other)),
            _ => false,
        };
        let is_guess = !is_safe && group.iter().any(|(stored, known)| has_later_value(stored, known));
        for ((position, line), (stored, known)) in sent.into_iter().zip(group) {
            if is_guess {
                return Err(refusal(
                    item(at, position),
                    "this may or may not be the stored line with a field",
                ));
            }
            restore(&item(at, position), line, stored, known)?;
        }
    }
    Ok(())
}

fn has_later_value(stored: &Value, known: &Value) -> bool {
    match stored.as_object() {
        Some(fields) => fields.iter().any(|(name, value)| has_later_value(value, &known[name])),
        None => stored != known && !is_empty(stored),
    }
}

fn is_empty(value: &Value) -> bool {
    value.is_null() || value == "" || *value == false || value.as_array().is_some_and(Vec::is_empty)
}

fn restore_entries(
    at: &str,
    request: &mut [Value],
    stored: &[Value],
    known: &[Value],
) -> Result<(), Rejection> {
    // Several entries can have one name. If none of them was added or removed, they are matched in their order.
    let count =
        |list: &[Value], entry: &Value| list.iter().filter(|other| is_same_rate(other, entry)).count();
    let goes_by_order =
        Vec::from_iter(request.iter().map(|entry| count(request, entry) == count(known, entry)));
    let mut unclaimed = Vec::from_iter(stored.iter().zip(known));
    let mut others = Vec::new();
    for (position, entry) in request.iter_mut().enumerate() {
        let first = unclaimed.iter().position(|(_, known)| is_same_rate(entry, known));
        match first.filter(|_| goes_by_order[position]).map(|first| unclaimed.remove(first)) {
            Some((stored, known)) => restore(&item(at, position), entry, stored, known)?,
            None => others.push((item(at, position), entry)),
        }
    }
    for is_same in [is_unchanged, is_same_rate, has_same_name, is_renamed] {
        for (at, entry) in std::mem::take(&mut others) {
            let Some(first) = unclaimed.iter().position(|(_, known)| is_same(entry, known)) else {
                others.push((at, entry));
                continue;
            };
            let complete = |(stored, known): (&Value, &Value)| {
                let mut completed = entry.clone();
                restore(&at, &mut completed, stored, known).map(|()| completed)
            };
            let completed = complete(unclaimed.remove(first))?;
            for rival in unclaimed.iter().filter(|(_, known)| is_same(entry, known)) {
                if complete(*rival)? != completed {
                    return Err(refusal(
                        at,
                        "this could be one of several stored entries, and they differ in a field",
                    ));
                }
            }
            *entry = completed;
        }
    }
    match others.pop().filter(|_| unclaimed.iter().any(|(stored, known)| has_later_value(stored, known))) {
        Some((at, _)) => {
            Err(refusal(at, "this may be the new name of an entry that is now missing, and has a field"))
        }
        None => Ok(()),
    }
}

fn refusal(at: String, cause: &str) -> Rejection {
    let detail = format!("{cause} that version 0.3 does not show: make this change with a later version");
    Rejection::at(Code::Conflict, at, detail)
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
    name(sent).zip(name(known)).is_some_and(|(sent, known)| sent.trim().eq_ignore_ascii_case(known.trim()))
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

    /// Returns the field `later` that each entry of a request gets, or the place of the refusal.
    fn kept(stored: &Value, mut request: Value) -> Value {
        let mut known = stored.clone();
        for entry in known.as_array_mut().unwrap() {
            entry.as_object_mut().unwrap().remove("later");
        }
        if let Err(refused) = restore("", &mut request, stored, &known) {
            return json!(refused.errors[0].pointer);
        }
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
        assert_eq!(kept(&methods, renamed_and_replaced), json!("/1"));
        assert_eq!(kept(&methods, json!([{"name": "c", "price": 1}])), json!(["A"]));
        assert_eq!(kept(&methods, json!([{"name": "a", "later": null}])), json!([null]));

        let zones =
            json!([{"name": "a", "zone": ["DE"], "later": "A"}, {"name": "a", "zone": ["AT"], "later": "B"}]);
        assert_eq!(kept(&zones, json!([{"name": "a", "zone": ["AT"], "price": 1}])), json!(["B"]));
    }

    #[test]
    fn lines_with_one_sku_never_swap_their_fields() {
        let lines =
            json!([{"sku": "A", "quantity": 1, "later": "Ada"}, {"sku": "A", "quantity": 2, "later": "Bob"}]);
        for (quantities, expected) in [
            (vec![1, 5], json!(["Ada", "Bob"])),
            (vec![1, 2, 5], json!(["Ada", "Bob", null])),
            (vec![], json!([])),
            (vec![2], json!("/0")),
            (vec![2, 1], json!("/0")),
            (vec![2, 2], json!("/0")),
            (vec![2, 9], json!("/0")),
            (vec![5, 2, 1], json!("/0")),
        ] {
            let request = quantities.iter().map(|quantity| json!({"sku": "A", "quantity": quantity}));
            assert_eq!(kept(&lines, request.collect()), expected, "{quantities:?}");
        }
    }

    #[test]
    fn a_line_keeps_its_fields_if_it_changes_or_moves_but_not_both() {
        let line = |sku: &str, quantity: u32| json!({"sku": sku, "quantity": quantity});
        let lines = json!([{"sku": "A", "quantity": 1, "later": "Ada"}, line("B", 1)]);
        assert_eq!(kept(&lines, json!([line("A", 9)])), json!(["Ada"]));
        assert_eq!(kept(&lines, json!([line("B", 2), line("A", 1)])), json!([null, "Ada"]));
        assert_eq!(kept(&lines, json!([line("B", 1), line("A", 9)])), json!("/1"));
    }

    #[test]
    fn a_placeholder_is_not_stored() {
        let mut address = json!({"line1": "-"});
        restore("", &mut address, &json!({"line1": ""}), &json!({"line1": "-"})).unwrap();
        assert_eq!(address, json!({"line1": ""}));
    }

    #[test]
    fn a_later_field_does_not_outlive_what_it_belongs_to() {
        let mut delivery = json!({"pickup_at": null});
        let pickup = json!({"pickup_at": "DE", "pickup_address": "Mill Lane 1"});
        restore("", &mut delivery, &pickup, &json!({"pickup_at": "DE"})).unwrap();
        assert_eq!(delivery, json!({"pickup_at": null}));

        let mut collected = json!({"pickup_at": "DE"});
        restore("", &mut collected, &json!({"service": "dhl"}), &json!({})).unwrap();
        assert_eq!(collected, json!({"pickup_at": "DE"}));

        let account = json!({"iban": "", "account_number": "00012345"});
        let refused =
            restore("", &mut json!({"iban": "DE02120300000000202051"}), &account, &json!({"iban": ""}));
        assert_eq!(refused.unwrap_err().errors[0].pointer, "/iban");
    }
}
