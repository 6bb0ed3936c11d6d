//! The price of one unit: the lowest of the base price and the rules that apply. No job starts or ends a sale; the price
//! is a function of time.

use serde::{Deserialize, Serialize};

use super::place::Place;
use super::{Area, Basket, Item};
use crate::catalog::{MAX_PRICE_RULES, SkuRecord, Slug, VariantDetails};
use crate::money::{Currency, Money};
use crate::time::Timestamp;

/// An additional price for a variant. It applies if all of its conditions are met and no other price is
/// lower.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PriceRule {
    pub price: Money,
    /// The price list or sale that the rule belongs to. Lines that use this price reference it.
    pub list: Slug,
    pub from: Option<Timestamp>,
    /// The time at which the rule stops applying (exclusive).
    pub until: Option<Timestamp>,
    /// The minimum quantity of the variant in the cart.
    pub min_quantity: Option<u32>,
    /// The customer's group.
    pub group: Option<Slug>,
    /// The order destinations for which the rule applies. If empty, it applies everywhere.
    #[serde(default)]
    pub areas: Vec<Area>,
}

impl PriceRule {
    pub fn is_current(&self, currency: Currency, now: Timestamp) -> bool {
        self.price.currency == currency
            && self.from.is_none_or(|from| from <= now)
            && self.until.is_none_or(|until| now < until)
    }

    /// Returns whether it is for everybody who buys one unit.
    pub fn is_public(&self) -> bool {
        self.group.is_none() && self.is_for_any_order()
    }

    /// Returns whether it belongs to a sale, and is no lasting price for a group, a quantity or an area.
    pub fn is_sale(&self) -> bool {
        self.is_public() || self.until.is_some()
    }

    fn is_for_any_order(&self) -> bool {
        self.min_quantity.unwrap_or(1) <= 1 && self.areas.is_empty()
    }
}

/// Removes ended rules, the earliest first, while a variant has too many. Its price history keeps what they did.
pub fn drop_ended_rules(rules: &mut Vec<PriceRule>, now: Timestamp) {
    let excess = rules.len().saturating_sub(MAX_PRICE_RULES);
    let ends = rules.iter().enumerate().filter_map(|(position, rule)| Some((rule.until?, position)));
    let mut ended = Vec::from_iter(ends.filter(|(until, _)| *until <= now));
    ended.sort_unstable();
    ended.truncate(excess);
    // From the back, so that the other positions stay valid.
    ended.sort_unstable_by_key(|(_, position)| *position);
    for (_, position) in ended.into_iter().rev() {
        rules.remove(position);
    }
}

/// Returns what one unit costs everybody. A variant needs a base price in the currency.
pub fn public_price(record: &SkuRecord, currency: Currency, now: Timestamp) -> Option<i64> {
    Some(public_price_from(record.price_in(currency)?, &record.details, now))
}

/// As [`public_price`], for a variant with this base price.
pub(super) fn public_price_from(base: Money, details: &VariantDetails, now: Timestamp) -> i64 {
    let rules =
        details.price_rules.iter().filter(|rule| rule.is_public() && rule.is_current(base.currency, now));
    rules.map(|rule| rule.price.amount).fold(base.amount, i64::min)
}

/// Returns what one unit costs a group, wherever it goes.
pub fn group_price(record: &SkuRecord, group: &Slug, currency: Currency, now: Timestamp) -> Option<i64> {
    let rules = record.details.price_rules.iter().filter(|rule| {
        rule.group.as_ref() == Some(group) && rule.is_for_any_order() && rule.is_current(currency, now)
    });
    Some(rules.map(|rule| rule.price.amount).fold(public_price(record, currency, now)?, i64::min))
}

/// Returns the rule with the lowest price for an item, if that is below the base price.
pub(super) fn lowest<'a>(
    item: &Item<'a>,
    basket: &Basket<'_>,
    place: Option<&Place<'_>>,
) -> Option<&'a PriceRule> {
    let units =
        || basket.items.iter().filter(|other| other.sku == item.sku).map(|other| other.quantity).sum::<u32>();
    let applies = |rule: &&PriceRule| {
        rule.is_current(basket.currency, basket.now)
            && rule.price.amount < item.base_price
            && rule.group.as_ref().is_none_or(|group| basket.group == Some(group))
            && (rule.areas.is_empty() || place.is_some_and(|place| place.is_in(&rule.areas)))
            && rule.min_quantity.is_none_or(|least| units() >= least)
    };
    item.details.price_rules.iter().filter(applies).min_by_key(|rule| rule.price.amount)
}
