//! Finds out whether a product is in the collection that a promotion names.

use std::collections::BTreeSet;
use std::sync::{Arc, OnceLock};

use storage::{Fault, Read, ReadBytes};

use super::rules;
use super::unit_price::public_price_from;
use crate::catalog::membership::{Candidate, Label, Rule, Tree, usual_price};
use crate::catalog::{Backorder, Categories, CategoryDetails, Product, Slug, fold};
use crate::ctx::Ctx;
use crate::ids::ProductId;
use crate::inventory::queries::stock_of;
use crate::money::Currency;
use crate::replay;
use crate::time::Timestamp;
use crate::version::{ALL_COLLECTIONS_SINCE, SHARED_FOLDING_SINCE, VERSIONS, WHOLE_COLLECTIONS_SINCE};

/// The most categories that count below [`ALL_COLLECTIONS_SINCE`], apart from plain ones.
const EARLIER_LIMIT: usize = 10_000;

/// The collections as each active version sees them, which are read on first use. Below [`WHOLE_COLLECTIONS_SINCE`] nothing may
/// read them, because a change of a category does not end the cached rules.
#[derive(Debug, Clone, Default)]
pub struct LazyCollections(Arc<[OnceLock<Tree<Members>>; 3]>);

/// What a category has besides the products that name it.
#[derive(Debug)]
struct Members {
    rules: Vec<Rule<Label>>,
    picked: BTreeSet<ProductId>,
}

/// A product at the time and in the currency of a cart.
pub(super) struct Goods<'a> {
    pub read: &'a dyn ReadBytes,
    pub id: ProductId,
    pub product: &'a Product,
    pub currency: Currency,
    pub now: Timestamp,
    pub active_version: u32,
}

/// Ends the cached collections. Every command calls it with the details that it writes, and with those that it removes.
pub(crate) fn changed(ctx: &mut Ctx<'_, '_>, details: &CategoryDetails) -> Result<(), Fault> {
    if ctx.active_version < WHOLE_COLLECTIONS_SINCE || details.is_plain() {
        return Ok(());
    }
    rules::changed(ctx)
}

impl LazyCollections {
    /// Returns whether a collection has a product, whatever its status, as the storefront would decide it.
    pub fn includes(
        &self,
        read: &dyn ReadBytes,
        collection: &Slug,
        (id, product): (ProductId, &Product),
        currency: Currency,
        now: Timestamp,
    ) -> Result<bool, Fault> {
        self.has(collection, &Goods { read, id, product, currency, now, active_version: VERSIONS.most })
    }

    pub(super) fn has(&self, top: &Slug, goods: &Goods<'_>) -> Result<bool, Fault> {
        // As in the storefront, a category replaces the built-in collection.
        if top.as_str() == "all" && !goods.read.contains::<Categories>(top)? {
            return Ok(true);
        }
        for (slug, members) in self.tree(goods)?.branch(top) {
            if goods.names(slug) || members.map_or(Ok(false), |members| members.have(goods))? {
                // The subcategories of a deleted category still name it.
                return Ok(slug == top || goods.read.contains::<Categories>(top)?);
            }
        }
        Ok(false)
    }

    fn tree(&self, goods: &Goods<'_>) -> Result<&Tree<Members>, Fault> {
        let (cache, most) = match goods.active_version {
            ..SHARED_FOLDING_SINCE => (&self.0[0], EARLIER_LIMIT),
            SHARED_FOLDING_SINCE..ALL_COLLECTIONS_SINCE => (&self.0[1], EARLIER_LIMIT),
            ALL_COLLECTIONS_SINCE.. => (&self.0[2], usize::MAX),
        };
        if let Some(known) = cache.get() {
            return Ok(known);
        }
        let tree = Tree::read_first(goods.read, most, |details| Members {
            rules: details.rules(|text| goods.fold(text), |label| label),
            picked: BTreeSet::from_iter(details.products),
        })?;
        Ok(cache.get_or_init(|| tree))
    }
}

impl Members {
    fn have(&self, goods: &Goods<'_>) -> Result<bool, Fault> {
        let is_picked = self.picked.contains(&goods.id);
        self.rules.iter().try_fold(is_picked, |is_member, rule| Ok(is_member || goods.matches(rule)?))
    }
}

impl Goods<'_> {
    fn is_legacy(&self) -> bool {
        self.active_version < SHARED_FOLDING_SINCE
    }

    fn fold(&self, text: &str) -> String {
        if self.is_legacy() { replay::fold::fold(text) } else { fold(text) }
    }

    fn names(&self, category: &Slug) -> bool {
        self.product.categories().any(|own| own == category)
    }

    /// Returns the public price and the usual price of each variant.
    fn offers(&self, currency: Currency) -> impl Iterator<Item = (i64, i64)> {
        self.product.variants.iter().filter_map(move |variant| {
            let base = *variant.prices.iter().find(|price| price.currency == currency)?;
            Some((public_price_from(base, &variant.details, self.now), usual_price(variant, base)))
        })
    }
}

impl Candidate<Label> for Goods<'_> {
    type Error = Fault;

    fn has(&self, label: &Label) -> bool {
        let (own, wanted) = match label {
            Label::Tag(tag) => (self.product.tags.as_slice(), tag),
            Label::Vendor(vendor) => (self.product.vendor.as_slice(), vendor),
            Label::Category(slug) => return self.names(slug),
        };
        let key = |text: &str| self.fold(if self.is_legacy() { text.trim_ascii() } else { text.trim() });
        let wanted = key(wanted);
        own.iter().any(|text| key(text) == wanted)
    }

    fn folded_title(&self) -> impl AsRef<str> {
        self.fold(&self.product.title)
    }

    fn prices(&self, currency: Currency) -> impl Iterator<Item = i64> {
        self.offers(currency).map(|(price, _)| price)
    }

    fn is_on_sale(&self) -> bool {
        self.offers(self.currency).any(|(price, usual)| price < usual)
    }

    fn is_in_stock(&self) -> Result<bool, Fault> {
        for variant in &self.product.variants {
            if !variant.details.tracks_stock
                || variant.backorder == Backorder::Allow
                || stock_of(self.read, &variant.sku)?.iter().any(|level| level.row.available() > 0)
            {
                return Ok(true);
            }
        }
        Ok(false)
    }
}

#[cfg(test)]
mod tests {
    use storage::Scope;

    use super::{EARLIER_LIMIT, Goods, LazyCollections};
    use crate::catalog::fixtures::{create, tea};
    use crate::catalog::{Categories, Category, CategoryDetails, Slug};
    use crate::money::Currency;
    use crate::testing::{Harness, STORE};
    use crate::version::ALL_COLLECTIONS_SINCE;

    #[test]
    fn categories_beyond_the_earlier_limit_count_once_the_version_is_raised() {
        let mut harness = Harness::new();
        let (id, product) = create(&mut harness, tea("green", "TEA-1"));
        let now = harness.now();
        let details = Box::new(CategoryDetails { products: vec![id], ..CategoryDetails::default() });
        let category =
            Category { title: "Shelf".into(), created_at: now, updated_at: now, revision: 1, details };
        let slug = |number: usize| format!("shelf-{number:05}").parse::<Slug>().unwrap();
        let mut tx = harness.store.begin();
        tx.set_scope(Scope(STORE));
        for number in 0..=EARLIER_LIMIT {
            tx.set_savepoint();
            tx.put::<Categories>(&slug(number), &category).unwrap();
            tx.release_savepoint();
        }
        let collections = LazyCollections::default();
        let has = |number, active_version| {
            let goods =
                Goods { read: &tx, id, product: &product, currency: Currency::EUR, now, active_version };
            collections.has(&slug(number), &goods).unwrap()
        };
        assert!(has(EARLIER_LIMIT - 1, ALL_COLLECTIONS_SINCE - 1));
        assert!(!has(EARLIER_LIMIT, ALL_COLLECTIONS_SINCE - 1));
        assert!(has(EARLIER_LIMIT, ALL_COLLECTIONS_SINCE));
    }
}
