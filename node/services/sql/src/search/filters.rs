//! Applies the filters of a search to the variants of a block.
//!
//! A product matches if one of its variants passes all filters. It counts for a facet if one of them passes all but that
//! facet's own.

use std::ops::RangeInclusive;

use shopnode_api_types::catalog::{MAX_CHOICES, SearchQuery};

use super::card::{CATEGORY, Choice, VENDOR};
use super::mask::{Mask, with_any};
use super::prices::Prices;
use super::products::Products;
use super::values::{Facet, Values};

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Filter {
    Facet(u32),
    Price,
    Stock,
}

pub(super) struct Filters {
    /// Each choice, and its text in the query.
    pub chosen: Vec<(Choice, String)>,
    /// The facets that have a choice.
    facets: Vec<u32>,
    prices: Option<RangeInclusive<i64>>,
    in_stock: Option<bool>,
}

/// The variants of a block that pass the filters.
pub(super) struct Passed {
    pub all: Vec<Mask>,
    /// For each filter, the variants that pass all others.
    others: Vec<(Filter, Vec<Mask>)>,
}

impl Filters {
    pub fn new(query: &SearchQuery) -> Filters {
        let categories =
            query.category.iter().map(|slug| (Choice::new(CATEGORY, slug.as_str()), slug.as_str()));
        let vendors = query.vendor.iter().map(|name| (Choice::new(VENDOR, name), name.as_str()));
        let options = query.option.iter().map(|text| (Choice::option(text), text.as_str()));
        let fields = query.field.iter().map(|text| (Choice::field(text), text.as_str()));
        let chosen = categories.chain(vendors).chain(options).chain(fields).take(MAX_CHOICES);
        let chosen = Vec::from_iter(chosen.map(|(choice, text)| (choice, text.to_owned())));
        let mut facets = Vec::from_iter(chosen.iter().map(|(choice, _)| choice.facet));
        facets.sort_unstable();
        facets.dedup();
        let has_prices = query.min_price.or(query.max_price).is_some();
        let prices = query.min_price.unwrap_or(0)..=query.max_price.unwrap_or(i64::MAX);
        Filters { chosen, facets, prices: has_prices.then_some(prices), in_stock: query.in_stock }
    }

    /// Tests the variants of the products `among`.
    pub fn apply(&self, among: Mask, products: &Products, values: &Values, prices: &Prices) -> Passed {
        let mut filters = self.apply_each(products, values, prices);
        let mut all = Vec::with_capacity(products.variants.len());
        for (position, present) in products.variants.iter().enumerate() {
            let mut fails_none = present & among;
            let mut fails_at_most_one = fails_none;
            for (_, passing) in &filters {
                fails_at_most_one = fails_none | (fails_at_most_one & passing[position]);
                fails_none &= passing[position];
            }
            for (_, passing) in &mut filters {
                passing[position] = fails_none | (fails_at_most_one & !passing[position]);
            }
            all.push(fails_none);
        }
        Passed { all, others: filters }
    }

    /// Returns the variants that pass each filter by itself.
    fn apply_each(&self, products: &Products, values: &Values, prices: &Prices) -> Vec<(Filter, Vec<Mask>)> {
        let positions = products.variants.len();
        let mut filters = Vec::new();
        for number in &self.facets {
            let mut passing = vec![0; positions];
            if let Some(facet) = values.facets.get(number) {
                self.add_chosen(facet, &mut passing);
            }
            filters.push((Filter::Facet(*number), passing));
        }
        if let Some(amounts) = &self.prices {
            let mut passing = vec![0; positions];
            for variant in prices.within(amounts) {
                variant.add_to(&mut passing);
            }
            filters.push((Filter::Price, passing));
        }
        match self.in_stock {
            Some(true) => filters.push((Filter::Stock, products.in_stock.clone())),
            // A product is sold out only if all its variants are.
            Some(false) => filters.push((Filter::Stock, vec![!with_any(&products.in_stock); positions])),
            None => {}
        }
        filters
    }

    fn add_chosen(&self, facet: &Facet, variants: &mut [Mask]) {
        for (value, details) in facet.values.iter().zip(&facet.details) {
            if !self.chosen.iter().any(|(choice, _)| choice.key == value.key) {
                continue;
            }
            if facet.is_option {
                details.variants.add_to(variants);
            } else {
                variants.iter_mut().for_each(|products| *products |= value.products);
            }
        }
    }
}

impl Passed {
    /// Returns the variants that pass if a filter is ignored.
    pub fn without(&self, ignored: Filter) -> &[Mask] {
        let found = self.others.iter().find(|(filter, _)| *filter == ignored);
        found.map_or(self.all.as_slice(), |(_, variants)| variants.as_slice())
    }
}
