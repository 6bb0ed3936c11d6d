//! Finds today's SKU for one that an order or a cart has stored. There are too many of those to rewrite when a SKU changes.
//! Another variant may take the old SKU, so the answer depends on when it was stored.

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes};

use crate::catalog::Sku;
use crate::ids::VariantId;
use crate::time::Timestamp;
use crate::{Code, Ctx, Halt, Rejection, table};

const MAX_STEPS: usize = 1_000;

table!(
    /// The history of each SKU that a variant has exchanged for another.
    SkuHistories: Sku => SkuHistory,
    audit: None, secrets: None, files: None, personal: None;
);

/// Oldest first.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SkuHistory(pub Vec<SkuStep>);

storage::versioned!(SkuHistory, 1);

/// Stored by position: append only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum SkuStep {
    /// The variant left the SKU with all its stock, including what orders of deleted variants claim.
    Renamed { variant: VariantId, to: Sku, at: Timestamp },
    /// The variant got the SKU. Earlier steps do not concern it.
    Taken(VariantId),
}

/// Returns today's SKU for what was ordered as this SKU and variant.
pub fn current(read: &dyn ReadBytes, sku: &Sku, mut variant: VariantId) -> Result<Sku, Fault> {
    let mut sku = sku.clone();
    // Each round leads to a later change, so there is no cycle.
    while let Some(SkuHistory(steps)) = read.get::<SkuHistories>(&sku)? {
        let taken = steps.iter().rposition(|step| *step == SkuStep::Taken(variant)).unwrap_or(0);
        let Some(next) = first_rename(&steps[taken..], Timestamp::default()) else { break };
        (sku, variant) = next;
    }
    Ok(sku)
}

/// Returns today's SKU for what had this SKU at a time, if it has changed since.
pub(crate) fn changed_since(read: &dyn ReadBytes, sku: &Sku, then: Timestamp) -> Result<Option<Sku>, Fault> {
    let SkuHistory(steps) = read.get::<SkuHistories>(sku)?.unwrap_or_default();
    first_rename(&steps, then).map(|(sku, variant)| current(read, &sku, variant)).transpose()
}

fn first_rename(steps: &[SkuStep], since: Timestamp) -> Option<(Sku, VariantId)> {
    steps.iter().find_map(|step| match step {
        SkuStep::Renamed { variant, to, at } if since <= *at => Some((to.clone(), *variant)),
        _ => None,
    })
}

/// Appends a step. A SKU has no history until a variant leaves it.
pub(super) fn record(ctx: &mut Ctx<'_, '_>, sku: &Sku, step: SkuStep) -> Result<(), Halt> {
    let SkuHistory(mut steps) = ctx.tx.get::<SkuHistories>(sku)?.unwrap_or_default();
    if matches!(step, SkuStep::Taken(_)) {
        if steps.is_empty() {
            return Ok(());
        }
        if steps.len() >= MAX_STEPS {
            let detail = format!("SKU {sku} has been reused too often: choose another SKU");
            return Err(Rejection::new(Code::LimitReached, detail).into());
        }
    }
    steps.push(step);
    Ok(ctx.tx.put::<SkuHistories>(sku, &SkuHistory(steps))?)
}
