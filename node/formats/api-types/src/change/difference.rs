//! The fields in which two versions of a record differ.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use serde_json::Value;
use shop::audit::{Change, Kept, kept};
use shop::import::Written;
use shop::staff::Members;
use shop::{Actor, tables};
use storage::{Fault, ReadBytes};
use utoipa::ToSchema;

use super::subject::Subject;
use crate::audit::{AuditAction, LEFT_OUT, name_of, shown};

const MAX_FIELDS: usize = 40;
const MAX_TEXT_CHARS: usize = 300;
/// The characters that an excerpt has before the first difference.
const CONTEXT_CHARS: usize = 60;
/// A list or an object with a longer JSON text is shown as an excerpt of that text.
const MAX_VALUE_BYTES: usize = 1_000;
/// What is shown of a record or a variant that is created or deleted.
const HEADLINES: [&str; 7] = ["title", "status", "variants", "prices", "url", "total", "marketing"];

/// A record that is created, changed or deleted.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RecordChange {
    /// Such as `product`, `stock`, `category`, `page`, `redirect` or `storefront`.
    pub kind: String,
    /// An id, or a path under `/admin/v1`.
    pub object: String,
    /// The record's title, SKU or path.
    pub name: String,
    pub action: AuditAction,
    /// The first 40 fields that differ. Of a created or deleted record, only the main fields.
    pub fields: Vec<FieldChange>,
    /// The number of further fields that differ.
    pub more_fields: usize,
}

/// A field with its old and new value. A long value is cut to the text around the first difference.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct FieldChange {
    /// The field's place in the record. Variants are named by SKU.
    #[schema(example = json!(["variants", "TEA-1", "prices"]))]
    pub path: Vec<String>,
    pub before: Value,
    pub after: Value,
    /// Whether the field is personal data, whose values are not stored.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub private: bool,
}

impl RecordChange {
    pub(super) fn new(kind: &str, object: String, name: String, before: &Value, after: &Value) -> Self {
        let action = match (before, after) {
            (Value::Null, _) => AuditAction::Created,
            (_, Value::Null) => AuditAction::Deleted,
            _ => AuditAction::Changed,
        };
        let mut found = Vec::new();
        differences(&[], before, after, &mut found);
        // The heading of a customer is an email address or a phone number.
        if kind == "customer" && before.is_null() {
            differences(&["name".to_owned()], before, &after["name"], &mut found);
        }
        found.sort_by_key(|(path, ..)| path.first() != Some(&"title".to_owned()));
        let more_fields = found.len().saturating_sub(MAX_FIELDS);
        let fields = found.into_iter().take(MAX_FIELDS).map(|(path, before, after)| FieldChange {
            path,
            before: brief(before, after),
            after: brief(after, before),
            private: false,
        });
        Self { kind: kind.to_owned(), object, name, action, fields: fields.collect(), more_fields }
    }

    pub(super) fn of(
        read: &dyn ReadBytes,
        subject: &Subject,
        before: &Value,
        after: &Value,
    ) -> Result<Self, Fault> {
        let (kind, object) = subject.object();
        Ok(Self::new(kind, object, subject.name(read, before, after)?, before, after))
    }

    pub(super) fn of_bytes(
        read: &dyn ReadBytes,
        subject: &Subject,
        before: Option<&[u8]>,
        after: Option<&[u8]>,
    ) -> Result<Self, Fault> {
        let [before, after] = subject.documents_to_compare(before, after)?;
        Self::of(read, subject, &before, &after)
    }

    /// Describes a record that an import has written.
    pub fn of_written(read: &dyn ReadBytes, written: &Written) -> Result<Option<Self>, Fault> {
        let Some(subject) = Subject::of(written.table, &written.key)? else { return Ok(None) };
        Self::of_bytes(read, &subject, written.before.as_deref(), written.after.as_deref()).map(Some)
    }

    /// Describes a record of an audit entry. One that was too large for the trail has no fields.
    pub fn of_audit(read: &dyn ReadBytes, change: &Change) -> Result<Self, Fault> {
        let subject = Subject::of(change.table, &change.key)?;
        let is_omitted = [&change.before, &change.after].contains(&&Kept::Omitted);
        let document = |kept: &Kept| match (&subject, kept) {
            (Some(subject), Kept::Absent) => Ok(subject.version(None)?.document),
            (None, Kept::Absent) => Ok(Value::Null),
            (Some(subject), _) if is_omitted => {
                Ok(serde_json::json!({"title": subject.current(read)?.document["title"]}))
            }
            (Some(subject), Kept::Record(bytes)) => Ok(subject.version(Some(bytes))?.document),
            _ => shown(change, if is_omitted { &Kept::Omitted } else { kept }),
        };
        let before: Value = document(&change.before)?;
        let after: Value = document(&change.after)?;
        let mut described = match &subject {
            Some(subject) => Self::of(read, subject, &before, &after)?,
            None => {
                let object = kept::object(change.table, &change.key)?;
                let mut titles =
                    ["number", "name"].into_iter().flat_map(|name| [&after[name], &before[name]]);
                let name = match change.table {
                    // The trail has no personal data.
                    tables::STAFF => name_of(read, Actor::Staff(storage::key_of::<Members>(&change.key)?))?,
                    tables::ARTICLES => after.get("title").or(before.get("title")).map(text),
                    _ => titles.find(|name| !name.is_null()).map(text),
                };
                let name = name.unwrap_or_else(|| object.clone());
                Self::new(kind_of(change.table), object, name, &before, &after)
            }
        };
        described.fields.extend(change.private.iter().map(|name| FieldChange {
            path: vec![name.clone()],
            before: Value::Null,
            after: Value::Null,
            private: true,
        }));
        Ok(described)
    }
}

fn kind_of(table: u8) -> &'static str {
    match table {
        tables::ORDERS | tables::ORDER_NOTES => "order",
        tables::CUSTOMERS => "customer",
        tables::SETTINGS | tables::STAFF_SETTINGS => "settings",
        tables::STAFF => "staff_member",
        tables::STAFF_ROLES => "role",
        tables::CLIENTS | tables::API_KEYS | tables::APPS => "client",
        tables::GIFT_CARDS | tables::GIFT_CARD_DETAILS => "gift_card",
        tables::LOCATIONS => "locations",
        tables::ARTICLES => "article",
        tables::PRIVATE_FILES => "file",
        tables::JOBS => "job",
        tables::WEBHOOKS => "webhook",
        tables::THEMES | tables::LIVE_THEME | tables::LIVE_DESIGN => "theme",
        tables::STAFF_SESSIONS | tables::SESSIONS | tables::PASSKEYS => "sign_in",
        _ => "other",
    }
}

/// Returns whether a value's members are fields of their own. Those of an amount of money are not.
pub(super) fn has_fields(value: &Value) -> bool {
    // An object under that name is a variant with this SKU.
    value
        .as_object()
        .is_some_and(|members| members.len() != 2 || members.get("currency").is_none_or(Value::is_object))
}

/// Returns the names of the members that any of the values has.
pub(super) fn names<'a>(values: &[&'a Value]) -> BTreeSet<&'a str> {
    let objects = values.iter().copied().filter_map(Value::as_object);
    objects.flat_map(|members| members.keys().map(String::as_str)).collect()
}

type Found<'a> = Vec<(Vec<String>, &'a Value, &'a Value)>;

fn differences<'a>(path: &[String], before: &'a Value, after: &'a Value, found: &mut Found<'a>) {
    let is_empty =
        |value: &Value| value.is_null() || *value == "" || value.as_array().is_some_and(Vec::is_empty);
    let below = |name: String| [path, &[name]].concat();
    match (before, after) {
        _ if before == after || (is_empty(before) && is_empty(after)) => {}
        _ if [before, after].iter().all(|value| value.is_null() || has_fields(value)) => {
            let is_record = path.is_empty() || (path.len() == 2 && path[0] == "variants");
            let is_whole = is_record && (before.is_null() || after.is_null());
            for name in names(&[before, after]) {
                let is_shown = !LEFT_OUT.contains(&name) && name != "copied_images";
                if is_shown && (!is_whole || HEADLINES.contains(&name)) {
                    differences(&below(name.to_owned()), &before[name], &after[name], found);
                }
            }
        }
        (Value::Array(old), Value::Array(new)) if old.len() == new.len() && new.iter().all(has_fields) => {
            for (place, (old, new)) in old.iter().zip(new).enumerate() {
                differences(&below(place.to_string()), old, new, found);
            }
        }
        // Only the items that were removed or added, such as one tax rate among fifty.
        (Value::Array(old), Value::Array(new)) if old.iter().chain(new).all(has_fields) => {
            let removed = old.iter().filter(|item| !new.contains(item)).map(|item| (item, &Value::Null));
            let added = new.iter().filter(|item| !old.contains(item)).map(|item| (&Value::Null, item));
            found.extend(removed.chain(added).map(|(before, after)| (path.to_vec(), before, after)));
        }
        _ => found.push((path.to_vec(), before, after)),
    }
}

fn text(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

/// Returns a value, or of a long one the text around its first difference from `other`.
fn brief(value: &Value, other: &Value) -> Value {
    let whole = text(value);
    let other = text(other);
    if whole.len() <= if value.is_string() { MAX_TEXT_CHARS } else { MAX_VALUE_BYTES } {
        return value.clone();
    }
    let same = whole.chars().zip(other.chars()).take_while(|(one, other)| one == other).count();
    let skipped = same.saturating_sub(CONTEXT_CHARS);
    let mut rest = whole.chars().skip(skipped);
    let excerpt: String = rest.by_ref().take(MAX_TEXT_CHARS).collect();
    let dots = |is_cut: bool| if is_cut { "\u{2026}" } else { "" };
    format!("{}{excerpt}{}", dots(skipped > 0), dots(rest.next().is_some())).into()
}
