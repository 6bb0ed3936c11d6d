//! Lets a form reorder the lists in the storefront's settings. Each item gets the field `position`, and its `row` from 0.

use std::cmp::Ordering;

use serde_json::Value;
use shop::storefront::Storefront;
use shopnode_api_types::storefront::patch_storefront;
use shopnode_gateway::Problem;

pub fn numbered(mut record: Value) -> Value {
    each_list(&mut record, &|items| {
        for (row, item) in items.iter_mut().filter_map(Value::as_object_mut).enumerate() {
            item.extend([("row".to_owned(), row.into()), ("position".to_owned(), (row + 1).into())]);
        }
    });
    record
}

/// Returns a patch with its lists in their new order.
pub fn arranged(current: &Storefront, mut patch: Value) -> Result<Value, Problem> {
    // An error finds its field only while the items are where the form has them.
    patch_storefront(current, unnumbered(patch.clone()), |_| [0; 32])?;
    each_list(&mut patch, &|items| items.sort_by_key(rank));
    Ok(unnumbered(patch))
}

/// An item that moves up goes before the one that had its position, and one that moves down after it.
fn rank(item: &Value) -> (i64, Ordering) {
    let position = item["position"].as_i64().unwrap_or(i64::MAX);
    (position, position.cmp(&item["row"].as_i64().map_or(i64::MAX, |row| row.saturating_add(1))))
}

fn unnumbered(mut record: Value) -> Value {
    each_list(&mut record, &|items| {
        for item in items.iter_mut().filter_map(Value::as_object_mut) {
            item.retain(|name, _| name != "row" && name != "position");
        }
    });
    record
}

fn each_list(value: &mut Value, change: &dyn Fn(&mut [Value])) {
    match value {
        Value::Array(items) => {
            change(items);
            items.iter_mut().for_each(|item| each_list(item, change));
        }
        Value::Object(members) => members.values_mut().for_each(|member| each_list(member, change)),
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use shop::storefront::Storefront;

    use super::{arranged, numbered};

    #[test]
    fn an_item_ends_up_at_the_position_that_was_typed() {
        let item = |title| json!({"title": title, "url": "/"});
        for (row, position, expected) in
            [(2, 1, ["c", "a", "b"]), (0, 2, ["b", "a", "c"]), (0, 9, ["b", "c", "a"])]
        {
            let mut patch = numbered(json!({"menus": {"main": (["a", "b", "c"].map(item))}}));
            patch["menus"]["main"][row]["position"] = json!(position);
            assert_eq!(
                arranged(&Storefront::default(), patch).unwrap()["menus"]["main"],
                json!(expected.map(item))
            );
        }
    }
}
