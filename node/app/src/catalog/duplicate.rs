//! Makes a new product from an existing one.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::json;
use shop::catalog::{self, MAX_SLUG_CHARS, Sku, Slug};
use shop::ids::ProductId;
use shop::inventory::queries::stock_of;
use shop::{Code, Halt, detail};
use shopnode_api_types::catalog::{
    ProductInput, generated_sku, patched_product, read_product_fields, readable_slug,
};
use shopnode_gateway::Problem;
use storage::View;

use super::products::product_not_found;

/// The most numbers that are tried to tell a product from others with its title.
const MAX_NUMBER: usize = 99;

/// Returns the body that creates a draft copy of a product. It lacks what identifies the original: its slug, SKUs, barcodes
/// and metadata, and its other titles unless the title stays. It is in no sale.
///
/// # Errors
/// `not_found`, and `invalid_value` at the title.
pub fn copy_of(view: &View<'_>, id: ProductId, title: &str) -> Result<ProductInput, Problem> {
    let original = catalog::product(view, id)?.ok_or_else(product_not_found)?;
    let options = Vec::from_iter(original.variants.iter().map(|variant| variant.options.clone()));
    let (slug, skus) = free_names(view, &options, title)?;
    let mut copy = patched_product(&original, json!({"title": title, "slug": slug, "status": "draft"}))?;
    let mut renamed = BTreeMap::new();
    for (variant, sku) in copy.variants.iter_mut().zip(skus) {
        renamed.insert(std::mem::replace(&mut variant.sku, sku.clone()), sku);
        variant.details.barcode = None;
        variant.details.price_rules.retain(|rule| !rule.is_sale());
    }
    for skus in copy.details.image_variants.values_mut() {
        *skus = skus.iter().filter_map(|sku| renamed.get(sku).cloned()).collect();
    }
    copy.details.metadata.0.clear();
    // This drops the values that a new product cannot have, such as those of deleted fields.
    if let Err(Halt::Fault(fault)) = read_product_fields(view, &mut copy.details, &Default::default()) {
        return Err(fault.into());
    }
    if title != original.title {
        copy.details.seo_title = None;
        for translation in copy.details.translations.values_mut() {
            translation.title = None;
            translation.seo_title = None;
        }
    }
    Ok(copy)
}

/// Returns a slug, and a SKU for each variant, that are not in use. `options` has each variant's option values.
///
/// # Errors
/// `invalid_value` at the title.
pub fn free_names(
    view: &View<'_>,
    options: &[Vec<String>],
    title: &str,
) -> Result<(Slug, Vec<Sku>), Problem> {
    let wrong = |detail: &str| Problem::at(Code::InvalidValue, "/title", detail);
    let no_letter = || wrong(detail!("enter a name with a letter or a digit"));
    let whole = readable_slug(title).ok_or_else(no_letter)?;
    let start: String = whole.as_str().chars().take(MAX_SLUG_CHARS - "-99".len()).collect();
    'numbers: for number in 1..=MAX_NUMBER {
        let name = if number == 1 { start.clone() } else { format!("{start}-{number}") };
        let slug = Slug::derive(&name).ok_or_else(no_letter)?;
        if catalog::product_id(view, &slug)?.is_some() {
            continue;
        }
        let mut skus = Vec::new();
        let mut taken = BTreeSet::new();
        for values in options {
            let sku = generated_sku(&name, values, &mut taken).ok_or_else(no_letter)?;
            // The stock of a deleted product stays under its SKUs.
            if catalog::sku(view, &sku)?.is_some() || !stock_of(view, &sku)?.is_empty() {
                continue 'numbers;
            }
            skus.push(sku);
        }
        return Ok((slug, skus));
    }
    Err(wrong(detail!("this title has been used too often: enter a different one")))
}
