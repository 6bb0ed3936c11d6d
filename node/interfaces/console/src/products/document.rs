//! Turns a product into the record of its form, and that form into the API's body.
//!
//! The record differs from the API's in two places: options are as in [`options`], and a variant has `counts`, its units on
//! hand by location.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};
use shop::catalog::{ProductDetails, Sku, Slug};
use shop::detail;
use shop::ids::LocationId;
use shopnode_api_types::catalog::{ProductInput, ProductView, VariantInput, generated_sku, readable_slug};
use shopnode_api_types::from_value;
use shopnode_gateway::Problem;

use super::{arranged, options, put, strings, take, take_items, wrong};
use crate::kit::Form;

pub(super) fn record(product: &ProductView) -> Value {
    let options = Vec::from_iter(product.options.iter().map(|name| json!({"was": name, "name": name})));
    json!({
        "title": product.title, "slug": product.slug, "description": product.description, "status": product.status,
        "category": product.category, "vendor": product.vendor, "tags": product.tags, "images": product.images,
        "options": options, "variants": product.variants, "details": product.details,
    })
}

/// Returns the product as the form has it. `home` is where new variants start with no units, if the member may say so.
/// `free_slug` takes the place of an empty address.
pub(super) fn read(
    form: &Form,
    current: Option<&ProductView>,
    uploaded: Vec<String>,
    home: Option<LocationId>,
    free_slug: Option<Slug>,
) -> Result<ProductInput, Problem> {
    let mut body = current.map_or_else(|| form.json(), |current| form.changed(&record(current)))?;
    let title =
        body["title"].as_str().ok_or_else(|| wrong("title", detail!("fill in this field")))?.to_owned();
    if body["slug"].is_null() {
        put(&mut body, &["slug"], json!(free_slug.or_else(|| readable_slug(&title))));
    }
    let mut variants = take_items(&mut body, "variants");
    let typed_options = take_items(&mut body, "options");
    let names = options::apply(&typed_options, &mut variants)?;
    let renamed_options =
        Vec::from_iter(typed_options.iter().filter_map(|it| it["was"].as_str().zip(it["name"].as_str())));
    // The one SKU of a new product's form starts the SKU of each variant.
    let typed = variants
        .first_mut()
        .filter(|_| current.is_none() && !names.is_empty())
        .map(|first| take(first, "sku"));
    let start = typed.as_ref().and_then(Value::as_str).or(body["slug"].as_str()).unwrap_or(&title).to_owned();
    let skus = BTreeMap::from_iter(
        current
            .iter()
            .flat_map(|product| &product.variants)
            .map(|variant| (variant.id.to_string(), &variant.sku)),
    );
    let changes = form.changes()?;
    let seen = BTreeMap::from_iter(changes.iter().map(|change| (change.name, &change.before)));
    let mut taken = BTreeSet::from_iter(
        variants.iter().filter_map(|variant| variant["sku"].as_str()?.parse::<Sku>().ok()),
    );
    for (at, variant) in variants.iter_mut().enumerate() {
        if variant["sku"].is_null() {
            let sku = generated_sku(&start, &option_values(&names, variant), &mut taken)
                .ok_or_else(|| wrong(&format!("variants/{at}/sku"), detail!("fill in this field")))?;
            put(variant, &["sku"], json!(sku));
        }
        let id = take(variant, "id");
        if let Some(stored) = id.as_str().and_then(|id| skus.get(id)) {
            put(variant, &["previous_sku"], json!(stored));
        }
        let mut counts = take(variant, "counts");
        if let Some(home) =
            home.map(|home| home.to_string()).filter(|home| id.is_null() && counts[home].is_null())
        {
            put(&mut counts, &[&home], json!(0));
        }
        let count = |(location, on_hand): (&String, &Value)| {
            let before =
                id.as_str().and_then(|id| seen.get(format!("variants/@{id}/counts/{location}").as_str()));
            json!({"location_id": location, "on_hand": on_hand, "if_on_hand": before})
        };
        put(variant, &["stock"], counts.as_object().into_iter().flatten().map(count).collect());
        name_price_rules(variant, at)?;
    }
    if let Some(emptied) = changes
        .iter()
        .find(|change| change.name.contains("/counts/") && change.after.is_null() && current.is_some())
    {
        return Err(wrong(emptied.name, detail!("enter a whole number")));
    }
    let mut images = strings(&body["images"]);
    for url in uploaded {
        if !images.contains(&url) {
            images.push(url);
        }
    }
    put(&mut body, &["images"], json!(arranged(form, images)?));
    put(&mut body, &["options"], json!(names));
    put(&mut body, &["variants"], variants.into());
    crate::line_fields::add_keys(&mut body, "/details/line_fields")?;
    let mut input: ProductInput = from_value(body)?;
    input.details.image_texts.retain(|url, _| input.images.contains(url));
    if let Some(current) = current {
        let mut edits = renamed_values(current, &input.variants, &renamed_options);
        edits.extend(renamed_options);
        keep_translations(&current.details, &mut input.details, edits);
        // An added variant is a copy. A sale's fixed amount would stay when the copy gets its own price.
        for added in input.variants.iter_mut().filter(|variant| variant.previous_sku.is_none()) {
            added.details.price_rules.retain(|rule| !rule.is_sale());
        }
    }
    // The form names the variants of an image by the SKUs that it showed.
    let now = BTreeMap::from_iter(
        input.variants.iter().filter_map(|variant| Some((variant.previous_sku.as_ref()?, &variant.sku))),
    );
    input.details.image_variants.retain(|url, skus| {
        *skus = skus.iter().filter_map(|sku| now.get(sku).copied().cloned()).collect();
        input.images.contains(url)
    });
    if current.is_none() {
        // Copies are made one option after the other. Shoppers expect the last option to change fastest.
        let typed =
            Vec::from_iter(take_items(&mut form.json()?, "options").iter().map(options::added_values));
        input.variants.sort_by_cached_key(|variant| {
            let place = |(name, values): (&String, &Vec<String>)| {
                values.iter().position(|value| variant.options.get(name) == Some(value))
            };
            Vec::from_iter(names.iter().zip(&typed).map(place))
        });
    }
    Ok(input)
}

/// Returns the old and the new text of each renamed option value. `options` has the old and the new name of each option.
fn renamed_values<'a>(
    before: &'a ProductView,
    variants: &'a [VariantInput],
    options: &[(&str, &str)],
) -> Vec<(&'a str, &'a str)> {
    let stored = BTreeMap::from_iter(before.variants.iter().map(|variant| (&variant.sku, &variant.options)));
    let mut renamed = BTreeSet::new();
    for (old_name, name) in options {
        let in_use = BTreeSet::from_iter(variants.iter().filter_map(|variant| variant.options.get(*name)));
        for variant in variants {
            let old = variant.previous_sku.as_ref().and_then(|sku| stored.get(sku).copied()?.get(*old_name));
            // While another variant has the old value, the new one means something else.
            if let Some(old) = old.filter(|old| !in_use.contains(old))
                && let Some(new) = variant.options.get(*name)
            {
                renamed.insert((old.as_str(), new.as_str()));
            }
        }
    }
    Vec::from_iter(renamed)
}

/// Translations are keyed by the text that the form showed. This copies them to the edited text.
fn keep_translations(before: &ProductDetails, after: &mut ProductDetails, renamed: Vec<(&str, &str)>) {
    let mut edits = renamed;
    for (url, new) in &after.image_texts {
        edits.extend(before.image_texts.get(url).map(|old| (old.as_str(), new.as_str())));
    }
    for new in after.line_fields.iter() {
        let old = before.line_fields.iter().find(|old| old.key == new.key);
        edits.extend(old.map(|old| (old.label.as_str(), new.label.as_str())));
    }
    // An outdated translation must not hide a new safety warning.
    let words = |text: &str| text.to_lowercase().replace(|sign: char| !sign.is_alphanumeric(), "");
    let warnings = before.safety.warnings.as_deref().zip(after.safety.warnings.as_deref());
    edits.extend(warnings.filter(|(old, new)| words(old) == words(new)));
    for translation in after.translations.values_mut() {
        for (old, new) in &edits {
            if let Some(kept) = translation.texts.get(*old).cloned() {
                translation.texts.entry((*new).to_owned()).or_insert(kept);
            }
        }
    }
}

/// Returns the title of a new product, and the option values of each variant whose SKU is made from the slug.
pub(super) fn name_parts(form: &Form) -> Result<(String, Vec<Vec<String>>), Problem> {
    let mut body = form.json()?;
    let title =
        body["title"].as_str().ok_or_else(|| wrong("title", detail!("fill in this field")))?.to_owned();
    let mut variants = take_items(&mut body, "variants");
    variants.retain(|variant| variant["sku"].is_null());
    let names = options::apply(&take_items(&mut body, "options"), &mut variants)?;
    Ok((title, variants.iter().map(|variant| option_values(&names, variant)).collect()))
}

fn option_values(names: &[String], variant: &Value) -> Vec<String> {
    names.iter().filter_map(|name| variant["options"][name].as_str().map(str::to_owned)).collect()
}

/// The name of a price list is a slug, which a merchant need not know.
fn name_price_rules(variant: &mut Value, at: usize) -> Result<(), Problem> {
    let rules = variant.pointer_mut("/details/price_rules").and_then(Value::as_array_mut);
    for (number, rule) in rules.into_iter().flatten().enumerate() {
        // A sale replaces the rules of its list, so lasting prices need another.
        let is_break = rule["min_quantity"].as_u64().is_some_and(|least| least > 1);
        let typed = rule["list"].as_str().or(rule["group"].as_str()).unwrap_or(if is_break {
            "quantity"
        } else {
            "sale"
        });
        let name = typed.parse::<Slug>().ok().or_else(|| Slug::derive(typed)).ok_or_else(|| {
            wrong(
                &format!("variants/{at}/details/price_rules/{number}/list"),
                detail!("enter a name with a letter or a digit"),
            )
        })?;
        put(rule, &["list"], json!(name));
    }
    Ok(())
}
