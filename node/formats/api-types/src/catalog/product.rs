use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use serde_json::Value;
use shop::catalog::{
    Backorder, Content, CreateProduct, MAX_DESCRIPTION_BYTES, MAX_IMAGES, MAX_OPTIONS, MAX_PRICES, MAX_TAGS,
    MAX_VARIANTS, Product, ProductDetails, Sku, Slug, Status, UpdateProduct, Variant, VariantContent,
    VariantDetails, image_in,
};
use shop::detail;
use shop::ids::ProductId;
use shop::money::Money;
use shop::rejection::Rejection;
use utoipa::ToSchema;

use super::VariantStock;
use super::details::{read_product_details, read_variant_details};
use crate::{Checks, from_value, item, member, merge_patch};

/// The body of `POST /admin/v1/products`. The body of `PATCH` is a merge patch of it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ProductInput {
    #[schema(min_length = 1, max_length = 255, example = "Green tea")]
    pub title: String,
    /// The product's name in URLs. If omitted, it is derived from the title.
    #[serde(default)]
    #[schema(value_type = Option<String>, min_length = 1, max_length = 100, example = "green-tea")]
    pub slug: Option<String>,
    /// The description, up to 32 KiB. Scripts, forms and event handlers are removed from HTML.
    #[serde(default)]
    #[schema(max_length = 32768)]
    pub description: String,
    #[serde(default)]
    pub status: Status,
    /// A category, by slug or title. The category is created if it does not exist.
    #[serde(default)]
    #[schema(max_length = 100, example = "tea")]
    pub category: Option<String>,
    #[serde(default)]
    #[schema(max_length = 255)]
    pub vendor: Option<String>,
    #[serde(default)]
    #[schema(max_items = 250)]
    pub tags: Vec<String>,
    /// The names of the product's options, in display order. If omitted, they are taken from the variants'
    /// options.
    #[serde(default)]
    #[schema(max_items = 5)]
    pub options: Option<Vec<String>>,
    #[schema(min_items = 1, max_items = 2048)]
    pub variants: Vec<VariantInput>,
    /// The product's images: URLs that start with `https://` or `http://`, or the URLs of images uploaded to
    /// this shop.
    #[serde(default)]
    #[schema(max_items = 250)]
    pub images: Vec<String>,
    #[serde(default)]
    pub details: ProductDetails,
}

/// A variant in a request. In a patch, the fields that an existing variant omits keep their values.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct VariantInput {
    pub sku: Sku,
    /// The variant's value for each option of the product.
    #[serde(default)]
    pub options: BTreeMap<String, String>,
    /// The variant's prices, at most one for each currency. A variant without a price cannot be sold.
    #[serde(default)]
    #[schema(max_items = 20)]
    pub prices: Vec<Money>,
    #[serde(default)]
    pub backorder: Backorder,
    /// In a patch, details that are omitted keep their current values.
    #[serde(default)]
    pub details: VariantDetails,
    /// Sets the units on hand. Locations that are omitted keep their stock. Requires the scope `stock:write`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(max_items = 50)]
    pub stock: Vec<VariantStock>,
    /// The SKU that the variant had before this request. Its stock and promotions move to `sku`. Has the same
    /// requirements as `stock`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub previous_sku: Option<Sku>,
}

impl ProductInput {
    /// Returns the command that creates the product, or `invalid_value` with all invalid fields.
    pub fn command(self) -> Result<CreateProduct, Rejection> {
        Ok(CreateProduct { content: self.content()? })
    }

    /// Returns the command that replaces the product, as it was read at this revision.
    pub fn replacing(mut self, id: ProductId, current: &Product) -> Result<UpdateProduct, Rejection> {
        super::details::remove_stale(&current.details, &mut self);
        Ok(UpdateProduct { id, if_revision: current.revision, content: self.content()? })
    }

    /// Returns the checked content of the product.
    pub fn content(self) -> Result<Content, Rejection> {
        let mut checks = Checks::new();
        let slug = match &self.slug {
            Some(slug) => checks.parse::<Slug>("/slug", slug),
            None => {
                let derived = Slug::derive(&self.title);
                if derived.is_none() {
                    checks.fail("/slug", "cannot derive a slug from a title without letters: specify `slug`");
                }
                derived
            }
        };
        let category = self.category.as_deref().and_then(|text| {
            let derived = Slug::derive(text);
            if derived.is_none() {
                checks.fail("/category", "expected a slug or a title with at least one letter");
            }
            derived
        });
        let category_title = self.category.as_deref().filter(|_| category.is_some()).map(title_of);
        let options = self.options.unwrap_or_else(|| option_names(&self.variants));
        let mut variants = Vec::with_capacity(self.variants.len());
        for (at, variant) in self.variants.into_iter().enumerate() {
            variants.push(variant.content(&options, &item("/variants", at), &mut checks));
        }
        let Some(slug) = slug else {
            checks.finish()?;
            return Err(Rejection::at(shop::Code::InvalidValue, "/slug", "a slug is required"));
        };
        let content = Content {
            title: self.title,
            slug,
            description: super::clean_description(self.description),
            status: self.status,
            category,
            category_title,
            vendor: self.vendor,
            tags: self.tags,
            options,
            variants,
            images: self.images,
            details: read_product_details(self.details, &mut checks),
        };
        check_content(&content, &mut checks);
        super::details::check_references(&content, &mut checks);
        checks.finish()?;
        Ok(content)
    }
}

impl VariantInput {
    fn content(self, names: &[String], pointer: &str, checks: &mut Checks) -> VariantContent {
        let mut options = Vec::with_capacity(names.len());
        for name in names {
            let at = member(&format!("{pointer}/options"), name);
            match self.options.get(name) {
                Some(value) => options.push(value.clone()),
                None => {
                    checks.fail(at, detail!("each variant must have a value for each option of the product"))
                }
            }
        }
        for name in self.options.keys().filter(|name| !names.contains(name)) {
            checks.fail(member(&format!("{pointer}/options"), name), "the product has no such option");
        }
        let details = read_variant_details(self.details, checks, &format!("{pointer}/details"));
        VariantContent { sku: self.sku, options, prices: self.prices, backorder: self.backorder, details }
    }
}

pub const MAX_OPTION_NAME_CHARS: usize = 100;
pub const MAX_OPTION_VALUE_CHARS: usize = 255;

/// The maximum number of variants with equal options that one variant is compared with.
const MAX_ALIKE: usize = 10;

/// Checks the limits of a product. They are the same for the API and for imports.
pub fn check_content(content: &Content, checks: &mut Checks) {
    checks.line("/title", &content.title, 1..=255);
    checks.prose("/description", &content.description, MAX_DESCRIPTION_BYTES);
    if super::description::is_too_tangled(&content.description) {
        checks.fail("/description", "the description has too many links and formatting tags: remove some");
    }
    checks.optional_line("/category", content.category_title.as_deref(), 1..=100);
    checks.optional_line("/vendor", content.vendor.as_deref(), 1..=255);
    check_lines(checks, "/tags", &content.tags, MAX_TAGS, 255);
    check_lines(checks, "/options", &content.options, MAX_OPTIONS, MAX_OPTION_NAME_CHARS);
    check_lines(checks, "/images", &content.images, MAX_IMAGES, 2_048);
    for (at, url) in content.images.iter().enumerate() {
        let expected = match image_in(url) {
            Some(Ok(_)) => continue,
            Some(Err(_)) => "expected /store/v1/images/ followed by the hash that the upload returned",
            None if url.starts_with("https://") || url.starts_with("http://") => continue,
            None => "expected a URL that starts with https:// or http://, or the URL of an uploaded image",
        };
        checks.fail(item("/images", at), expected);
    }
    checks.length("/variants", content.variants.len(), 1..=MAX_VARIANTS, "variants");
    let mut skus = BTreeSet::new();
    let mut by_options = BTreeMap::<&[String], Vec<&Sku>>::new();
    for (at, variant) in content.variants.iter().enumerate() {
        let pointer = item("/variants", at);
        for value in &variant.options {
            checks.line(&format!("{pointer}/options"), value, 1..=MAX_OPTION_VALUE_CHARS);
        }
        checks.length(&format!("{pointer}/prices"), variant.prices.len(), 0..=MAX_PRICES, "prices");
        for (number, price) in variant.prices.iter().enumerate() {
            let pointer = item(&format!("{pointer}/prices"), number);
            checks.money(&pointer, *price);
            if variant.prices[..number].iter().any(|other| other.currency == price.currency) {
                checks.fail(pointer, format!("duplicate price in {}", price.currency));
            }
        }
        if !skus.insert(&variant.sku) {
            checks.fail(format!("{pointer}/sku"), format!("SKU {} is listed twice", variant.sku));
        }
        let alike = by_options.entry(&variant.options).or_default();
        for other in alike.iter().filter(|other| **other != &variant.sku) {
            checks.fail(format!("{pointer}/options"), format!("SKU {other} has the same options"));
        }
        if alike.len() < MAX_ALIKE {
            alike.push(&variant.sku);
        }
    }
}

fn check_lines(checks: &mut Checks, pointer: &str, lines: &[String], most: usize, chars: usize) {
    checks.length(pointer, lines.len(), 0..=most, "items");
    for (at, line) in lines.iter().enumerate().take(most) {
        checks.line(&item(pointer, at), line, 1..=chars);
    }
}

/// Returns the product after a merge patch (RFC 7396).
pub fn patched_product(current: &Product, mut patch: Value) -> Result<ProductInput, Rejection> {
    check_no_variant_is_forgotten(current, &patch)?;
    super::details::keep_unsaid(current, &mut patch);
    let target = serde_json::to_value(from_product(current)).unwrap_or(Value::Null);
    from_value(merge_patch(target, patch))
}

/// `variants` replaces the list, so a patch that is meant to edit some variants would delete the others. Bare SKUs, and
/// variants with their options, count as the whole list.
fn check_no_variant_is_forgotten(current: &Product, patch: &Value) -> Result<(), Rejection> {
    let Some(listed) = patch["variants"].as_array() else { return Ok(()) };
    let is_edit = |variant: &Value| {
        variant.as_object().is_some_and(|fields| fields.len() > 1 && !fields.contains_key("options"))
    };
    if patch.get("options").is_some() || !listed.iter().any(is_edit) {
        return Ok(());
    }
    let skus = listed.iter().flat_map(|variant| [&variant["sku"], &variant["previous_sku"]]);
    let skus = BTreeSet::from_iter(skus.filter_map(Value::as_str));
    let forgotten = current.variants.iter().find(|variant| !skus.contains(variant.sku.as_str()));
    let Some(forgotten) = forgotten.filter(|_| !current.options.is_empty()) else { return Ok(()) };
    let detail = format!(
        "this patch would delete the variant {}: list it too, or patch only the variant that you mean. To delete it, list the others by `sku` alone, or with their `options`",
        forgotten.sku
    );
    Err(Rejection::at(shop::Code::InvalidValue, "/variants", detail))
}

/// Returns the command for a merge patch of the product, as it was read at this revision.
pub fn patch_product(id: ProductId, current: &Product, patch: Value) -> Result<UpdateProduct, Rejection> {
    patched_product(current, patch)?.replacing(id, current)
}

pub(super) fn from_product(product: &Product) -> ProductInput {
    let variant = |variant: &Variant| VariantInput {
        sku: variant.sku.clone(),
        options: product.options.iter().cloned().zip(variant.options.iter().cloned()).collect(),
        prices: variant.prices.clone(),
        backorder: variant.backorder,
        details: variant.details.clone(),
        stock: Vec::new(),
        previous_sku: None,
    };
    ProductInput {
        title: product.title.clone(),
        slug: Some(product.slug.to_string()),
        description: product.description.clone(),
        status: product.status,
        category: product.category.as_ref().map(Slug::to_string),
        vendor: product.vendor.clone(),
        tags: product.tags.clone(),
        options: Some(product.options.clone()),
        variants: product.variants.iter().map(variant).collect(),
        images: product.images.clone(),
        details: product.details.clone(),
    }
}

fn option_names(variants: &[VariantInput]) -> Vec<String> {
    let mut names: Vec<String> =
        variants.iter().flat_map(|variant| variant.options.keys().cloned()).collect();
    names.sort_unstable();
    names.dedup();
    names
}

/// Returns the title of a category that is named by slug: `green-tea` becomes `Green tea`. Other texts stay
/// as they are.
fn title_of(text: &str) -> String {
    if text.parse::<Slug>().is_err() {
        return text.trim().to_owned();
    }
    let spaced = text.replace(['-', '_'], " ");
    let mut chars = spaced.chars();
    chars.next().map_or_else(String::new, |first| first.to_uppercase().chain(chars).collect())
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};
    use shop::catalog::Status;
    use shop::catalog::fixtures::{create, tea};
    use shop::testing::Harness;

    use super::{ProductInput, patch_product};
    use crate::from_value;

    fn input(body: Value) -> ProductInput {
        from_value(body).expect("a body")
    }

    #[test]
    fn the_documented_body_becomes_a_command() {
        let body = json!({
            "title": "Green tea", "slug": "green-tea", "status": "published", "category": "tea",
            "variants": [{"sku": "TEA-1", "options": {"size": "100 g"}, "prices": [{"amount": 999, "currency": "EUR"}]}],
        });
        let content = input(body).command().unwrap().content;
        assert_eq!(content, tea("green-tea", "TEA-1"));
    }

    #[test]
    fn what_is_left_out_has_a_default() {
        let content = input(json!({"title": "Ada's Tea", "variants": [{"sku": "A"}]})).content().unwrap();
        assert_eq!((content.slug.as_str(), content.status), ("adas-tea", Status::Draft));
        assert!(content.variants[0].prices.is_empty() && content.options.is_empty());
    }

    #[test]
    fn all_troubles_are_told_at_once() {
        let body = json!({
            "title": "", "slug": "Not A Slug", "options": ["size"], "images": ["ftp://x"],
            "variants": [
                {"sku": "A", "options": {"size": "1"}, "prices": [{"amount": -1, "currency": "EUR"}]},
                {"sku": "A", "options": {"colour/hue": "red"}},
            ],
        });
        let rejection = input(body).command().unwrap_err();
        let pointers: Vec<&str> = rejection.errors.iter().map(|at| at.pointer.as_str()).collect();
        assert_eq!(pointers, ["/slug", "/variants/1/options/size", "/variants/1/options/colour~1hue"]);
        let body = json!({"title": "", "slug": "a", "images": ["ftp://x"], "variants": [
            {"sku": "A", "prices": [{"amount": -1, "currency": "EUR"}]}, {"sku": "A"}, {"sku": "B"},
        ]});
        let rejection = input(body).command().unwrap_err();
        let pointers: Vec<&str> = rejection.errors.iter().map(|at| at.pointer.as_str()).collect();
        assert_eq!(
            pointers,
            [
                "/title",
                "/images/0",
                "/variants/0/prices/0/amount",
                "/variants/1/sku",
                "/variants/2/options",
                "/variants/2/options"
            ]
        );
    }

    #[test]
    fn an_image_is_a_url_or_one_of_the_shop_s() {
        let own = format!("/store/v1/images/{}", "0a".repeat(32));
        let images = json!(["https://x/y.png", own, "/store/v1/images/0A", "/store/v1/carts", "//x/y"]);
        let mut body = json!({"title": "Tea", "images": images, "variants": [{"sku": "A"}]});
        let rejection = input(body.clone()).content().unwrap_err();
        let pointers: Vec<&str> = rejection.errors.iter().map(|at| at.pointer.as_str()).collect();
        assert_eq!(pointers, ["/images/2", "/images/3", "/images/4"]);
        body["images"] = json!(["https://x/y.png", own]);
        let content = input(body).content().unwrap();
        let found: Vec<(usize, String)> =
            content.own_images().map(|(at, hash)| (at, hash.to_string())).collect();
        assert_eq!(found, [(1, "0a".repeat(32))]);
    }

    #[test]
    fn a_variant_in_a_patch_keeps_what_it_does_not_name() {
        let mut content = tea("green-tea", "TEA-1");
        content.variants[0].backorder = shop::catalog::Backorder::Allow;
        let (id, mut product) = create(&mut Harness::new(), content);
        product.variants[0].details.needs_shipping = false;
        let patched = |patch: Value| patch_product(id, &product, patch).unwrap().content.variants.remove(0);
        let mut expected = product.content().variants.remove(0);

        let weighed = patched(json!({"variants": [{"sku": "TEA-1", "details": {"weight_grams": 5}}]}));
        assert_eq!(json!(weighed.details.weight_grams), 5);
        assert_eq!(weighed.prices, expected.prices);
        expected.sku = "TEA-2".parse().unwrap();
        assert_eq!(patched(json!({"variants": [{"sku": "TEA-2", "previous_sku": "TEA-1"}]})), expected);

        for options in [json!([]), Value::Null] {
            let cleared = patched(json!({"options": options, "variants": [{"sku": "TEA-1", "prices": []}]}));
            assert!(cleared.prices.is_empty() && cleared.options.is_empty());
            assert_eq!(cleared.backorder, shop::catalog::Backorder::Allow);
        }
        let other = json!({"options": ["tin"], "variants": [{"sku": "TEA-1", "options": {"tin": "red"}}]});
        assert_eq!(patched(other).options, ["red"]);
    }

    #[test]
    fn a_patch_of_some_variants_deletes_no_other() {
        let variant = |sku: &str| json!({"sku": sku, "options": {"size": sku}});
        let content = input(json!({"title": "Shirt", "variants": [variant("S"), variant("M")]})).content();
        let (id, product) = create(&mut Harness::new(), content.unwrap());
        let patch = |variants: Value| patch_product(id, &product, json!({"variants": variants}));
        let refused = patch(json!([{"sku": "S", "backorder": "allow"}])).unwrap_err();
        assert_eq!(refused.errors[0].pointer, "/variants");
        let both = json!([{"sku": "S", "backorder": "allow"}, {"sku": "M"}]);
        assert_eq!(patch(both).unwrap().content.variants.len(), 2);
        assert_eq!(patch(json!([{"sku": "S"}])).unwrap().content.variants.len(), 1);
        assert_eq!(patch(json!([variant("S")])).unwrap().content.variants.len(), 1);
    }

    #[test]
    fn a_patch_changes_what_it_names() {
        let mut harness = Harness::new();
        let (id, product) = create(&mut harness, tea("green-tea", "TEA-1"));
        let command = patch_product(id, &product, json!({"title": "Sencha", "category": null})).unwrap();
        assert_eq!((command.if_revision, command.content.title.as_str()), (1, "Sencha"));
        assert_eq!(command.content.category, None);
        assert_eq!(command.content.variants, product.content().variants);
        let unknown = patch_product(id, &product, json!({"revision": 7})).unwrap_err();
        assert_eq!(unknown.code.as_str(), "invalid_value");
        assert!(patch_product(id, &product, json!([])).is_err());
    }
}
