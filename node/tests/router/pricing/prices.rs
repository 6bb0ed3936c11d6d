//! Price rules, and the prices that shoppers are shown.

use std::sync::atomic::Ordering;

use serde_json::{Value, json};
use shopnode_api_types::merge_patch;

use super::{Shop, due, each, eur, id, to};
use crate::Harness;

const DAY_MS: u64 = 86_400_000;

async fn set_rules(shop: &Shop, rules: Value) {
    shop.change("PUT /admin/v1/prices", json!({"variants": [{"sku": "S0", "rules": rules}]})).await;
}

async fn shown(shop: &Shop) -> Value {
    shop.harness.call("GET /store/v1/products/s0", &[], "").await.expect(200)["variants"][0].take()
}

#[tokio::test]
async fn the_lowest_price_that_applies_wins() {
    let mut shop = Shop::with(&[]).await;
    shop.add(1000, 1, json!({"cost": eur(400)})).await;
    let rules = json!([
        {"list": "bulk", "price": eur(900), "min_quantity": 2},
        {"list": "austria", "price": eur(800), "areas": ["AT"]},
        {"list": "trade", "price": eur(700), "group": "trade"},
        {"list": "later", "price": eur(1), "from": "2200-01-01T00:00:00Z"},
        {"list": "over", "price": eur(1), "until": "2001-01-01T00:00:00Z"},
    ]);
    set_rules(&shop, rules).await;
    assert_eq!(shop.total().await, 1000);
    let twice = json!({"lines": [shop.lines[0], shop.lines[0]]});
    let trader = shop.customer(json!({"group": "trade"})).await;
    for (changes, list, total) in
        [(twice, "bulk", 1800), (to("AT"), "austria", 800), (merge_patch(to("AT"), trader), "trade", 700)]
    {
        let order = shop.order(changes).await;
        assert_eq!((&order["pricing"]["lines"][0]["price_list"], due(&order).1), (&json!(list), total));
    }
    shop.change(
        "PUT /admin/v1/shipping",
        json!({"methods": [{"name": "counter", "pickup_at": "DE", "price": eur(0)}]}),
    )
    .await;
    assert_eq!(due(&shop.order(merge_patch(to("AT"), json!({"shipping_method": "counter"}))).await).1, 1000);
    let reader = format!("authorization: Bearer {}", shop.harness.client("catalog:read").1);
    let listed = shop.harness.call("GET /admin/v1/products", &[&reader], "").await.expect(200);
    for variant in [&shown(&shop).await, &listed["data"][0]["variants"][0]] {
        assert_eq!(each(&variant["details"]["price_rules"], "/list"), json!(["austria", "bulk"]));
        assert_eq!(variant["details"]["cost"], Value::Null);
    }
}

#[tokio::test]
async fn a_reduction_is_measured_from_the_lowest_price_of_the_thirty_days_before_it() {
    for (days_at_100, lowest, compare_at) in [(10, 8000, Value::Null), (31, 10_000, eur(10_000))] {
        let mut shop = Shop::with(&[]).await;
        let core = shop.harness.core.clone();
        let days_ago = |days: u64| core.behind_ms.store(days * DAY_MS, Ordering::Relaxed);
        days_ago(200);
        let product = shop.add(8000, 1, json!({})).await;
        days_ago(60 + days_at_100);
        shop.change(
            &format!("PATCH /admin/v1/products/{}", id(&product)),
            json!({"variants": [{"sku": "S0", "prices": [eur(10_000)]}]}),
        )
        .await;
        let from = shop.harness.app.clock.now().minus_millis(60 * DAY_MS);
        set_rules(&shop, json!([{"list": "sale", "price": eur(9000), "from": from}])).await;
        let expected = json!([{"price": eur(9000), "compare_at": compare_at, "lowest_30_days": eur(lowest)}]);
        assert_eq!(shown(&shop).await["current_prices"], expected);
    }
}

#[tokio::test]
async fn a_kept_answer_ends_with_its_sale() {
    let shop = Shop::with(&[(1000, 1)]).await;
    let until = shop.harness.app.clock.now().plus_millis(1_000);
    set_rules(&shop, json!([{"list": "sale", "price": eur(900), "until": until}])).await;
    while shop.harness.app.clock.now() < until {
        shown(&shop).await;
        tokio::time::sleep(std::time::Duration::from_millis(50)).await;
    }
    assert_eq!(shown(&shop).await["current_prices"][0]["price"], eur(1000));
}

#[tokio::test]
async fn other_caches_keep_no_answer_beyond_its_sale() {
    let harness = Harness::with(|config| {
        config.cache.shared_max_age_s = 3_600;
        config.cache.cdn_max_age_s = 3_600;
    });
    let shop = Shop::open(harness, "EUR", &[(1000, 1)]).await;
    let until = shop.harness.app.clock.now().plus_millis(600_000);
    set_rules(&shop, json!([{"list": "sale", "price": eur(900), "until": until}])).await;
    for fields in [&[][..], &[], &["consistency: linearizable"]] {
        let answer = shop.harness.call("GET /store/v1/products/s0", fields, "").await;
        for (field, directive) in [("cache-control", "s-maxage="), ("cdn-cache-control", "max-age=")] {
            let seconds = answer.header(field).split(", ").find_map(|part| part.strip_prefix(directive));
            assert!(seconds.unwrap().parse::<u32>().unwrap() <= 600, "{}", answer.header(field));
        }
    }
}

#[tokio::test]
async fn a_cart_costs_what_its_order_does() {
    let shop = Shop::with(&[(1000, 2)]).await;
    set_rules(&shop, json!([{"list": "bulk", "price": eur(900), "min_quantity": 2}])).await;
    shop.promote("ten", json!({"kind": "order_percentage", "percent": "10", "code": "TEN"})).await;
    shop.tax(json!({"prices_include_tax": false, "one_stop_shop": true})).await;
    shop.ship_for(380).await;
    let cart =
        shop.send("POST /store/v1/carts", json!({"currency": "EUR", "items": shop.lines})).await.expect(201);
    assert_eq!((&cart["total"], &cart["items"][0]["unit_price"]), (&eur(2594), &eur(900)));
    let path = format!("/store/v1/carts/{}", id(&cart));
    let token = format!("shopnode-cart-token: {}", cart["cart_token"].as_str().unwrap());
    let cart =
        shop.harness.call(&format!("GET {path}?country=fr&codes=ten"), &[&token], "").await.expect(200);
    let body = shop.body(merge_patch(to("FR"), json!({"codes": ["ten"], "expected_total": cart["total"]})));
    let body = merge_patch(body, json!({"lines": null, "currency": null})).to_string();
    let order = shop
        .harness
        .call(&format!("POST {path}/place"), &[&token, "idempotency-key: a"], &body)
        .await
        .expect(201);
    assert_eq!((due(&order), &order["pricing"]), ((400, 2400), &cart["quote"]["pricing"]));
}
