//! Which images show a variant. A file lists them by variant, and the shop by image.

use std::collections::BTreeMap;

use shop::catalog::{Content, MAX_IMAGES, Sku};

use super::Found;
use super::columns::Column;

/// Returns the images of each variant that has its own, in the product's order.
pub(crate) fn images_by_sku<'a>(
    images: &'a [String],
    image_variants: &'a BTreeMap<String, Vec<Sku>>,
) -> BTreeMap<&'a Sku, Vec<&'a String>> {
    let mut by_sku = BTreeMap::<_, Vec<_>>::new();
    for url in images {
        for sku in image_variants.get(url).into_iter().flatten() {
            let urls = by_sku.entry(sku).or_default();
            if !urls.contains(&url) {
                urls.push(url);
            }
        }
    }
    by_sku
}

impl Found {
    /// Sets `image_variants` from the rows, once their SKUs are settled. `known` provides what the file does not say.
    pub(super) fn assign_images(&mut self, known: Option<&Content>) {
        let keeps_variants = self.keeps_variants();
        let columns = &self.places.columns;
        let content = &mut self.content;
        let mut stored = known
            .map(|known| images_by_sku(&known.images, &known.details.image_variants))
            .unwrap_or_default();
        let before = stored.clone();
        let mut assigned = BTreeMap::<String, Vec<Sku>>::new();
        let mut assign = |url: &String, sku: &Sku| {
            let skus = assigned.entry(url.clone()).or_default();
            if skus.last() != Some(sku) {
                skus.push(sku.clone());
            }
        };
        for (variant, row) in content.variants.iter().zip(&self.origin.skus) {
            let mut kept = stored.remove(&variant.sku).unwrap_or_default();
            if columns.has(Column::MoreVariantImages) {
                kept.truncate(1);
            }
            // Shopify's file has room for one image, so it replaces the first one only with a new one.
            let replaces_first = match columns.is_own {
                true => columns.has(Column::VariantImage),
                false => row.image.as_ref().is_some_and(|url| !kept.contains(&url)),
            };
            for url in row.image.iter().chain(&row.more_images) {
                if !content.images.contains(url) && content.images.len() < MAX_IMAGES {
                    content.images.push(url.clone());
                }
                assign(url, &variant.sku);
            }
            kept.into_iter().skip(usize::from(replaces_first)).for_each(|url| assign(url, &variant.sku));
        }
        for (sku, urls) in stored.into_iter().filter(|_| keeps_variants) {
            urls.into_iter().for_each(|url| assign(url, sku));
        }
        assigned.retain(|url, _| content.images.contains(url));
        content.details.image_variants = match known {
            Some(known) if images_by_sku(&content.images, &assigned) == before => {
                known.details.image_variants.clone()
            }
            _ => assigned,
        };
    }
}
