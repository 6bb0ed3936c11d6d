//! Names goods and shipping methods in a document's language, as the order's page and its emails do.

use std::collections::BTreeMap;

use storage::{Fault, ReadBytes};

use crate::catalog::indexed_product;
use crate::invoice::Line;
use crate::ledger::{Posting, Subject};
use crate::order::{self, Order};
use crate::storefront::{edited_texts, storefront};

/// How much longer a name may become. An order's size is limited so that its documents fit into a record, with some room to spare.
const MAX_GROWTH_BYTES: usize = 200;

/// Translates the lines of a posting.
pub(super) fn translate(
    read: &dyn ReadBytes,
    order: &Order,
    posting: &Posting,
    language: &str,
    lines: &mut [Line],
) -> Result<(), Fault> {
    match posting.subject {
        Subject::Item(position) => match order.lines.get(usize::from(position)) {
            Some(item) if !item.is_custom() => translate_item(read, item, language, lines),
            _ => Ok(()),
        },
        Subject::Shipping => translate_shipping(read, language, lines),
        Subject::Goodwill => Ok(()),
    }
}

fn translate_item(
    read: &dyn ReadBytes,
    item: &order::Line,
    language: &str,
    lines: &mut [Line],
) -> Result<(), Fault> {
    // The translation of a product that was renamed since would not name what was ordered.
    let product = indexed_product(read, item.product)?.filter(|product| product.title == item.title);
    let Some(product) = product else { return Ok(()) };
    let Some(translation) = closest(&product.details.translations, language) else { return Ok(()) };
    let values = item.options.split(" / ");
    let options =
        Vec::from_iter(values.map(|value| translation.texts.get(value).map_or(value, String::as_str)));
    let options = options.join(" / ");
    let title = translation.title.as_ref().unwrap_or(&item.title);
    if title.len() + options.len() > item.title.len() + item.options.len() + MAX_GROWTH_BYTES {
        return Ok(());
    }
    for line in lines {
        line.title.clone_from(title);
        line.options.clone_from(&options);
    }
    Ok(())
}

fn translate_shipping(read: &dyn ReadBytes, language: &str, lines: &mut [Line]) -> Result<(), Fault> {
    let settings = storefront(read)?.settings;
    let Some(texts) = closest(&settings.translations, language) else { return Ok(()) };
    let texts = edited_texts(read)?.shown(texts);
    for line in lines {
        if let Some(title) = texts.get(&line.title) {
            line.title.clone_from(title);
        }
    }
    Ok(())
}

/// Returns the translation for a tag, or else the first one of the same language: `de` comes before `de-CH`.
fn closest<'a, T>(translations: &'a BTreeMap<String, T>, tag: &str) -> Option<&'a T> {
    let primary = |tag: &str| tag.split('-').next().unwrap_or_default().to_ascii_lowercase();
    let exact = translations.iter().find(|(own, _)| own.eq_ignore_ascii_case(tag));
    let found = exact.or_else(|| translations.iter().find(|(own, _)| primary(own) == primary(tag)));
    found.map(|(_, translation)| translation)
}
