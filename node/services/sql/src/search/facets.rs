//! Counts the products of each value of each filter.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;

use rusqlite::{Connection, OptionalExtension};
use shop::Currency;
use shop::catalog::{FieldDefinition, FieldType, FieldValue};
use shopnode_api_types::catalog::{
    FacetValue, Facets, FieldFacet, OptionFacet, PriceFacet, PriceRange, SearchQuery, read_field_value,
};

use super::ByNumber;
use super::card::{CATEGORY, Choice, VENDOR};
use super::filters::Filter;
use super::mask::{Mask, count, with_any, with_both};
use super::prices::{PRICE_STEPS, Prices};
use super::selection::{Selected, Selection};
use super::values::Facet;

/// The most values of a facet, and the most options, that a response has.
const MAX_VALUES: usize = 100;
const MAX_OPTION_FACETS: usize = 20;

/// The counts of the blocks so far. The maps have no count of 0.
#[derive(Default, PartialEq, Eq)]
pub(super) struct Counts {
    /// By the key of the choice.
    choices: ByNumber<Tally>,
    /// By the position of the range's start in [`PRICE_STEPS`].
    by_price: BTreeMap<usize, u64>,
    lowest_price: Option<i64>,
    highest_price: Option<i64>,
    in_stock: u64,
    sold_out: u64,
}

#[derive(PartialEq, Eq)]
struct Tally {
    facet: u32,
    text: Arc<str>,
    /// A hash of `text`, which spares most comparisons of texts.
    spelling: u64,
    count: u64,
    is_chosen: bool,
}

impl Counts {
    pub fn add(&mut self, selected: &Selected) {
        let Selected { products, values, prices, passed } = selected;
        let any_stock = passed.without(Filter::Stock);
        self.in_stock += count(with_both(any_stock, &products.in_stock));
        self.sold_out += count(with_any(any_stock) & !with_any(&products.in_stock));
        self.add_prices(prices, passed.without(Filter::Price));
        for (number, facet) in &values.facets {
            self.add_facet(*number, facet, passed.without(Filter::Facet(*number)));
        }
    }

    fn add_prices(&mut self, prices: &Prices, variants: &[Mask]) {
        if with_any(variants) == 0 {
            return;
        }
        for (range, priced) in &prices.ranges {
            let products = priced.with_both(variants);
            if products != 0 {
                *self.by_price.entry(*range).or_default() += count(products);
            }
        }
        self.lowest_price = prices.lowest(variants, self.lowest_price).or(self.lowest_price);
        self.highest_price = prices.highest(variants, self.highest_price).or(self.highest_price);
    }

    fn add_facet(&mut self, number: u32, facet: &Facet, variants: &[Mask]) {
        let among = with_any(variants);
        for (value, details) in facet.values.iter().zip(&facet.details) {
            let mut products = value.products & among;
            if products != 0 && facet.is_option {
                products = details.variants.with_both(variants);
            }
            if products == 0 {
                continue;
            }
            let tally = self.choices.entry(value.key).or_insert_with(|| Tally {
                facet: number,
                text: Arc::clone(&details.text),
                spelling: value.spelling,
                count: 0,
                is_chosen: false,
            });
            // Nodes read the cards in different orders, and must show the same spelling.
            if tally.spelling != value.spelling && details.text < tally.text {
                tally.text = Arc::clone(&details.text);
                tally.spelling = value.spelling;
            }
            tally.count += count(products);
        }
    }

    pub fn into_facets(
        mut self,
        db: &Connection,
        selection: &Selection,
        query: &SearchQuery,
    ) -> rusqlite::Result<Facets> {
        let price = self.price_facet(selection.currency);
        // A choice is listed even without products, so that the shopper can remove it. It then has its last spelling.
        for (Choice { facet, key }, text) in selection.filters.chosen.iter().rev() {
            let text = Arc::from(text.as_str());
            let unused = Tally { facet: *facet, text, spelling: 0, count: 0, is_chosen: true };
            self.choices.entry(*key).or_insert(unused).is_chosen = true;
        }
        let mut tallies = BTreeMap::<u32, Vec<Tally>>::new();
        for tally in self.choices.into_values() {
            tallies.entry(tally.facet).or_default().push(tally);
        }
        let mut by_facet = BTreeMap::from_iter(tallies.into_iter().map(|(facet, all)| (facet, largest(all))));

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
        Ok(Facets {
            category,
            vendor,
            options,
            fields,
            price,
            in_stock: self.in_stock,
            sold_out: self.sold_out,
        })
    }

    fn price_facet(&self, currency: Currency) -> Option<PriceFacet> {
        let ranges = self.by_price.iter().filter_map(|(range, count)| {
            let next = PRICE_STEPS.get(range + 1)?;
            Some(PriceRange { min: PRICE_STEPS[*range], max: next - 1, count: *count })
        });
        Some(PriceFacet {
            currency,
            min: self.lowest_price?,
            max: self.highest_price?,
            ranges: ranges.collect(),
        })
    }
}

/// Returns the most frequent values and the chosen ones. A shop may have thousands of others, which are not even sorted.
fn largest(mut tallies: Vec<Tally>) -> Vec<FacetValue> {
    let order =
        |one: &Tally, other: &Tally| other.count.cmp(&one.count).then_with(|| one.text.cmp(&other.text));
    if tallies.len() > MAX_VALUES {
        tallies.select_nth_unstable_by(MAX_VALUES, order);
        let mut positions = 0..MAX_VALUES;
        tallies.retain(|tally| positions.next().is_some() || tally.is_chosen);
    }
    tallies.sort_unstable_by(order);
    let value = |Tally { text, count, is_chosen, .. }: Tally| FacetValue {
        value: text.to_string(),
        label: text.to_string(),
        count,
        selected: is_chosen,
    };
    tallies.into_iter().map(value).collect()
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
