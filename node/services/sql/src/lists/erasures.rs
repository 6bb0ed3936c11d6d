//! The erasures of customers.

use rusqlite::types::Value;
use rusqlite::{Connection, OptionalExtension};
use shop::Timestamp;

use super::parse;
use crate::Error;

/// Returns when a customer was last erased, except for the customers of API clients.
pub fn last_erasure(db: &Connection) -> Result<Option<Timestamp>, Error> {
    let mut select = db.prepare_cached(
        "SELECT erased_at FROM customers INDEXED BY customers_4
         WHERE erased_at IS NOT NULL AND client_id IS NULL ORDER BY erased_at DESC LIMIT 1",
    )?;
    let last: Option<Value> = select.query_one([], |row| row.get(0)).optional()?;
    last.map(|time| parse(Some(&time))).transpose()
}

#[cfg(test)]
mod tests {
    use shop::user::fixtures::{create_client, create_customer};
    use shop::user::{EraseCustomer, Scopes, customer};

    use super::last_erasure;
    use crate::testing::Bench;

    #[tokio::test]
    async fn only_the_shops_own_customers_count() {
        let mut bench = Bench::new();
        assert_eq!(bench.read(|db| last_erasure(db)).await.unwrap(), None);
        let harness = &mut bench.desk.harness;
        let client = create_client(harness, Scopes::EVERY);
        let mut times = Vec::new();
        for owner in [None, None, Some(client)] {
            let id = create_customer(harness, owner, "erased@example.com");
            harness.pass_millis(1_000);
            harness.ok(EraseCustomer { id, client: None, orders_after: None });
            times.push(customer(&harness.view(), id, None).unwrap().unwrap().erased_at);
        }
        assert_eq!(bench.read(|db| last_erasure(db)).await.unwrap(), times[1]);
    }
}
