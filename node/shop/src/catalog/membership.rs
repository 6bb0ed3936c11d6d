//! Decides which products a collection has. Promotions ask about one product, which is a [`Candidate`]. The storefront's search
//! applies the same rules to many products at once.

use std::collections::BTreeMap;

use storage::{Fault, Read, ReadBytes, Span};

use super::{Categories, CategoryDetails, Condition, Slug, Variant};
use crate::money::{Currency, Money};

/// The categories that are not plain, each as a `T`.
#[derive(Debug)]
pub struct Tree<T> {
    categories: BTreeMap<Slug, T>,
    children: BTreeMap<Slug, Vec<Slug>>,
}

/// A product matches a rule if it passes all tests.
pub type Rule<K> = Vec<Test<K>>;

/// A condition that is prepared for many products. `K` is the key of a [`Label`].
#[derive(Debug)]
pub enum Test<K> {
    Has(K),
    Lacks(K),
    /// The text is folded.
    TitleContains(String),
    PriceBelow(Money),
    PriceFrom(Money),
    OnSale(bool),
    InStock(bool),
}

#[derive(Debug)]
pub enum Label {
    Tag(String),
    Vendor(String),
    Category(Slug),
}

/// The facts about a product that conditions can ask for.
pub trait Candidate<K> {
    type Error;

    fn has(&self, label: &K) -> bool;
    fn folded_title(&self) -> impl AsRef<str>;
    /// Returns what a guest pays for each variant.
    fn prices(&self, currency: Currency) -> impl Iterator<Item = i64>;
    /// Returns whether any variant costs less than its [`usual_price`].
    fn is_on_sale(&self) -> bool;
    fn is_in_stock(&self) -> Result<bool, Self::Error>;

    fn matches(&self, rule: &[Test<K>]) -> Result<bool, Self::Error> {
        for test in rule {
            let passes = match test {
                Test::Has(label) => self.has(label),
                Test::Lacks(label) => !self.has(label),
                Test::TitleContains(text) => self.folded_title().as_ref().contains(text.as_str()),
                Test::PriceBelow(limit) => self.prices(limit.currency).any(|price| price < limit.amount),
                Test::PriceFrom(limit) => self.prices(limit.currency).any(|price| price >= limit.amount),
                Test::OnSale(wanted) => self.is_on_sale() == *wanted,
                Test::InStock(wanted) => self.is_in_stock()? == *wanted,
            };
            if !passes {
                return Ok(false);
            }
        }
        Ok(true)
    }
}

/// Returns the price below which a variant with this base price is on sale.
pub fn usual_price(variant: &Variant, base: Money) -> i64 {
    variant.details.compare_at_in(base.currency).unwrap_or(0).max(base.amount)
}

impl CategoryDetails {
    /// Returns whether the category has neither a parent nor members besides the products that name it.
    pub(crate) fn is_plain(&self) -> bool {
        self.parent.is_none() && self.products.is_empty() && self.conditions.is_empty()
    }

    /// Returns the rules of the conditions. A product that matches any of them is a member.
    pub fn rules<K>(&self, fold: impl Fn(&str) -> String, key: impl Fn(Label) -> K) -> Vec<Rule<K>> {
        let tests = self.conditions.iter().cloned().map(|condition| match condition {
            Condition::Tag(tag) => Test::Has(key(Label::Tag(tag))),
            Condition::NotTag(tag) => Test::Lacks(key(Label::Tag(tag))),
            Condition::Vendor(vendor) => Test::Has(key(Label::Vendor(vendor))),
            Condition::Category(slug) => Test::Has(key(Label::Category(slug))),
            Condition::TitleContains(text) => Test::TitleContains(fold(&text)),
            Condition::PriceBelow(limit) => Test::PriceBelow(limit),
            Condition::PriceFrom(limit) => Test::PriceFrom(limit),
            Condition::OnSale(wanted) => Test::OnSale(wanted),
            Condition::InStock(wanted) => Test::InStock(wanted),
        });
        // A rule without tests would match everything.
        if self.match_any || self.conditions.is_empty() {
            tests.map(|test| vec![test]).collect()
        } else {
            vec![tests.collect()]
        }
    }
}

impl<T> Tree<T> {
    pub fn read(read: &dyn ReadBytes, prepare: impl Fn(CategoryDetails) -> T) -> Result<Self, Fault> {
        Self::read_first(read, usize::MAX, prepare)
    }

    /// Reads only the first `most` by slug, as earlier active versions do.
    pub(crate) fn read_first(
        read: &dyn ReadBytes,
        most: usize,
        prepare: impl Fn(CategoryDetails) -> T,
    ) -> Result<Self, Fault> {
        let mut tree = Tree { categories: BTreeMap::new(), children: BTreeMap::new() };
        // Plain categories do not count towards the limit, because adding one does not end the cache of promotions.
        let found = read.scan::<Categories>(Span::all());
        let found = found.filter(|entry| !matches!(entry, Ok((_, category)) if category.details.is_plain()));
        for entry in found.take(most) {
            let (slug, category) = entry?;
            if let Some(parent) = category.details.parent.clone() {
                tree.children.entry(parent).or_default().push(slug.clone());
            }
            tree.categories.insert(slug, prepare(*category.details));
        }
        Ok(tree)
    }

    /// Returns a category, and then all below it. Its collection has the members of each.
    pub fn branch<'a>(&'a self, top: &'a Slug) -> impl Iterator<Item = (&'a Slug, Option<&'a T>)> {
        let mut waiting = vec![top];
        std::iter::from_fn(move || {
            let slug = waiting.pop()?;
            // A category has one parent, so a cycle could only lead back to the top.
            waiting.extend(self.children.get(slug).into_iter().flatten().filter(|child| *child != top));
            Some((slug, self.categories.get(slug)))
        })
    }
}
