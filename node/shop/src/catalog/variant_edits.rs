//! Collects a command's changes of variants, so that each product is read and saved once.

use std::collections::btree_map::{BTreeMap, Entry};

use storage::{Fault, Read};

use crate::catalog::{Content, IndexedProduct, Product, Products, Sku, Variant, VariantContent, save};
use crate::ids::ProductId;
use crate::version::LARGE_PRODUCTS_SINCE;
use crate::{Ctx, Halt};

#[derive(Default)]
pub(crate) struct VariantEdits(BTreeMap<ProductId, EditedProduct>);

pub(crate) struct EditedProduct {
    before: IndexedProduct,
    /// The variants to save, by position.
    variants: BTreeMap<usize, VariantContent>,
}

impl VariantEdits {
    /// Returns a variant with the changes so far. The caller must not change its SKU.
    pub(crate) fn variant(
        &mut self,
        ctx: &Ctx<'_, '_>,
        id: ProductId,
        sku: &Sku,
    ) -> Result<Option<&mut VariantContent>, Fault> {
        let edited = match self.0.entry(id) {
            Entry::Occupied(known) => known.into_mut(),
            Entry::Vacant(place) => {
                let Some(product) = ctx.tx.get::<Products>(&id)? else { return Ok(None) };
                place.insert(EditedProduct::new(product, ctx.active_version))
            }
        };
        let Some(at) = edited.before.position(sku) else { return Ok(None) };
        let stored = &edited.before.variants[at];
        Ok(Some(edited.variants.entry(at).or_insert_with(|| stored.content())))
    }

    pub(crate) fn into_products(self) -> impl Iterator<Item = (ProductId, EditedProduct)> {
        self.0.into_iter()
    }
}

impl EditedProduct {
    fn new(before: Product, active_version: u32) -> Self {
        let mut variants = BTreeMap::new();
        if active_version < LARGE_PRODUCTS_SINCE {
            variants.extend(before.variants.iter().map(Variant::content).enumerate());
        }
        Self { before: before.into(), variants }
    }

    /// Returns the whole content, before and after the changes.
    pub(crate) fn contents(&self) -> [Content; 2] {
        let before = self.before.content();
        let mut after = before.clone();
        for (at, variant) in &self.variants {
            after.variants[*at] = variant.clone();
        }
        [before, after]
    }

    pub(crate) fn save(self, ctx: &mut Ctx<'_, '_>, id: ProductId) -> Result<(), Halt> {
        save::save_variants(ctx, id, self.before.into_product(), self.variants)
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use storage::{MemoryEngine, Read, Scope};

    use crate::catalog::fixtures::{create, with_variants};
    use crate::catalog::{self, EditVariants, PriceEdit, Skus, UpdateProduct};
    use crate::money::Currency;
    use crate::order::testing::{Desk, sku};
    use crate::testing::{Harness, STORE};

    fn reprice(prices: &[(&str, i64)]) -> EditVariants {
        let edit = |&(name, amount): &(&str, i64)| PriceEdit {
            sku: sku(name),
            currency: Currency::EUR,
            is_compare_at: false,
            amount: Some(amount),
            if_amount: None,
        };
        EditVariants { prices: prices.iter().map(edit).collect(), stock: Vec::new() }
    }

    #[test]
    fn saving_some_variants_has_the_result_of_saving_all() {
        let mut harness = Harness::new();
        harness.active_version = 12;
        let (id, _) = create(&mut harness, with_variants(12));
        harness.ok(reprice(&[("TEA-10", 1), ("TEA-2", 2), ("TEA-5", 999), ("TEA-10", 3)]));
        harness.ok(reprice(&[("TEA-2", 2)]));
        let product = catalog::product(&harness.view(), id).unwrap().unwrap();
        assert_eq!((product.revision, product.variants[10].prices[0].amount), (2, 3));

        let mut log = harness.log.clone();
        for (entry, _) in &mut log {
            entry.active_version = 11;
        }
        let earlier = Harness::replay(&log, Arc::new(MemoryEngine::new()), 1);
        assert_eq!(catalog::product(&earlier.view().in_scope(Scope(STORE)), id).unwrap(), Some(product));
        assert_eq!(earlier.digest(), harness.store.digest());
    }

    #[test]
    fn the_records_of_other_skus_are_not_read() {
        let mut desk = Desk::new();
        desk.harness.active_version = 12;
        let mut content = with_variants(3);
        content.variants.remove(1);
        let (id, _) = create(&mut desk.harness, content.clone());
        // A command that read this record would find the SKU in another product, and be rejected.
        let other = desk.harness.view().get::<Skus>(&sku("POT-1")).unwrap().unwrap();
        desk.write::<Skus>(&sku("TEA-2"), &other);
        desk.harness.ok(reprice(&[("TEA-0", 1)]));
        desk.harness.ok(UpdateProduct { id, if_revision: 2, content });
    }
}
