//! Groups the variants of a large product by the values of one option.

use std::collections::BTreeMap;

use serde_json::{Value, json};
use shop::Currency;
use shopnode_api_types::catalog::{ProductView, VariantView};

/// Up to this many variants are easier to read as one table.
const MAX_UNGROUPED: usize = 20;

/// Returns the groups, if there are any, and sorts the variants by them.
pub(super) fn arrange(product: &mut ProductView, currency: Currency) -> Vec<Value> {
    let count = product.variants.len();
    let mut options = product.options.iter().map(|name| (name, places(&product.variants, name)));
    let found = options.find(|(_, places)| count > MAX_UNGROUPED && (2..=count / 2).contains(&places.len()));
    let Some((name, places)) = found else { return Vec::new() };
    let place = |variant: &VariantView| places.get(variant.options.get(name)?).copied();
    product.variants.sort_by_key(place);
    let group = |variants: &[VariantView]| {
        let prices = variants.iter().flat_map(|variant| &variant.prices);
        let amounts = prices.filter(|price| price.currency == currency).map(|price| price.amount);
        json!({
            "option": name, "value": variants.first().and_then(|variant| variant.options.get(name)),
            "ids": Vec::from_iter(variants.iter().map(|variant| variant.id)), "least": amounts.clone().min(), "most": amounts.max(),
        })
    };
    product.variants.chunk_by(|one, other| place(one) == place(other)).map(group).collect()
}

/// Returns where each value of an option first appears.
fn places(variants: &[VariantView], option: &str) -> BTreeMap<String, usize> {
    let mut places = BTreeMap::new();
    for (at, value) in variants.iter().filter_map(|variant| variant.options.get(option)).enumerate() {
        places.entry(value.clone()).or_insert(at);
    }
    places
}
