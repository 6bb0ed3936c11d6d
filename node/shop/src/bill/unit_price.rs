//! A price that multiplies out: 10,000 units for 840.33 cost 0.084033 each, not 0.08.
//!
//! Issued documents are rendered with it, so its results must never change.

use serde::{Deserialize, Serialize};

use crate::money::Currency;

/// Enough for any quantity of an order.
const MAX_FURTHER_DIGITS: u32 = 8;

/// A price with as many decimals as it needs to give the line's amount when it is multiplied and rounded.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnitPrice {
    /// The whole minor units.
    pub minor: i64,
    /// What follows them, as a number of `digits` digits.
    fraction: u32,
    digits: u32,
}

impl UnitPrice {
    /// The amount is not negative. A quantity of 0 counts as 1.
    pub fn of(amount: i64, quantity: u32) -> Self {
        let quantity = quantity.max(1);
        let with = |digits| {
            let scale = 10_i128.pow(digits);
            let price = rounded(i128::from(amount) * scale, quantity.into());
            Self { minor: (price / scale) as i64, fraction: (price % scale) as u32, digits }
        };
        // Never just one: three decimals look like thousands.
        let mut prices = [0].into_iter().chain(2..MAX_FURTHER_DIGITS).map(with);
        prices.find(|price| price.times(quantity) == amount).unwrap_or_else(|| with(MAX_FURTHER_DIGITS))
    }

    /// Returns the cost of `quantity` units, in minor units.
    pub fn times(self, quantity: u32) -> i64 {
        let fraction = rounded(i128::from(self.fraction) * i128::from(quantity), 10_i128.pow(self.digits));
        self.minor * i64::from(quantity) + fraction as i64
    }

    pub fn has_further_digits(self) -> bool {
        self.digits > 0
    }

    /// Adds the further digits to a text that shows `minor`.
    pub fn complete(self, mut text: String, currency: Currency, point: &str) -> String {
        if self.has_further_digits() {
            let point = if currency.exponent() == 0 { point } else { "" };
            let end = text.rfind(|c: char| c.is_ascii_digit()).map_or(0, |last| last + 1);
            text.insert_str(end, &format!("{point}{:01$}", self.fraction, self.digits as usize));
        }
        text
    }
}

fn rounded(dividend: i128, divisor: i128) -> i128 {
    (2 * dividend + divisor) / (2 * divisor)
}
