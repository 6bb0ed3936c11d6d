//! A product's public custom fields, in the visitor's language.

use std::collections::BTreeMap;

use serde::Serialize;
use shop::catalog::{FieldDefinition, FieldDisplay, FieldType, FieldValue, Slug};
use shop::storefront::page;
use shopnode_api_types::catalog::{html_text, public_fields, read_field_value};
use storage::Fault;

use super::content;
use super::offer::Offered;
use super::visit::Visit;

#[derive(Clone, Serialize)]
pub struct ShownField {
    key: Slug,
    label: String,
    #[serde(rename = "type")]
    kind: FieldType,
    /// As in the API.
    value: FieldValue,
    /// The value for people, with its unit.
    text: String,
    /// Of a link, a page or a video.
    url: Option<String>,
    /// Of a rich text or a page.
    html: Option<String>,
    /// Whether `url` is a video that the shop stores.
    is_file: bool,
}

/// The fields by key, and by their place on the page.
#[derive(Default)]
pub struct ShownFields {
    pub by_key: BTreeMap<Slug, ShownField>,
    pub table: Vec<ShownField>,
    pub sections: Vec<ShownField>,
    pub videos: Vec<ShownField>,
}

impl ShownFields {
    pub fn of_page(offered: &Offered<'_>) -> Result<Self, Fault> {
        let mut all = Self::default();
        for (field, value) in public_fields(offered.view, &offered.product.details.fields)? {
            let Some(shown) = ShownField::read(offered, &field, value)? else { continue };
            match (field.display, field.kind) {
                (FieldDisplay::None, _) => {}
                (FieldDisplay::Auto, FieldType::Video) => all.videos.push(shown.clone()),
                (FieldDisplay::Section, _) | (FieldDisplay::Auto, FieldType::RichText | FieldType::Page) => {
                    all.sections.push(shown.clone())
                }
                _ => all.table.push(shown.clone()),
            }
            all.by_key.insert(field.key, shown);
        }
        Ok(all)
    }

    /// Many cards are kept in memory, so they have no HTML, and only the start of a rich text.
    pub fn of_card(offered: &Offered<'_>) -> Result<BTreeMap<Slug, ShownField>, Fault> {
        let mut fields = Self::of_page(offered)?.by_key;
        for field in fields.values_mut() {
            field.html = None;
            if field.kind == FieldType::RichText {
                field.text = content::summary(&field.text).unwrap_or_default();
                field.value = FieldValue::Text(String::new());
            }
        }
        Ok(fields)
    }
}

impl ShownField {
    /// Returns `None` for a page that is hidden or gone.
    fn read(
        offered: &Offered<'_>,
        field: &FieldDefinition,
        value: FieldValue,
    ) -> Result<Option<Self>, Fault> {
        let visit = offered.visit;
        let frame = &offered.visit.frame;
        let translated = frame.language.pick(&offered.product.details.field_translations);
        let value = translated
            .and_then(|values| read_field_value(field, values.get(&field.key)?).ok()?)
            .unwrap_or(value);
        let stored = value.items().concat();
        let (text, url, html) = match field.kind {
            FieldType::RichText => (html_text(&stored), None, Some(stored)),
            FieldType::Video => (label(visit, field), Some(stored), None),
            FieldType::Link => {
                let host = stored.split_once("://").and_then(|(_, rest)| rest.split(['/', '?', '#']).next());
                (host.map_or_else(|| label(visit, field), str::to_owned), Some(frame.link(&stored)), None)
            }
            FieldType::Page => {
                let Ok(slug) = stored.parse() else { return Ok(None) };
                let found = page(offered.view, &slug)?.map(|page| page.content);
                let Some(page) = found.filter(|page| !page.hidden) else { return Ok(None) };
                let own = frame.translation(&page.translations).cloned().unwrap_or_default();
                (
                    own.title.unwrap_or(page.title),
                    Some(frame.link(&content::path(&slug))),
                    own.description.or(Some(page.body)),
                )
            }
            _ => (
                Vec::from_iter(value.items().into_iter().map(|item| item_text(visit, field, item)))
                    .join(", "),
                None,
                None,
            ),
        };
        let is_file = field.kind == FieldType::Video && url.as_ref().is_some_and(|url| url.starts_with('/'));
        Ok(Some(Self {
            key: field.key.clone(),
            label: label(visit, field),
            kind: field.kind,
            value,
            text,
            url,
            html,
            is_file,
        }))
    }
}

pub fn label(visit: &Visit, field: &FieldDefinition) -> String {
    let own =
        visit.frame.language.pick(&field.translations).and_then(|translation| translation.label.clone());
    own.unwrap_or_else(|| visit.frame.translate(&field.label))
}

/// Returns a value, or an item of a list, for people.
pub fn item_text(visit: &Visit, field: &FieldDefinition, item: &str) -> String {
    let frame = &visit.frame;
    let translate = |text: &str| {
        let own =
            frame.language.pick(&field.translations).and_then(|translation| translation.texts.get(text));
        own.cloned().unwrap_or_else(|| frame.translate(text))
    };
    match (field.kind, item) {
        (FieldType::Boolean, "true") => visit.text("product", "yes"),
        (FieldType::Boolean, "false") => visit.text("product", "no"),
        (FieldType::Date, _) => frame.texts.date(item),
        // Thousands are not grouped, because the number may be a year.
        (FieldType::Number, _) => {
            let unit = field.unit.as_ref().map(|unit| format!("\u{a0}{}", translate(unit)));
            item.replace('.', frame.texts.decimal_point()) + &unit.unwrap_or_default()
        }
        _ => translate(item),
    }
}
