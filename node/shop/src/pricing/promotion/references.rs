//! Keeps the meaning of promotions when what they name changes.

use std::collections::BTreeMap;

use storage::{Fault, Read, ReadBytes, Span};

use super::{Promotion, Promotions};
use crate::catalog::{Sku, Slug};
use crate::derived::Derived;
use crate::pricing::rules;
use crate::version::{SKU_CHANGES_SINCE, WHOLE_COLLECTIONS_SINCE};
use crate::{Code, Ctx, Halt, Rejection, Timestamp, detail};

/// Promotions have no index by what they name.
const MAX_SEARCHED: usize = 100_000;

/// Replaces old SKUs with new ones.
pub(crate) fn follow_skus(ctx: &mut Ctx<'_, '_>, renamed: &BTreeMap<&Sku, &Sku>) -> Result<(), Halt> {
    let names_one = |promotion: &Promotion| {
        promotion.selections().into_iter().flat_map(|goods| &goods.skus).any(|sku| renamed.contains_key(sku))
    };
    for mut promotion in find(&*ctx.tx, &names_one)? {
        for goods in [&mut promotion.products, &mut promotion.get_products, &mut promotion.excluded] {
            goods.skus =
                goods.skus.iter().map(|sku| renamed.get(sku).copied().unwrap_or(sku).clone()).collect();
        }
        ctx.tx.put::<Promotions>(&promotion.name, &promotion)?;
        rules::changed(ctx)?;
    }
    Ok(())
}

/// Also excludes the new SKU wherever the old one is excluded. The old one stays, because it may move to another product.
pub(crate) fn exclude_successors(ctx: &mut Ctx<'_, '_>, successors: &BTreeMap<Sku, Sku>) -> Result<(), Halt> {
    if ctx.active_version < SKU_CHANGES_SINCE || successors.is_empty() {
        return Ok(());
    }
    let missing = |promotion: &Promotion| -> Vec<Sku> {
        let excluded = &promotion.excluded.skus;
        excluded
            .iter()
            .filter_map(|old| successors.get(old))
            .filter(|&new| !excluded.contains(new))
            .cloned()
            .collect()
    };
    for mut promotion in find(&*ctx.tx, &|promotion: &Promotion| !missing(promotion).is_empty())? {
        let added = missing(&promotion);
        promotion.excluded.skus.extend(added);
        ctx.tx.put::<Promotions>(&promotion.name, &promotion)?;
        rules::changed(ctx)?;
    }
    Ok(())
}

/// Rejects the deletion of a category that a promotion excludes, which would discount its products.
pub(crate) fn keep_excluded(ctx: &Ctx<'_, '_>, category: &Slug) -> Result<(), Halt> {
    if ctx.active_version < WHOLE_COLLECTIONS_SINCE {
        return Ok(());
    }
    let now = ctx.now;
    let mut excluding = find(&*ctx.tx, &|promotion: &Promotion| excludes(promotion, category, now))?;
    let Some(Promotion { name, .. }) = excluding.pop() else { return Ok(()) };
    let detail = detail!(
        "the discount \"{name}\" excludes this collection: change or delete the discount first",
        name = name.to_string()
    );
    Err(Rejection::new(Code::Conflict, detail).into())
}

/// Returns whether a promotion excludes the category and has not ended.
fn excludes(promotion: &Promotion, category: &Slug, now: Timestamp) -> bool {
    promotion.excluded.categories.contains(category) && promotion.until.is_none_or(|until| now < until)
}

/// The promotions that exclude any category.
#[derive(Debug)]
pub struct Exclusions(Vec<Promotion>);

impl Exclusions {
    /// Returns whether a promotion keeps the category from being deleted.
    pub fn keep(&self, category: &Slug, now: Timestamp) -> bool {
        self.0.iter().any(|promotion| excludes(promotion, category, now))
    }
}

impl Derived for Exclusions {
    type Source = Promotions;

    fn derive(read: &dyn ReadBytes) -> Result<Self, Fault> {
        let mut all = Vec::new();
        for entry in read.scan::<Promotions>(Span::all()) {
            all.extend(Some(entry?.1).filter(|promotion| !promotion.excluded.categories.is_empty()));
        }
        Ok(Self(all))
    }
}

fn find(read: &dyn ReadBytes, is_wanted: &dyn Fn(&Promotion) -> bool) -> Result<Vec<Promotion>, Halt> {
    let mut found = Vec::new();
    for (searched, entry) in read.scan::<Promotions>(Span::all()).enumerate() {
        if searched == MAX_SEARCHED {
            let detail =
                format!("the shop cannot check more than {MAX_SEARCHED} promotions: delete some first");
            return Err(Rejection::new(Code::LimitReached, detail).into());
        }
        let (_, promotion) = entry?;
        if is_wanted(&promotion) {
            found.push(promotion);
        }
    }
    Ok(found)
}
