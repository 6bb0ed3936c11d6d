//! How a total was calculated. An order stores it unchanged, even if the rules change later.

use serde::{Deserialize, Serialize};
use storage::Since;

use super::arithmetic::half_up;
use super::promotion::{PromotionResult, PromotionStatus};
use super::shipping::ShippingCharge;
use super::tax::{TaxLine, TaxReason, VatCheck};
use crate::advice::AdviceResult;
use crate::catalog::Slug;
use crate::order::{Totals, totals};

/// How a total was calculated. Amounts are in minor units. For an order, they are the amounts at the time it
/// was placed, and include units that were canceled later. A change of a tax rate can move their tax.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Breakdown {
    /// Whether unit prices, subtotals and discounts include tax.
    pub prices_include_tax: bool,
    /// The customer's group.
    pub group: Option<Slug>,
    pub lines: Vec<PricedLine>,
    /// The promotions that apply, and those that do not, with the reason.
    pub promotions: Vec<PromotionResult>,
    pub shipping: Option<ShippingCharge>,
    /// The tax, by rate.
    pub taxes: Vec<TaxLine>,
    pub vat_check: Option<VatCheck>,
    /// The id of the external tax provider's calculation.
    pub tax_calculation: Option<String>,
    /// The extensions that were asked for advice. Omitted if there are none.
    #[serde(default, with = "Since::<10>", skip_serializing_if = "storage::since::is_omitted")]
    pub advice: Vec<AdviceResult>,
}

/// `total = subtotal − discount − tax_in_prices + tax`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct PricedLine {
    pub unit_price: i64,
    /// The part of `unit_price` that is for the line's fields. Omitted if it is 0.
    #[serde(default, with = "Since::<10>", skip_serializing_if = "storage::since::is_omitted")]
    pub surcharge: i64,
    /// The price list or sale that the unit price comes from. Null for the base price.
    pub price_list: Option<Slug>,
    pub subtotal: i64,
    pub discount: i64,
    pub tax_in_prices: i64,
    pub tax: i64,
    pub total: i64,
    pub discounts: Vec<DiscountShare>,
    pub taxes: Vec<TaxShare>,
    /// The reason for the line's tax treatment. Null if the shop has not set up tax.
    pub tax_reason: Option<TaxReason>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct DiscountShare {
    /// A zero-based index into `promotions`.
    pub promotion: u16,
    pub amount: i64,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct TaxShare {
    /// A zero-based index into `taxes`.
    pub tax: u16,
    pub amount: i64,
}

impl Breakdown {
    /// Adds what a promotion takes off further lines, and returns its position.
    pub(super) fn add_promotion(&mut self, result: &PromotionResult) -> u16 {
        let known = self.promotions.iter().position(|known| known.name == result.name);
        let position = known.unwrap_or(self.promotions.len());
        match self.promotions.get_mut(position) {
            Some(known) => {
                known.status = PromotionStatus::Applied;
                known.amount += result.amount;
            }
            None => self.promotions.push(result.clone()),
        }
        position as u16
    }

    /// Returns what an order keeps: nothing, if no rule had a say.
    pub(crate) fn for_order(self) -> Option<Box<Self>> {
        let is_plain = self.group.is_none()
            && self.promotions.is_empty()
            && self.shipping.is_none()
            && self.advice.is_empty()
            && self
                .lines
                .iter()
                .all(|line| line.price_list.is_none() && line.tax_reason.is_none() && line.surcharge == 0);
        (!is_plain).then(|| Box::new(self))
    }
}

impl PricedLine {
    /// Makes a line without discounts and tax, unless it is too large. `price` is that of a unit without its fields.
    pub(super) fn at(price: i64, surcharge: i64, quantity: u32) -> Option<Self> {
        let unit_price = price + surcharge;
        let subtotal = totals::subtotal(unit_price, quantity)?;
        Some(Self { unit_price, surcharge, subtotal, total: subtotal, ..Self::default() })
    }

    /// Returns the value of `units` more units, after `taken` of the line's `quantity` were taken out. It is the
    /// difference of two rounded sums, so the parts add up to the whole in any order.
    pub fn value(&self, units: u32, taken: u32, quantity: u32) -> Totals {
        let mut value = self.first(taken + units, quantity);
        value.take(self.first(taken, quantity));
        value
    }

    fn first(&self, units: u32, quantity: u32) -> Totals {
        let share = |amount| half_up(amount, units.into(), quantity.into());
        let subtotal = share(self.subtotal);
        let tax = share(self.tax);
        let total = share(self.total);
        let left = if self.tax_in_prices == 0 { total - tax } else { share(self.subtotal - self.discount) };
        Totals { subtotal, discount: subtotal - left, tax, shipping: 0, total }
    }
}
