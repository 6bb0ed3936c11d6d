//! The words of custom fields. A product's rows cannot depend on whether a field is public, so each word is indexed with a
//! mark of its field, and a search looks up only the marks of public ones.

use std::collections::BTreeSet;

use shop::catalog::{FieldValue, Product, Slug};
use xxhash_rust::xxh3::xxh3_64;

use super::memo::Indexes;
use super::text;

pub(super) const TABLE: &str = "catalog_fields";
/// Starts a mark. Few words continue with it, so a lookup reads little else.
const SEPARATOR: &str = "0z";
const MAX_TERMS: u32 = 500;

pub(super) fn mark(key: &Slug) -> String {
    format!("{SEPARATOR}{:016x}", xxh3_64(key.as_str().as_bytes()))
}

pub(crate) fn indexed(product: &Product) -> String {
    let details = &product.details;
    let mut terms = BTreeSet::new();
    let values = details.field_translations.values().flatten().chain(&details.fields);
    for (key, value) in values.filter(|(_, value)| !matches!(value, FieldValue::Boolean(_))) {
        let words = text::indexed(value.items().into_iter().map(text::plain));
        let mark = mark(key);
        terms.extend(words.split_ascii_whitespace().map(|word| format!("{word}{mark} ")));
    }
    String::from_iter(terms)
}

/// Returns the FTS5 queries that find a word in the fields with these marks.
pub(super) fn terms(
    indexes: Indexes<'_>,
    word: &str,
    marks: &BTreeSet<String>,
) -> rusqlite::Result<Vec<String>> {
    let found = indexes.longer_words(TABLE, &format!("{word}{SEPARATOR}"), MAX_TERMS)?;
    let is_public = |term: &&str| term.strip_prefix(word).is_some_and(|mark| marks.contains(mark));
    Ok(found.split_ascii_whitespace().filter(is_public).map(text::term).collect())
}
