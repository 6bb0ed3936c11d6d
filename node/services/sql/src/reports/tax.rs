//! Tax by country and rate.

use std::cmp::Reverse;

use rusqlite::Connection;
use shop::invoice::Invoicing;
use shopnode_api_types::report::{Period, SalesFigures, TaxFigures, TaxGroup, TaxReport, TaxRow, TaxTotal};

use super::sums::{Sold, add, damaged, sum};
use crate::Error;
use crate::tables::tax_group;

/// Returns the tax of a period, with at most `limit` rows for each currency.
///
/// # Errors
/// `query_limit_exceeded` if a sum overflows, and when the database cannot be read.
pub fn tax(db: &Connection, invoicing: &Invoicing, period: Period, limit: usize) -> Result<TaxReport, Error> {
    let currencies = sum(db, &period, Sold::Anywhere, invoicing, Some("taxes"), |entry, sums| {
        let SalesFigures { sales, shipping, refunds, net, tax, .. } = entry.figures;
        let (sales_tax, refunds_tax) = if entry.is_sale { (tax, 0) } else { (0, -tax) };
        let total = TaxFigures { sales: sales + shipping, sales_tax, refunds, refunds_tax, net, tax };
        add(&mut sums.total, total.values())?;
        sums.add_items(entry.items, |_| Ok(()))
    })?;
    let mut report = TaxReport { period, data: Vec::new(), has_more: false, totals: Vec::new() };
    for (currency, sums) in currencies {
        report.totals.push(TaxTotal { currency, figures: TaxFigures::of(sums.total) });
        let mut rows = Vec::new();
        for (key, sums) in sums.by_key {
            let group = tax_group(&key).ok_or_else(damaged)?;
            rows.push(TaxRow { group, currency, figures: TaxFigures::of(sums) });
        }
        rows.sort_by_cached_key(|row| {
            let TaxGroup { country, area, name, percent, reason } = row.group.clone();
            (country.is_none(), country, reason, area, Reverse(percent.millionths()), name)
        });
        report.has_more |= rows.len() > limit;
        report.data.extend(rows.into_iter().take(limit));
    }
    Ok(report)
}
