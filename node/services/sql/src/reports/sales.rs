//! Sales by day, product, country and promotion.

use std::cmp::Reverse;
use std::collections::HashMap;

use rusqlite::Connection;
use shop::ids::ProductId;
use shop::invoice::Invoicing;
use shopnode_api_types::report::{Days, SalesFigures, SalesGrouping, SalesReport, SalesRow, SalesTotal};

use super::sums::{Sold, add, damaged, sum};
use crate::Error;

/// The title of a product, or else the one that it had in an order.
const TITLE: &str = "SELECT coalesce((SELECT title FROM products WHERE id = ?1),
    (SELECT title FROM order_lines WHERE order_id = ?2 AND product_id = ?1),
    (SELECT title FROM past_order_lines WHERE order_id = ?2 AND product_id = ?1))";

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
    let column = match by {
        SalesGrouping::Day | SalesGrouping::Country => None,
        SalesGrouping::Product => Some("products"),
        SalesGrouping::Promotion => Some("promotions"),
    };
    let dates: Vec<String> = days.starts.iter().map(|(date, _)| date.to_string()).collect();
    let mut sold_in: HashMap<Vec<u8>, String> = HashMap::new();
    let currencies = sum(db, &days.period, Sold::Anywhere, invoicing, column, |entry, sums| {
        add(&mut sums.total, entry.figures.values())?;
        let key: &[u8] = match by {
            SalesGrouping::Day => {
                let later = days.starts.partition_point(|(_, start)| *start <= entry.at);
                dates.get(later.wrapping_sub(1)).ok_or_else(damaged)?.as_bytes()
            }
            SalesGrouping::Country => entry.country,
            SalesGrouping::Promotion if entry.items.is_empty() => &[],
            SalesGrouping::Promotion => return sums.add_items(entry.items, |_| Ok(())),
            SalesGrouping::Product => {
                return sums.add_items(entry.items, |product| {
                    sold_in.insert(product.to_vec(), entry.order_id()?);
                    Ok(())
                });
            }
        };
        sums.add(key, entry.figures.values()).map(drop)
    })?;

    let mut title = db.prepare(TITLE)?;
    let mut report =
        SalesReport { by, period: days.period, data: Vec::new(), has_more: false, totals: Vec::new() };
    for (currency, sums) in currencies {
        report.totals.push(SalesTotal { currency, figures: SalesFigures::of(sums.total) });
        let mut rows: Vec<_> =
            sums.by_key.iter().map(|(key, sums)| (&**key, SalesFigures::of(*sums))).collect();
        rows.sort_unstable_by_key(|&(key, figures)| {
            (key.is_empty(), (by != SalesGrouping::Day).then_some(Reverse(figures.net)), key)
        });
        report.has_more |= rows.len() > limit;
        for (key, figures) in rows.into_iter().take(limit) {
            let (key, title) = if key.is_empty() {
                (None, None)
            } else if by == SalesGrouping::Product {
                let id = ProductId(key.try_into().map_err(|_| damaged())?).to_string();
                let title = title.query_one((&id, sold_in.get(key)), |row| row.get(0))?;
                (Some(id), title)
            } else {
                (Some(String::from_utf8_lossy(key).into_owned()), None)
            };
            report.data.push(SalesRow { key, title, currency, figures });
        }
    }
    Ok(report)
}
