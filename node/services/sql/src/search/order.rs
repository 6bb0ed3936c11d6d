//! Sorts the products that a search finds, and keeps only those up to the end of its page.

use std::collections::BinaryHeap;
use std::sync::Arc;

use shop::Code;
use shop::ids::ProductId;
use shopnode_api_types::Cursor;
use shopnode_api_types::catalog::SearchSort;

use super::collection::{Collection, UNPLACED};
use super::mask::{self, BLOCK, bit, locate, places, with_any, with_both};
use super::selection::Selected;
use super::{ByNumber, derived, matching};
use crate::Error;

/// An exact SKU or barcode comes first, and a product that is sold out last.
const CODE_TIER: u8 = 0;
const IN_STOCK_TIER: u8 = 1;
const SOLD_OUT_TIER: u8 = 2;

/// The place of a product in the results. The lowest comes first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Rank {
    tier: u8,
    value: i64,
    /// The product's id, which grows with time; inverted for the newest first.
    id: u128,
}

pub(super) struct Order<'a> {
    pub sort: SearchSort,
    pub sales: Arc<ByNumber<i64>>,
    pub collection: Option<&'a Collection>,
}

/// The first ranks of a search so far.
pub(super) struct Ranking<'a> {
    order: &'a Order<'a>,
    after: Option<Rank>,
    end: usize,
    best: BinaryHeap<Rank>,
    /// The products on all pages.
    pub count: u64,
}

pub(super) fn is_by_price(sort: SearchSort) -> bool {
    matches!(sort, SearchSort::CheapestFirst | SearchSort::DearestFirst)
}

impl<'a> Ranking<'a> {
    /// Keeps `end` ranks after a cursor, and one more, which tells whether there is a next page.
    pub fn new(order: &'a Order<'a>, after: Option<Rank>, end: usize) -> Ranking<'a> {
        Ranking { order, after, end, best: BinaryHeap::new(), count: 0 }
    }

    /// Adds the products of a block. `hits` has their `rowid`s with their scores, if the query has words.
    pub fn add(&mut self, selected: &Selected, hits: &[(u64, i64)]) {
        let order = self.order;
        let variants = &selected.passed.all;
        let found = with_any(variants);
        let in_stock = with_both(variants, &selected.products.in_stock);
        self.count += mask::count(found);
        if found == 0 || !self.has_place(order.best_possible(selected, hits, in_stock != 0)) {
            return;
        }
        let mut scores = [0; BLOCK];
        for (product, score) in hits {
            scores[locate(*product).1] = *score;
        }
        let prices =
            if is_by_price(order.sort) { selected.prices.lowest_of_each(variants) } else { [None; BLOCK] };
        for place in places(found) {
            let head = &selected.products.heads[place];
            let value = match order.sort {
                SearchSort::Relevance => relevance(scores[place], head.title_words),
                SearchSort::CheapestFirst => prices[place].unwrap_or(i64::MAX),
                SearchSort::DearestFirst => prices[place].map_or(i64::MAX, |price| -price),
                SearchSort::OldestFirst | SearchSort::NewestFirst => 0,
                SearchSort::BestSelling => -order.sold(head.sales_key),
                SearchSort::Manual => {
                    order.collection.map_or(UNPLACED, |collection| collection.position(head.id))
                }
            };
            let tier = order.tier(scores[place], in_stock & bit(place) != 0);
            self.push(Rank { tier, value, id: order.directed(head.id) });
        }
    }

    pub fn into_ranks(self) -> Vec<Rank> {
        self.best.into_sorted_vec()
    }

    fn push(&mut self, rank: Rank) {
        if self.has_place(rank) && self.after.is_none_or(|after| after < rank) {
            self.best.push(rank);
            if self.best.len() - 1 > self.end {
                self.best.pop();
            }
        }
    }

    fn has_place(&self, rank: Rank) -> bool {
        self.best.len() <= self.end || self.best.peek().is_some_and(|last| rank < *last)
    }
}

impl Order<'_> {
    /// Returns whether the newer of two otherwise equal products comes first.
    pub fn prefers_newer(&self) -> bool {
        matches!(self.sort, SearchSort::NewestFirst | SearchSort::Manual)
    }

    pub fn product(&self, rank: Rank) -> ProductId {
        ProductId(self.directed(rank.id).to_be_bytes())
    }

    /// Anybody can decode a cursor, so it never holds the units sold. They are looked up again.
    pub fn cursor(&self, rank: Rank) -> Cursor {
        let value = if self.sort == SearchSort::BestSelling { 0 } else { rank.value };
        Cursor::at(&(self.sort as u8, rank.tier, value, self.product(rank)))
    }

    pub fn rank_at(&self, cursor: &Cursor) -> Result<Rank, Error> {
        let (sort, tier, mut value, product): (u8, u8, i64, ProductId) = cursor.key()?;
        if sort != self.sort as u8 {
            let detail = "cursor: the cursor belongs to another sort order: start again without it";
            return Err(Error::rejected(Code::InvalidParameter, detail));
        }
        if self.sort == SearchSort::BestSelling {
            value = -self.sold(derived::sales_key(&product.to_string()));
        }
        Ok(Rank { tier, value, id: self.directed(u128::from_be_bytes(product.0)) })
    }

    /// Returns a rank that no product of a block precedes. Once the page is full, that rules most blocks out.
    fn best_possible(&self, selected: &Selected, hits: &[(u64, i64)], has_stock: bool) -> Rank {
        let Selected { products, prices, passed, .. } = selected;
        let best_score = hits.iter().map(|(_, score)| *score).max().unwrap_or(0);
        let value = match self.sort {
            SearchSort::Relevance => relevance(best_score, products.fewest_title_words),
            SearchSort::BestSelling => i64::MIN,
            SearchSort::CheapestFirst => prices.lowest(&passed.all, None).unwrap_or(i64::MAX),
            SearchSort::DearestFirst => prices.highest(&passed.all, None).map_or(i64::MAX, |price| -price),
            SearchSort::OldestFirst | SearchSort::NewestFirst => 0,
            SearchSort::Manual if self.collection.is_some_and(Collection::has_picks) => 0,
            SearchSort::Manual => UNPLACED,
        };
        let tier = self.tier(best_score, has_stock);
        let summary = &products.summary;
        Rank { tier, value, id: self.directed(summary.lowest_id).min(self.directed(summary.highest_id)) }
    }

    fn tier(&self, score: i64, is_in_stock: bool) -> u8 {
        match is_in_stock {
            _ if self.sort == SearchSort::Relevance && score >= matching::CODE => CODE_TIER,
            true => IN_STOCK_TIER,
            false => SOLD_OUT_TIER,
        }
    }

    fn sold(&self, sales_key: i64) -> i64 {
        self.sales.get(&sales_key.cast_unsigned()).copied().unwrap_or(0)
    }

    fn directed(&self, id: u128) -> u128 {
        if self.prefers_newer() { !id } else { id }
    }
}

/// Of two equal matches, the shorter title is more about the query.
fn relevance(score: i64, title_words: u8) -> i64 {
    i64::from(title_words) - (score << u8::BITS)
}
