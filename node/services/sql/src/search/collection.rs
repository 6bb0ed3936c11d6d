//! Applies the [rules of a collection](shop::catalog::membership) to the cards of a search.

use std::collections::HashMap;
use std::convert::Infallible;

use shop::Currency;
use shop::catalog::membership::{Candidate, Label, Rule, Test};
use shop::catalog::{CategorySort, Outline, Slug, category};
use shopnode_api_types::catalog::SearchSort;
use storage::{Fault, ReadBytes};

use super::ByNumber;
use super::card::{CATEGORY, Card, Choice, tag_key, vendor_key};
use crate::words::fold;

/// The position of a product that the collection's own list does not have.
pub(super) const UNPLACED: i64 = i64::MAX;

/// The products of a category and of all categories below it.
#[derive(Debug)]
pub struct Collection {
    pub(super) sort: SearchSort,
    /// The position of each product that was picked by hand.
    picked: HashMap<[u8; 16], i64>,
    /// The rules that need a tag, vendor or category, by its key. A product is tested only against those of its own keys.
    keyed: ByNumber<Vec<Rule<u64>>>,
    unkeyed: Vec<Rule<u64>>,
    /// The currencies of the conditions on prices.
    pub(super) currencies: Vec<Currency>,
}

struct Listed<'a> {
    card: &'a Card,
    others: &'a [Card],
    bytes: &'a [u8],
}

impl Collection {
    /// Returns `None` if there is no such category.
    ///
    /// # Errors
    /// When the state cannot be read.
    pub fn read(read: &dyn ReadBytes, outline: &Outline, slug: &Slug) -> Result<Option<Collection>, Fault> {
        let Some(top) = category(read, slug)? else { return Ok(None) };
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
        for (slug, in_tree) in outline.tree.branch(slug) {
            collection.add_rule(vec![Test::Has(key(Label::Category(slug.clone())))]);
            if in_tree.is_none() {
                continue;
            }
            let Some(details) = category(read, slug)?.map(|found| found.details) else { continue };
            for id in &details.products {
                collection.picked.entry(id.0).or_insert(UNPLACED);
            }
            for rule in details.rules(fold, key) {
                collection.add_rule(rule);
            }
        }
        Ok(Some(collection))
    }

    fn add_rule(&mut self, rule: Rule<u64>) {
        for test in &rule {
            if let Test::PriceBelow(limit) | Test::PriceFrom(limit) = test
                && !self.currencies.contains(&limit.currency)
            {
                self.currencies.push(limit.currency);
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
        rules.any(|rule| Listed { card, others, bytes }.matches(rule) == Ok(true)).then_some(UNPLACED)
    }
}

fn key(label: Label) -> u64 {
    match label {
        Label::Tag(tag) => tag_key(&tag),
        Label::Vendor(vendor) => vendor_key(&vendor),
        Label::Category(slug) => Choice::new(CATEGORY, slug.as_str()).key,
    }
}

impl Candidate<u64> for Listed<'_> {
    type Error = Infallible;

    fn has(&self, label: &u64) -> bool {
        self.card.keys(self.bytes).any(|own| own == *label)
    }

    fn folded_title(&self) -> impl AsRef<str> {
        self.card.title(self.bytes)
    }

    fn prices(&self, currency: Currency) -> impl Iterator<Item = i64> {
        let card = self.others.iter().find(|other| other.is_in(currency)).unwrap_or(self.card);
        card.offers.iter().filter_map(|offer| offer.public_price)
    }

    fn is_on_sale(&self) -> bool {
        self.card.offers.iter().any(|offer| offer.is_on_sale)
    }

    fn is_in_stock(&self) -> Result<bool, Infallible> {
        Ok(self.card.offers.iter().any(|offer| offer.is_in_stock))
    }
}
