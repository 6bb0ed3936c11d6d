//! Shopify's columns with details. An unreadable cell causes a warning, and the product is still
//! imported.

use shop::catalog::{ProductDetails, QuantityRule, Slug, VariantDetails};
use shop::money::{Currency, Money};
use shop::settings::WeightUnit;
use shop::{Detail, detail};

use super::amount::{Decimal, ROUNDED, is_rounded, minor_units, whole_part};
use super::columns::{Column, Columns};
use super::group::Numbers;
use super::woocommerce::SALE_LIST;
use super::{sale_rules, truth};

pub(super) const COLUMNS: [Column; 8] = [
    Column::MaxQuantity,
    Column::Grams,
    Column::Barcode,
    Column::CompareAt,
    Column::Cost,
    Column::RequiresShipping,
    // A variant that is not taxable is exempt, whatever its category, so that column comes last.
    Column::TaxCategory,
    Column::Taxable,
];

/// The tax category of a variant that is not taxable.
pub(crate) const EXEMPT: &str = "exempt";

/// The most keys that the API accepts in metadata.
const MAX_METADATA_KEYS: usize = 20;

/// Reads grams, or a weight with its unit.
pub(super) fn weight_grams(text: &str, numbers: Numbers) -> Result<u32, Detail> {
    if text.ends_with(char::is_alphabetic) {
        return super::grams(text, WeightUnit::G, numbers.decimal.unwrap_or(Decimal::Point));
    }
    // Weights that were entered in ounces are exported with many decimals.
    let grams = whole_part(text, numbers.decimal).and_then(|grams| grams.parse().ok());
    grams.ok_or_else(|| Detail::from(detail!("expected grams, like 250")))
}

/// Reads a cell that is not empty.
pub(super) fn read(
    details: &mut VariantDetails,
    column: Column,
    text: &str,
    numbers: Numbers,
) -> Result<(), Detail> {
    let money = || {
        minor_units(text, numbers.currency, numbers.decimal)
            .map(|amount| Money::new(amount, numbers.currency))
    };
    let is_true = || truth(text).ok_or(detail!("expected TRUE or FALSE"));
    match column {
        Column::Grams => details.weight_grams = Some(weight_grams(text, numbers)?),
        Column::Barcode if is_rounded(text) => return Err(ROUNDED.into()),
        Column::Barcode if text.len() > 64 || text.contains(char::is_control) => {
            return Err("expected one line of up to 64 characters".into());
        }
        Column::Barcode => {
            details.barcode = Some(text.trim_start_matches('\'').to_owned()).filter(|code| !code.is_empty())
        }
        Column::CompareAt => details.compare_at = vec![money()?],
        Column::Cost => details.cost = Some(money()?),
        Column::RequiresShipping => details.needs_shipping = is_true()?,
        Column::TaxCategory => {
            details.tax_category = Some(text.parse::<Slug>().map_err(|error| error.to_string())?);
        }
        Column::Taxable if !is_true()? => details.tax_category = EXEMPT.parse().ok(),
        Column::MaxQuantity => {
            let max_quantity = Some(sale_rules::quantity(text, numbers.decimal)?);
            details.quantity_rules = vec![QuantityRule { max_quantity, ..QuantityRule::default() }];
        }
        _ => {}
    }
    Ok(())
}

/// Returns the amounts of the file, and the shop's in each currency that `is_unsaid`. They keep the shop's order, so that a
/// file without changes causes no change.
pub(super) fn merge_amounts(
    said: &[Money],
    known: &[Money],
    is_unsaid: impl Fn(Currency) -> bool,
) -> Vec<Money> {
    let mut amounts: Vec<_> =
        known.iter().filter(|money| is_unsaid(money.currency)).chain(said).copied().collect();
    let place = |currency| known.iter().position(|money| money.currency == currency);
    amounts.sort_by_key(|money| place(money.currency).unwrap_or(usize::MAX));
    amounts
}

/// Returns the shop's details with what the file says. An empty cell ends a compare-at price, and keeps weight, barcode,
/// cost and net content.
pub(super) fn merge(
    columns: &Columns,
    known: &VariantDetails,
    said: &VariantDetails,
    currency: Currency,
) -> VariantDetails {
    let mut merged = known.clone();
    merged.weight_grams = said.weight_grams.or(known.weight_grams);
    merged.barcode = said.barcode.clone().or(merged.barcode);
    merged.net_content = said.net_content.or(known.net_content);
    merged.cost = said.cost.or(known.cost);
    if columns.has(Column::CompareAt) && said.compare_at_in(currency) != known.compare_at_in(currency) {
        merged.compare_at.retain(|price| price.currency != currency);
        merged.compare_at.extend(&said.compare_at);
    }
    if columns.is_converted && columns.has(Column::CompareAt) {
        merged.price_rules.retain(|rule| rule.list.as_str() != SALE_LIST || said.price_rules.contains(rule));
        merged
            .price_rules
            .extend(said.price_rules.iter().filter(|rule| !known.price_rules.contains(rule)).cloned());
    }
    // WooCommerce knows only the maximum 1, so its files leave any other alone.
    let is_single =
        |details: &VariantDetails| sale_rules::split(&details.quantity_rules).0.max_quantity == Some(1);
    if is_single(said) != is_single(known) {
        merged.quantity_rules.clone_from(&said.quantity_rules);
        sale_rules::merge_variant(columns, &mut merged, known);
    }
    if columns.has(Column::VariantInventoryTracker) {
        merged.tracks_stock = said.tracks_stock;
    }
    if columns.has(Column::RequiresShipping) {
        merged.needs_shipping = said.needs_shipping;
    }
    let is_exempt = known.tax_category.as_ref().is_some_and(|category| category.as_str() == EXEMPT);
    if columns.has(Column::TaxCategory) && !is_exempt {
        merged.tax_category.clone_from(&said.tax_category);
    }
    if columns.has(Column::Taxable) {
        merged.tax_category =
            said.tax_category.clone().or(merged.tax_category.filter(|category| category.as_str() != EXEMPT));
    }
    merged
}

/// Replaces the file's details by the shop's with what the file says. An empty cell keeps its value.
pub(super) fn merge_product(details: &mut ProductDetails, known: &ProductDetails) {
    let said = std::mem::replace(details, known.clone());
    details.seo_title = said.seo_title.or(details.seo_title.take());
    details.seo_description = said.seo_description.or(details.seo_description.take());
    details.image_texts.extend(said.image_texts);
    for (key, value) in said.metadata.0 {
        if details.metadata.0.len() < MAX_METADATA_KEYS {
            details.metadata.0.insert(key, value);
        }
    }
    details.categories = joined(&known.categories, said.categories);
}

/// Returns the shop's items, then the file's new ones.
pub(super) fn joined<T: Clone + PartialEq>(known: &[T], said: Vec<T>) -> Vec<T> {
    known.iter().cloned().chain(said.into_iter().filter(|item| !known.contains(item))).collect()
}
