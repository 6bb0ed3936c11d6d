//! Checks the definitions of custom fields.

use shop::catalog::{FieldDefinition, FieldTranslation, FieldType, Slug};
use shop::{Rejection, detail};

use super::readable_slug;
use crate::{Checks, member};

const MAX_KEY_CHARS: usize = 64;
pub const MAX_LABEL_CHARS: usize = 100;
/// A definition is read for each product that has the field.
const MAX_TRANSLATED_BYTES: usize = 16 << 10;

/// Returns a key that a template can write after a dot: `Größe (EU)` has `groesse_eu`.
pub fn field_key(label: &str) -> Option<Slug> {
    let key = readable_slug(label)?.as_str().replace('-', "_");
    key.chars().take(MAX_KEY_CHARS).collect::<String>().parse().ok()
}

/// Returns a definition as it is stored.
pub fn read_field(mut field: FieldDefinition) -> Result<FieldDefinition, Rejection> {
    let mut checks = Checks::new();
    field.label = field.label.trim().to_owned();
    field.unit = field.unit.map(|unit| unit.trim().to_owned()).filter(|unit| !unit.is_empty());
    checks.line("/key", field.key.as_str(), 1..=MAX_KEY_CHARS);
    checks.line("/label", &field.label, 1..=MAX_LABEL_CHARS);
    checks.optional_line("/unit", field.unit.as_deref(), 1..=20);
    if field.unit.is_some() && field.kind != FieldType::Number {
        checks.fail("/unit", detail!("only a number has a unit: remove it, or change the type"));
    }
    if field.is_filter
        && matches!(field.kind, FieldType::RichText | FieldType::Link | FieldType::Page | FieldType::Video)
    {
        checks.fail("/is_filter", detail!("rich text, links, pages and videos cannot be filters"));
    }
    field.translations.retain(|_, translation| *translation != FieldTranslation::default());
    checks.length("/translations", field.translations.len(), 0..=30, "languages");
    let mut bytes = 0;
    for (language, translation) in field.translations.iter().take(30) {
        let at = member("/translations", language);
        checks.language(&at, language);
        checks.optional_line(&member(&at, "label"), translation.label.as_deref(), 1..=MAX_LABEL_CHARS);
        for text in translation.texts.iter().flat_map(|(original, text)| [original, text]) {
            bytes += text.len();
            if checks.is_clean() {
                checks.line(&member(&at, "texts"), text, 1..=255);
            }
        }
    }
    checks.length("/translations", bytes, 0..=MAX_TRANSLATED_BYTES, "bytes");
    checks.finish().map(|()| field)
}
