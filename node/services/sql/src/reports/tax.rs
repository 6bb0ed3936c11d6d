//! Tax by country and rate.

use std::cmp::Reverse;

use rusqlite::Connection;
use shop::invoice::Invoicing;
use shopnode_api_types::report::{Period, TaxFigures, TaxGroup, TaxReport, TaxRow, TaxTotal};

use super::entries::damaged;
use super::sums::{Figures, Part, sum, totals};
use crate::Error;
use crate::tables::tax_group;

/// Returns the tax of a period, with at most `limit` rows for each currency.
///
/// # Errors
/// `query_limit_exceeded` if a sum overflows, and when the database cannot be read.
pub fn tax(db: &Connection, invoicing: &Invoicing, period: Period, limit: usize) -> Result<TaxReport, Error> {
    let figures = |[values @ .., _, _, _, _]: Figures| TaxFigures::of(values);
    let currencies = sum(db, &period, invoicing, Part::Tax, &|item| item.key.into())?;
    let totals = totals(db, &period, invoicing, Part::TaxTotal)?;
    let totals = totals.map(|(currency, sums)| TaxTotal { currency, figures: figures(sums) }).collect();
    let mut report = TaxReport { period, data: Vec::new(), has_more: false, totals };
    for (currency, sums) in currencies {
        let mut rows = Vec::new();
        for (key, sum) in sums {
            let group = tax_group(&key).ok_or_else(damaged)?;
            rows.push(TaxRow { group, currency, figures: figures(sum.figures) });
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
