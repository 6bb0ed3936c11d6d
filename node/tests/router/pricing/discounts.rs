//! What promotions take off, alone and together.

use serde_json::json;
use shopnode_api_types::merge_patch;

use super::{Shop, due, each, eur};
use crate::Harness;

#[tokio::test]
async fn a_percentage_is_rounded_half_up_once_for_a_line() {
    for (currency, line, percent, total) in [
        ("EUR", (36_606, 25), "10", 823_635),
        ("EUR", (1999, 1), "25", 1499),
        ("JPY", (1995, 1), "10", 1795),
        ("KWD", (3333, 3), "15", 8499),
        ("EUR", (333, 7), "100", 0),
    ] {
        let shop = Shop::open(Harness::new(), currency, &[line]).await;
        shop.promote("off", json!({"kind": "product_percentage", "percent": percent})).await;
        assert_eq!(shop.total().await, total);
    }
}

#[tokio::test]
async fn an_amount_is_spread_so_that_the_parts_add_up() {
    for (prices, parts, total) in
        [([999, 999, 999], [334, 333, 333], 1997), ([1999, 500, 99], [769, 193, 38], 1598)]
    {
        let shop = Shop::with(&prices.map(|price| (price, 1))).await;
        shop.promote("ten", json!({"kind": "order_amount", "amounts": [eur(1000)]})).await;
        let order = shop.order(json!({})).await;
        assert_eq!((each(&order["lines"], "/discount/amount"), due(&order).1), (json!(parts), total));
    }
}

#[tokio::test]
async fn discounts_end_at_zero() {
    let shop = Shop::with(&[(1056, 3), (6000, 1)]).await;
    shop.promote("a", json!({"kind": "order_amount", "amounts": [eur(2000)]})).await;
    shop.promote("b", json!({"kind": "order_amount", "amounts": [eur(8000)]})).await;
    assert_eq!(shop.total().await, 0);
}

#[tokio::test]
async fn discounts_on_products_come_before_those_on_the_order() {
    let shop = Shop::with(&[(2500, 1), (5000, 1), (7500, 1)]).await;
    shop.promote("a", json!({"kind": "order_amount", "amounts": [eur(3000)]})).await;
    shop.promote("b", json!({"kind": "product_percentage", "percent": "100", "products": {"skus": ["S0"]}}))
        .await;
    assert_eq!(each(&shop.order(json!({})).await["lines"], "/total/amount"), json!([0, 3800, 5700]));

    let shop = Shop::with(&[(10_000, 1)]).await;
    shop.promote("a", json!({"kind": "order_percentage", "percent": "10"})).await;
    shop.promote("b", json!({"kind": "product_percentage", "percent": "20"})).await;
    assert_eq!(shop.total().await, 7200);
}

#[tokio::test]
async fn the_better_one_wins_unless_both_combine() {
    let shop = Shop::with(&[(9000, 1)]).await;
    shop.promote("a", json!({"kind": "order_amount", "amounts": [eur(1200)], "code": "twelve"})).await;
    shop.promote("b", json!({"kind": "order_percentage", "percent": "15", "combines_with": []})).await;
    let order = shop.order(json!({"codes": [" Twelve ", "TWELVE"]})).await;
    assert_eq!(due(&order).1, 7650);
    assert_eq!(each(&order["pricing"]["promotions"], "/status"), json!(["applied", "better_offer"]));
    assert_eq!(shop.get("/admin/v1/promotions/a").await["uses"]["used"], 0);
}

#[tokio::test]
async fn every_whole_set_counts() {
    let shop = Shop::with(&[(1000, 2), (800, 2), (600, 2), (500, 1)]).await;
    shop.promote("sets", json!({"kind": "buy_x_get_y", "buy": 2, "get": 1})).await;
    assert_eq!(shop.total().await, 4200);
    shop.promote("sets", json!({"kind": "buy_x_get_y", "buy": 2, "get": 1, "max_sets": 1})).await;
    assert_eq!(shop.total().await, 4800);

    let shop = Shop::with(&[(2500, 5), (1200, 3)]).await;
    let caps = json!({"kind": "buy_x_get_y", "buy": 2, "get": 1, "percent": "50",
        "products": {"categories": ["s0"]}, "get_products": {"tags": ["S1"]}});
    shop.promote("caps", caps).await;
    assert_eq!(shop.total().await, 14_900);
}

#[tokio::test]
async fn units_get_an_amount_a_price_or_a_tier() {
    let shop = Shop::with(&[(1000, 4), (200, 1)]).await;
    let tiers =
        json!([{"from": 2, "percent": "5"}, {"from": 5, "percent": "10"}, {"from": 6, "percent": "50"}]);
    for (promotion, total) in [
        (json!({"kind": "product_amount", "amounts": [eur(300)]}), 2800),
        (json!({"kind": "product_price", "amounts": [eur(300)]}), 1400),
        (json!({"kind": "quantity_tiers", "tiers": tiers}), 3780),
    ] {
        shop.promote("one", promotion).await;
        assert_eq!(shop.total().await, total);
    }
}

#[tokio::test]
async fn a_code_that_does_not_count_says_why() {
    let mut shop = Shop::with(&[]).await;
    shop.add(1000, 2, json!({"compare_at": [eur(1200)]})).await;
    for (condition, status) in [
        (json!({"from": "2200-01-01T00:00:00Z"}), "not_started"),
        (json!({"until": "2001-01-01T00:00:00Z"}), "ended"),
        (json!({"min_subtotals": [eur(2001)]}), "subtotal_too_low"),
        (json!({"min_subtotals": [{"amount": 1, "currency": "USD"}]}), "other_currency"),
        (json!({"min_quantity": 3}), "too_few_units"),
        (json!({"groups": ["trade"]}), "other_group"),
        (json!({"areas": ["AT"]}), "other_area"),
        (json!({"not_on_reduced": true}), "no_eligible_goods"),
    ] {
        shop.promote(
            "ten",
            merge_patch(json!({"kind": "order_percentage", "percent": "10", "code": "TEN"}), condition),
        )
        .await;
        assert_eq!(shop.quote(json!({"codes": ["ten"]})).await["pricing"]["promotions"][0]["status"], status);
        shop.refuses(json!({"codes": ["ten"]}), "coupon_not_applicable").await;
    }
    shop.promote("ten", json!({"kind": "free_shipping", "code": "TEN", "paused": true})).await;
    assert_eq!(
        shop.refuses(json!({"codes": ["ten"]}), "coupon_not_applicable").await,
        "there is no such code"
    );
}

#[tokio::test]
async fn wrong_rules_are_refused_at_their_members() {
    let shop = Shop::with(&[]).await;
    shop.promote("first", json!({"kind": "free_shipping", "code": "X"})).await;
    for (path, body, pointers) in [
        (
            "promotions/a",
            json!({"name": "a", "kind": "order_amount", "percent": "5"}),
            json!(["/percent", "/amounts"]),
        ),
        (
            "promotions/a",
            json!({"name": "a", "kind": "order_amount", "amounts": [eur(-1)]}),
            json!(["/amounts/0/amount"]),
        ),
        (
            "promotions/a",
            json!({"name": "a", "kind": "free_shipping", "percent": "101"}),
            json!(["/percent"]),
        ),
        ("promotions/a", json!({"name": "a", "kind": "free_shipping", "code": "x"}), json!(["/code"])),
        ("tax", json!({"home": "US-TX", "prices_include_tax": false}), json!(["/home"])),
        ("tax", json!({"home": "DE", "prices_include_tax": true, "revision": 7}), json!(["/revision"])),
        ("shipping", json!({"methods": [{"name": "a", "price": eur(1)}]}), json!(["/methods/0/zone"])),
        ("prices", json!({"variants": [{"sku": "NONE", "rules": []}]}), json!(["/variants/0/sku"])),
    ] {
        assert_eq!(
            each(&shop.send(&format!("PUT /admin/v1/{path}"), body).await.json()["errors"], "/pointer"),
            pointers
        );
    }
}

#[tokio::test]
async fn a_draft_is_tried_on_past_orders_and_changes_nothing() {
    let shop = Shop::with(&[(1000, 1)]).await;
    for quantity in 1..=60 {
        shop.place(json!({"lines": [{"sku": "S0", "quantity": quantity}]})).await.expect(201);
    }
    shop.place(json!({"payment": null})).await.expect(201);
    let before = shop.harness.core.store_digest();
    let simulate =
        async |draft| shop.send("POST /admin/v1/simulations", draft).await.expect(200)["result"].take();
    let draft = json!({"name": "big", "code": "BIG", "kind": "order_amount", "amounts": [eur(500)], "min_quantity": 41});
    let result = simulate(json!({"promotions": [draft]})).await;
    assert_eq!(
        [&result["changed"], &result["orders"], &result["differences"][0]["total"]],
        [20, 60, -10_000]
    );
    let result = simulate(json!({"tax": {"home": "DE", "prices_include_tax": false}})).await;
    assert_eq!(result["differences"][0]["tax"], 190 * 1830);
    let result =
        simulate(json!({"shipping": {"methods": [{"name": "a", "zone": ["AT"], "price": eur(1)}]}})).await;
    assert_eq!(result["undeliverable"], 60);
    assert_eq!(simulate(json!({"until": "2001-01-01T00:00:00Z"})).await["orders"], 0);
    assert_eq!(shop.harness.core.store_digest(), before);
}

#[tokio::test]
async fn excluded_products_get_no_discount_and_free_shipping_keeps_to_its_method() {
    let shop = Shop::with(&[(1000, 1), (2000, 1), (4000, 1)]).await;
    let method = |name, price| json!({"name": name, "zone": ["*"], "price": shop.money(price)});
    shop.change("PUT /admin/v1/shipping", json!({"methods": [method("post", 5), method("express", 9)]}))
        .await;
    let excluded = json!({"skus": ["S0"], "tags": ["S1"]});
    shop.promote("half", json!({"kind": "order_percentage", "percent": "50", "excluded": excluded})).await;
    shop.promote("free", json!({"kind": "free_shipping", "shipping_methods": ["post"]})).await;
    assert_eq!(shop.total().await, 5000);
    let express = shop.order(json!({"shipping_method": "express"})).await;
    assert_eq!(express["total"]["amount"], 5009);
    assert_eq!(express["pricing"]["promotions"][1]["status"], "other_shipping_method");
}

#[tokio::test]
async fn generated_codes_are_used_once_exported_and_deleted_with_their_promotion() {
    let shop = Shop::with(&[(1000, 1)]).await;
    let once = json!({"kind": "order_percentage", "percent": "10", "single_use_codes": true});
    shop.promote("once", once.clone()).await;
    let path = "/admin/v1/promotions/once/codes";
    let post = format!("POST {path}");
    let get = format!("GET {path}");
    let generate =
        || shop.harness.admin(&post, &["idempotency-key: codes"], r#"{"count": 2000, "prefix": "tea"}"#);
    let codes = generate().await.expect(200)["codes"].take();
    assert_eq!(generate().await.expect(200)["codes"], codes);
    shop.send(&post, json!({"count": 1, "prefix": "=1"})).await.expect(422);
    shop.send(&post, json!({"count": 1})).await.expect(200);

    let code = codes[0].as_str().unwrap();
    let with_code = json!({"codes": [code.to_lowercase()]});
    assert_eq!(shop.total().await, 1000);
    assert_eq!(shop.order(with_code.clone()).await["total"]["amount"], 900);
    assert!(shop.place(with_code).await.verdict().1.starts_with("coupon_"));
    let csv = shop.harness.admin(&get, &[], "").await.text;
    assert_eq!((csv.lines().count(), csv.matches(",unused").count()), (2002, 2000));
    assert!(code.starts_with("TEA-") && !csv.contains(&format!("{code},unused")));
    let found = shop.get(&format!("/admin/v1/promotions?q={code}&status=active")).await;
    assert_eq!(found["data"][0]["codes"], 2001);

    let stale = format!("if-match: \"r{}\"", found["data"][0]["revision"]);
    let mut paused = found["data"][0]["promotion"].clone();
    paused["paused"] = json!(true);
    for status in [204, 412] {
        let put = shop.harness.admin("PUT /admin/v1/promotions/once", &[&stale], &paused.to_string()).await;
        assert_eq!(put.status, status);
    }
    assert_eq!(shop.harness.admin("DELETE /admin/v1/promotions/once", &[], "").await.status, 204);
    let namesake = shopnode_api_types::merge_patch(once, json!({"name": "once"}));
    let refused = shop.send("PUT /admin/v1/promotions/once", namesake.clone()).await;
    assert_eq!(refused.json()["code"], "already_exists");
    // An undo brings it back, without its codes.
    shop.harness.run(shop::pricing::PutPromotion { promotion: serde_json::from_value(namesake).unwrap() });
    assert_eq!(shop.place(json!({"codes": [codes[1]]})).await.verdict().1, "coupon_not_applicable");
}
