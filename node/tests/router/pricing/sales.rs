//! Sales, and changes of prices by per cent.

use std::sync::atomic::Ordering;

use serde_json::{Value, json};

use super::{Shop, eur, id};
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

#[tokio::test]
async fn products_show_the_price_that_an_order_gets_while_the_shops_time_is_ahead() {
    let mut shop = Shop::with(&[]).await;
    let from = shop.harness.app.clock.now().plus_millis(3_600_000);
    shop.add(4900, 1, json!({"price_rules": [{"list": "spring", "price": eur(3920), "from": from}]})).await;
    for (ahead_ms, price) in [(0, 4900), (7_200_000, 3920)] {
        shop.harness.core.ahead_ms.store(ahead_ms, Ordering::Relaxed);
        let product = shop.harness.call("GET /store/v1/products/s0", &[], "").await.expect(200);
        assert_eq!(product["variants"][0]["current_prices"][0]["price"], eur(price));
        assert_eq!(shop.total().await, price);
    }
}

#[tokio::test]
async fn a_rewind_returns_prices_and_orders_to_the_real_date() {
    const REWIND: &str = "POST /admin/v1/cluster/clocks/rewind";
    const DAY_MS: u64 = 86_400_000;
    let mut shop = Shop::with(&[]).await;
    shop.harness.core.active_version.store(shop::VERSIONS.most, Ordering::Relaxed);
    let tomorrow = shop.harness.app.clock.now().plus_millis(DAY_MS);
    shop.add(4900, 1, json!({"price_rules": [{"list": "autumn", "price": eur(3920), "from": tomorrow}]}))
        .await;
    let price = async || {
        let product = shop.harness.call("GET /store/v1/products/s0", &[], "").await.expect(200);
        product["variants"][0]["current_prices"][0]["price"].clone()
    };
    shop.harness.core.ahead_ms.store(300 * DAY_MS, Ordering::Relaxed);
    let misdated = shop.order(json!({})).await;
    assert_eq!(price().await, eur(3920));

    shop.send(REWIND, json!({})).await.expect(409);
    let listed = shop.send(REWIND, json!({"unsynchronized": true})).await.expect(200);
    assert_eq!(listed["orders"][0]["id"], misdated["id"]);
    assert_eq!(price().await, eur(4900));
    assert_eq!(shop.total().await, 4900);
    assert_eq!(shop.get("/admin/v1/cluster/clocks/future-records").await["orders"], listed["orders"]);
}

#[tokio::test]
async fn a_sale_is_listed_under_discounts_and_on_its_product() {
    let mut shop = Shop::with(&[]).await;
    let product = format!("products/{}", id(&shop.add(4900, 1, json!({})).await));
    let sale = json!({"products": ["s0"], "sale": {"list": "spring", "percent_off": "20"}});
    shop.change("POST /admin/v1/product-changes", sale).await;
    for (path, is_listed) in [
        ("discounts", true),
        ("discounts?status=active&q=Spring", true),
        ("discounts?status=ended", false),
        ("discounts?q=winter", false),
        (product.as_str(), true),
    ] {
        let page = shop.harness.admin(&format!("GET /console/{path}"), &[], "").await;
        assert_eq!(page.status, 200, "{}", page.text);
        assert_eq!(page.text.contains(">spring<") && page.text.contains("€39.20"), is_listed, "{path}");
    }
}

#[tokio::test]
async fn a_change_by_per_cent_has_a_preview_and_rounding() {
    let mut shop = Shop::with(&[]).await;
    let line = format!("POST /console/products/grid?ids={}", id(&shop.add(4900, 1, json!({})).await));
    let fields = ["content-type: application/x-www-form-urlencoded", "sec-fetch-site: same-origin"];
    let form = "_form=percent&_key=grid&currency=EUR&price=4900+S0&percent=7&ending=90";
    let preview = shop.harness.admin(&line, &fields, &format!("{form}&_action=preview")).await.text;
    assert!(preview.contains("€52.90"), "{preview}");
    assert_eq!(shop.total().await, 4900);
    assert_eq!(shop.harness.admin(&line, &fields, form).await.status, 303);
    assert_eq!(shop.total().await, 5290);
    // The nearest price would be lower in the second case, and free in the third.
    for (percent, ending, price) in [("-10", 0, 4800), ("0.5", 99, 4824), ("-99", 0, 48)] {
        let change = json!({"sku": "S0", "currency": "EUR", "percent": percent, "ending": ending});
        shop.change("POST /admin/v1/variant-changes", json!({"prices": [change]})).await;
        assert_eq!(shop.total().await, price, "{percent}");
    }
}
