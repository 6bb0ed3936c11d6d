//! The prices of a line. The VAT Directive (Article 226, point 8) and EN 16931 want them without tax, even if the shop's
//! prices include it.

use shop::bill::UnitPrice;
use shop::invoice::{Invoice, Line, TaxGroup};
use shop::pricing::Percent;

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
        let unit = UnitPrice::of((amount + discount).abs(), line.quantity);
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
