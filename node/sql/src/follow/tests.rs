use shop::order::testing::lines;

use crate::testing::Bench;

#[tokio::test]
async fn rows_follow_the_state() {
    let mut bench = Bench::new();
    let order = bench.desk.place(lines(&[("TEA-1", 2)]));
    let select = "SELECT number || ' ' || payment_status || ' ' || total FROM orders";
    let row = |db: &mut rusqlite::Connection| Ok(db.query_one(select, [], |row| row.get::<_, String>(0))?);
    assert_eq!(bench.read(row).await.unwrap(), "1001 processing 1998");
    bench.desk.pay(order);
    assert_eq!(bench.read(row).await.unwrap(), "1001 paid 1998");
}
