//! Sales by day, product, country and promotion.

use std::cmp::Reverse;

use rusqlite::Connection;
use shop::ids::ProductId;
use shop::invoice::Invoicing;
use shopnode_api_types::report::{Days, SalesFigures, SalesGrouping, SalesReport, SalesRow, SalesTotal};

use super::entries::damaged;
use super::sums::{Key, Part, sum, totals};
use crate::Error;

/// The title of a product, or else the one that it had in an order. An imported order may have been replaced since.
const TITLE: &str = "SELECT coalesce((SELECT title FROM products WHERE id = ?1),
    (SELECT title FROM order_lines WHERE order_id = ?2 AND product_id = ?1),
    (SELECT title FROM past_order_lines WHERE order_id = ?2 AND product_id = ?1),
    (SELECT title FROM past_order_lines WHERE product_id = ?1), (SELECT title FROM order_lines WHERE product_id = ?1))";

/// Returns the sales of a period, with at most `limit` rows for each currency.
///
/// # Errors
/// `query_limit_exceeded` if a sum overflows, and when the database cannot be read.
pub fn sales(
    db: &Connection,
    invoicing: &Invoicing,
    days: Days,
    by: SalesGrouping,
    limit: usize,
) -> Result<SalesReport, Error> {
    let part = match by {
        SalesGrouping::Day | SalesGrouping::Country => Part::Country,
        SalesGrouping::Product => Part::Product,
        SalesGrouping::Promotion => Part::Promotion,
    };
    let dates = Vec::from_iter(days.starts.iter().map(|(date, _)| Key::from(date.to_string().as_bytes())));
    let currencies = sum(db, &days.period, invoicing, part, &|item| match by {
        SalesGrouping::Day => {
            let later = days.starts.partition_point(|(_, start)| *start <= item.at);
            dates.get(later.saturating_sub(1)).cloned().unwrap_or_default()
        }
        _ => item.key.into(),
    })?;
    let totals = totals(db, &days.period, invoicing, Part::Country)?;
    let totals =
        totals.map(|(currency, sums)| SalesTotal { currency, figures: SalesFigures::of(sums) }).collect();

    let mut title = db.prepare(TITLE)?;
    let mut report = SalesReport { by, period: days.period, data: Vec::new(), has_more: false, totals };
    for (currency, sums) in currencies {
        let rank = |figures| (by != SalesGrouping::Day).then(|| Reverse(SalesFigures::of(figures).net));
        let mut rows =
            Vec::from_iter(sums.iter().map(|(key, sum)| (key.is_empty(), rank(sum.figures), &**key)));
        rows.sort_unstable();
        report.has_more |= rows.len() > limit;
        for (_, _, key) in rows.into_iter().take(limit) {
            let figures = SalesFigures::of(sums[key].figures);
            let order = String::from_utf8_lossy(&sums[key].order_id);
            let (key, title) = if key.is_empty() {
                (None, None)
            } else if by == SalesGrouping::Product {
                let id = ProductId(key.try_into().map_err(|_| damaged())?).to_string();
                let title = title.query_one((&id, &*order), |row| row.get(0))?;
                (Some(id), title)
            } else {
                (Some(String::from_utf8_lossy(key).into_owned()), None)
            };
            report.data.push(SalesRow { key, title, currency, figures });
        }
    }
    Ok(report)
}
