//! The columns of Shopify's metafields, as Shopify names them and as Matrixify does.
//!
//! Formats: <https://matrixify.app/documentation/metafields/>, and Shopify's "List of data types".

use serde_json::Value;
use shop::catalog::{FieldDefinition, FieldType, FieldValue, Slug};
use shopnode_api_types::catalog::{MAX_FIELD_CHARS, MAX_LABEL_CHARS, field_key, read_field_value};

use super::woocommerce::escape;

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Metafield {
    pub at: usize,
    pub header: String,
    pub key: Slug,
    label: String,
    /// `None` if the header has no type.
    kind: Option<FieldType>,
}

impl Metafield {
    /// Reads `Care (product.metafields.custom.care)` or `Metafield: custom.care [rich_text_field]`. Returns `None` for other
    /// columns, and for references to records that a file does not have.
    pub fn of(at: usize, header: &str) -> Option<Self> {
        const OWN: &str = "product.metafields.";
        let lower = header.to_ascii_lowercase();
        let (label, name, kind) = match lower.rfind(OWN) {
            Some(start) => (
                header[..start].trim_end_matches(['(', ' ']),
                lower[start + OWN.len()..].trim_end_matches(')'),
                "",
            ),
            None => {
                let rest = lower.strip_prefix("metafield:")?;
                let (name, kind) = rest.split_once('[').unwrap_or((rest, ""));
                ("", name.trim(), kind.trim_end_matches(']').trim())
            }
        };
        let (namespace, name) = name.split_once('.').unwrap_or(("global", name));
        let kind = match kind {
            _ if namespace.starts_with("shopify--") => return None,
            // The attributes of Shopify's taxonomy are lists.
            "" if namespace == "shopify" => Some(FieldType::List),
            "" | "string" | "single_line_text_field" => None,
            "multi_line_text_field" | "rich_text_field" => Some(FieldType::RichText),
            "integer" | "number_integer" | "number_decimal" => Some(FieldType::Number),
            "boolean" => Some(FieldType::Boolean),
            "date" => Some(FieldType::Date),
            "url" | "link" => Some(FieldType::Link),
            "page_reference" => Some(FieldType::Page),
            _ if kind.ends_with("_reference") || kind.starts_with("json") => return None,
            _ if kind.starts_with("list.") => Some(FieldType::List),
            // Each measurement has a unit of its own.
            _ => Some(FieldType::Text),
        };
        let key = match namespace {
            "custom" | "global" => name.parse().ok().or_else(|| field_key(name))?,
            _ => field_key(&format!("{namespace} {name}"))?,
        };
        let label = if label.is_empty() { label_of(name) } else { label.to_owned() };
        Some(Self {
            at,
            header: header.to_owned(),
            key,
            label: label.chars().take(MAX_LABEL_CHARS).collect(),
            kind,
        })
    }

    /// Returns a definition that takes this cell, and those for which `before` was proposed. A file does not say which
    /// metafields the old theme showed, so it is private.
    pub fn propose(&self, cell: &str, before: Option<FieldType>) -> FieldDefinition {
        let of = |kind| FieldDefinition::new(self.key.clone(), self.label.clone(), kind);
        let fits = |kind| read_field_value(&of(kind), &FieldValue::Text(cell.to_owned())).is_ok();
        let is_prose = cell.contains(char::is_control)
            || cell.contains("</")
            || cell.contains("<br")
            || cell.chars().count() > MAX_FIELD_CHARS;
        // Digits stay text, because they may be a code with leading zeros.
        let kind = self.kind.unwrap_or_else(|| match json(cell) {
            Some(Value::Array(_)) => FieldType::List,
            Some(tree) if tree["type"] == "root" => FieldType::RichText,
            _ if is_prose => FieldType::RichText,
            _ if ["true", "false"].iter().any(|word| cell.eq_ignore_ascii_case(word)) => FieldType::Boolean,
            _ if cell.starts_with("https://") && !cell.contains(' ') => FieldType::Link,
            _ if cell.len() == 10 && cell.contains('-') && fits(FieldType::Date) => FieldType::Date,
            _ => FieldType::Text,
        });
        let both = [kind, before.unwrap_or(kind)];
        let wider = [FieldType::RichText, FieldType::List].into_iter().find(|wide| both.contains(wide));
        of(if both == [kind; 2] { kind } else { wider.unwrap_or(FieldType::Text) })
    }
}

fn label_of(name: &str) -> String {
    let spaced = name.replace(['_', '-'], " ");
    let mut letters = spaced.trim().chars();
    letters.next().into_iter().flat_map(char::to_uppercase).chain(letters).collect()
}

pub(super) fn json(cell: &str) -> Option<Value> {
    cell.starts_with(['[', '{']).then(|| serde_json::from_str(cell).ok()).flatten()
}

/// Returns the text of a rich text, a link, a measurement, an amount or a rating. Other JSON stays as it is.
pub(super) fn text_of(value: &Value) -> String {
    let two = |first, between, second| {
        Some(format!("{}{between}{}", text_of(value.get(first)?), text_of(value.get(second)?).to_lowercase()))
    };
    let amount = || two("amount", " ", "currency_code").map(|text| text.to_uppercase());
    match value {
        Value::String(text) => text.clone(),
        Value::Number(number) => number.to_string().trim_end_matches(".0").to_owned(),
        _ if value["type"] == "root" => html(value),
        _ => two("value", " ", "unit")
            .or_else(|| two("value", " / ", "scale_max"))
            .or_else(amount)
            .or_else(|| value.get("url").map(text_of))
            .unwrap_or_else(|| value.to_string()),
    }
}

/// The result is cleaned like any other HTML. The JSON parser limits the depth.
fn html(node: &Value) -> String {
    let text = |name| escape(node[name].as_str().unwrap_or_default());
    let mut inner = text("value").replace('\n', "<br>");
    inner.extend(node["children"].as_array().into_iter().flatten().map(html));
    let block = match node["type"].as_str().unwrap_or_default() {
        "link" => return format!("<a href=\"{}\">{inner}</a>", text("url").replace('"', "%22")),
        "paragraph" => Some("p"),
        "heading" => Some("h2"),
        "list" => Some(if node["listType"] == "ordered" { "ol" } else { "ul" }),
        "list-item" => Some("li"),
        _ => None,
    };
    let tags = [(node["bold"] == true).then_some("strong"), (node["italic"] == true).then_some("em"), block];
    tags.into_iter().flatten().fold(inner, |inner, tag| format!("<{tag}>{inner}</{tag}>"))
}
