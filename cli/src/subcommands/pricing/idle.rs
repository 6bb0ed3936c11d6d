//! Warns of rules in a file that can never apply as the shop is today.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;
use std::time::{SystemTime, UNIX_EPOCH};

use shop::Timestamp;
use shop::pricing::promotion::Promotion;
use shop::pricing::shipping::{ShippingBasis, ShippingMethod};
use shopnode_api_types::catalog::{CategoryView, ProductView};
use shopnode_files::rule_sheet::PriceRow;
use shopnode_operations::{self as op, Operation};

use super::file::some;
use super::view::warn_of_impossible;
use crate::context::Context;
use crate::failure::Failure;

/// The maximum number of warnings or errors printed for a file.
const MAX_LINES: usize = 50;

pub async fn promotions(context: &Context, rows: &[(u32, Promotion)]) -> Result<(), Failure> {
    warn_of_impossible(context, rows.iter().flat_map(|(_, rule)| &rule.areas));
    let mut found: Vec<_> =
        rows.iter().filter_map(|(row, rule)| Some((*row, ended(context, rule.until)?))).collect();
    let selections = rows
        .iter()
        .flat_map(|(row, rule)| [(*row, &rule.products), (*row, &rule.get_products), (*row, &rule.excluded)]);
    let selections: Vec<_> = selections.filter(|(_, goods)| !goods.is_empty()).collect();
    if !selections.is_empty()
        && let Some(products) = products(context).await?
    {
        let skus: BTreeSet<_> =
            products.iter().flat_map(|product| &product.variants).map(|variant| &variant.sku).collect();
        let mut categories: BTreeSet<_> =
            products.iter().flat_map(|one| one.category.iter().chain(&one.details.categories)).collect();
        // A collection can also have products that do not name it.
        let mut all: Vec<CategoryView> = Vec::new();
        if selections.iter().flat_map(|(_, goods)| &goods.categories).any(|slug| !categories.contains(slug)) {
            all = super::all(context, &op::ListCategories.at([])).await?;
        }
        categories.extend(all.iter().map(|category| &category.slug));
        let tags: BTreeSet<_> = products.iter().flat_map(|product| &product.tags).collect();
        for (row, goods) in selections {
            let unknown = [
                unknown("SKU", &goods.skus, &skus),
                unknown("category", &goods.categories, &categories),
                unknown("tag", &goods.tags, &tags),
            ];
            found.extend(unknown.into_iter().flatten().map(|detail| (row, detail)));
        }
    }
    warn(context, found);
    Ok(())
}

/// Also fails for rows that the shop would reject, because a file is imported in several steps.
pub async fn prices(context: &Context, rows: &[(u32, PriceRow)]) -> Result<(), Failure> {
    let areas: BTreeSet<_> = rows.iter().flat_map(|(_, price)| &price.rule.areas).collect();
    warn_of_impossible(context, areas.into_iter());
    let mut found: Vec<_> =
        rows.iter().filter_map(|(row, price)| Some((*row, ended(context, price.rule.until)?))).collect();
    if let Some(products) = products(context).await? {
        let variants = products.iter().flat_map(|product| &product.variants);
        let base: BTreeMap<_, _> = variants.map(|variant| (&variant.sku, &variant.prices)).collect();
        let mut errors = Vec::new();
        for (row, PriceRow { sku, rule }) in rows {
            let currency = rule.price.currency;
            match base.get(sku).map(|prices| prices.iter().find(|price| price.currency == currency)) {
                None => errors.push((*row, format!("there is no SKU {sku}"))),
                Some(None) => errors.push((*row, format!("{sku} has no base price in {currency}"))),
                Some(Some(base)) if base.amount <= rule.price.amount => {
                    found.push((
                        *row,
                        format!("the lowest price applies, and the base price of {sku} is {base}"),
                    ));
                }
                Some(Some(_)) => {}
            }
        }
        if !errors.is_empty() {
            return Err(Failure::Failed(format!("nothing was changed\n{}", lines(errors).join("\n"))));
        }
    }
    warn(context, found);
    Ok(())
}

pub fn methods(context: &Context, rows: &[(u32, ShippingMethod)]) {
    let mut found = Vec::new();
    for (row, method) in rows {
        let heaviest = method.tiers.last().filter(|_| method.basis == ShippingBasis::Weight);
        if let Some((tier, max_grams)) = heaviest.zip(method.max_grams)
            && tier.from > max_grams.into()
        {
            found.push((*row, format!("the tier from {} grams is above max_grams", tier.from)));
        }
    }
    warn(context, found);
}

async fn products(context: &Context) -> Result<Option<Vec<ProductView>>, Failure> {
    super::all_if_allowed(context, &op::ListProducts.at([])).await
}

fn unknown<T: Ord + Display>(what: &str, named: &BTreeSet<T>, known: &BTreeSet<&T>) -> Option<String> {
    let names: Vec<String> = named.iter().filter(|name| !known.contains(name)).map(T::to_string).collect();
    (!names.is_empty()).then(|| format!("no product has the {what} {}", some(&names)))
}

#[expect(clippy::disallowed_methods, reason = "only a warning depends on the user's clock")]
fn ended(context: &Context, until: Option<Timestamp>) -> Option<String> {
    let now = Timestamp::from_millis(SystemTime::now().duration_since(UNIX_EPOCH).ok()?.as_millis() as u64);
    until
        .filter(|until| *until <= now)
        .map(|until| format!("the rule expired at {}", context.client.zone().show(until)))
}

fn warn(context: &Context, found: Vec<(u32, String)>) {
    lines(found).iter().for_each(|line| context.output.say(&format!("warning: {line}")));
}

fn lines(mut found: Vec<(u32, String)>) -> Vec<String> {
    found.sort_by_key(|(row, _)| *row);
    let more = (found.len() > MAX_LINES).then(|| format!("and {} more", found.len() - MAX_LINES));
    found.iter().take(MAX_LINES).map(|(row, detail)| format!("row {row}: {detail}")).chain(more).collect()
}
