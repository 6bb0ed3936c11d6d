//! Checks the details of products and variants.

use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;
use serde_json::{Value, json};
use shop::catalog::{
    Backorder, Content, MAX_DESCRIPTION_BYTES, MAX_IMAGES, MAX_VARIANTS, Product, ProductDetails, Safety,
    Sku, Translation, Variant, VariantDetails,
};
use shop::input::{country, refused};

use super::description::{clean_description, is_too_tangled};
use super::{ProductInput, colour, is_image_url, quantity_rules, read_html};
use crate::line_field::{Owner, read_definitions};
use crate::pricing::{check_amounts, check_price_rules};
use crate::private_file::check_downloads;
use crate::{Checks, item, member, merge_patch};

const MAX_LANGUAGES: usize = 30;
const MAX_SWATCHES: usize = 250;
const MAX_WARNINGS_BYTES: usize = 4_000;

pub fn read_product_details(mut details: ProductDetails, checks: &mut Checks) -> ProductDetails {
    checks.length("/details/categories", details.categories.len(), 0..=50, "categories");
    check_seo(checks, "/details", details.seo_title.as_deref(), details.seo_description.as_deref());
    check_texts(checks, "/details/image_texts", &details.image_texts, None);
    quantity_rules::read_quantity(checks, "/details/max_per_customer", details.max_per_customer);
    checks.metadata("/details/metadata", &details.metadata);
    super::check_field_sizes(&details, checks);
    read_safety(checks, &mut details.safety);
    let owner = if details.is_gift_card { Owner::GiftCard } else { Owner::Product };
    read_definitions(checks, "/details/line_fields", &mut details.line_fields, owner);
    let translations = &mut details.translations;
    let warnings = details.safety.warnings.as_deref();
    read_translations(checks, "/details/translations", translations, warnings, |checks, at, typed| {
        let description = clean_description(typed);
        checks.prose(at, &description, MAX_DESCRIPTION_BYTES);
        if is_too_tangled(&description) {
            checks.fail(at, "the description has too many links and formatting tags: remove some");
        }
        description
    });
    if details.is_gift_card && details.ships_from.is_some() {
        checks.fail(
            "/details/ships_from",
            shop::detail!("a gift card is sent as soon as it is paid: remove the pre-order date"),
        );
    }
    details.image_variants.retain(|_, skus| !skus.is_empty());
    checks.length("/details/image_variants", details.image_variants.len(), 0..=MAX_IMAGES, "images");
    for (url, skus) in details.image_variants.iter().take(MAX_IMAGES) {
        checks.length(&member("/details/image_variants", url), skus.len(), 1..=MAX_VARIANTS, "SKUs");
    }
    checks.length("/details/swatches", details.swatches.len(), 0..=MAX_SWATCHES, "swatches");
    for (value, swatch) in details.swatches.iter_mut().take(MAX_SWATCHES) {
        checks.line("/details/swatches", value, 1..=255);
        if let Some(colour) = colour(swatch) {
            *swatch = colour;
        } else if !is_image_url(swatch) {
            let expected = "expected a colour such as #7b8b6f, or the URL of an image";
            checks.fail(member("/details/swatches", value), refused(swatch, expected));
        }
    }
    details
}

fn read_safety(checks: &mut Checks, safety: &mut Safety) {
    for (name, company) in
        [("manufacturer", &safety.manufacturer), ("responsible_person", &safety.responsible_person)]
    {
        let Some(company) = company else { continue };
        for (field, text) in
            [("name", &company.name), ("address", &company.address), ("contact", &company.contact)]
        {
            checks.line(&format!("/details/safety/{name}/{field}"), text.trim_matches(' '), 1..=500);
        }
    }
    safety.warnings.take_if(|warnings| warnings.trim().is_empty());
    checks.prose(
        "/details/safety/warnings",
        safety.warnings.as_deref().unwrap_or_default(),
        MAX_WARNINGS_BYTES,
    );
}

/// Checks that the details name only images, SKUs and option values that the product has.
pub(super) fn check_references(content: &Content, checks: &mut Checks) {
    let skus: BTreeSet<&Sku> = content.variants.iter().map(|variant| &variant.sku).collect();
    for (url, shown) in content.details.image_variants.iter().take(MAX_IMAGES) {
        let at = member("/details/image_variants", url);
        if !content.images.contains(url) {
            checks.fail(at.clone(), "the product has no such image: use a URL from `images`");
        }
        if let Some((index, sku)) = shown.iter().enumerate().find(|(_, sku)| !skus.contains(sku)) {
            checks.fail(item(&at, index), format!("the product has no variant with SKU {sku}"));
        }
    }
    for value in content.details.swatches.keys().take(MAX_SWATCHES) {
        if !content.variants.iter().any(|variant| variant.options.contains(value)) {
            checks.fail(member("/details/swatches", value), "no variant has this option value");
        }
    }
}

/// Removes the stored details that refer to what a patch has removed, so that its sender need not know of them.
pub(super) fn remove_stale(stored: &ProductDetails, patched: &mut ProductInput) {
    let ProductInput { details, variants, images, .. } = patched;
    let skus: BTreeSet<&Sku> = variants.iter().map(|variant| &variant.sku).collect();
    let values: BTreeSet<&String> = variants.iter().flat_map(|variant| variant.options.values()).collect();
    let renamed: BTreeMap<&Sku, &Sku> =
        variants.iter().filter_map(|variant| Some((variant.previous_sku.as_ref()?, &variant.sku))).collect();
    for (url, shown) in &mut details.image_variants {
        if stored.image_variants.get(url) == Some(&*shown) {
            *shown = shown.iter().map(|sku| renamed.get(sku).copied().unwrap_or(sku).clone()).collect();
            shown.retain(|sku| skus.contains(sku) && images.contains(url));
        }
    }
    details
        .swatches
        .retain(|value, swatch| values.contains(value) || stored.swatches.get(value) != Some(&*swatch));
    if let Some(old) =
        stored.safety.warnings.as_ref().filter(|_| stored.safety.warnings != details.safety.warnings)
    {
        for translation in details.translations.values_mut() {
            translation.texts.remove(old);
        }
    }
}

/// Checks the translations of a page or a category, and turns their descriptions into safe HTML.
pub(crate) fn read_html_translations(
    checks: &mut Checks,
    pointer: &str,
    translations: &mut BTreeMap<String, Translation>,
    max_bytes: usize,
) {
    read_translations(checks, pointer, translations, None, |checks, at, typed| {
        read_html(checks, at, &typed, max_bytes)
    });
}

fn read_translations(
    checks: &mut Checks,
    pointer: &str,
    translations: &mut BTreeMap<String, Translation>,
    warnings: Option<&str>,
    read_description: impl Fn(&mut Checks, &str, String) -> String,
) {
    checks.length(pointer, translations.len(), 0..=MAX_LANGUAGES, "languages");
    for (language, texts) in translations.iter_mut().take(MAX_LANGUAGES) {
        let at = member(pointer, language);
        checks.language(&at, language);
        checks.optional_line(&member(&at, "title"), texts.title.as_deref(), 1..=255);
        check_seo(checks, &at, texts.seo_title.as_deref(), texts.seo_description.as_deref());
        check_texts(checks, &member(&at, "texts"), &texts.texts, warnings);
        let at = member(&at, "description");
        texts.description = texts.description.take().map(|typed| read_description(checks, &at, typed));
    }
}

pub(crate) fn check_seo(checks: &mut Checks, pointer: &str, title: Option<&str>, description: Option<&str>) {
    checks.optional_line(&member(pointer, "seo_title"), title, 1..=255);
    checks.optional_line(&member(pointer, "seo_description"), description, 1..=1_000);
}

/// Each text is one line, except for the translation of `warnings`.
fn check_texts(checks: &mut Checks, pointer: &str, texts: &BTreeMap<String, String>, warnings: Option<&str>) {
    checks.length(pointer, texts.len(), 0..=1_000, "texts");
    for (key, text) in texts.iter().take(1_000) {
        if warnings == Some(key.as_str()) {
            checks.prose(&member(pointer, key), text, MAX_WARNINGS_BYTES);
            continue;
        }
        checks.line(pointer, key, 1..=2_048);
        checks.line(&member(pointer, key), text, 0..=512);
    }
}

pub fn read_variant_details(
    mut details: VariantDetails,
    checks: &mut Checks,
    pointer: &str,
) -> VariantDetails {
    let at = |name| member(pointer, name);
    checks.optional_line(&at("barcode"), details.barcode.as_deref(), 1..=64);
    checks.optional_line(&at("hs_code"), details.hs_code.as_deref(), 1..=20);
    check_downloads(checks, &at("downloads"), &details.downloads);
    check_amounts(checks, &at("compare_at"), &details.compare_at);
    check_price_rules(checks, &at("price_rules"), &details.price_rules);
    quantity_rules::read_rules(checks, &at("quantity_rules"), &mut details.quantity_rules);
    if let Some(cost) = details.cost {
        checks.money(&at("cost"), cost);
    }
    if let Some(typed) = &mut details.origin {
        match country(typed) {
            Some(code) => code.clone_into(typed),
            None => checks.fail(at("origin"), refused(typed, "expected a country code, like DE")),
        }
    }
    if details.net_content.is_some_and(|content| content.quantity == 0) {
        checks.fail(format!("{pointer}/net_content/quantity"), "expected a whole number from 1");
    }
    details.tax_category.take_if(|category| category.as_str() == "standard");
    details
}

/// Completes the variants of a patch with what is stored. A merge patch replaces a whole list, so a client that sets
/// only a weight would delete the prices.
pub(super) fn keep_unsaid(current: &Product, patch: &mut Value) {
    let stored: BTreeMap<&str, &Variant> =
        current.variants.iter().map(|variant| (variant.sku.as_str(), variant)).collect();
    // Values of options that the patch removes are not kept.
    let names = patch.get("options").cloned().unwrap_or_else(|| json!(current.options));
    let remains = |name: &str| names.as_array().is_some_and(|names| names.iter().any(|it| it == name));
    let variants = patch.get_mut("variants").and_then(Value::as_array_mut);
    for variant in variants.into_iter().flatten().filter_map(Value::as_object_mut) {
        let find = |field: &str| stored.get(variant.get(field)?.as_str()?).copied();
        let Some(known) = find("previous_sku").or_else(|| find("sku")) else { continue };
        let options = current.options.iter().zip(&known.options).filter(|(name, _)| remains(name));
        variant.entry("options").or_insert_with(|| json!(BTreeMap::from_iter(options)));
        variant.entry("prices").or_insert_with(|| json!(known.prices));
        variant.entry("backorder").or_insert_with(|| json!(known.backorder));
        let backorder = variant.get("backorder").and_then(|said| Backorder::deserialize(said).ok());
        let details = known.details.after_backorder(known.backorder, backorder.unwrap_or(known.backorder));
        let merged = merge_patch(json!(details), variant.remove("details").unwrap_or(json!({})));
        if !merged.is_null() {
            variant.insert("details".to_owned(), merged);
        }
    }
}
