//! The texts that keep their translations when they are edited, and where each is.
//!
//! Choices and tags are not among them: "Blue" in the place of "Red" is another thing, not another wording.

use storage::{Fault, Read, ReadBytes, Span};

use super::StorefrontSettings;
use crate::design::{Design, SettingValue, Values};
use crate::pricing::promotion::{AutomaticPromotions, Promotions};
use crate::pricing::shipping::Shipping;
use crate::providers::connections;
use crate::settings::settings;

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct PlacedText {
    /// The kind of field, such as the titles of the home page's heroes. It stays the same when the text moves.
    pub field: String,
    /// The positions of its section and its block.
    position: (usize, usize),
    pub text: String,
}

impl PlacedText {
    pub fn has_place_of(&self, other: &PlacedText) -> bool {
        self.position == other.position && self.field == other.field
    }
}

pub(super) fn settings_texts(
    read: &dyn ReadBytes,
    storefront: &StorefrontSettings,
) -> Result<Vec<PlacedText>, Fault> {
    let mut found = Vec::new();
    let mut add = |field: String, text: Option<String>| {
        found.extend(text.map(|text| PlacedText { field, position: (0, 0), text }));
    };
    add("description".to_owned(), storefront.identity.description.clone());
    for (title, url) in storefront.menus.entries() {
        add(format!("menu {}", url.map_or("", String::as_str)), Some(title.clone()));
    }
    let settings = settings(read)?;
    for method in settings.offline_methods.iter() {
        add(format!("payment {}", method.id), Some(method.title.clone()));
    }
    for field in settings.checkout_fields.iter() {
        add(format!("checkout {}", field.key), Some(field.label.clone()));
    }
    for connection in connections(read)?.into_iter().filter(|it| it.payments.is_some()) {
        add(format!("connection {}", connection.name), Some(connection.title));
    }
    for method in read.get::<Shipping>(&())?.into_iter().flat_map(|table| table.methods) {
        add(format!("shipping {}", method.name), method.title);
    }
    for entry in read.scan::<AutomaticPromotions>(Span::all()) {
        let (name, _) = entry?;
        add(format!("promotion {name}"), read.get::<Promotions>(&name)?.and_then(|it| it.title));
    }
    Ok(found)
}

/// The slice knows no theme, so this also returns colours and the like. Those have no translations.
pub(super) fn design_texts(design: &Design) -> Vec<PlacedText> {
    let mut found = Vec::new();
    let mut add = |owner: &str, position: (usize, usize), values: &Values| {
        for (name, value) in values {
            if let SettingValue::Text(text) | SettingValue::Link { title: text, .. } = value
                && !text.is_empty()
            {
                found.push(PlacedText { field: format!("{owner}/{name}"), position, text: text.clone() });
            }
        }
    };
    add("settings", (0, 0), &design.settings);
    let pages = design.pages.iter().map(|(slug, sections)| (slug.as_str(), sections));
    for (page, sections) in pages.chain([("", &design.home)]) {
        for (at, section) in sections.iter().enumerate() {
            add(&format!("{page}/{}", section.kind), (at, 0), &section.settings);
            for (block, values) in section.blocks.iter().enumerate() {
                add(&format!("{page}/{}/blocks", section.kind), (at, block), values);
            }
        }
    }
    found
}
