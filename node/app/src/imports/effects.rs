//! What shoppers will notice of an import. Its summary begins with this.

use std::collections::{BTreeMap, BTreeSet};

use shop::catalog::{self, Content, Product, Slug, Status};
use shop::{Detail, detail};
use storage::{Fault, View};

/// The number of products that are named for each effect.
const MAX_NAMES: usize = 5;

/// In the order of the summary.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Effect {
    Published,
    Hidden,
    Cheaper,
    MoreExpensive,
    FewerPrices,
    OtherPriceRules,
    OtherLimits,
    FewerTexts,
    FewerImages,
    Reordered,
    FewerVariants,
    ReducedCollection,
}

/// What saving one product does.
pub struct ProductEffects {
    pub slug: Slug,
    effects: Vec<Effect>,
    removed_variants: usize,
}

impl ProductEffects {
    pub fn of(view: &View<'_>, after: &Content) -> Result<Self, Fault> {
        let before = catalog::indexed_product_by_slug(view, &after.slug)?;
        let mut found = Self { slug: after.slug.clone(), effects: Vec::new(), removed_variants: 0 };
        let was_published = before.as_ref().is_some_and(|before| before.status == Status::Published);
        let is_published = after.status == Status::Published;
        found.note(Effect::Published, is_published && !was_published);
        found.note(Effect::Hidden, was_published && !is_published);
        if let Some(before) = before {
            found.compare(&before, after, is_published);
        }
        Ok(found)
    }

    fn compare(&mut self, before: &Product, after: &Content, is_published: bool) {
        let by_sku =
            BTreeMap::from_iter(after.variants.iter().enumerate().map(|(at, it)| (&it.sku, (at, it))));
        let mut positions = Vec::new();
        for old in &before.variants {
            let Some(&(at, new)) = by_sku.get(&old.sku) else {
                self.removed_variants += 1;
                continue;
            };
            positions.push(at);
            let has_price = |currency| new.prices.iter().any(|price| price.currency == currency);
            self.note(Effect::FewerPrices, !old.prices.iter().all(|price| has_price(price.currency)));
            self.note(Effect::OtherPriceRules, old.details.price_rules != new.details.price_rules);
            for price in new.prices.iter().filter(|_| is_published) {
                let earlier = old.prices.iter().find(|earlier| earlier.currency == price.currency);
                self.note(Effect::Cheaper, earlier.is_some_and(|earlier| price.amount < earlier.amount));
                self.note(
                    Effect::MoreExpensive,
                    earlier.is_some_and(|earlier| price.amount > earlier.amount),
                );
            }
        }
        let old = &before.details;
        let new = &after.details;
        self.note(Effect::OtherLimits, old.available_from != new.available_from);
        self.note(Effect::OtherLimits, old.max_per_customer != new.max_per_customer);
        self.note(Effect::FewerTexts, after.description.is_empty() && !before.description.is_empty());
        self.note(Effect::FewerTexts, after.tags.is_empty() && !before.tags.is_empty());
        self.note(
            Effect::FewerVariants,
            self.removed_variants > 0 || after.options.len() < before.options.len(),
        );
        self.note(Effect::FewerImages, after.images.len() < before.images.len());
        let images = before.images.iter().filter_map(|url| after.images.iter().position(|it| it == url));
        self.note(
            Effect::Reordered,
            !positions.is_sorted() || (before.images != after.images && !images.is_sorted()),
        );
    }

    fn note(&mut self, effect: Effect, applies: bool) {
        if applies && !self.effects.contains(&effect) {
            self.effects.push(effect);
        }
    }
}

/// The effects of a whole import.
#[derive(Debug, Default)]
pub struct Effects {
    /// A list of SKUs can name a product in several batches. The limit on a file's rows bounds these sets.
    slugs: BTreeMap<Effect, BTreeSet<Slug>>,
    removed_variants: usize,
}

impl Effects {
    pub fn add(&mut self, product: ProductEffects) {
        self.removed_variants += product.removed_variants;
        for effect in product.effects {
            self.slugs.entry(effect).or_default().insert(product.slug.clone());
        }
    }

    pub fn add_reduced_collections(&mut self, slugs: Vec<Slug>) {
        for slug in slugs {
            self.slugs.entry(Effect::ReducedCollection).or_default().insert(slug);
        }
    }

    pub fn words(&self, dry_run: bool) -> Vec<Detail> {
        let mut words = Vec::from_iter(self.slugs.iter().map(|(effect, slugs)| describe(*effect, slugs)));
        words.extend(match (self.removed_variants, dry_run) {
            (0, _) => None,
            (1, true) => Some(Detail::from(detail!("1 variant not in the file would be removed"))),
            (1, false) => Some(Detail::from(detail!("1 variant not in the file was removed"))),
            (count, true) => Some(detail!("{count} variants not in the file would be removed", count)),
            (count, false) => Some(detail!("{count} variants not in the file were removed", count)),
        });
        words
    }
}

fn describe(effect: Effect, slugs: &BTreeSet<Slug>) -> Detail {
    let count = slugs.len();
    let named = slugs.iter().take(MAX_NAMES).map(Slug::as_str);
    let names = Vec::from_iter(named.chain((count > MAX_NAMES).then_some("\u{2026}"))).join(", ");
    match effect {
        Effect::Published => detail!("products that get published: {count} ({names})", count, names),
        Effect::Hidden => detail!("products that get hidden: {count} ({names})", count, names),
        Effect::Cheaper => detail!("products that get cheaper: {count} ({names})", count, names),
        Effect::MoreExpensive => detail!("products that get more expensive: {count} ({names})", count, names),
        Effect::FewerPrices => detail!("products that lose a price: {count} ({names})", count, names),
        Effect::OtherPriceRules => {
            detail!("products whose price rules change: {count} ({names})", count, names)
        }
        Effect::OtherLimits => {
            detail!("products whose release time or limit changes: {count} ({names})", count, names)
        }
        Effect::FewerTexts => {
            detail!("products that lose their description or tags: {count} ({names})", count, names)
        }
        Effect::FewerVariants => {
            detail!("products that lose variants or options: {count} ({names})", count, names)
        }
        Effect::ReducedCollection => {
            detail!("collections that lose products or rules: {count} ({names})", count, names)
        }
        Effect::FewerImages => detail!("products that lose images: {count} ({names})", count, names),
        Effect::Reordered => {
            detail!("products whose variants or images change order: {count} ({names})", count, names)
        }
    }
}
