//! Sales abroad that bear the tax of the shop's own country. They count towards the threshold of the one-stop shop.

use rusqlite::{Connection, params};
use shop::Money;
use shop::ids::OrderId;
use shopnode_api_types::report::Period;

use super::get;
use crate::Error;

/// Ids sort by time.
const SALES: &str = "
    SELECT o.country, t.currency, sum(t.net)
    FROM order_taxes t CROSS JOIN orders o ON o.id = t.order_id
    WHERE t.order_id >= ?1 AND t.order_id < ?2 AND NOT t.is_test_order AND t.percent > 0 AND t.country = ?3 AND o.country != ?3
    GROUP BY 1, 2";

/// Returns the net amounts of the period's orders, by the buyer's country and the currency. `home` is the shop's country.
///
/// # Errors
/// When the database cannot be read.
pub fn distance_sales(db: &Connection, period: &Period, home: &str) -> Result<Vec<(String, Money)>, Error> {
    let [first, end] = [period.starts_at, period.ends_at].map(|at| OrderId::least_at(at).to_string());
    let mut select = db.prepare(SALES)?;
    let mut rows = select.query(params![first, end, home])?;
    let mut sales = Vec::new();
    while let Some(row) = rows.next()? {
        let country: String = row.get(0)?;
        sales.push((country, Money::new(row.get(2)?, get(row, 1)?)));
    }
    Ok(sales)
}
