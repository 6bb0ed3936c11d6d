//! What the catalogue search reads of each published product.

use std::collections::BTreeSet;

use rusqlite::types::Value;
use shop::catalog::{Product, Slug};
use shop::ids::ProductId;

use crate::schema::{Kind, Rows, table};
use crate::search::{card, fields, text};
use crate::words::fold;

/// The texts are split into words before they are stored, and scores need no lengths.
const WORDS: Kind = Kind::FullText("tokenize = 'ascii', columnsize = 0");

pub(super) fn add_words(rows: &mut Rows, id: ProductId, product: &Product) {
    let translations = || product.details.translations.values();
    let options: BTreeSet<_> = product.variants.iter().flat_map(|variant| &variant.options).collect();
    let codes = || {
        let barcodes = product.variants.iter().filter_map(|variant| variant.details.barcode.as_deref());
        product.variants.iter().map(|variant| variant.sku.as_str()).chain(barcodes)
    };
    for (code, spelling) in codes().map(|code| (text::code(code), fold(code))).collect::<BTreeSet<_>>() {
        add_code(rows, id, code, spelling);
    }

    product.details.translations.keys().for_each(|language| add_language(rows, id, language));

    let titles = translations().filter_map(|translation| translation.title.as_ref());
    add_titles(rows, text::indexed([&product.title].into_iter().chain(titles)));

    let translated = translations()
        .flat_map(|translation| options.iter().filter_map(|option| translation.texts.get(*option)));
    let attributes =
        product.vendor.iter().chain(&product.tags).chain(options.iter().copied()).chain(translated);
    let categories = product.categories().map(Slug::as_str);
    add_attributes(rows, text::indexed(attributes.map(String::as_str).chain(categories)));

    let descriptions = translations().filter_map(|translation| translation.description.as_ref());
    let descriptions = [&product.description].into_iter().chain(descriptions).map(|html| text::plain(html));
    add_descriptions(rows, text::indexed(descriptions.chain(codes().map(str::to_owned))));
    add_fields(rows, fields::indexed(product));
}

table! {
    /// What a search filters, counts and sorts by.
    CATALOG_CARDS { name: "catalog_cards", owner: &["product_id"], key: &["product_id"] }
    fn add_card(id: ProductId, product: &Product) {
        product_id TEXT = id,
        card BLOB = Value::Blob(card::encode(id, product)),
    }
}

table! {
    /// The SKUs and barcodes of all variants.
    CATALOG_CODES {
        name: "catalog_codes",
        owner: &["product_id"],
        key: &["product_id", "code", "spelling"],
        indexes: &["(code)"],
    }
    fn add_code(id: ProductId, code: String, spelling: String) {
        product_id TEXT = id,
        code TEXT = code,
        /// The code with its punctuation
        spelling TEXT = spelling,
    }
}

table! {
    /// The languages of the translations.
    CATALOG_LANGUAGES {
        name: "catalog_languages",
        owner: &["product_id"],
        key: &["product_id", "language"],
        indexes: &["(language)"],
    }
    fn add_language(id: ProductId, language: &str) {
        product_id TEXT = id,
        language TEXT = language,
    }
}

// Each field has an index of its own, so that a short prefix need not read the words of all descriptions.

table! {
    /// The title in every language.
    CATALOG_TITLES { name: "catalog_titles", kind: WORDS }
    fn add_titles(words: String) {
        words TEXT = words,
    }
}

table! {
    /// The vendor, tags, option values and categories.
    CATALOG_ATTRIBUTES { name: "catalog_attributes", kind: WORDS }
    fn add_attributes(words: String) {
        words TEXT = words,
    }
}

table! {
    /// The description in every language, and the parts of SKUs and barcodes.
    CATALOG_DESCRIPTIONS { name: "catalog_descriptions", kind: WORDS }
    fn add_descriptions(words: String) {
        words TEXT = words,
    }
}

table! {
    /// The values of custom fields in every language.
    CATALOG_FIELDS { name: "catalog_fields", kind: WORDS }
    fn add_fields(words: String) {
        words TEXT = words,
    }
}
