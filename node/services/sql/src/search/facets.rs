//! Applies the filters of a search to cards, and counts the facets in the same pass.
//!
//! Each filter is one bit. A product matches if one of its variants misses no bit, and it counts for a facet if one of them
//! misses at most that facet's own bit.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use rusqlite::{Connection, OptionalExtension};
use shop::Currency;
use shop::catalog::{FieldDefinition, FieldType, FieldValue};
use shopnode_api_types::catalog::{
    FacetValue, Facets, FieldFacet, MAX_CHOICES, OptionFacet, PriceFacet, PriceRange, SearchQuery,
    read_field_value,
};

use super::ByNumber;
use super::card::{CATEGORY, Card, Choice, VENDOR};

const PRICE: u64 = 1;
const STOCK: u64 = 2;
/// The bit of the first filter by category, vendor or option.
const FIRST_CHOICE: u64 = 4;

/// The most values of a facet, and the most options, that a response has.
const MAX_VALUES: usize = 100;
const MAX_OPTION_FACETS: usize = 20;

/// Where the price ranges start: 0, 100, 200, 500, 1000 and so on, to beyond the highest price.
const PRICE_STEPS: [i64; 37] = {
    let mut steps = [0; 37];
    let mut at = 1;
    while at < steps.len() {
        steps[at] = [1, 2, 5][(at - 1) % 3] * 10_i64.pow(2 + (at as u32 - 1) / 3);
        at += 1;
    }
    steps
};

/// The variants of a product that pass all filters.
#[derive(Clone, Copy, Default)]
pub(super) struct Passed {
    pub lowest_price: Option<i64>,
    pub is_in_stock: bool,
}

pub(super) struct Sieve {
    /// The bits of all filters.
    required: u64,
    /// The facets that are filtered, in the order of their bits.
    filtered: Vec<u32>,
    chosen: Vec<u64>,
    prices: RangeInclusive<i64>,
    in_stock: Option<bool>,
    /// One for each choice of the current card.
    marks: Vec<Mark>,
    counts: Option<Counts>,
}

struct Mark {
    /// The bit of the choice's facet, if that is filtered.
    own: u64,
    /// The same bit, if the filter has this choice.
    met: u64,
    is_counted: bool,
}

#[derive(Default)]
struct Counts {
    /// The facets of the custom fields that are counted.
    fields: Vec<u32>,
    choices: ByNumber<Tally>,
    by_price: Vec<u64>,
    prices: Option<(i64, i64)>,
    in_stock: u64,
    sold_out: u64,
}

struct Tally {
    facet: u32,
    text: Vec<u8>,
    count: u64,
}

impl Sieve {
    pub fn new(query: &SearchQuery) -> Sieve {
        let categories =
            query.category.iter().map(|slug| (Choice::new(CATEGORY, slug.as_str()), slug.as_str()));
        let vendors = query.vendor.iter().map(|name| (Choice::new(VENDOR, name), name.as_str()));
        let options = query.option.iter().map(|text| (Choice::option(text), text.as_str()));
        let options = options.chain(query.field.iter().map(|text| (Choice::field(text), text.as_str())));
        let fields = query.filters().map(|field| Choice::field(field.key.as_str()).facet).collect();
        let mut filtered = Vec::new();
        let mut chosen = Vec::new();
        let mut counts = Counts { fields, by_price: vec![0; PRICE_STEPS.len()], ..Counts::default() };
        for (Choice { facet, key }, text) in categories.chain(vendors).chain(options).take(MAX_CHOICES) {
            if !filtered.contains(&facet) {
                filtered.push(facet);
            }
            chosen.push(key);
            // A choice is listed even without products, so that the shopper can remove it.
            counts.choices.insert(key, Tally { facet, text: text.into(), count: 0 });
        }
        Sieve {
            required: ((FIRST_CHOICE << filtered.len()) - FIRST_CHOICE)
                | bit(PRICE, query.min_price.or(query.max_price).is_some())
                | bit(STOCK, query.in_stock.is_some()),
            filtered,
            chosen,
            prices: query.min_price.unwrap_or(0)..=query.max_price.unwrap_or(i64::MAX),
            in_stock: query.in_stock,
            marks: Vec::new(),
            counts: query.facets.then_some(counts),
        }
    }

    /// Counts a card, and returns whether it passes. `bytes` are those that it was read from.
    pub fn sift(&mut self, card: &Card, bytes: &[u8]) -> Option<Passed> {
        if self.required == 0 {
            return self.pass(card, bytes);
        }
        let is_sold_out = !card.offers.iter().any(|offer| offer.is_in_stock);
        let mut met_by_product = bit(STOCK, self.in_stock == Some(false) && is_sold_out);
        self.marks.clear();
        for (choice, _) in &card.choices {
            let position = self.filtered.iter().position(|facet| *facet == choice.facet);
            let own = position.map_or(0, |at| FIRST_CHOICE << at);
            let met = bit(own, own != 0 && self.chosen.contains(&choice.key));
            met_by_product |= bit(met, !choice.is_option());
            self.marks.push(Mark { own, met, is_counted: false });
        }

        // `only_missing` has each bit that is the only one that some variant misses.
        let mut passed = None::<Passed>;
        let mut only_missing = 0;
        let mut price_ranges = 0_u64;
        let mut counts_as_in_stock = false;
        for offer in &card.offers {
            let met = offer.options().fold(met_by_product, |met, at| met | self.marks[at].met)
                | bit(PRICE, offer.price.is_some_and(|price| self.prices.contains(&price)))
                | bit(STOCK, self.in_stock == Some(true) && offer.is_in_stock);
            let missing = self.required & !met;
            if missing == 0 {
                let passed = passed.get_or_insert_default();
                passed.lowest_price = passed.lowest_price.into_iter().chain(offer.price).min();
                passed.is_in_stock |= offer.is_in_stock;
            }
            let Some(counts) = &mut self.counts else { continue };
            only_missing |= bit(missing, missing.is_power_of_two());
            counts_as_in_stock |= offer.is_in_stock && missing & !STOCK == 0;
            for at in offer.options() {
                let mark = &mut self.marks[at];
                mark.is_counted |= missing & !mark.own == 0;
            }
            if let Some(price) = offer.price.filter(|_| missing & !PRICE == 0) {
                counts.add_price(price, &mut price_ranges);
            }
        }

        let Some(counts) = &mut self.counts else { return passed };
        let passes_without = |own: u64| passed.is_some() || only_missing & own != 0;
        counts.in_stock += u64::from(counts_as_in_stock);
        counts.sold_out += u64::from(is_sold_out && passes_without(STOCK));
        for ((choice, text), mark) in card.choices.iter().zip(&self.marks) {
            if mark.is_counted || !choice.is_option() && passes_without(mark.own) {
                counts.add(*choice, &bytes[text.clone()]);
            }
        }
        passed
    }

    /// As [`Sieve::sift`] without filters, where every variant and every choice counts.
    fn pass(&mut self, card: &Card, bytes: &[u8]) -> Option<Passed> {
        if card.offers.is_empty() {
            return None;
        }
        let prices = || card.offers.iter().filter_map(|offer| offer.price);
        let is_in_stock = card.offers.iter().any(|offer| offer.is_in_stock);
        if let Some(counts) = &mut self.counts {
            counts.in_stock += u64::from(is_in_stock);
            counts.sold_out += u64::from(!is_in_stock);
            let mut price_ranges = 0;
            prices().for_each(|price| counts.add_price(price, &mut price_ranges));
            for (choice, text) in &card.choices {
                counts.add(*choice, &bytes[text.clone()]);
            }
        }
        Some(Passed { lowest_price: prices().min(), is_in_stock })
    }

    /// Returns the facets, if the query asks for them.
    pub fn facets(
        self,
        db: &Connection,
        currency: Currency,
        query: &SearchQuery,
    ) -> rusqlite::Result<Option<Facets>> {
        let Some(counts) = self.counts else { return Ok(None) };
        let price = counts.price_facet(currency);
        let mut by_facet = BTreeMap::<u32, Vec<FacetValue>>::new();
        for (key, Tally { facet, text, count }) in counts.choices {
            let value = String::from_utf8_lossy(&text).into_owned();
            let selected = self.chosen.contains(&key);
            by_facet.entry(facet).or_default().push(FacetValue {
                label: value.clone(),
                value,
                count,
                selected,
            });
        }
        for values in by_facet.values_mut() {
            keep_largest(values);
        }

        let mut category = by_facet.remove(&CATEGORY).unwrap_or_default();
        let mut select = db.prepare_cached("SELECT title FROM categories WHERE slug = ?")?;
        for value in &mut category {
            if let Some(title) = select.query_one([&value.value], |row| row.get(0)).optional()? {
                value.label = title;
            }
        }
        let vendor = by_facet.remove(&VENDOR).unwrap_or_default();
        let fields = Vec::from_iter(query.filters().filter_map(|field| {
            field_facet(field, by_facet.remove(&Choice::field(field.key.as_str()).facet)?)
        }));
        let mut options: Vec<_> = by_facet.into_values().map(option_facet).collect();
        options.sort_by_cached_key(|option| {
            let products: u64 = option.values.iter().map(|value| value.count).sum();
            (Reverse(products), option.name.clone())
        });
        let mut positions = 0..MAX_OPTION_FACETS;
        options
            .retain(|option| positions.next().is_some() || option.values.iter().any(|value| value.selected));
        Ok(Some(Facets {
            category,
            vendor,
            options,
            fields,
            price,
            in_stock: counts.in_stock,
            sold_out: counts.sold_out,
        }))
    }
}

impl Counts {
    #[inline]
    fn add(&mut self, choice @ Choice { facet, key }: Choice, text: &[u8]) {
        if choice.is_field() && !self.fields.contains(&facet) {
            return;
        }
        let tally = self.choices.entry(key).or_insert_with(|| Tally { facet, text: Vec::new(), count: 0 });
        // Nodes read the cards in different orders, and must show the same spelling.
        if tally.count == 0 || text < tally.text.as_slice() {
            tally.text = text.to_vec();
        }
        tally.count += 1;
    }

    /// `counted` has a bit for each range that the product already counts for.
    #[inline]
    fn add_price(&mut self, price: i64, counted: &mut u64) {
        let range = PRICE_STEPS[1..].partition_point(|step| *step <= price);
        self.by_price[range] += u64::from(*counted & (1_u64 << range) == 0);
        *counted |= 1_u64 << range;
        let (min, max) = self.prices.unwrap_or((price, price));
        self.prices = Some((min.min(price), max.max(price)));
    }

    fn price_facet(&self, currency: Currency) -> Option<PriceFacet> {
        let (min, max) = self.prices?;
        let ranges = PRICE_STEPS.windows(2).zip(&self.by_price).filter(|(_, count)| **count > 0);
        let ranges =
            ranges.map(|(steps, count)| PriceRange { min: steps[0], max: steps[1] - 1, count: *count });
        Some(PriceFacet { currency, min, max, ranges: ranges.collect() })
    }
}

fn bit(bit: u64, is_set: bool) -> u64 {
    if is_set { bit } else { 0 }
}

fn keep_largest(values: &mut Vec<FacetValue>) {
    values
        .sort_unstable_by(|one, other| other.count.cmp(&one.count).then_with(|| one.value.cmp(&other.value)));
    let mut positions = 0..MAX_VALUES;
    values.retain(|value| positions.next().is_some() || value.selected);
}

/// Leaves out the values that do not fit the field's type. Numbers and dates are sorted by value.
fn field_facet(field: &FieldDefinition, values: Vec<FacetValue>) -> Option<FieldFacet> {
    let mut values = option_facet(values).values;
    values.retain_mut(|value| match read_field_value(field, &FieldValue::Text(value.label.clone())) {
        Ok(Some(read)) => {
            value.label = read.items().concat();
            true
        }
        _ => value.selected,
    });
    let number = |value: &FacetValue| value.label.parse().unwrap_or(f64::MAX);
    match field.kind {
        FieldType::Number => values.sort_by(|one, other| number(one).total_cmp(&number(other))),
        FieldType::Date => values.sort_by(|one, other| one.label.cmp(&other.label)),
        _ => {}
    }
    (!values.is_empty()).then(|| FieldFacet { field: field.clone(), values })
}

fn option_facet(mut values: Vec<FacetValue>) -> OptionFacet {
    let mut name = None;
    for value in &mut values {
        if let Some((option, label)) = value.value.split_once(':') {
            name.get_or_insert_with(|| option.to_owned());
            value.label = label.to_owned();
        }
    }
    OptionFacet { name: name.unwrap_or_default(), values }
}
