//! The sums of an order. Every operation is checked; a sum above the limit is rejected.

use serde::{Deserialize, Serialize};

use crate::codes::Code;
use crate::money::MAX_AMOUNT_MINOR;
use crate::order::Line;
use crate::pricing::PricedLine;
use crate::rejection::Rejection;

/// The amounts of an order, in minor units of its currency. With net prices,
/// `total = subtotal − discount + tax + shipping`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Totals {
    pub subtotal: i64,
    pub discount: i64,
    pub tax: i64,
    pub shipping: i64,
    pub total: i64,
}

/// Returns a line's subtotal.
pub fn subtotal(unit_price: i64, quantity: u32) -> Option<i64> {
    unit_price.checked_mul(i64::from(quantity)).filter(in_bounds)
}

/// Returns the sum of two amounts.
pub fn sum(one: i64, other: i64) -> Option<i64> {
    one.checked_add(other).filter(in_bounds)
}

impl Totals {
    /// Returns the tax that gross prices contain. The total has `tax` in its place.
    pub fn tax_in_prices(&self) -> i64 {
        self.subtotal - self.discount + self.shipping + self.tax - self.total
    }

    /// Returns both amounts together, unless one would exceed the limit.
    pub fn plus(self, other: Self) -> Option<Self> {
        Some(Self {
            subtotal: sum(self.subtotal, other.subtotal)?,
            // The rounded share of a few units may be below 0.
            discount: self.discount + other.discount,
            tax: self.tax + other.tax,
            shipping: sum(self.shipping, other.shipping)?,
            total: sum(self.total, other.total)?,
        })
    }

    /// Subtracts the amounts that were removed from a line.
    pub(crate) fn take(&mut self, part: Self) {
        self.subtotal -= part.subtotal;
        self.discount -= part.discount;
        self.tax -= part.tax;
        self.total -= part.total;
    }
}

/// Removes the value of units from a line whose amounts cover `priced` units, and returns it. `placed` has the line's
/// amounts at its placing, if they are more than its base price.
pub(crate) fn take_out(line: &mut Line, placed: Option<&PricedLine>, units: u32, priced: u32) -> Totals {
    let subtotal = line.unit_price * i64::from(units);
    let plain = Totals { subtotal, total: subtotal, ..Totals::default() };
    let value = placed.map_or(plain, |placed| placed.value(units, line.quantity - priced, line.quantity));
    line.subtotal -= value.subtotal;
    line.discount -= value.discount;
    line.tax -= value.tax;
    line.total -= value.total;
    value
}

pub(crate) fn too_large(line: usize) -> Rejection {
    let detail = format!("the order's total must be at most {MAX_AMOUNT_MINOR} minor units");
    Rejection::at(Code::InvalidValue, format!("/lines/{line}/quantity"), detail)
}

fn in_bounds(amount: &i64) -> bool {
    (0..=MAX_AMOUNT_MINOR).contains(amount)
}
