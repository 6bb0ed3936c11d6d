//! A line in the buyer's own prices.

use serde::Serialize;

use super::UnitPrice;
use crate::pricing::{Breakdown, PricedLine, half_up};

/// The units of a line that were not canceled separately. Amounts are in minor units.
///
/// `subtotal − discount` is `gross` if the shop's prices include tax, and `net` otherwise.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct Line {
    pub unit_price: UnitPrice,
    pub subtotal: i64,
    pub discount: i64,
    pub net: i64,
    pub gross: i64,
}

impl Line {
    /// Takes a line in the shop's prices, and returns it in the buyer's.
    pub(super) fn converted(self, pricing: &Breakdown, priced: &PricedLine) -> Self {
        let units = units_in(self.subtotal, priced);
        let Some(discount) = converted_discount(pricing, priced, units) else { return self };
        let subtotal = self.gross + discount;
        let unit_price = match units {
            // Staff still see the price of a line that is canceled.
            0 => UnitPrice::of(
                priced.total + whole_discount(pricing, priced),
                units_in(priced.subtotal, priced),
            ),
            _ => UnitPrice::of(subtotal, units),
        };
        Self { unit_price, subtotal, discount, ..self }
    }

    /// Takes a line in net prices, and returns it with the price that a new tax rate has left.
    pub(super) fn rerated(self, priced: &PricedLine) -> Self {
        let units = units_in(self.subtotal, priced);
        if priced.tax_in_prices == 0 || units == 0 {
            return self;
        }
        let subtotal = self.net + self.discount;
        Self { unit_price: UnitPrice::of(subtotal, units), subtotal, ..self }
    }
}

/// Returns the discount on `units` units with the buyer's tax, if the shop's price contains another tax.
pub(crate) fn converted_discount(pricing: &Breakdown, priced: &PricedLine, units: u32) -> Option<i64> {
    if !pricing.prices_include_tax {
        return None;
    }
    let discount = whole_discount(pricing, priced);
    let is_converted = priced.total + discount != priced.subtotal;
    is_converted.then(|| half_up(discount, units.into(), units_in(priced.subtotal, priced).into()))
}

/// An order does not keep the rate that its prices contained, so the discount changes in proportion to the rest of the price.
fn whole_discount(pricing: &Breakdown, priced: &PricedLine) -> i64 {
    let listed = |line: &PricedLine| line.subtotal - line.discount;
    // Nothing is left of a free item's price, so it follows a line that is taxed for the same reason.
    let alike = pricing.lines.iter().filter(|other| other.tax_reason == priced.tax_reason);
    let model = [priced].into_iter().chain(alike).find(|line| listed(line) > 0);
    model.map_or(priced.discount, |line| half_up(priced.discount, line.total, listed(line)))
}

/// Returns the number of units in a subtotal of the line. It does not matter for a line without a price.
fn units_in(subtotal: i64, priced: &PricedLine) -> u32 {
    subtotal.checked_div(priced.unit_price).and_then(|units| u32::try_from(units).ok()).unwrap_or(0)
}
