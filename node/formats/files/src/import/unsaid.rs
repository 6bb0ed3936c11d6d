//! Keeps the shop's data for which a file has no column. A list of prices changes prices only, and a list of
//! stock changes stock only.

use shop::catalog::{Backorder, Content, VariantContent};

use super::columns::{Column, Columns};
use super::details::merge_amounts;
use super::{Found, own};

impl Found {
    /// Copies from the shop's product what the file does not say, including prices in other currencies.
    pub fn keep_unsaid(&mut self, product: &Content) {
        self.keep_copies(product);
        let columns = &*self.places.columns;
        let content = &mut self.content;
        self.origin.commands.merge(content, product);
        if columns.of_variant().next().is_none() && columns.lacks_options() {
            content.variants.clear();
        }
        let lacks = |column| !columns.has(column);
        let is_gift_card =
            if lacks(Column::GiftCard) { product.details.is_gift_card } else { content.details.is_gift_card };
        if columns.is_own {
            own::merge_product(columns, content, product);
        } else {
            super::details::merge_product(&mut content.details, &product.details);
        }
        content.details.is_gift_card = is_gift_card;
        if lacks(Column::Body) {
            content.description.clone_from(&product.description);
        }
        if lacks(Column::Vendor) {
            content.vendor.clone_from(&product.vendor);
        }
        if lacks(Column::Type) {
            content.category = product.category.clone();
            content.category_title = None;
        }
        if lacks(Column::Tags) {
            content.tags.clone_from(&product.tags);
        }
        if lacks(Column::ImageSrc) {
            content.images.clone_from(&product.images);
        }
        if lacks(Column::Published) && lacks(Column::Status) {
            content.status = product.status;
        }
        let lacks_options = columns.lacks_options();
        if lacks_options {
            content.options.clone_from(&product.options);
        }
        for (variant, row) in content.variants.iter_mut().zip(&self.origin.skus) {
            let currency = row.currency;
            let Some(known) = known(columns, variant, product) else { continue };
            if lacks(Column::VariantSku) {
                variant.sku = known.sku.clone();
            }
            if lacks_options {
                variant.options.clone_from(&known.options);
            }
            // A row whose stock is not tracked allows backorders itself. In WooCommerce, that ends when it is counted or sold out.
            let was_untracked = columns.is_converted && !known.details.tracks_stock;
            let is_said = !lacks(Column::VariantInventoryTracker)
                && (variant.backorder == Backorder::Allow || was_untracked);
            if lacks(Column::VariantInventoryPolicy) && !is_said {
                variant.backorder = known.backorder;
            }
            let details = known.details.after_backorder(known.backorder, variant.backorder);
            if columns.is_own {
                own::merge_variant(columns, variant, known, &details, currency);
            } else {
                variant.details = super::details::merge(columns, &details, &variant.details, currency);
            }
            variant.prices = merge_amounts(&variant.prices, &known.prices, |of| {
                lacks(if of == currency { Column::VariantPrice } else { Column::OtherPrices })
            });
        }
        for counted in &mut self.stock {
            if let Some(variant) = content.variants.get(counted.variant) {
                counted.sku = variant.sku.clone();
            }
        }
        self.assign_images(Some(product));
        if self.keeps_variants() {
            keep_variants(self, product);
        }
    }
}

impl Columns {
    /// Without option columns, the variants of an existing product are recognised by their SKUs.
    pub(super) fn lacks_options(&self) -> bool {
        !self.has(Column::Option1Name) && !self.has(Column::Option1Value)
    }
}

/// Returns the product's variant that a row describes.
fn known<'a>(
    columns: &Columns,
    variant: &VariantContent,
    product: &'a Content,
) -> Option<&'a VariantContent> {
    if columns.has(Column::VariantSku) {
        return product.variants.iter().find(|known| known.sku == variant.sku);
    }
    match product.variants.as_slice() {
        [only] if columns.lacks_options() => Some(only),
        variants => variants.iter().find(|known| known.options == variant.options),
    }
}

/// Keeps the variants that the file does not list. A file without option columns lists only some of them, so
/// each other variant stays in its place.
fn keep_variants(found: &mut Found, product: &Content) {
    let mut given: Vec<_> = std::mem::take(&mut found.content.variants).into_iter().enumerate().collect();
    let lines = std::mem::take(&mut found.places.variants);
    // The current place of each of the file's variants.
    let mut places = vec![0; given.len()];
    let mut put = |from: Option<usize>, variant: VariantContent| {
        if let Some(place) = from.and_then(|from| places.get_mut(from)) {
            *place = found.content.variants.len();
        }
        let line = from.and_then(|from| lines.get(from)).copied().unwrap_or(found.places.line);
        found.places.variants.push(line);
        found.content.variants.push(variant);
    };
    for known in &product.variants {
        match given.iter().position(|(_, given)| given.sku == known.sku) {
            Some(at) => {
                let (from, variant) = given.remove(at);
                put(Some(from), variant);
            }
            None => put(None, known.clone()),
        }
    }
    for (from, variant) in given {
        put(Some(from), variant);
    }
    for counted in &mut found.stock {
        counted.variant = places.get(counted.variant).copied().unwrap_or_default();
    }
}
