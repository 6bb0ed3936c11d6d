//! The prices of a line. The VAT Directive (Article 226, point 8) and EN 16931 want them without tax, even if the shop's
//! prices include it.

use shop::Currency;
use shop::invoice::{Invoice, Line, TaxGroup};
use shop::pricing::Percent;

/// Enough for any quantity of an order.
const MAX_FURTHER_DIGITS: usize = 8;

/// `quantity × unit price − discount = amount`.
pub struct Prices {
    /// Never negative: a negative line has a negative quantity.
    pub unit: UnitPrice,
    /// 1 or -1 for a line without a quantity.
    pub quantity: i64,
    pub discount: i64,
    pub amount: i64,
}

impl Prices {
    pub fn without_tax(invoice: &Invoice, line: &Line) -> Self {
        let contained = invoice.groups.get(usize::from(line.group)).filter(|_| invoice.prices_include_tax);
        let whole = i128::from(Percent::ALL.millionths());
        let discount =
            rounded(i128::from(line.discount) * whole, whole + i128::from(contained.map_or(0, rate)));
        Self::new(line, discount as i64, line.net)
    }

    pub fn with_tax(line: &Line) -> Self {
        Self::new(line, line.discount, line.net + line.tax)
    }

    fn new(line: &Line, discount: i64, amount: i64) -> Self {
        // A negative discount is a remainder of rounding, which the unit price takes up.
        let discount = if amount < 0 { 0 } else { discount.max(0) };
        let units = i64::from(line.quantity.max(1));
        let unit = UnitPrice::of((amount + discount).abs(), units);
        Self { unit, quantity: if amount < 0 { -units } else { units }, discount, amount }
    }
}

/// Returns the sum of a group's rates in millionths.
pub fn rate(group: &TaxGroup) -> i64 {
    group.taxes.iter().map(|tax| tax.percent.millionths()).sum()
}

pub fn rounded(dividend: i128, divisor: i128) -> i128 {
    (2 * dividend.abs() + divisor) / (2 * divisor) * dividend.signum()
}

/// A price with as many decimals as it needs to give the line's amount when it is multiplied and rounded.
pub struct UnitPrice {
    pub minor: i64,
    /// The digits after those of the minor unit.
    further: String,
}

impl UnitPrice {
    fn of(amount: i64, quantity: i64) -> Self {
        let (amount, quantity) = (i128::from(amount), i128::from(quantity));
        let scaled = |digits: usize| {
            let scale = 10_i128.pow(digits as u32);
            (rounded(amount * scale, quantity), scale)
        };
        let is_enough = |digits: &usize| {
            let (price, scale) = scaled(*digits);
            rounded(price * quantity, scale) == amount
        };
        // Never just one: three decimals look like thousands.
        let digits =
            [0].into_iter().chain(2..MAX_FURTHER_DIGITS).find(is_enough).unwrap_or(MAX_FURTHER_DIGITS);
        let (price, scale) = scaled(digits);
        let further = if digits == 0 { String::new() } else { format!("{:0digits$}", price % scale) };
        Self { minor: (price / scale) as i64, further }
    }

    /// Returns what follows the last digit of `minor`.
    pub fn further_digits(&self, currency: Currency, point: &str) -> String {
        let needs_point = currency.exponent() == 0 && !self.further.is_empty();
        format!("{}{}", if needs_point { point } else { "" }, self.further)
    }
}
