//! `shopctl settings`: shows and changes the shop's settings.

mod key;

use serde_json::{Map, Value, json};
use shopnode_api_types::merge_patch;
use shopnode_api_types::settings::SettingsView;
use shopnode_operations::{self as op, Operation};

use self::key::{Assignment, KEYS, Key, Operator};
use super::pricing::warn_of_missing_prices;
use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::output::{self, clean};
use crate::table::{Cell, Table};
use crate::verb::{Request, Verb};

/// The settings for which a country has defaults.
const OF_COUNTRY: [&str; 3] = ["currency", "time_zone", "weight_unit"];

pub const NOUN: Verb = noun! {
    /// Show and change the shop's settings, such as its name, currency and time zone
    "settings":

    /// Show all settings, or the value of one
    "show"(
        /// Print only this setting's value, with each item of a list on its own line
        key: Option<Key> = Key::parse,
    ) => read(op::GetSettings) via show(key);
    /// Change one or more settings, all or none
    ///
    /// KEY+=VALUE adds to a list, and KEY-=VALUE removes from it. Separate the items of a list with semicolons or line
    /// breaks. For an object that the list has, += changes only the fields that it names, and null removes one.
    "set"(
        /// Setting and its new value, e.g. hold_minutes=45. `settings show` lists the keys
        assignments "KEY=VALUE": Vec<Assignment> [Required] = Assignment::parse,
    ) => run(set(assignments));
    /// Reset one or more settings to their defaults
    "unset"(
        /// Setting, e.g. time_zone
        keys "KEY": Vec<Key> [Required] = Key::parse,
    ) => run(unset(keys));
};

async fn show(request: Request<'_>, key: Option<Key>) -> Result<(), Failure> {
    let body = request.send().await?.body;
    let output = &request.context.output;
    match key.filter(|_| !output.is_json()) {
        Some(key) => output.line(&clean(&texts(&output::read::<Value>(&body)?[key.name]).join("\n"))),
        None => output.answer(&body, |settings: &Value| vec![table(settings, |_| true)]),
    }
}

async fn set(context: &Context, assignments: Vec<Assignment>) -> Result<(), Failure> {
    let changes_list = assignments.iter().any(|assignment| assignment.operator != Operator::Set);
    let current =
        if changes_list { context.client.fetch(&op::GetSettings.at([])).await? } else { Value::Null };
    send(context, patch(assignments, &current).map_err(Failure::Usage)?, current["revision"].as_u64()).await
}

async fn unset(context: &Context, keys: Vec<Key>) -> Result<(), Failure> {
    let defaults = defaults();
    send(context, keys.iter().map(|key| (key.name.to_owned(), defaults[key.name].clone())).collect(), None)
        .await
}

async fn send(context: &Context, patch: Map<String, Value>, revision: Option<u64>) -> Result<(), Failure> {
    let answer =
        context.client.change_if(&op::PatchSettings.at([]), Payload::json(&patch)?, revision).await?;
    let follows_country = |name: &str| patch.contains_key("country") && OF_COUNTRY.contains(&name);
    context.changed(&answer, |settings: &Value| {
        let is_shown = |name: &str| patch.contains_key(name) || follows_country(name);
        ("updated the settings".to_owned(), vec![table(settings, is_shown)])
    })?;
    if patch.contains_key("currency") || follows_country("currency") {
        warn_of_missing_prices(context).await;
    }
    Ok(())
}

fn defaults() -> Value {
    json!(SettingsView::from(&shop::settings::Settings::default()))
}

/// Returns the merge patch (RFC 7396). It can only replace a list, so `+=` and `-=` start from `current`.
fn patch(assignments: Vec<Assignment>, current: &Value) -> Result<Map<String, Value>, String> {
    let mut patch = Map::new();
    for Assignment { key, operator, value } in assignments {
        let name = key.name;
        let before = patch.get(key.name).unwrap_or(&current[key.name]);
        let mut list = texts(before);
        let items = texts(&value);
        let value = match operator {
            Operator::Set if patch.contains_key(name) => return Err(format!("{name} is given twice")),
            Operator::Set => value,
            _ if key.identifier().is_some() => change_objects(key, before, operator, &value)?,
            Operator::Add => {
                for item in items {
                    if !list.contains(&item) {
                        list.push(item);
                    }
                }
                list.into()
            }
            Operator::Remove => {
                if let Some(item) = items.iter().find(|item| !list.contains(item)) {
                    return Err(format!("{name} has no item `{item}`: see `shopctl settings show {name}`"));
                }
                list.retain(|item| !items.contains(item));
                list.into()
            }
        };
        patch.insert(name.to_owned(), value);
    }
    Ok(patch)
}

/// Adds, patches or removes the objects of a list by their identifier.
fn change_objects(key: Key, before: &Value, operator: Operator, objects: &Value) -> Result<Value, String> {
    let name = key.name;
    let member = key.identifier().unwrap_or_default();
    let mut list = before.as_array().cloned().unwrap_or_default();
    for object in objects.as_array().into_iter().flatten() {
        let id = &object[member];
        match (list.iter().position(|known| known[member] == *id), operator) {
            (Some(position), Operator::Remove) => _ = list.remove(position),
            (None, Operator::Remove) => {
                return Err(format!(
                    "{name} has no item with the {member} {id}: see `shopctl settings show {name}`"
                ));
            }
            (Some(position), _) => list[position] = merge_patch(list[position].take(), object.clone()),
            (None, _) => list.push(object.clone()),
        }
    }
    Ok(list.into())
}

/// Returns the items of a list, or the one value of another setting.
fn texts(value: &Value) -> Vec<String> {
    match value {
        Value::Null => Vec::new(),
        Value::Array(items) => items.iter().flat_map(texts).collect(),
        Value::String(text) => vec![text.clone()],
        other => vec![other.to_string()],
    }
}

fn table(settings: &Value, is_shown: impl Fn(&str) -> bool) -> Table {
    Table::details(KEYS.iter().filter(|key| is_shown(key.name)).map(|key| {
        let texts = texts(&settings[key.name]);
        (key.name, Cell::maybe((!texts.is_empty()).then(|| texts.join("; "))))
    }))
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};
    use shopnode_api_types::settings::SettingsInput;

    use super::{Assignment, KEYS, defaults, patch};

    fn set(words: &[&str]) -> Result<Value, String> {
        let assignments = words.iter().map(|word| Assignment::parse(word)).collect::<Result<_, _>>()?;
        patch(assignments, &json!({"search_synonyms": ["sofa, couch", "tv, telly"]})).map(Value::Object)
    }

    #[test]
    fn values_are_read_as_people_type_them() {
        assert_eq!(
            set(&[
                "Store-Name = 1+1=2 ",
                "hold_minutes=45",
                "manual_payments=Yes",
                "currency=usd",
                "time_zone="
            ]),
            Ok(
                json!({"store_name": "1+1=2", "hold_minutes": 45, "manual_payments": true, "currency": "USD", "time_zone": null})
            )
        );
        for (words, list) in [
            (
                &["search_synonyms=a, b; mac => macbook\r\nc, d\n"][..],
                json!(["a, b", "mac => macbook", "c, d"]),
            ),
            (&[r#"search_synonyms=["a; b, c"]"#], json!(["a; b, c"])),
            (&["search_synonyms="], json!([])),
            (
                &["search_synonyms+=a, b;tv, telly", "search_synonyms-=sofa, couch"],
                json!(["tv, telly", "a, b"]),
            ),
        ] {
            assert_eq!(set(words), Ok(json!({"search_synonyms": list})), "{words:?}");
        }
        assert_eq!(
            set(&["manual_payment_groups=trade, vip"]),
            Ok(json!({"manual_payment_groups": ["trade", "vip"]}))
        );
    }

    #[test]
    fn an_offline_method_is_patched_and_removed_by_its_id() {
        let words = [
            r#"offline_methods=[{"id": "a"}, {"id": "b", "kind": "invoice", "max_total": 1}]"#,
            r#"offline_methods+={"id": "b", "title": "B", "max_total": null}"#,
            r#"offline_methods+={"id": "c"}"#,
            "offline_methods-=a",
        ];
        assert_eq!(
            set(&words),
            Ok(json!({"offline_methods": [{"id": "b", "kind": "invoice", "title": "B"}, {"id": "c"}]}))
        );
        assert!(set(&["offline_methods-=a"]).unwrap_err().contains("no item with the id"));
        assert!(set(&["offline_methods=invoice"]).unwrap_err().contains("JSON object"));
    }

    #[test]
    fn an_error_names_the_way_out() {
        for (words, advice) in [
            (&["timezone=UTC"][..], "did you mean `time_zone`"),
            (&["zzz=1"], "store_name, currency"),
            (&["time_zone"], "KEY=VALUE"),
            (&["hold_minutes=1h"], "whole number"),
            (&["hold_minutes+=5"], "not a list"),
            (&["automatic_capture=maybe"], "true or false"),
            (&["store_name="], "settings unset store_name"),
            (&["cart_days=1", "cart_days=2"], "twice"),
            (&["search_synonyms-=sofa"], "no item `sofa`"),
        ] {
            let error = set(words).unwrap_err();
            assert!(error.contains(advice), "{words:?}: {error}");
        }
    }

    #[test]
    fn every_setting_has_a_key() {
        let mut defaults = defaults();
        defaults
            .as_object_mut()
            .unwrap()
            .retain(|name, _| !["updated_at", "revision"].contains(&name.as_str()));
        let all = json!(serde_json::from_value::<SettingsInput>(defaults).unwrap());
        assert_eq!(all.as_object().unwrap().len(), KEYS.len());
        assert!(KEYS.iter().all(|key| all.get(key.name).is_some()), "{all}");
    }
}
