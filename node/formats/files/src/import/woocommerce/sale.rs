//! Reads prices. A sale with dates becomes a price rule.

use shop::Detail;
use shop::money::Money;
use shop::pricing::PriceRule;
use shop::time::Timestamp;

use super::Converted;
use super::layout::Field;
use super::line::Line;
use crate::import::group::Numbers;
use crate::import::minor_units;
use crate::import::own::parse;
use crate::rule_sheet::Dates;

/// The price list of these rules. A later import replaces only the rules of this list.
pub(in crate::import) const SALE_LIST: &str = "woocommerce-sale";

/// The times are those on the shop's clocks, as if they were UTC.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Sale {
    price: String,
    from: Option<Timestamp>,
    until: Option<Timestamp>,
}

impl Sale {
    fn of(line: &Line<'_>, dates: &Dates) -> Option<Self> {
        let read = |field: Field| -> Option<Option<Timestamp>> {
            let text = line.text(field);
            let mut dates = dates.clone();
            if text.is_empty() {
                return Some(None);
            }
            let time = dates.read(text).ok()?;
            // The shop's zone is applied later, so a time with its own offset would be shifted twice.
            let has_offset = text.contains(':') && dates.note().is_none();
            (!has_offset).then_some(Some(time))
        };
        let from = read(Field::SaleStarts)?;
        // The file has the last day, minute or second of the sale.
        let millis = match line.text(Field::SaleEnds).matches(':').count() {
            0 => 86_400_000,
            1 => 60_000,
            _ => 1_000,
        };
        let until = read(Field::SaleEnds)?.map(|last| last.plus_millis(millis));
        let is_period = from.zip(until).is_none_or(|(from, until)| from < until);
        is_period.then(|| Self { price: line.amount(Field::SalePrice), from, until })
    }

    pub fn rule(&self, numbers: Numbers) -> Result<PriceRule, Detail> {
        Ok(PriceRule {
            price: Money::new(minor_units(&self.price, numbers.currency, numbers.decimal)?, numbers.currency),
            list: parse(SALE_LIST)?,
            from: self.from,
            until: self.until,
            min_quantity: None,
            group: None,
            areas: Vec::new(),
        })
    }
}

impl Converted {
    /// Returns the price and the compare-at price of a row, and keeps its sale if that has dates.
    pub(super) fn prices(&mut self, line: &Line<'_>, dates: &Dates) -> (String, String) {
        let regular = line.amount(Field::Price);
        let sale = line.amount(Field::SalePrice);
        if sale.is_empty() {
            return (regular, sale);
        }
        // A spreadsheet may have written a thousand as `1.000`, which cannot be compared yet.
        let is_clear = [&regular, &sale]
            .iter()
            .all(|text| text.rsplit_once(['.', ',']).is_none_or(|(_, end)| end.len() != 3));
        let both = line.float(Field::SalePrice).zip(line.float(Field::Price));
        if is_clear && both.is_some_and(|(sale, regular)| sale >= regular) {
            self.warn(
                line,
                Field::SalePrice,
                "a sale price that is not below the regular price is not imported",
            );
        } else if !line.has(Field::SaleStarts) && !line.has(Field::SaleEnds) {
            return (sale, regular);
        } else if let Some(dated) = Sale::of(line, dates) {
            self.sales.insert(line.number, dated);
        } else {
            let detail = "the sale is not imported: write its dates like 2027-01-31 23:59:59, with the start before the end";
            self.warn(line, Field::SalePrice, detail);
        }
        (regular, String::new())
    }
}
