//! Applies the [rules of a collection](shop::catalog::membership) to the blocks of a search.

use std::collections::HashMap;
use std::ops::RangeInclusive;

use rusqlite::Connection;
use shop::catalog::membership::{Label, Rule, Test};
use shop::catalog::{CategorySort, Outline, Slug, category};
use shop::{Currency, Timestamp};
use shopnode_api_types::catalog::SearchSort;
use storage::{Fault, ReadBytes};

use super::ByNumber;
use super::card::{CATEGORY, Choice, PriceList, tag_key, vendor_key};
use super::listings::{Block, Listings};
use super::mask::{Mask, bit, places, with_any};
use super::products::{Products, Summary};
use crate::Error;
use crate::words::fold;

/// The position of a product that the collection's own list does not have.
pub(super) const UNPLACED: i64 = i64::MAX;
/// Up to this many keys are looked up in a block. With more, the block's keys are looked up in the collection.
const FEW_KEYS: usize = 32;
/// With more keys, testing them all against a summary costs as much as reading the block.
const MAX_TESTED_KEYS: usize = 256;
/// What a usual rule takes in memory, roughly.
const RULE_BYTES: usize = 256;

/// The products of a category and of all categories below it.
#[derive(Debug)]
pub struct Collection {
    pub(super) sort: SearchSort,
    /// The position of each product that was picked by hand.
    picked: HashMap<u128, i64, foldhash::fast::RandomState>,
    /// The keys of `picked`, in ascending order.
    picked_ids: Vec<u128>,
    /// The rules that need a tag, vendor or category, by its key, each without that test.
    keyed: ByNumber<Vec<Rule<u64>>>,
    unkeyed: Vec<Rule<u64>>,
}

/// The products of a block, as the tests of rules see them. A collection has the same products for everybody, so the prices are
/// the public ones.
struct Candidates<'a> {
    block: &'a Block<'a>,
    products: &'a Products,
    /// Decides what is on sale.
    currency: Currency,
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
            picked: top
                .details
                .products
                .iter()
                .zip(0..)
                .map(|(id, position)| (u128::from_be_bytes(id.0), position))
                .collect(),
            picked_ids: Vec::new(),
            keyed: ByNumber::default(),
            unkeyed: Vec::new(),
        };
        for (slug, in_tree) in outline.tree.branch(slug) {
            collection.add_rule(vec![Test::Has(key(Label::Category(slug.clone())))]);
            if in_tree.is_none() {
                continue;
            }
            let Some(details) = category(read, slug)?.map(|found| found.details) else { continue };
            for id in &details.products {
                collection.picked.entry(u128::from_be_bytes(id.0)).or_insert(UNPLACED);
            }
            for rule in details.rules(fold, key) {
                collection.add_rule(rule);
            }
        }
        collection.picked_ids = Vec::from_iter(collection.picked.keys().copied());
        collection.picked_ids.sort_unstable();
        Ok(Some(collection))
    }

    fn add_rule(&mut self, mut rule: Rule<u64>) {
        match rule.iter().find_map(|test| if let Test::Has(key) = test { Some(*key) } else { None }) {
            Some(key) => {
                rule.retain(|test| !matches!(test, Test::Has(other) if *other == key));
                self.keyed.entry(key).or_default().push(rule);
            }
            None => self.unkeyed.push(rule),
        }
    }

    /// Returns the blocks that may have members, in the order of [`Block::all`].
    pub(super) fn blocks<'a>(
        &self,
        db: &'a Connection,
        listings: &'a Listings,
        now: Timestamp,
    ) -> Result<Vec<Block<'a>>, Error> {
        if !self.unkeyed.is_empty() || self.keyed.len() > MAX_TESTED_KEYS {
            return Ok(Block::all(db, listings, now)?);
        }
        Block::wanted(db, listings, now, &|summary: &Summary| {
            self.may_have_picks(summary) || self.keyed.keys().any(|key| summary.labels.may_have(*key))
        })
    }

    fn may_have_picks(&self, block: &Summary) -> bool {
        let first = self.picked_ids.partition_point(|id| *id < block.lowest_id);
        self.picked_ids.get(first).is_some_and(|id| *id <= block.highest_id)
    }

    /// Returns those of a block's products `among` that the collection has.
    pub(super) fn members(
        &self,
        block: &Block<'_>,
        products: &Products,
        among: Mask,
        currency: Currency,
    ) -> Result<Mask, Error> {
        let candidates = Candidates { block, products, currency };
        let mut members = candidates.matching(&self.unkeyed, among)?;
        if self.keyed.len() <= FEW_KEYS {
            for (key, rules) in &self.keyed {
                members |= candidates.matching(rules, among & products.labelled(*key))?;
            }
        } else {
            for (key, labelled) in &products.labels {
                if let Some(rules) = self.keyed.get(key) {
                    members |= candidates.matching(rules, among & labelled)?;
                }
            }
        }
        if self.may_have_picks(&products.summary) {
            for place in places(among & !members) {
                if self.picked.contains_key(&products.heads[place].id) {
                    members |= bit(place);
                }
            }
        }
        Ok(members)
    }

    /// Returns about how much memory it needs.
    pub(super) fn bytes(&self) -> usize {
        self.picked.capacity() * size_of::<(u128, i64)>()
            + self.picked_ids.capacity() * size_of::<u128>()
            + (self.keyed.len() + self.unkeyed.len()) * RULE_BYTES
    }

    pub(super) fn has_picks(&self) -> bool {
        !self.picked.is_empty()
    }

    /// Returns a member's position in the manual order.
    pub(super) fn position(&self, id: u128) -> i64 {
        self.picked.get(&id).copied().unwrap_or(UNPLACED)
    }
}

fn key(label: Label) -> u64 {
    match label {
        Label::Tag(tag) => tag_key(&tag),
        Label::Vendor(vendor) => vendor_key(&vendor),
        Label::Category(slug) => Choice::new(CATEGORY, slug.as_str()).key,
    }
}

impl Candidates<'_> {
    /// Returns the products `among` that match any of the rules.
    fn matching(&self, rules: &[Rule<u64>], among: Mask) -> Result<Mask, Error> {
        let mut matching = 0;
        for rule in rules {
            let mut left = among & !matching;
            for test in rule {
                if left != 0 {
                    left &= self.passing(test)?;
                }
            }
            matching |= left;
        }
        Ok(matching)
    }

    /// The result may also have places without a product.
    fn passing(&self, test: &Test<u64>) -> Result<Mask, Error> {
        let as_wanted = |wanted: bool, products: Mask| if wanted { products } else { !products };
        Ok(match test {
            Test::Has(key) => self.products.labelled(*key),
            Test::Lacks(key) => !self.products.labelled(*key),
            Test::TitleContains(text) => self.products.titled(text),
            Test::PriceBelow(limit) => {
                self.priced(limit.currency, i64::MIN..=limit.amount.saturating_sub(1))?
            }
            Test::PriceFrom(limit) => self.priced(limit.currency, limit.amount..=i64::MAX)?,
            Test::OnSale(wanted) => {
                as_wanted(*wanted, self.block.prices(PriceList::new(self.currency, None))?.on_sale)
            }
            Test::InStock(wanted) => as_wanted(*wanted, with_any(&self.products.in_stock)),
        })
    }

    fn priced(&self, currency: Currency, amounts: RangeInclusive<i64>) -> Result<Mask, Error> {
        let prices = self.block.prices(PriceList::new(currency, None))?;
        Ok(prices.within(&amounts).iter().fold(0, |products, variant| products | variant.product()))
    }
}
