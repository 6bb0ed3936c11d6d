use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use storage::Read;

use crate::catalog::{Change, Content, Outcome, Products, ProductsBySlug, Sku, Upserted, rename, save};
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::ids::ProductId;
use crate::pricing::promotion::references;
use crate::rejection::Halt;

/// Creates or updates products by slug, as an import does. A product that has this content already is left
/// alone: no event, no new revision. The command writes all of the products or none.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UpsertProducts {
    pub products: Vec<Content>,
}

/// The maximum number of products of one command.
pub const MAX_PRODUCTS: usize = 50;
/// The keys that new products may write in one command. The bound is far below 1,000, because a product also
/// changes the keys of SKUs that it loses. Those are not known here.
const MAX_NEW_KEYS: usize = 400;
/// The maximum number of bytes of one command's products: half of the 256 KiB that a log entry may have.
const MAX_BYTES: usize = 128 * 1024;

impl UpsertProducts {
    /// Splits a list of products into commands that fit. A command can still be rejected with
    /// `command_too_large`, when its products lose very many SKUs. Then send its [`UpsertProducts::halves`].
    pub fn chunks(products: Vec<Content>) -> Vec<Self> {
        let mut chunks: Vec<Self> = Vec::new();
        let mut keys = usize::MAX;
        let mut bytes = usize::MAX;
        for product in products {
            let more_keys = 6 + product.variants.len();
            let more_bytes = size(&product);
            let full = chunks.last().is_none_or(|chunk| chunk.products.len() >= MAX_PRODUCTS);
            let too_much =
                keys.saturating_add(more_keys) > MAX_NEW_KEYS || bytes.saturating_add(more_bytes) > MAX_BYTES;
            if full || too_much {
                chunks.push(Self { products: Vec::new() });
                keys = 0;
                bytes = 0;
            }
            keys += more_keys;
            bytes += more_bytes;
            if let Some(chunk) = chunks.last_mut() {
                chunk.products.push(product);
            }
        }
        chunks
    }

    /// Splits the command into two; `None` for a single product.
    pub fn halves(mut self) -> Option<(Self, Self)> {
        if self.products.len() < 2 {
            return None;
        }
        let second = self.products.split_off(self.products.len() / 2);
        Some((self, Self { products: second }))
    }
}

/// Returns a product's encoded size. One that cannot be encoded gets a command of its own.
fn size(product: &Content) -> usize {
    storage::encode(product).map_or(MAX_BYTES, |bytes| bytes.len())
}

impl Execute for UpsertProducts {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        let mut products = Vec::with_capacity(self.products.len());
        let mut successors = BTreeMap::new();
        for (at, content) in self.products.iter().enumerate() {
            products.push(upsert(ctx, content, &format!("/products/{at}"), &mut successors)?);
        }
        references::exclude_successors(ctx, &successors)?;
        Ok(Outcome::Upserted { products }.into())
    }
}

fn upsert(
    ctx: &mut Ctx<'_, '_>,
    content: &Content,
    pointer: &str,
    successors: &mut BTreeMap<Sku, Sku>,
) -> Result<Upserted, Halt> {
    let Some(product) = ctx.tx.get::<ProductsBySlug>(&content.slug)? else {
        let product = ProductId::fresh(&mut ctx.ids);
        save::save(ctx, product, None, content, pointer)?;
        return Ok(Upserted { product, change: Change::Created });
    };
    let before = ctx.tx.get::<Products>(&product)?;
    if before.as_ref().is_some_and(|before| before.has(content)) {
        return Ok(Upserted { product, change: Change::Unchanged });
    }
    successors.extend(before.iter().flat_map(|before| rename::successors(before, content)));
    save::save(ctx, product, before.as_ref(), content, pointer)?;
    Ok(Upserted { product, change: Change::Updated })
}

#[cfg(test)]
mod tests {
    use super::{MAX_PRODUCTS, UpsertProducts};
    use crate::catalog::commands::fixtures::tea;
    use crate::catalog::{Change, Content, Outcome};
    use crate::testing::Harness;

    fn changes(harness: &mut Harness, products: Vec<Content>) -> Vec<Change> {
        match harness.ok(UpsertProducts { products }) {
            crate::Outcome::Catalog(Outcome::Upserted { products }) => {
                products.iter().map(|p| p.change).collect()
            }
            other => panic!("{other:?}"),
        }
    }

    #[test]
    fn the_second_time_nothing_changes() {
        let mut harness = Harness::new();
        let products = vec![tea("green-tea", "TEA-1"), tea("black-tea", "TEA-2")];
        assert_eq!(changes(&mut harness, products.clone()), [Change::Created, Change::Created]);
        let before = harness.store.digest();
        assert_eq!(changes(&mut harness, products.clone()), [Change::Unchanged, Change::Unchanged]);
        assert_eq!(before, harness.store.digest());
        let mut changed = products;
        changed[1].title = "Black tea".into();
        assert_eq!(changes(&mut harness, changed), [Change::Unchanged, Change::Updated]);
    }

    #[test]
    fn all_or_none() {
        let mut harness = Harness::new();
        let rejection =
            harness.refused(UpsertProducts { products: vec![tea("a", "TEA-1"), tea("b", "TEA-1")] });
        assert_eq!(rejection.errors[0].pointer, "/products/1/variants/0/sku");
    }

    #[test]
    fn chunks_fit_an_entry() {
        let mut big = tea("big", "BIG");
        big.description = "x".repeat(32 * 1024);
        let mut wide = tea("wide", "WIDE");
        for number in 1..100 {
            let mut variant = wide.variants[0].clone();
            variant.sku = format!("WIDE-{number}").parse().unwrap();
            wide.variants.push(variant);
        }
        let mut products = vec![big; 9];
        products.extend(vec![wide; 9]);
        products.extend(vec![tea("small", "SMALL"); 120]);
        let chunks = UpsertProducts::chunks(products);
        assert_eq!(chunks.iter().map(|chunk| chunk.products.len()).sum::<usize>(), 138);
        for chunk in &chunks {
            assert!(!chunk.products.is_empty() && chunk.products.len() <= MAX_PRODUCTS);
            assert!(storage::encode(chunk).unwrap().len() < 250 * 1024);
            let skus: usize = chunk.products.iter().map(|product| product.variants.len()).sum();
            assert!(skus + 6 * chunk.products.len() <= 1_000);
        }
        assert!(UpsertProducts { products: vec![tea("a", "A")] }.halves().is_none());
        let (first, second) = UpsertProducts { products: vec![tea("a", "A"); 5] }.halves().unwrap();
        assert_eq!((first.products.len(), second.products.len()), (2, 3));
    }
}
