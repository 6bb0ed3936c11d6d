//! Decides which products of a block a search finds.

use std::sync::Arc;

use shop::{Currency, Timestamp};
use shopnode_api_types::catalog::{SearchQuery, SearchSort};

use super::card::{Choice, PriceList, handle_keys};
use super::collection::Collection;
use super::filters::{Filters, Passed};
use super::listings::Block;
use super::mask::{Mask, with_any};
use super::order::is_by_price;
use super::prices::Prices;
use super::products::Products;
use super::values::Values;
use crate::Error;

/// A query that is prepared for many blocks.
pub struct Selection {
    pub(super) sort: SearchSort,
    pub(super) currency: Currency,
    pub(super) now: Timestamp,
    pub(super) collection: Option<Collection>,
    pub(super) filters: Filters,
    pub(super) has_facets: bool,
    /// The products that have the words of the query, by block. `None` without words.
    pub(super) hits: Option<Vec<Mask>>,
    /// The keys of each tag.
    tags: Vec<[u64; 2]>,
    /// The facets of the custom fields that are public filters.
    fields: Vec<u32>,
    /// `None` if the search needs no prices, or the caller may see none.
    prices: Option<PriceList>,
}

/// The result of a [`Selection`] in one block. The parts that the search does not need are empty.
pub(super) struct Selected {
    pub products: Arc<Products>,
    pub values: Arc<Values>,
    pub prices: Arc<Prices>,
    pub passed: Passed,
}

impl Selection {
    pub(super) fn new(
        query: &SearchQuery,
        collection: Option<Collection>,
        hits: Option<Vec<Mask>>,
        currency: Currency,
        now: Timestamp,
    ) -> Selection {
        let sort = match query.sort.unwrap_or(SearchSort::Relevance) {
            SearchSort::Relevance if query.q.is_none() => {
                collection.as_ref().map_or(SearchSort::NewestFirst, |collection| collection.sort)
            }
            sort => sort,
        };
        let needs_prices = query.facets || query.uses_prices() || is_by_price(sort);
        Selection {
            sort,
            currency,
            now,
            collection,
            filters: Filters::new(query),
            has_facets: query.facets,
            hits,
            tags: query.tags.iter().map(|tag| handle_keys(tag)).collect(),
            fields: query.filters().map(|field| Choice::field(field.key.as_str()).facet).collect(),
            prices: (needs_prices && !query.hides_prices)
                .then(|| PriceList::new(currency, query.group.as_ref())),
        }
    }

    /// Returns `None` if no product of the block has the words and the tags, and is in the collection.
    pub(super) fn select(&self, block: &Block<'_>) -> Result<Option<Selected>, Error> {
        let mut among =
            self.hits.as_ref().map_or(Mask::MAX, |hits| hits.get(block.number).copied().unwrap_or(0));
        if among == 0 {
            return Ok(None);
        }
        let products = block.products()?;
        among &= with_any(&products.variants);
        for [own, other] in &self.tags {
            among &= products.labelled(*own) | products.labelled(*other);
        }
        if let Some(collection) = &self.collection {
            among = collection.members(block, &products, among, self.currency)?;
        }
        if among == 0 {
            return Ok(None);
        }
        let needs_values = self.has_facets || !self.filters.chosen.is_empty();
        let values = if needs_values { block.values(&self.fields)? } else { Arc::default() };
        let prices = self.prices.map(|list| block.prices(list)).transpose()?.unwrap_or_default();
        let passed = self.filters.apply(among, &products, &values, &prices);
        Ok(Some(Selected { products, values, prices, passed }))
    }

    /// Returns about how much memory its larger lists need.
    pub(super) fn bytes(&self) -> usize {
        let chosen: usize =
            self.filters.chosen.iter().map(|(_, text)| size_of::<(Choice, String)>() + text.len()).sum();
        let hits = self.hits.as_ref().map_or(0, |hits| hits.capacity() * size_of::<Mask>());
        chosen + hits + self.collection.as_ref().map_or(0, Collection::bytes)
    }
}
