//! The catalogue search. Full-text indexes find the products with the words of a query. Bitmaps in memory then filter, count and
//! sort them, a block of 128 products at a time.
//!
//! A result depends only on the state, the query and the time. It never depends on a `rowid`, which differs between nodes.

mod bloom;
pub(crate) mod card;
mod collection;
mod compounds;
pub(crate) mod derived;
mod facets;
pub(crate) mod fields;
mod filters;
pub(crate) mod journal;
mod languages;
pub(crate) mod listings;
mod mask;
mod matching;
mod memo;
mod memory;
mod order;
mod prices;
mod products;
mod quantities;
mod selection;
#[cfg(test)]
mod tests;
pub(crate) mod text;
mod typos;
mod values;
mod vocabulary;

use std::collections::HashMap;
use std::sync::Arc;

use rusqlite::Connection;
use shop::Timestamp;
use shop::ids::ProductId;
use shop::settings::Settings;
use shopnode_api_types::Cursor;
use shopnode_api_types::catalog::{Facets, SearchQuery, SearchSort};

pub use self::collection::Collection;
use self::facets::Counts;
pub use self::journal::SearchWatch;
use self::listings::Block;
pub use self::listings::Listings;
use self::matching::Hits;
use self::order::{Order, Ranking};
pub use self::selection::Selection;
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
/// names, and `languages` are the tags of the storefront. A [`SearchWatch`] needs the selection that is also returned.
///
/// # Errors
/// `invalid_parameter` for the cursor of another list.
pub fn search(
    db: &Connection,
    listings: &Listings,
    query: &SearchQuery,
    collection: Option<Collection>,
    settings: &Settings,
    languages: &[String],
    now: Timestamp,
) -> Result<(Found, Selection), Error> {
    let hits = query
        .q
        .as_ref()
        .map(|q| {
            matching::hits(db, &listings.memos, q, &settings.search_synonyms, languages, &query.public_fields)
        })
        .transpose()?;
    let currency = query.currency.unwrap_or(settings.currency);
    let selection = Selection::new(query, collection, hits.as_ref().map(Hits::masks), currency, now);
    let sort = selection.sort;
    let sales = if sort == SearchSort::BestSelling { listings.memos.sales(db)? } else { Arc::default() };
    let order = Order { sort, sales, collection: selection.collection.as_ref() };
    let after = query.cursor.as_ref().map(|cursor| order.rank_at(cursor)).transpose()?;
    let limit = query.limit.unwrap_or_default().get();
    let skipped = limit.saturating_mul(query.page.unwrap_or(1).saturating_sub(1) as usize);
    let end = skipped.saturating_add(limit);

    let mut blocks = match &selection.collection {
        Some(collection) => collection.blocks(db, listings, now)?,
        None => Block::all(db, listings, now)?,
    };
    // The page is then often complete after the first block.
    if order.prefers_newer() {
        blocks.reverse();
    }
    let mut ranking = Ranking::new(&order, after, end);
    let mut counts = selection.has_facets.then(Counts::default);
    for block in &blocks {
        let Some(selected) = selection.select(block)? else { continue };
        ranking.add(&selected, hits.as_ref().map(|hits| hits.in_block(block.number)).unwrap_or_default());
        if let Some(counts) = &mut counts {
            counts.add(&selected);
        }
    }

    let count = ranking.count;
    let ranks = ranking.into_ranks();
    let found = Found {
        products: ranks.iter().skip(skipped).take(limit).map(|rank| order.product(*rank)).collect(),
        next_cursor: (ranks.len() > end).then(|| order.cursor(ranks[end - 1])),
        count,
        is_partial: hits.is_some_and(|hits| hits.is_partial),
        facets: counts.map(|counts| counts.into_facets(db, &selection, query)).transpose()?,
    };
    Ok((found, selection))
}

/// A map by `rowid` or hash. A search uses it several times for each product, and shoppers do not choose its keys.
type ByNumber<V> = HashMap<u64, V, foldhash::fast::RandomState>;
