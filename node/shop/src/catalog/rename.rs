//! Saves a product whose variants get new SKUs, and moves everything that is stored under the old ones.

use std::collections::BTreeMap;

use storage::Read;

use super::sku_history::{self, SkuStep};
use super::{Content, Outcome, Product, Products, Sku, Skus, save};
use crate::ids::ProductId;
use crate::order::drafts;
use crate::pricing::history;
use crate::pricing::promotion::references;
use crate::rejection::check_revision;
use crate::{Code, Ctx, Halt, Rejection, inventory};

/// `renamed` has old and new SKUs. The product has each old one, and `content` has none of them.
pub(super) fn update(
    ctx: &mut Ctx<'_, '_>,
    (id, if_revision): (ProductId, u64),
    content: &Content,
    renamed: &[(Sku, Sku)],
) -> Result<crate::Outcome, Halt> {
    let Some(mut before) = ctx.tx.get::<Products>(&id)? else {
        return Err(Rejection::new(Code::NotFound, format!("there is no product {id}")).into());
    };
    check_revision(Some(if_revision), before.revision, format_args!("product {id}"))?;
    let mut moved = BTreeMap::new();
    for (old, new) in renamed {
        // Of two variants that name the same old SKU, the second is a new one.
        let Some(record) = ctx.tx.get::<Skus>(old)? else { continue };
        // Saving rejects another product's SKU, at its field.
        if ctx.tx.get::<Skus>(new)?.is_some_and(|other| other.product != id) {
            continue;
        }
        before.variants.retain(|variant| variant.sku != *new);
        if let Some(variant) = before.variants.iter_mut().find(|variant| variant.sku == *old) {
            variant.sku = new.clone();
        }
        ctx.tx.delete::<Skus>(old)?;
        ctx.tx.put::<Skus>(new, &record)?;
        let left = SkuStep::Renamed { variant: record.variant, to: new.clone(), at: ctx.now };
        sku_history::record(ctx, old, left)?;
        sku_history::record(ctx, new, SkuStep::Taken(record.variant))?;
        history::follow_sku(ctx, old, new)?;
        inventory::follow_sku(ctx, old, new)?;
        moved.insert(old, new);
    }
    let product = save::save(ctx, id, Some(&before), content, "")?;
    references::follow_skus(ctx, &moved)?;
    references::exclude_successors(ctx, &successors(&before, content))?;
    drafts::follow_skus(ctx.tx, &moved)?;
    Ok(Outcome::Product { id, product }.into())
}

/// Maps the SKU of each variant that `content` removes to that of a new variant with the same options.
pub(super) fn successors(before: &Product, content: &Content) -> BTreeMap<Sku, Sku> {
    let mut removed: BTreeMap<_, _> = before.variants.iter().map(|old| (&old.sku, &old.options)).collect();
    let mut added = BTreeMap::new();
    for variant in &content.variants {
        if removed.remove(&variant.sku).is_none() {
            added.insert(&variant.options, &variant.sku);
        }
    }
    removed
        .into_iter()
        .filter_map(|(old, options)| Some((old.clone(), added.remove(options)?.clone())))
        .collect()
}

#[cfg(test)]
mod tests {
    use crate::actor::Caller;
    use crate::catalog::Backorder;
    use crate::inventory::Levels;
    use crate::order::testing::{Desk, lines};
    use crate::order::{CancelOrder, FulfilOrder};

    #[test]
    fn each_order_keeps_its_own_stock_when_skus_are_swapped_and_reused() {
        let mut desk = Desk::new();
        desk.harness.active_version = 10;
        let tea = desk.place(lines(&[("TEA-1", 2)]));
        let pot = desk.place(lines(&[("POT-1", 3)]));
        for (old, new) in [("TEA-1", "SPARE"), ("POT-1", "TEA-1"), ("SPARE", "POT-1")] {
            desk.rename(old, new);
        }
        desk.sell("SPARE", 100, 5, Backorder::Refuse);
        let spare = desk.place(lines(&[("SPARE", 1)]));
        let levels = |desk: &Desk| ["POT-1", "TEA-1", "SPARE"].map(|sku| desk.levels(sku));
        assert_eq!(levels(&desk), [Levels::new(10, 2, 0), Levels::new(10, 3, 0), Levels::new(5, 1, 0)]);
        for order in [tea, pot, spare] {
            desk.pay(order);
        }
        desk.harness.ok(FulfilOrder::new(tea, Vec::new()));
        desk.harness.ok(CancelOrder { order: pot, caller: Caller::Staff });
        assert_eq!(levels(&desk), [Levels::new(8, 0, 0), Levels::new(10, 0, 0), Levels::new(5, 0, 1)]);
    }
}
