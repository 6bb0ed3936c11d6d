//! Matches a product of the file with the shop's, so that slugs and SKUs stay where earlier imports put them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use shop::catalog::{self, Content, CreateCategory, Sku, Slug, VariantContent};
use shop::detail;
use shop::money::Currency;
use storage::{Fault, ReadBytes};

use super::columns::Column;
use super::fields::FieldCell;
use super::handle::Handle;
use super::matrixify::Commands;
use super::sku::{came_from, unique_sku};
use super::woocommerce::Source;
use super::{Found, Notes};
use crate::stamp::Verdict;

/// What the file says about a product, besides its content.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Origin {
    pub(super) handle: Handle,
    /// One for each variant.
    pub(super) skus: Vec<RowSku>,
    pub(super) category_titles: BTreeMap<Slug, String>,
    pub(super) fields: Vec<FieldCell>,
    pub(super) commands: Commands,
    /// Only in a file from WooCommerce.
    pub(super) source: Option<Arc<Source>>,
    /// Empty, except in an export of a shop.
    pub(super) stamp: String,
}

/// A row's SKU before it is made unique.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct RowSku {
    pub sku: Sku,
    /// Whether the row has it. Otherwise it is made from handle and options.
    pub is_given: bool,
    /// Whether another row of the file has it too.
    pub is_shared: bool,
    /// The currency of the row's amounts.
    pub currency: Currency,
    /// The first image that shows the variant, and the others.
    pub image: Option<String>,
    pub more_images: Vec<String>,
}

impl Found {
    /// Returns the commands for the further categories that the shop lacks. Saving a product creates only its main one.
    pub fn missing_categories(&self, read: &dyn ReadBytes) -> Result<Vec<CreateCategory>, Fault> {
        let mut missing = Vec::new();
        if let Some(source) = &self.origin.source {
            // These include the main one, which needs its parent.
            for category in &source.categories {
                if catalog::category(read, &category.slug)?.is_none() {
                    missing.push(category.clone());
                }
            }
            return Ok(missing);
        }
        for slug in
            self.content.details.categories.iter().filter(|slug| self.content.category.as_ref() != Some(slug))
        {
            if catalog::category(read, slug)?.is_none() {
                let title =
                    self.origin.category_titles.get(slug).cloned().unwrap_or_else(|| slug.to_string());
                missing.push(CreateCategory { slug: slug.clone(), title, details: Box::default() });
            }
        }
        Ok(missing)
    }

    /// Takes the product out of deleted categories. It stays in those that it has in the shop, which may have replaced them.
    pub fn leave_deleted_categories(
        &mut self,
        deleted: &BTreeSet<Slug>,
        known: Option<&Content>,
        notes: &mut Notes,
    ) {
        let content = &mut self.content;
        let named = content.category.iter().chain(&content.details.categories);
        for slug in BTreeSet::from_iter(named.filter(|slug| deleted.contains(*slug))) {
            let detail = detail!(
                "the collection {slug} was deleted in the shop, and is left out: to create it again, import with the option to overwrite",
                slug = slug.to_string()
            );
            notes.warn(self.places.line, "", detail);
        }
        if content.category.as_ref().is_some_and(|slug| deleted.contains(slug)) {
            content.category = known.and_then(|known| known.category.clone());
            content.category_title = None;
        }
        if content.details.categories.iter().any(|slug| deleted.contains(slug)) {
            let mut kept = known.map(|known| known.details.categories.clone()).unwrap_or_default();
            for slug in &content.details.categories {
                if !deleted.contains(slug) && !kept.contains(slug) {
                    kept.push(slug.clone());
                }
            }
            content.details.categories = kept;
        }
    }

    /// Returns the shop's product, and gives this one its slug and SKUs. `claimed` is kept from one product of the file
    /// to the next.
    pub fn identify(
        &mut self,
        read: &dyn ReadBytes,
        claimed: &mut BTreeSet<Slug>,
        notes: &mut Notes,
    ) -> Result<Option<Content>, Fault> {
        let source = self.origin.source.clone();
        let known = if let Some(source) = &source {
            source.identify(self, read, claimed)?
        } else {
            let given = self.origin.skus.iter().filter(|row| row.is_given).map(|row| &row.sku).collect();
            self.origin.handle.product(read, &self.content.title, &given, claimed)?
        };
        let handle = &self.origin.handle;
        match &known {
            Some(known) => self.content.slug = known.slug.clone(),
            None if handle.has_hash() => {
                let detail = detail!(
                    "this handle is not a valid slug: the product gets the slug {slug}",
                    slug = self.content.slug
                );
                notes.warn(self.places.line, self.places.columns.name(Column::Handle), detail);
            }
            None => {}
        }
        if let Some(column) = self.places.columns.left_blank.filter(|_| known.is_some()) {
            let detail = detail!(
                "this cell is empty, as if the product's first row was deleted, so the product keeps the values of its empty cells"
            );
            notes.warn(self.places.line, column, detail);
        }
        self.settle_skus(read, known.as_ref(), notes)?;
        if let Some(source) = source {
            source.settle(self, read, known.as_ref(), notes)?;
        }
        if known.is_none() {
            self.assign_images(None);
        }
        Ok(known)
    }

    /// Keeps the shop's product if it has changed since the export. Returns `false` if the product has an error.
    /// Call it once the content is complete.
    pub fn keep_newer(
        &mut self,
        read: &dyn ReadBytes,
        known: Option<&Content>,
        notes: &mut Notes,
    ) -> Result<bool, Fault> {
        let Origin { handle, stamp, .. } = &self.origin;
        if stamp.is_empty() {
            return Ok(true);
        }
        let said = Content { category_title: None, ..self.content.clone() };
        let verdict = Verdict::of(read, handle.slug.as_str(), stamp, known, &said)?;
        verdict.note(notes, self.places.line, self.places.columns.name(Column::Stamp));
        if let (Verdict::Keep, Some(known)) = (verdict, known) {
            self.content.clone_from(known);
            // Quantities have a guard of their own.
            self.stock.retain(|counted| known.variants.iter().any(|variant| variant.sku == counted.sku));
        }
        Ok(verdict != Verdict::Conflict)
    }

    /// Removes the swatches of option values that no variant has, because the API would reject the product with them.
    pub fn drop_unused_swatches(&mut self, known: Option<&Content>, notes: &mut Notes) {
        let Content { details, variants, .. } = &mut self.content;
        details.swatches.retain(|value, _| {
            let is_used = variants.iter().any(|variant| variant.options.contains(value));
            if !is_used && known.is_none_or(|known| !known.details.swatches.contains_key(value)) {
                let detail = shop::input::refused(
                    value,
                    "this swatch is skipped, because no variant has the option value",
                );
                notes.warn(self.places.line, self.places.columns.name(Column::Swatches), detail);
            }
            is_used
        });
    }

    /// A variant of the shop keeps its SKU, and so its stock, in whatever order the rows that share a SKU come.
    fn settle_skus(
        &mut self,
        read: &dyn ReadBytes,
        known: Option<&Content>,
        notes: &mut Notes,
    ) -> Result<(), Fault> {
        let Origin { handle, skus, .. } = &self.origin;
        let stored = known.map_or(&[][..], |known| &known.variants);
        let lacks_options = self.places.columns.lacks_options();
        let has_other_slug = self.content.slug != handle.slug;
        let earlier = |(variant, row): (&VariantContent, &RowSku)| {
            let mut alike = stored.iter().filter(|known| lacks_options || known.options == variant.options);
            let found =
                alike.find(|known| came_from(known, &row.sku, handle) || (has_other_slug && !row.is_given));
            found.map(|known| &known.sku)
        };
        let kept: Vec<Option<&Sku>> = self.content.variants.iter().zip(skus).map(earlier).collect();
        for (at, (variant, row)) in self.content.variants.iter_mut().zip(skus).enumerate() {
            if let Some(sku) = kept[at] {
                variant.sku = sku.clone();
            } else if row.is_shared {
                let is_own = stored.iter().any(|known| known.sku == row.sku);
                if kept.contains(&Some(&row.sku)) || (!is_own && catalog::sku(read, &row.sku)?.is_some()) {
                    variant.sku = unique_sku(&row.sku, handle, &variant.options);
                }
            }
            if row.is_given && variant.sku != row.sku {
                let (line, column) = self.places.of_sku(at);
                notes.warn(
                    line,
                    column,
                    detail!(
                        "SKU {sku} is not unique: this variant gets {own}",
                        sku = row.sku,
                        own = variant.sku
                    ),
                );
            }
        }
        for counted in &mut self.stock {
            if let Some(variant) = self.content.variants.get(counted.variant) {
                counted.sku = variant.sku.clone();
            }
        }
        Ok(())
    }
}
