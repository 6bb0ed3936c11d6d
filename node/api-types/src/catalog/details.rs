//! Checks the details of products and variants.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::{Value, json};
use shop::catalog::{Backorder, MAX_DESCRIPTION_BYTES, Product, ProductDetails, Variant, VariantDetails};
use shop::input::{country, refused};

use super::description::{clean_description, is_too_tangled};
use crate::pricing::{check_amounts, check_price_rules};
use crate::{Checks, member, merge_patch};

pub(crate) fn read_product_details(mut details: ProductDetails, checks: &mut Checks) -> ProductDetails {
    checks.length("/details/categories", details.categories.len(), 0..=50, "categories");
    check_seo(checks, "/details", details.seo_title.as_deref(), details.seo_description.as_deref());
    check_texts(checks, "/details/image_texts", &details.image_texts);
    checks.metadata("/details/metadata", &details.metadata);
    checks.length("/details/translations", details.translations.len(), 0..=30, "languages");
    for (language, texts) in details.translations.iter_mut().take(30) {
        let at = member("/details/translations", language);
        checks.language(&at, language);
        checks.optional_line(&member(&at, "title"), texts.title.as_deref(), 1..=255);
        check_seo(checks, &at, texts.seo_title.as_deref(), texts.seo_description.as_deref());
        check_texts(checks, &member(&at, "texts"), &texts.texts);
        texts.description = texts.description.take().map(clean_description);
        let (at, description) =
            (member(&at, "description"), texts.description.as_deref().unwrap_or_default());
        checks.prose(&at, description, MAX_DESCRIPTION_BYTES);
        if is_too_tangled(description) {
            checks.fail(at, "the description has too many links and formatting tags: remove some");
        }
    }
    details
}

fn check_seo(checks: &mut Checks, pointer: &str, title: Option<&str>, description: Option<&str>) {
    checks.optional_line(&member(pointer, "seo_title"), title, 1..=255);
    checks.optional_line(&member(pointer, "seo_description"), description, 1..=1_000);
}

fn check_texts(checks: &mut Checks, pointer: &str, texts: &BTreeMap<String, String>) {
    checks.length(pointer, texts.len(), 0..=1_000, "texts");
    for (key, text) in texts.iter().take(1_000) {
        checks.line(pointer, key, 1..=2_048);
        checks.line(&member(pointer, key), text, 0..=512);
    }
}

pub(crate) fn read_variant_details(
    mut details: VariantDetails,
    checks: &mut Checks,
    pointer: &str,
) -> VariantDetails {
    let at = |name| member(pointer, name);
    checks.optional_line(&at("barcode"), details.barcode.as_deref(), 1..=64);
    checks.optional_line(&at("hs_code"), details.hs_code.as_deref(), 1..=20);
    check_amounts(checks, &at("compare_at"), &details.compare_at);
    check_price_rules(checks, &at("price_rules"), &details.price_rules);
    if let Some(cost) = details.cost {
        checks.money(&at("cost"), cost);
    }
    if let Some(typed) = &mut details.origin {
        match country(typed) {
            Some(code) => code.clone_into(typed),
            None => checks.fail(at("origin"), refused(typed, "expected a country code, like DE")),
        }
    }
    details.tax_category.take_if(|category| category.as_str() == "standard");
    details
}

/// Merges the stored details into the variants of a patch. A merge patch replaces a whole list, so a client
/// that is unaware of details would delete them with each price change.
pub(super) fn keep_unsaid(current: &Product, patch: &mut Value) {
    let stored: BTreeMap<&str, &Variant> =
        current.variants.iter().map(|variant| (variant.sku.as_str(), variant)).collect();
    let variants = patch.get_mut("variants").and_then(Value::as_array_mut);
    for variant in variants.into_iter().flatten().filter_map(Value::as_object_mut) {
        let Some(known) = variant.get("sku").and_then(|sku| stored.get(sku.as_str()?)) else { continue };
        let backorder = variant.get("backorder").and_then(|said| Backorder::deserialize(said).ok());
        let details = known.details.after_backorder(known.backorder, backorder.unwrap_or(known.backorder));
        let merged = merge_patch(json!(details), variant.remove("details").unwrap_or(json!({})));
        if !merged.is_null() {
            variant.insert("details".to_owned(), merged);
        }
    }
}
