//! A product with indexes of its variants, so that showing one of them costs the same however many there are.

use std::collections::BTreeMap;
use std::ops::Deref;

use crate::catalog::{Product, Sku, Variant};
use crate::ids::VariantId;

#[derive(Debug)]
pub struct IndexedProduct {
    product: Product,
    /// The positions of the variants, in the order of their SKUs.
    by_sku: Vec<usize>,
    /// The position of the first image that names a SKU.
    own_images: BTreeMap<Sku, usize>,
}

impl From<Product> for IndexedProduct {
    fn from(product: Product) -> Self {
        let mut by_sku = Vec::from_iter(0..product.variants.len());
        by_sku.sort_by_key(|at| &product.variants[*at].sku);
        let mut own_images = BTreeMap::new();
        for (at, url) in product.images.iter().enumerate() {
            for sku in product.details.image_variants.get(url).into_iter().flatten() {
                own_images.entry(sku.clone()).or_insert(at);
            }
        }
        Self { product, by_sku, own_images }
    }
}

impl Deref for IndexedProduct {
    type Target = Product;

    fn deref(&self) -> &Product {
        &self.product
    }
}

impl IndexedProduct {
    pub fn variant(&self, sku: &Sku) -> Option<&Variant> {
        self.position(sku).map(|at| &self.product.variants[at])
    }

    /// This compares every id, so prefer [`IndexedProduct::variant`] where the current SKU is known.
    pub fn variant_by_id(&self, id: VariantId) -> Option<&Variant> {
        self.product.variants.iter().find(|variant| variant.id == id)
    }

    /// Returns the URL of the first image that names a SKU.
    pub fn own_image(&self, sku: &Sku) -> Option<&String> {
        self.own_images.get(sku).map(|at| &self.product.images[*at])
    }

    /// Returns the URL of a variant's own image, or else of the product's first one.
    pub fn image_of(&self, sku: &Sku) -> Option<&String> {
        self.own_image(sku).or(self.product.images.first())
    }

    pub(super) fn position(&self, sku: &Sku) -> Option<usize> {
        let found = self.by_sku.binary_search_by(|at| self.product.variants[*at].sku.cmp(sku));
        found.ok().map(|place| self.by_sku[place])
    }

    pub(super) fn into_product(self) -> Product {
        self.product
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use crate::catalog::fixtures::{create, with_variants};
    use crate::catalog::{UpdateProduct, indexed_product};
    use crate::order::testing::sku;
    use crate::testing::Harness;

    #[test]
    fn lines_share_one_decoded_product_until_it_changes() {
        let mut harness = Harness::new();
        harness.active_version = 12;
        let mut content = with_variants(100);
        content.images = vec!["c".into(), "b".into(), "a".into()];
        for url in ["a", "b"] {
            content.details.image_variants.insert(url.into(), vec![sku("TEA-7")]);
        }
        let (id, stored) = create(&mut harness, content.clone());
        let read = |harness: &Harness| indexed_product(&harness.view(), id).unwrap().unwrap();
        let product = read(&harness);
        assert!(Arc::ptr_eq(&product, &read(&harness)));
        for variant in &stored.variants {
            assert_eq!(product.variant(&variant.sku), Some(variant));
        }
        assert_eq!(product.variant(&sku("TEA-100")), None);
        assert_eq!(product.image_of(&sku("TEA-7")).unwrap(), "b");
        assert_eq!(product.image_of(&sku("TEA-8")).unwrap(), "c");

        content.title = "Sencha".into();
        harness.ok(UpdateProduct { id, if_revision: 1, content });
        assert_eq!(read(&harness).title, "Sencha");
    }
}
