//! The names of the settings, and their values as people type them.

use serde_json::{Value, json};

/// The lowest Jaro-Winkler similarity of a suggestion.
const SIMILAR_ENOUGH: f64 = 0.75;

pub const KEYS: &[Key] = &[
    Key { name: "store_name", kind: Kind::Text },
    Key { name: "currency", kind: Kind::Currency },
    Key { name: "country", kind: Kind::Text },
    Key { name: "time_zone", kind: Kind::Text },
    Key { name: "weight_unit", kind: Kind::Word },
    Key { name: "hold_minutes", kind: Kind::Number },
    Key { name: "guest_hold_percent", kind: Kind::Number },
    Key { name: "guest_hold_units", kind: Kind::Number },
    Key { name: "guest_hold_exempt_units", kind: Kind::Number },
    Key { name: "payment_deadline_minutes", kind: Kind::Number },
    Key { name: "automatic_capture", kind: Kind::Truth },
    Key { name: "manual_payments", kind: Kind::Truth },
    Key { name: "manual_payments_for", kind: Kind::Word },
    Key { name: "manual_payment_groups", kind: Kind::List(&[';', '\n', ',']) },
    Key { name: "manual_payment_days", kind: Kind::Number },
    Key { name: "payment_instructions", kind: Kind::Text },
    Key { name: "offline_methods", kind: Kind::Objects("id") },
    Key { name: "checkout_fields", kind: Kind::Objects("key") },
    Key { name: "hidden_from_public", kind: Kind::Word },
    Key { name: "wholesale_groups", kind: Kind::List(&[';', '\n', ',']) },
    Key { name: "cart_days", kind: Kind::Number },
    Key { name: "event_days", kind: Kind::Number },
    Key { name: "anonymize_unpaid_after_days", kind: Kind::Number },
    Key { name: "anonymize_all_after_days", kind: Kind::Number },
    Key { name: "skipped_setup_steps", kind: Kind::List(&[';', '\n', ',']) },
    // A rule has commas itself.
    Key { name: "search_synonyms", kind: Kind::List(&[';', '\n']) },
];

#[derive(Debug, Clone, Copy)]
pub struct Key {
    pub name: &'static str,
    kind: Kind,
}

#[derive(Debug, Clone, Copy)]
enum Kind {
    Text,
    Word,
    Currency,
    Number,
    Truth,
    /// With the characters that separate its items.
    List(&'static [char]),
    /// A list of JSON objects, with the member that identifies each.
    Objects(&'static str),
}

impl Key {
    pub fn parse(typed: &str) -> Result<Key, String> {
        let name = typed.trim().to_lowercase().replace('-', "_");
        if let Some(key) = KEYS.iter().find(|key| key.name == name) {
            return Ok(*key);
        }
        let names: Vec<&str> = KEYS.iter().map(|key| key.name).collect();
        let scored = names.iter().map(|known| (strsim::jaro_winkler(&name, known), known));
        Err(match scored.max_by(|left, right| left.0.total_cmp(&right.0)) {
            Some((score, nearest)) if score >= SIMILAR_ENOUGH => {
                format!("unknown setting; did you mean `{nearest}`?")
            }
            _ => format!("unknown setting; the settings are {}", names.join(", ")),
        })
    }

    /// Returns the member that identifies the objects of a list.
    pub fn identifier(self) -> Option<&'static str> {
        if let Kind::Objects(member) = self.kind { Some(member) } else { None }
    }

    /// Returns the JSON of a value. The shop checks its range.
    fn read(self, text: &str) -> Result<Value, String> {
        let name = self.name;
        Ok(match self.kind {
            Kind::List(_) if text.starts_with('[') => {
                let items = serde_json::from_str::<Vec<String>>(text);
                items
                    .map_err(|_| "expected a JSON array of strings, or items separated by semicolons")?
                    .into()
            }
            Kind::List(separators) => {
                text.split(separators).map(str::trim).filter(|item| !item.is_empty()).collect()
            }
            Kind::Objects(_) if text.is_empty() => json!([]),
            Kind::Objects(_) => match serde_json::from_str::<Value>(text) {
                Ok(object @ Value::Object(_)) => json!([object]),
                Ok(list @ Value::Array(_)) => list,
                Ok(_) => return Err("expected a JSON object, or an array of objects".to_owned()),
                Err(error) => return Err(format!("expected a JSON object, or an array of objects: {error}")),
            },
            _ if text.is_empty() && super::defaults()[name].is_null() => Value::Null,
            _ if text.is_empty() => {
                return Err(format!(
                    "a value is required; to restore the default, run `shopctl settings unset {name}`"
                ));
            }
            Kind::Text => json!(text),
            Kind::Word => json!(text.to_lowercase()),
            Kind::Currency => json!(text.to_uppercase()),
            Kind::Number => {
                json!(text.parse::<u32>().map_err(|_| "expected a whole number, without a unit")?)
            }
            Kind::Truth => match text.to_lowercase().as_str() {
                "true" | "yes" | "on" | "1" => json!(true),
                "false" | "no" | "off" | "0" => json!(false),
                _ => return Err("expected true or false".to_owned()),
            },
        })
    }
}

/// `KEY=VALUE`, `KEY+=VALUE` or `KEY-=VALUE`.
#[derive(Debug, Clone)]
pub struct Assignment {
    pub key: Key,
    pub operator: Operator,
    pub value: Value,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Operator {
    Set,
    Add,
    Remove,
}

impl Assignment {
    pub fn parse(typed: &str) -> Result<Assignment, String> {
        let (name, text) =
            typed.split_once('=').ok_or("expected KEY=VALUE; put quotes around a value with spaces")?;
        let (name, operator) = match (name.strip_suffix('+'), name.strip_suffix('-')) {
            (Some(name), _) => (name, Operator::Add),
            (_, Some(name)) => (name, Operator::Remove),
            _ => (name, Operator::Set),
        };
        let key = Key::parse(name)?;
        if operator == Operator::Remove
            && let Some(member) = key.identifier()
        {
            return Ok(Assignment { key, operator, value: json!([{member: text.trim()}]) });
        }
        if operator != Operator::Set && !matches!(key.kind, Kind::List(_) | Kind::Objects(_)) {
            return Err(format!("{0} is not a list: use {0}=VALUE", key.name));
        }
        Ok(Assignment { key, operator, value: key.read(text.trim())? })
    }
}
