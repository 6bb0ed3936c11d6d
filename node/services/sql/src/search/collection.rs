//! Decides which products a collection has. Promotions decide the same in `node/shop/src/pricing/collections.rs`.

use std::collections::{BTreeMap, HashMap};

use shop::Currency;
use shop::catalog::{Categories, CategoryDetails, CategorySort, Condition, Slug, category};
use shopnode_api_types::catalog::SearchSort;
use storage::{Fault, Read, ReadBytes, Span};

use super::ByNumber;
use super::card::{CATEGORY, Card, Choice, tag_key, vendor_key};
use crate::words::fold;

/// The most categories that are read to find subcategories.
const MAX_CATEGORIES: usize = 10_000;
/// The position of a product that the collection's own list does not have.
pub(super) const UNPLACED: i64 = i64::MAX;

/// The products of a category and of all categories below it.
#[derive(Debug)]
pub struct Collection {
    pub(super) sort: SearchSort,
    /// The position of each product that was picked by hand.
    picked: HashMap<[u8; 16], i64>,
    /// The rules that need a tag, vendor or category, by its key. A product is tested only against those of its own keys.
    keyed: ByNumber<Vec<Rule>>,
    unkeyed: Vec<Rule>,
    /// The currencies of the conditions on prices.
    pub(super) currencies: Vec<Currency>,
}

/// A product matches a rule if it passes all tests.
type Rule = Vec<Test>;

#[derive(Debug)]
enum Test {
    Has(u64),
    Lacks(u64),
    TitleContains(String),
    PriceBelow(Currency, i64),
    PriceFrom(Currency, i64),
    OnSale(bool),
    InStock(bool),
}

impl Collection {
    /// Returns `None` if there is no such category.
    ///
    /// # Errors
    /// When the state cannot be read.
    pub fn read(read: &dyn ReadBytes, slug: &Slug) -> Result<Option<Collection>, Fault> {
        let Some(top) = category(read, slug)? else { return Ok(None) };
        let mut children = BTreeMap::<Slug, Vec<_>>::new();
        for found in read.scan::<Categories>(Span::all()).take(MAX_CATEGORIES) {
            let (slug, category) = found?;
            if let Some(parent) = category.details.parent.clone() {
                children.entry(parent).or_default().push((slug, category.details));
            }
        }
        let mut collection = Collection {
            sort: match top.details.sort {
                CategorySort::Manual => SearchSort::Manual,
                CategorySort::BestSelling => SearchSort::BestSelling,
                CategorySort::Newest => SearchSort::NewestFirst,
                CategorySort::PriceAscending => SearchSort::CheapestFirst,
                CategorySort::PriceDescending => SearchSort::DearestFirst,
            },
            picked: top.details.products.iter().zip(0..).map(|(id, position)| (id.0, position)).collect(),
            keyed: ByNumber::default(),
            unkeyed: Vec::new(),
            currencies: Vec::new(),
        };
        // Each list of children is taken once, so even a cycle ends.
        let mut waiting = vec![(slug.clone(), top.details)];
        while let Some((slug, details)) = waiting.pop() {
            collection.add(&slug, &details);
            waiting.extend(children.remove(&slug).unwrap_or_default());
        }
        Ok(Some(collection))
    }

    fn add(&mut self, slug: &Slug, details: &CategoryDetails) {
        for id in &details.products {
            self.picked.entry(id.0).or_insert(UNPLACED);
        }
        self.add_rule(vec![Test::of(&Condition::Category(slug.clone()))]);
        let tests = details.conditions.iter().map(Test::of);
        if details.match_any {
            tests.for_each(|test| self.add_rule(vec![test]));
        } else if !details.conditions.is_empty() {
            self.add_rule(tests.collect());
        }
    }

    fn add_rule(&mut self, rule: Rule) {
        for test in &rule {
            if let Test::PriceBelow(currency, _) | Test::PriceFrom(currency, _) = test
                && !self.currencies.contains(currency)
            {
                self.currencies.push(*currency);
            }
        }
        match rule.iter().find_map(|test| if let Test::Has(key) = test { Some(*key) } else { None }) {
            Some(key) => self.keyed.entry(key).or_default().push(rule),
            None => self.unkeyed.push(rule),
        }
    }

    /// Returns a product's position in the manual order, or `None` if the collection does not have it. `card` was read from
    /// `bytes`, and so were `others`, in the remaining [`currencies`](Self::currencies).
    pub(super) fn position(&self, card: &Card, others: &[Card], bytes: &[u8]) -> Option<i64> {
        if let Some(position) = self.picked.get(&card.id) {
            return Some(*position);
        }
        let mut rules =
            card.keys(bytes).filter_map(|key| self.keyed.get(&key)).flatten().chain(&self.unkeyed);
        rules.any(|rule| rule.iter().all(|test| test.passes(card, others, bytes))).then_some(UNPLACED)
    }
}

impl Test {
    fn of(condition: &Condition) -> Test {
        match condition {
            Condition::Tag(tag) => Test::Has(tag_key(tag)),
            Condition::NotTag(tag) => Test::Lacks(tag_key(tag)),
            Condition::Vendor(vendor) => Test::Has(vendor_key(vendor)),
            Condition::Category(slug) => Test::Has(Choice::new(CATEGORY, slug.as_str()).key),
            Condition::TitleContains(text) => Test::TitleContains(fold(text)),
            Condition::PriceBelow(price) => Test::PriceBelow(price.currency, price.amount),
            Condition::PriceFrom(price) => Test::PriceFrom(price.currency, price.amount),
            Condition::OnSale(wanted) => Test::OnSale(*wanted),
            Condition::InStock(wanted) => Test::InStock(*wanted),
        }
    }

    fn passes(&self, card: &Card, others: &[Card], bytes: &[u8]) -> bool {
        let prices = |currency: Currency| {
            let card = others.iter().find(|other| other.is_in(currency)).unwrap_or(card);
            card.offers.iter().filter_map(|offer| offer.public_price)
        };
        match self {
            Test::Has(key) => card.keys(bytes).any(|own| own == *key),
            Test::Lacks(key) => card.keys(bytes).all(|own| own != *key),
            Test::TitleContains(text) => card.title(bytes).contains(text.as_str()),
            Test::PriceBelow(currency, limit) => prices(*currency).any(|price| price < *limit),
            Test::PriceFrom(currency, limit) => prices(*currency).any(|price| price >= *limit),
            Test::OnSale(wanted) => card.offers.iter().any(|offer| offer.is_on_sale) == *wanted,
            Test::InStock(wanted) => card.offers.iter().any(|offer| offer.is_in_stock) == *wanted,
        }
    }
}
