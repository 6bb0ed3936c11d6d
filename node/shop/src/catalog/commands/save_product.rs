use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use storage::{Read, Since};

use super::{CreateProduct, UpdateProduct};
use crate::catalog::{Content, Product, Sku, Skus, indexed_product, rename};
use crate::command::Execute;
use crate::ids::ProductId;
use crate::inventory::{SetStock, follow_sku};
use crate::rejection::{Refusals, check_revision};
use crate::version::{LARGE_PRODUCTS_SINCE, SKU_CHANGES_SINCE};
use crate::{Code, Command, Ctx, Halt, Outcome, Rejection};

/// A smaller content travels whole: it is half of what a log entry holds.
const LARGE_CONTENT_BYTES: usize = 128 * 1024;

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
    /// The variants that `content` leaves out because they stay as they are, each with its new position, in ascending order.
    #[serde(with = "Since::<12>")]
    pub unchanged: Vec<(usize, Sku)>,
}

impl From<UpdateProduct> for SaveProduct {
    fn from(UpdateProduct { id, if_revision, content }: UpdateProduct) -> Self {
        let replaces = Some((id, if_revision));
        Self { replaces, content, stock: Vec::new(), renamed: Vec::new(), unchanged: Vec::new() }
    }
}

impl SaveProduct {
    /// Returns the simplest command with this effect. `current` is the product that it replaces.
    ///
    /// Price edits can grow a product beyond a log entry, so a large one is sent without its unchanged variants.
    pub fn into_command(mut self, current: Option<&Product>, active_version: u32) -> Command {
        // A node that is behind the replaced revision does not know which variants are unchanged.
        let is_known =
            |current: &&Product| self.replaces.is_some_and(|(_, revision)| revision <= current.revision);
        if let Some(current) = current.filter(is_known)
            && active_version >= LARGE_PRODUCTS_SINCE
            && !storage::encode(&self.content).is_ok_and(|bytes| bytes.len() < LARGE_CONTENT_BYTES)
        {
            self.leave_out_unchanged(current);
        }
        if !self.stock.is_empty() || !self.renamed.is_empty() || !self.unchanged.is_empty() {
            return self.into();
        }
        match self.replaces {
            Some((id, if_revision)) => UpdateProduct { id, if_revision, content: self.content }.into(),
            None => CreateProduct { content: self.content }.into(),
        }
    }

    fn leave_out_unchanged(&mut self, current: &Product) {
        let stored = BTreeMap::from_iter(current.variants.iter().map(|variant| (&variant.sku, variant)));
        for (at, variant) in std::mem::take(&mut self.content.variants).into_iter().enumerate() {
            if stored.get(&variant.sku).is_some_and(|stored| stored.content() == variant) {
                self.unchanged.push((at, variant.sku));
            } else {
                self.content.variants.push(variant);
            }
        }
    }

    /// Returns the content with its unchanged variants.
    fn whole_content(&self, ctx: &Ctx<'_, '_>) -> Result<Content, Halt> {
        let mut content = self.content.clone();
        let Some((id, if_revision)) = self.replaces.filter(|_| !self.unchanged.is_empty()) else {
            return Ok(content);
        };
        let missing = || Rejection::new(Code::NotFound, format!("there is no product {id}"));
        let product = indexed_product(&*ctx.tx, id)?.ok_or_else(missing)?;
        check_revision(Some(if_revision), product.revision, format_args!("product {id}"))?;
        for (at, sku) in &self.unchanged {
            let gone =
                || Rejection::new(Code::PreconditionFailed, format!("product {id} no longer has SKU {sku}"));
            let variant = product.variant(sku).ok_or_else(gone)?;
            content.variants.insert(content.variants.len().min(*at), variant.content());
        }
        Ok(content)
    }
}

impl Execute for SaveProduct {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let content = self.whole_content(ctx)?;
        let kept: BTreeSet<&Sku> = content.variants.iter().map(|variant| &variant.sku).collect();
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
