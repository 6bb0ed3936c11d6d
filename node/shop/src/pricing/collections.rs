//! Decides whether a product is in the collection that a promotion names. The storefront lists collections from the read
//! model, which apply cannot ask: keep `node/services/sql/src/search/collection.rs` in step with this file.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, OnceLock};

use storage::{Fault, Read, ReadBytes, Span};

use super::fold::fold;
use super::{public_price, rules};
use crate::catalog::{Backorder, Categories, CategoryDetails, Condition, Product, Slug};
use crate::ctx::Ctx;
use crate::ids::ProductId;
use crate::inventory::queries::stock_of;
use crate::money::Currency;
use crate::time::Timestamp;
use crate::version::WHOLE_COLLECTIONS_SINCE;

/// As many as the storefront reads.
const MAX_CATEGORIES: usize = 10_000;

/// The collections, which are read on first use. Below [`WHOLE_COLLECTIONS_SINCE`] nothing may read them, because a change
/// of a category does not end the cached rules.
#[derive(Debug, Clone, Default)]
pub struct LazyCollections(Arc<OnceLock<Collections>>);

/// What collections have besides the products that name them.
#[derive(Debug, Default)]
pub(super) struct Collections {
    members: BTreeMap<Slug, Members>,
    children: BTreeMap<Slug, Vec<Slug>>,
}

#[derive(Debug)]
struct Members {
    picked: BTreeSet<ProductId>,
    conditions: Vec<Condition>,
    match_any: bool,
}

/// A product at the time and in the currency of a cart.
pub(super) struct Goods<'a> {
    pub id: ProductId,
    pub product: &'a Product,
    pub currency: Currency,
    pub now: Timestamp,
}

fn is_plain(details: &CategoryDetails) -> bool {
    details.parent.is_none() && details.products.is_empty() && details.conditions.is_empty()
}

/// Ends the cached collections. Every command calls it with the details that it writes, and with those that it removes.
pub(crate) fn changed(ctx: &mut Ctx<'_, '_>, details: &CategoryDetails) -> Result<(), Fault> {
    if ctx.active_version < WHOLE_COLLECTIONS_SINCE || is_plain(details) {
        return Ok(());
    }
    rules::changed(ctx)
}

impl LazyCollections {
    pub(super) fn get(&self, read: &dyn ReadBytes) -> Result<&Collections, Fault> {
        if let Some(known) = self.0.get() {
            return Ok(known);
        }
        let mut all = Collections::default();
        // Plain categories do not count towards the limit, because adding one does not end the cache.
        let found = read.scan::<Categories>(Span::all());
        for entry in
            found.filter(|entry| !matches!(entry, Ok((_, it)) if is_plain(&it.details))).take(MAX_CATEGORIES)
        {
            let (slug, category) = entry?;
            let CategoryDetails { parent, products, conditions, match_any, .. } = *category.details;
            if let Some(parent) = parent {
                all.children.entry(parent).or_default().push(slug.clone());
            }
            all.members
                .insert(slug, Members { picked: BTreeSet::from_iter(products), conditions, match_any });
        }
        Ok(self.0.get_or_init(|| all))
    }
}

impl Collections {
    pub(super) fn has(&self, read: &dyn ReadBytes, top: &Slug, goods: &Goods<'_>) -> Result<bool, Fault> {
        // As in the storefront, a category replaces the built-in collection. The cache lacks plain categories.
        if top.as_str() == "all" && !read.contains::<Categories>(top)? {
            return Ok(true);
        }
        let mut waiting = vec![top];
        while let Some(slug) = waiting.pop() {
            if goods.names(slug)
                || self.members.get(slug).map_or(Ok(false), |members| members.have(read, goods))?
            {
                // The subcategories of a deleted category still name it.
                return Ok(slug == top || read.contains::<Categories>(top)?);
            }
            // A category has one parent, so a cycle could only lead back to the top.
            waiting.extend(self.children.get(slug).into_iter().flatten().filter(|child| *child != top));
        }
        Ok(false)
    }
}

impl Members {
    fn have(&self, read: &dyn ReadBytes, goods: &Goods<'_>) -> Result<bool, Fault> {
        if self.picked.contains(&goods.id) {
            return Ok(true);
        }
        for condition in &self.conditions {
            if goods.meet(read, condition)? == self.match_any {
                return Ok(self.match_any);
            }
        }
        Ok(!self.match_any && !self.conditions.is_empty())
    }
}

impl Goods<'_> {
    fn names(&self, category: &Slug) -> bool {
        self.product.categories().any(|own| own == category)
    }

    fn meet(&self, read: &dyn ReadBytes, condition: &Condition) -> Result<bool, Fault> {
        let product = self.product;
        let is_among = |texts: &[String], wanted: &str| {
            let wanted = fold(wanted.trim_ascii());
            texts.iter().any(|text| fold(text.trim_ascii()) == wanted)
        };
        Ok(match condition {
            Condition::Tag(tag) => is_among(&product.tags, tag),
            Condition::NotTag(tag) => !is_among(&product.tags, tag),
            Condition::Vendor(vendor) => is_among(product.vendor.as_slice(), vendor),
            Condition::TitleContains(text) => fold(&product.title).contains(&fold(text)),
            Condition::Category(slug) => self.names(slug),
            Condition::PriceBelow(limit) => {
                self.prices(limit.currency).any(|(price, _)| price < limit.amount)
            }
            Condition::PriceFrom(limit) => {
                self.prices(limit.currency).any(|(price, _)| price >= limit.amount)
            }
            Condition::OnSale(wanted) => {
                self.prices(self.currency).any(|(price, usual)| price < usual) == *wanted
            }
            Condition::InStock(wanted) => self.are_in_stock(read)? == *wanted,
        })
    }

    /// Returns the public price and the usual price of each variant.
    fn prices(&self, currency: Currency) -> impl Iterator<Item = (i64, i64)> {
        self.product.variants.iter().filter_map(move |variant| {
            let record = self.product.sku_record(self.id, variant);
            let usual =
                variant.details.compare_at_in(currency).unwrap_or(0).max(record.price_in(currency)?.amount);
            Some((public_price(&record, currency, self.now)?, usual))
        })
    }

    fn are_in_stock(&self, read: &dyn ReadBytes) -> Result<bool, Fault> {
        for variant in &self.product.variants {
            if !variant.details.tracks_stock
                || variant.backorder == Backorder::Allow
                || stock_of(read, &variant.sku)?.iter().any(|level| level.row.available() > 0)
            {
                return Ok(true);
            }
        }
        Ok(false)
    }
}
