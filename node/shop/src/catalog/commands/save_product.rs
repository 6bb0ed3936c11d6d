use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use storage::Read;

use super::{CreateProduct, UpdateProduct};
use crate::catalog::{Content, Sku, Skus, rename};
use crate::command::Execute;
use crate::ids::ProductId;
use crate::inventory::{SetStock, follow_sku};
use crate::rejection::Refusals;
use crate::version::SKU_CHANGES_SINCE;
use crate::{Code, Ctx, Halt, Outcome, Rejection};

/// Creates or updates a product together with its stock.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SaveProduct {
    /// The product and its expected revision; `None` creates one.
    pub replaces: Option<(ProductId, u64)>,
    pub content: Content,
    /// The count of a renamed variant names its old SKU.
    pub stock: Vec<SetStock>,
    /// Old and new SKUs. Below [`SKU_CHANGES_SINCE`], only the units that no order has claimed move to the new one.
    pub renamed: Vec<(Sku, Sku)>,
}

impl Execute for SaveProduct {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let kept: BTreeSet<&Sku> = self.content.variants.iter().map(|variant| &variant.sku).collect();
        for (at, (old, _)) in self.renamed.iter().enumerate() {
            let owner = ctx.tx.get::<Skus>(old)?.map(|record| record.product);
            if owner.is_none() || owner != self.replaces.map(|(id, _)| id) || kept.contains(old) {
                let detail = format!("{old} must be a SKU of this product that no variant keeps");
                return Err(Rejection::at(Code::InvalidValue, format!("/renamed/{at}"), detail).into());
            }
        }
        // A SKU without stock can be counted only while a variant has it.
        let (later, first): (Vec<_>, Vec<_>) =
            self.stock.iter().enumerate().partition(|(_, count)| kept.contains(&count.sku));
        let mut refusals = Refusals::default();
        for (at, count) in first {
            refusals.note("/stock", at, count.execute(ctx))?;
        }
        let content = self.content.clone();
        let keeps_variants = ctx.active_version >= SKU_CHANGES_SINCE && !self.renamed.is_empty();
        let outcome = match self.replaces {
            Some(replaces) if keeps_variants => rename::update(ctx, replaces, &content, &self.renamed)?,
            Some((id, if_revision)) => UpdateProduct { id, if_revision, content }.execute(ctx)?,
            None => CreateProduct { content }.execute(ctx)?,
        };
        for (old, new) in self.renamed.iter().filter(|_| !keeps_variants) {
            follow_sku(ctx, old, new)?;
        }
        for (at, count) in later {
            refusals.note("/stock", at, count.execute(ctx))?;
        }
        refusals.finish()?;
        Ok(outcome)
    }
}
