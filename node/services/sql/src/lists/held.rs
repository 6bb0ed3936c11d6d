//! The orders that a restore has put on hold.

use rusqlite::{Connection, params};

use crate::Error;

/// Their mark in `order_marks`.
pub(crate) const HELD_BY_RESTORE: &str = "held by restore";

/// Returns the numbers of the oldest such orders.
pub fn held_orders(db: &Connection, limit: u32) -> Result<Vec<i64>, Error> {
    let mut select = db.prepare_cached(
        "SELECT number FROM order_marks INDEXED BY order_marks_0 WHERE mark = ? ORDER BY number LIMIT ?",
    )?;
    let numbers = select.query_map(params![HELD_BY_RESTORE, limit], |row| row.get(0))?;
    Ok(numbers.collect::<rusqlite::Result<_>>()?)
}

#[cfg(test)]
mod tests {
    use shop::order::testing::lines;
    use shop::order::{Order, Orders};
    use shopnode_api_types::order::OrdersQuery;

    use super::held_orders;
    use crate::lists::orders;
    use crate::testing::Bench;

    #[tokio::test]
    async fn a_held_order_is_listed_and_is_not_to_ship() {
        let mut bench = Bench::new();
        let held = bench.desk.place(lines(&[("TEA-1", 1)]));
        let free = bench.desk.place(lines(&[("TEA-1", 1)]));
        bench.desk.pay(held);
        bench.desk.pay(free);
        let order = Order { restore_hold: Some(Box::default()), ..bench.desk.order(held) };
        bench.desk.write::<Orders>(&held, &order);
        // The read model follows commands.
        bench.desk.place(lines(&[("TEA-1", 1)]));
        let query: OrdersQuery = serde_json::from_str(r#"{"view": "to_ship"}"#).unwrap();
        let (numbers, to_ship) =
            bench.read(move |db| Ok((held_orders(db, 10)?, orders(db, &query)?.data))).await.unwrap();
        assert_eq!(numbers, [order.number.cast_signed()]);
        assert_eq!(to_ship, [free]);
    }
}
