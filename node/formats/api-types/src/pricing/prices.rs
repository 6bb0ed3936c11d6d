use serde::{Deserialize, Serialize};
use shop::catalog::{MAX_PRICE_RULES, MAX_PRICES, Sku, Slug};
use shop::money::Money;
use shop::pricing::{PriceRule, SetPrices};
use shop::rejection::Rejection;
use shop::time::Timestamp;
use utoipa::ToSchema;

use crate::{Checks, item, member};

/// The maximum number of areas in one rule or zone.
pub(super) const MAX_AREAS: usize = 2_000;

/// The body of `PUT /admin/v1/prices`. Variants that are not listed keep their rules.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PricesInput {
    /// The price list whose rules are replaced. If omitted, all rules of the listed variants are replaced.
    pub list: Option<Slug>,
    #[schema(max_items = 200)]
    pub variants: Vec<VariantPrices>,
}

/// The price rules of a variant.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct VariantPrices {
    pub sku: Sku,
    #[schema(max_items = 100)]
    pub rules: Vec<PriceRule>,
}

impl PricesInput {
    pub fn command(self) -> Result<SetPrices, Rejection> {
        let mut checks = Checks::new();
        checks.length("/variants", self.variants.len(), 0..=200, "variants");
        for (at, variant) in self.variants.iter().enumerate().take(200) {
            let pointer = format!("/variants/{at}/rules");
            check_price_rules(&mut checks, &pointer, &variant.rules);
            if self.list.as_ref().is_some_and(|list| variant.rules.iter().any(|rule| rule.list != *list)) {
                checks.fail(pointer, "all rules must belong to the price list that is being replaced");
            }
            if self.variants[..at].iter().any(|other| other.sku == variant.sku) {
                checks.fail(format!("/variants/{at}/sku"), format!("SKU {} is listed twice", variant.sku));
            }
        }
        checks.finish()?;
        Ok(SetPrices {
            list: self.list,
            variants: self.variants.into_iter().map(|variant| (variant.sku, variant.rules)).collect(),
        })
    }
}

pub(crate) fn check_price_rules(checks: &mut Checks, pointer: &str, rules: &[PriceRule]) {
    checks.length(pointer, rules.len(), 0..=MAX_PRICE_RULES, "rules");
    for (at, rule) in rules.iter().enumerate().take(MAX_PRICE_RULES) {
        check_price_rule(rule, checks, &item(pointer, at));
    }
}

pub fn check_price_rule(rule: &PriceRule, checks: &mut Checks, pointer: &str) {
    checks.money(&member(pointer, "price"), rule.price);
    checks.length(&member(pointer, "areas"), rule.areas.len(), 0..=MAX_AREAS, "areas");
    check_period(checks, pointer, rule.from, rule.until);
}

pub(super) fn check_period(
    checks: &mut Checks,
    pointer: &str,
    from: Option<Timestamp>,
    until: Option<Timestamp>,
) {
    if from.zip(until).is_some_and(|(from, until)| until <= from) {
        checks.fail(member(pointer, "until"), "`until` must be later than `from`");
    }
}

/// Checks a list with at most one amount for each currency.
pub(crate) fn check_amounts(checks: &mut Checks, pointer: &str, amounts: &[Money]) {
    checks.length(pointer, amounts.len(), 0..=MAX_PRICES, "amounts");
    for (at, money) in amounts.iter().enumerate().take(MAX_PRICES) {
        checks.money(&item(pointer, at), *money);
        if amounts[..at].iter().any(|other| other.currency == money.currency) {
            checks.fail(item(pointer, at), format!("duplicate amount in {}", money.currency));
        }
    }
}
