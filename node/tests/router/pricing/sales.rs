//! Sales, and changes of prices by per cent.

use std::sync::atomic::Ordering;

use serde_json::{Value, json};

use super::{Shop, eur};
use crate::Harness;

#[tokio::test]
async fn a_base_price_that_is_set_during_a_sale_is_no_earlier_price() {
    let sale = json!({"price_rules": [{"list": "spring", "price": eur(3920)}]});
    for (at_first, base, earlier) in
        [(sale.clone(), 10_000, Value::Null), (json!({}), 10_000, eur(4900)), (json!({}), 4500, Value::Null)]
    {
        let harness = Harness::new();
        harness.core.behind_ms.store(60_000, Ordering::Relaxed);
        let mut shop = Shop::open(harness, "EUR", &[]).await;
        shop.add(4900, 1, at_first).await;
        shop.harness.core.behind_ms.store(0, Ordering::Relaxed);
        for patch in [json!({"details": sale}), json!({"prices": [eur(base)]})] {
            shop.change("PATCH /admin/v1/products/s0/variants/S0", patch).await;
        }
        let shown = shop.get("/store/v1/products/s0").await["variants"][0]["current_prices"][0].take();
        assert_eq!((&shown["price"], &shown["compare_at"]), (&eur(3920), &earlier), "{base}");
    }
}
