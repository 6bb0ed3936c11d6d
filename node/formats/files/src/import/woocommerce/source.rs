//! What Shopify's layout cannot say about a product, and how it finds its product in the shop without a handle.

use std::collections::BTreeSet;
use std::sync::Arc;

use shop::catalog::{self, Content, CreateCategory, Slug, Status, VariantContent};
use shop::detail;
use shop::ids::ProductId;
use shop::metadata::{self, Holder, MetadataValue};
use shop::settings::settings;
use shopnode_api_types::catalog::{derive_sku, readable_slug};
use shopnode_api_types::pricing::ShopZone;
use storage::{Fault, ReadBytes};

use super::Converted;
use super::layout::Field;
use super::line::Line;
use super::variants::Variant;
use crate::import::fields::FieldCell;
use crate::import::group::Numbers;
use crate::import::handle::with_hash;
use crate::import::sku::came_from;
use crate::import::{Found, Notes};

/// The keys in a product's metadata.
const ID: &str = "woocommerce_id";
const SKU: &str = "woocommerce_sku";
const MAX_METADATA_CHARS: usize = 500;
/// The most products with one ID that are compared. They come from different shops, or are copies.
const MAX_CANDIDATES: usize = 20;

#[derive(Debug, Clone, PartialEq, Eq)]
pub(in crate::import) struct Source {
    id: String,
    /// The SKU of a variable product itself.
    sku: String,
    category: Option<Slug>,
    /// Each parent comes before its children.
    pub categories: Vec<CreateCategory>,
    fields: Vec<FieldCell>,
    /// For each variant, whether its buyers get files.
    downloadable: Vec<bool>,
    /// Whether the file has these columns. Other columns fill in for them only in a new product.
    has_description: bool,
    has_status: bool,
    has_stock: bool,
}

impl Converted {
    /// Adds to a product what its rows could not carry.
    pub(in crate::import) fn complete(&self, found: &mut Found, numbers: Numbers, notes: &mut Notes) {
        let Some(source) = self.sources.get(&found.places.line) else { return };
        found.origin.source = Some(Arc::clone(source));
        found.origin.fields.clone_from(&source.fields);
        let content = &mut found.content;
        content.category.clone_from(&source.category);
        for category in &source.categories {
            if source.category.as_ref() == Some(&category.slug) {
                content.category_title = Some(category.title.clone());
            } else {
                content.details.categories.push(category.slug.clone());
            }
        }
        for (key, text) in [(ID, &source.id), (SKU, &source.sku)] {
            if !text.is_empty() {
                content.details.metadata.0.insert(key.to_owned(), MetadataValue::Text(text.clone()));
            }
        }
        for (variant, line) in content.variants.iter_mut().zip(&found.places.variants) {
            match self.sales.get(line).map(|sale| sale.rule(numbers)) {
                Some(Ok(rule)) => variant.details.price_rules.push(rule),
                Some(Err(cause)) => notes.warn(
                    *line,
                    Field::SalePrice.name(),
                    detail!("the sale is not imported: {cause}", cause),
                ),
                None => {}
            }
        }
    }
}

impl Source {
    pub(super) fn of(
        product: &Line<'_>,
        variants: &[Variant<'_>],
        category: Option<Slug>,
        categories: Vec<CreateCategory>,
        fields: Vec<FieldCell>,
    ) -> Self {
        let text = |field: Field| product.plain(field).chars().take(MAX_METADATA_CHARS).collect::<String>();
        Self {
            id: text(Field::Id),
            sku: if product.is("variable") { text(Field::Sku) } else { String::new() },
            category,
            categories,
            fields,
            downloadable: variants.iter().map(|variant| variant.line.is("downloadable")).collect(),
            has_description: product.layout.has(Field::Description),
            has_status: product.layout.has(Field::Published),
            has_stock: product.layout.has(Field::Stock),
        }
    }

    /// Returns the shop's product, and gives the file's a slug that no other product has.
    pub fn identify(
        &self,
        found: &mut Found,
        read: &dyn ReadBytes,
        claimed: &mut BTreeSet<Slug>,
    ) -> Result<Option<Content>, Fault> {
        let mut known = self.find(found, read, claimed)?;
        found.content.slug = without_accents(&found.content);
        let Content { slug, variants, .. } = &mut found.content;
        if let Some(known) = &known {
            slug.clone_from(&known.slug);
        } else if claimed.contains(slug) || catalog::product_id(read, slug)?.is_some() {
            let sku = variants.first().map_or("", |variant| variant.sku.as_str());
            let mark = if self.id.is_empty() { sku } else { &self.id };
            *slug = with_hash(&format!("{slug} {mark}")).unwrap_or_else(|| slug.clone());
            known = catalog::product_by_slug(read, slug)?.map(|(_, product)| product.content());
        }
        claimed.insert(slug.clone());
        for (variant, row) in variants.iter_mut().zip(&mut found.origin.skus) {
            if !row.is_given
                && !row.is_shared
                && let Some(sku) = derive_sku(slug.as_str(), &variant.options)
            {
                variant.sku = sku.clone();
                row.sku = sku;
            }
        }
        Ok(known)
    }

    /// Looks among the products with the same ID, SKU or slug, in that order.
    fn find(
        &self,
        found: &Found,
        read: &dyn ReadBytes,
        claimed: &BTreeSet<Slug>,
    ) -> Result<Option<Content>, Fault> {
        let same_id = metadata::find(read, Holder::Product, (ID, self.id.as_str()), None, MAX_CANDIDATES)?;
        let mut candidates = Vec::from_iter(same_id.items.into_iter().map(ProductId));
        for row in found.origin.skus.iter().filter(|row| row.is_given && !row.is_shared) {
            candidates.extend(catalog::sku(read, &row.sku)?.map(|record| record.product));
        }
        candidates.extend(catalog::product_id(read, &found.content.slug)?);
        candidates.extend(catalog::product_id(read, &without_accents(&found.content))?);
        candidates.dedup();
        for id in candidates {
            if let Some(known) = catalog::product(read, id)?.map(|product| product.content())
                && !claimed.contains(&known.slug)
                && self.is_same(found, &known)
            {
                return Ok(Some(known));
            }
        }
        Ok(None)
    }

    /// Names repeat within a shop, and IDs across shops, so neither decides against the SKUs.
    fn is_same(&self, found: &Found, known: &Content) -> bool {
        let given = Vec::from_iter(found.origin.skus.iter().filter(|row| row.is_given));
        let is_listed = |variant: &&VariantContent| {
            given.iter().any(|row| came_from(variant, &row.sku, &found.origin.handle))
        };
        let listed = known.variants.iter().filter(is_listed).count();
        let is_derived = |variant: &VariantContent| {
            derive_sku(known.slug.as_str(), &variant.options).as_ref() == Some(&variant.sku)
        };
        let had_no_skus = known.variants.iter().all(is_derived);
        let has_name = known.title == found.content.title || known.slug == found.content.slug;
        match known.details.metadata.0.get(ID).filter(|_| !self.id.is_empty()).map(ToString::to_string) {
            Some(id) if id == self.id => has_name || listed > 0 || (given.is_empty() && had_no_skus),
            Some(_) => has_name && listed > 0 && given.iter().any(|row| !row.is_shared),
            None => {
                listed == known.variants.len()
                    || (has_name && (listed > 0 || given.is_empty() || had_no_skus))
            }
        }
    }

    /// Returns whether nothing but the ID, or nothing but the name, connects the file's product with the shop's.
    pub fn may_be_another(&self, found: &Found, known: &Content) -> bool {
        let mut given = found.origin.skus.iter().filter(|row| row.is_given);
        let has_sku = given.any(|row| {
            known.variants.iter().any(|variant| came_from(variant, &row.sku, &found.origin.handle))
        });
        let has_id =
            known.details.metadata.0.get(ID).map(ToString::to_string).is_some_and(|id| id == self.id);
        let has_name = known.title == found.content.title || known.slug == found.origin.handle.slug;
        let is_certain = has_sku || (has_id && has_name);
        !self.id.is_empty() && !is_certain
    }

    /// Returns whether a download would be on sale without a file.
    fn lacks_files(&self, content: &Content, known: Option<&Content>) -> bool {
        let is_ready = |variant: &VariantContent, known: &Content| {
            let stored = known.variants.iter().find(|stored| stored.sku == variant.sku);
            stored.is_some_and(|stored| !stored.details.downloads.is_empty())
        };
        let mut variants = content.variants.iter().zip(&self.downloadable);
        variants
            .any(|(variant, is_download)| *is_download && known.is_none_or(|known| !is_ready(variant, known)))
    }

    /// Moves sales into the shop's time zone, and keeps the shop's values for which the file lacks the main column.
    pub fn settle(
        &self,
        found: &mut Found,
        read: &dyn ReadBytes,
        known: Option<&Content>,
        notes: &mut Notes,
    ) -> Result<(), Fault> {
        let content = &mut found.content;
        let line = found.places.line;
        for rule in content.variants.iter_mut().flat_map(|variant| &mut variant.details.price_rules) {
            let zone = settings(read)?.time_zone.as_deref().and_then(ShopZone::named).unwrap_or_default();
            for time in rule.from.iter_mut().chain(&mut rule.until) {
                *time = zone.when_clocks_show(*time);
            }
        }
        if let Some(known) = known.filter(|_| !self.has_status) {
            content.status = known.status;
        }
        if content.status == Status::Published && self.lacks_files(content, known) {
            content.status = Status::Draft;
        }
        let Some(known) = known else { return Ok(()) };
        if known.title != content.title && known.slug != found.origin.handle.slug {
            let detail = detail!(
                "this row renames the product {slug}, which has the same ID or SKU",
                slug = known.slug
            );
            notes.warn(line, Field::Name.name(), detail);
        }
        // A product that did not come from WooCommerce has no ID.
        if !self.id.is_empty()
            && !known.details.metadata.0.contains_key(ID)
            && found.origin.skus.iter().all(|row| !row.is_given)
        {
            let detail = detail!(
                "this row overwrites the product {slug}, which matches only by name: if they are different products, give each a SKU",
                slug = known.slug
            );
            notes.warn(line, Field::Name.name(), detail);
        }
        if !self.has_description && !known.description.is_empty() {
            if !known.description.contains(&content.description) {
                let detail = "the file lacks this column, so the product keeps its description, with its attributes and dimensions";
                notes.warn(line, Field::Description.name(), detail);
            }
            content.description.clone_from(&known.description);
        }
        // "In stock" without a quantity must not make counted stock unlimited.
        for stored in known.variants.iter().filter(|stored| !self.has_stock && stored.details.tracks_stock) {
            for variant in &mut content.variants {
                if variant.sku == stored.sku || variant.options == stored.options {
                    variant.details.tracks_stock = true;
                    variant.backorder = stored.backorder;
                }
            }
        }
        Ok(())
    }
}

/// Returns the slug of a new product, which has no accents in WordPress either. The handle keeps them, because the SKUs of
/// earlier imports depend on it.
fn without_accents(content: &Content) -> Slug {
    let plain = || {
        let number = content.slug.as_str().strip_prefix(Slug::derive(&content.title)?.as_str())?;
        format!("{}{number}", readable_slug(&content.title)?).parse().ok()
    };
    plain().unwrap_or_else(|| content.slug.clone())
}
