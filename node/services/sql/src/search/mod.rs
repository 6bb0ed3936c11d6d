//! The catalogue search. Full-text indexes find the products with the words of a query; one pass over their cards then
//! filters, counts and sorts them.
//!
//! A result depends only on the state, the query and the time. It never depends on a `rowid`, which differs between nodes.

pub(crate) mod card;
mod collection;
mod compounds;
pub(crate) mod derived;
mod facets;
pub(crate) mod fields;
mod languages;
pub(crate) mod listings;
mod matching;
mod memo;
mod quantities;
#[cfg(test)]
mod tests;
pub(crate) mod text;
mod typos;
mod vocabulary;

use std::collections::{BinaryHeap, HashMap};
use std::io;
use std::sync::Arc;

use rusqlite::Connection;
use shop::ids::ProductId;
use shop::settings::Settings;
use shop::{Code, Timestamp};
use shopnode_api_types::Cursor;
use shopnode_api_types::catalog::{Facets, SearchQuery, SearchSort};

use self::card::{Card, handle_keys};
pub use self::collection::Collection;
use self::collection::UNPLACED;
use self::facets::{Passed, Sieve};
pub use self::listings::Listings;
use crate::Error;

/// One page of a search.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Found {
    pub products: Vec<ProductId>,
    pub next_cursor: Option<Cursor>,
    /// The products on all pages.
    pub count: u64,
    /// Whether each product lacks one word of the query.
    pub is_partial: bool,
    pub facets: Option<Facets>,
}

/// Searches the published products, with the prices that the caller sees at `now`. `collection` is the one that the query
/// names, and `languages` are the tags of the storefront.
///
/// # Errors
/// `invalid_parameter` for the cursor of another list.
pub fn search(
    db: &Connection,
    listings: &Listings,
    query: &SearchQuery,
    collection: Option<&Collection>,
    settings: &Settings,
    languages: &[String],
    now: Timestamp,
) -> Result<Found, Error> {
    let sort = match query.sort.unwrap_or(SearchSort::Relevance) {
        SearchSort::Relevance if query.q.is_none() => {
            collection.map_or(SearchSort::NewestFirst, |collection| collection.sort)
        }
        sort => sort,
    };
    let sales = if sort == SearchSort::BestSelling { listings.memos.sales(db)? } else { Arc::default() };
    let order = Order { sort, sales };
    let after = query.cursor.as_ref().map(|cursor| order.rank_at(cursor)).transpose()?;
    let hits = query
        .q
        .as_ref()
        .map(|q| {
            matching::hits(db, &listings.memos, q, &settings.search_synonyms, languages, &query.public_fields)
        })
        .transpose()?;

    let currency = query.currency.unwrap_or(settings.currency);
    let limit = query.limit.unwrap_or_default().get();
    let mut card = Card::new(currency, now).for_caller(query);
    let mut sieve = Sieve::new(query);
    let further = collection.iter().flat_map(|collection| &collection.currencies);
    let mut others: Vec<_> =
        further.filter(|other| **other != currency).map(|other| Card::new(*other, now)).collect();
    let skipped = limit.saturating_mul(query.page.unwrap_or(1).saturating_sub(1) as usize);
    let end = skipped.saturating_add(limit);
    let tags = Vec::from_iter(query.tags.iter().map(|tag| handle_keys(tag)));
    let mut count = 0;
    let mut best = BinaryHeap::new();
    listings.each(db, hits.as_ref().map(|hits| hits.scores.as_slice()), |bytes, in_stock, score| {
        for card in others.iter_mut().chain([&mut card]) {
            card.read(bytes, in_stock).ok_or_else(|| io::Error::other("a card of the search is damaged"))?;
        }
        let position =
            collection.map_or(Some(UNPLACED), |collection| collection.position(&card, &others, bytes));
        let Some(position) = position else { return Ok(()) };
        if !tags.iter().all(|keys| card.keys(bytes).any(|key| keys.contains(&key))) {
            return Ok(());
        }
        let Some(passed) = sieve.sift(&card, bytes) else { return Ok(()) };
        count += 1;
        let rank = order.rank(&card, passed, score, position);
        // One more than the page tells whether there is a next one.
        let has_place = best.len() <= end || best.peek().is_some_and(|last| rank < *last);
        if has_place && after.is_none_or(|after| after < rank) {
            best.push(rank);
            if best.len() - 1 > end {
                best.pop();
            }
        }
        Ok(())
    })?;

    let ranks = best.into_sorted_vec();
    Ok(Found {
        products: ranks.iter().skip(skipped).take(limit).map(|rank| order.product(*rank)).collect(),
        next_cursor: (ranks.len() > end).then(|| order.cursor(ranks[end - 1])),
        count,
        is_partial: hits.is_some_and(|hits| hits.is_partial),
        facets: sieve.facets(db, currency, query)?,
    })
}

/// The place of a product in the results. The lowest comes first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Rank {
    /// 0 for an exact SKU or barcode, 1 for a product in stock, 2 for one that is sold out.
    tier: u8,
    value: i64,
    /// The product's id, which grows with time; inverted for the newest first.
    id: u128,
}

struct Order {
    sort: SearchSort,
    sales: Arc<ByNumber<i64>>,
}

impl Order {
    fn rank(&self, card: &Card, passed: Passed, score: i64, position: i64) -> Rank {
        let is_code = self.sort == SearchSort::Relevance && score >= matching::CODE;
        let value = match self.sort {
            // Of two equal matches, the shorter title is more about the query.
            SearchSort::Relevance => i64::from(card.title_words) - (score << u8::BITS),
            SearchSort::CheapestFirst => passed.lowest_price.unwrap_or(i64::MAX),
            SearchSort::DearestFirst => passed.lowest_price.map_or(i64::MAX, |price| -price),
            SearchSort::OldestFirst | SearchSort::NewestFirst => 0,
            SearchSort::BestSelling => -self.sold(card.sales_key),
            SearchSort::Manual => position,
        };
        let tier = if is_code { 0 } else { 1 + u8::from(!passed.is_in_stock) };
        Rank { tier, value, id: self.directed(u128::from_be_bytes(card.id)) }
    }

    fn sold(&self, sales_key: i64) -> i64 {
        self.sales.get(&sales_key.cast_unsigned()).copied().unwrap_or(0)
    }

    fn directed(&self, id: u128) -> u128 {
        if matches!(self.sort, SearchSort::NewestFirst | SearchSort::Manual) { !id } else { id }
    }

    fn product(&self, rank: Rank) -> ProductId {
        ProductId(self.directed(rank.id).to_be_bytes())
    }

    /// Anybody can decode a cursor, so it never holds the units sold. They are looked up again.
    fn cursor(&self, rank: Rank) -> Cursor {
        let value = if self.sort == SearchSort::BestSelling { 0 } else { rank.value };
        Cursor::at(&(self.sort as u8, rank.tier, value, self.product(rank)))
    }

    fn rank_at(&self, cursor: &Cursor) -> Result<Rank, Error> {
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
}

/// A map by `rowid` or hash. A search uses it several times for each product, and shoppers do not choose its keys.
type ByNumber<V> = HashMap<u64, V, foldhash::fast::RandomState>;
