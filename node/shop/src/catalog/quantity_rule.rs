//! The quantities in which a variant is sold.

use serde::{Deserialize, Serialize};

use crate::catalog::{Content, Slug, VariantDetails};
use crate::order::MAX_QUANTITY;
use crate::{Code, Rejection, detail};

/// The quantities of a variant that one order can have.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct QuantityRule {
    /// The customer group that the rule is for. A rule without a group is for everyone else.
    pub group: Option<Slug>,
    pub min_quantity: Option<u32>,
    pub max_quantity: Option<u32>,
    /// The quantity must be a multiple of this number, as must the minimum and the maximum.
    pub step: Option<u32>,
}

/// The multiples of `step` from `min` to `max`. There are none if `max` is below `min`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Quantities {
    pub min: u32,
    /// Null if there is no maximum.
    pub max: Option<u32>,
    pub step: u32,
}

impl Quantities {
    pub const ANY: Self = Self { min: 1, max: None, step: 1 };

    /// Returns what a buyer can order of a variant. A group's rule replaces the whole general rule.
    pub fn of(details: &VariantDetails, group: Option<&Slug>) -> Self {
        let rule_of = |group| details.quantity_rules.iter().find(|rule| rule.group.as_ref() == group);
        rule_of(group).or_else(|| rule_of(None)).map_or(Self::ANY, |rule| {
            let step = rule.step.unwrap_or(1).max(1);
            Self { min: rule.min_quantity.unwrap_or(step), max: rule.max_quantity, step }
        })
    }

    /// Leaves out the quantities above a further limit.
    pub fn up_to(self, limit: Option<u32>) -> Self {
        let max = self.max.into_iter().chain(limit).min();
        Self { max: max.map(|max| max - max % self.step), ..self }
    }

    /// Returns how many of these units make whole packs, or 0 if they are below the minimum.
    pub fn round_down(self, units: u32) -> u32 {
        if units < self.min { 0 } else { units - units % self.step }
    }

    /// As [`Quantities::up_to`], unless that leaves no quantity above `held`. The cart then says why.
    pub fn within(self, stock: Option<u32>, held: u32) -> Self {
        self.up_to(stock.filter(|stock| self.round_down(*stock) > held))
    }

    /// Returns the smallest quantity of a line that covers `wanted`, or else the largest.
    pub fn fit(self, wanted: u32) -> Option<u32> {
        let max = self.up_to(Some(MAX_QUANTITY)).max.filter(|max| *max >= self.min)?;
        Some(wanted.clamp(self.min, max).next_multiple_of(self.step))
    }
}

/// Rejects a limit for each customer that is below a variant's smallest quantity, which nobody could then buy.
pub(super) fn check_limit(content: &Content, pointer: &str) -> Result<(), Rejection> {
    let Some(limit) = content.details.max_per_customer else { return Ok(()) };
    for variant in &content.variants {
        let minimums =
            variant.details.quantity_rules.iter().filter_map(|rule| rule.min_quantity.or(rule.step));
        if let Some(min) = minimums.max().filter(|min| *min > limit) {
            let detail = detail!(
                "the minimum quantity of {sku} is {min}, but the limit per customer is {limit}: change one of them",
                sku = variant.sku,
                min,
                limit
            );
            return Err(Rejection::at(
                Code::InvalidValue,
                format!("{pointer}/details/max_per_customer"),
                detail,
            ));
        }
    }
    Ok(())
}
