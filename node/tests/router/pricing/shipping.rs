//! Zones, methods and tracking.

use serde_json::json;

use super::{Shop, due, each, eur, id, to};

#[tokio::test]
async fn a_code_costs_free_shipping_only_if_the_merchant_says_so() {
    let shop = Shop::with(&[(5000, 1)]).await;
    shop.promote("ten", json!({"kind": "order_amount", "amounts": [eur(1000)], "code": "TEN"})).await;
    for (after, total) in [(false, 4000), (true, 4490)] {
        let method = json!({"name": "post", "zone": ["DE"], "price": eur(490), "free_from": eur(5000)});
        shop.change(
            "PUT /admin/v1/shipping",
            json!({"thresholds_after_discounts": after, "methods": [method]}),
        )
        .await;
        assert_eq!(due(&shop.order(json!({"codes": ["TEN"]})).await).1, total);
    }
}

#[tokio::test]
async fn an_address_gets_the_methods_of_its_closest_zone() {
    let mut shop = Shop::with(&[]).await;
    shop.add(1000, 4, json!({"weight_grams": 500})).await;
    shop.add(1000, 1, json!({"needs_shipping": false})).await;
    let tiers = json!([{"from": 2000, "price": eur(600)}, {"from": 2001, "price": eur(700)}]);
    let methods = json!([
        {"name": "letter", "zone": ["DE"], "price": eur(100), "max_grams": 1999},
        {"name": "weight", "zone": ["DE", "AT"], "basis": "weight", "price": eur(500), "tiers": tiers},
        {"name": "value", "zone": ["DE"], "basis": "subtotal", "price": eur(500), "tiers": tiers},
        {"name": "units", "zone": ["DE"], "basis": "units", "price": eur(200)},
        {"name": "boat", "zone": ["DE/259"], "price": eur(2000)},
        {"name": "counter", "pickup_at": "DE", "price": eur(0)},
    ]);
    shop.change("PUT /admin/v1/shipping", json!({"methods": methods})).await;
    assert_eq!(
        each(&shop.quote(json!({})).await["shipping_options"], "/price/amount"),
        json!([0, 600, 700, 800])
    );
    let pickup = json!({"shipping_method": "counter", "shipping_address": null});
    let download = json!({"lines": [shop.lines[1]], "shipping_address": null});
    for (changes, price) in [
        (json!({}), 600),
        (json!({"shipping_method": "units"}), 800),
        (to("DE/D-25980"), 2000),
        (pickup, 0),
        (download, 0),
    ] {
        assert_eq!(shop.order(changes).await["shipping"], eur(price));
    }
    assert!(shop.refuses(to("FR"), "no_delivery").await.ends_with("AT, DE, DE/259"));
    shop.refuses(json!({"shipping_method": "letter"}), "no_delivery").await;
    shop.refuses(json!({"shipping_address": null}), "invalid_value").await;
}

#[tokio::test]
async fn rates_by_weight_and_goods_without_a_weight_exclude_each_other() {
    let letter = json!({"name": "letter", "zone": ["DE"], "price": eur(100), "max_grams": 500});
    let table = json!({"methods": [letter]});
    let shop = Shop::with(&[(1000, 1)]).await;
    shop.send("PUT /admin/v1/shipping", table.clone()).await.expect(422);
    // As in a shop from before the check.
    shop.harness.run(shop::pricing::SetShipping { table: serde_json::from_value(table).unwrap() });
    assert!(shop.get("/admin/v1/cluster/findings").await.to_string().contains("weight_missing"));

    let mut product =
        json!({"title": "Pot", "status": "published", "variants": [{"sku": "POT", "prices": [eur(100)]}]});
    let refused = shop.send("POST /admin/v1/products", product.clone()).await.expect(422);
    assert_eq!(refused["errors"][0]["pointer"], "/variants/0/details/weight_grams");
    product["variants"][0]["details"] = json!({"weight_grams": 0});
    shop.send("POST /admin/v1/products", product).await.expect(201);
}

#[tokio::test]
async fn a_shipment_gets_its_carrier_s_link() {
    let shop = Shop::with(&[(1000, 1)]).await;
    shop.change("PUT /admin/v1/shipping", json!({"carriers": {"DHL": "https://dhl.example/?n={number}"}}))
        .await;
    let line = format!("POST /admin/v1/orders/{}/fulfilments", id(&shop.order(json!({})).await));
    let order =
        shop.send(&line, json!({"tracking": {"carrier": "dhl", "number": "00 34&x"}})).await.expect(201);
    assert_eq!(order["fulfilments"][0]["tracking"]["url"], "https://dhl.example/?n=0034%26x");
}

#[tokio::test]
async fn a_code_never_raises_the_total() {
    let shop = Shop::with(&[(6000, 1)]).await;
    let method = json!({"name": "post", "zone": ["DE"], "price": eur(990), "free_from": eur(5000)});
    shop.change("PUT /admin/v1/shipping", json!({"thresholds_after_discounts": true, "methods": [method]}))
        .await;
    shop.promote("six", json!({"kind": "order_amount", "amounts": [eur(600)]})).await;
    for (amount, total, status) in
        [(400, 5000, "applied"), (500, 5400, "better_offer"), (2000, 4390, "applied")]
    {
        shop.promote("code", json!({"kind": "order_amount", "amounts": [eur(amount)], "code": "CODE"})).await;
        let quote = shop.quote(json!({"codes": ["CODE"]})).await;
        assert_eq!((due(&quote).1, &quote["pricing"]["promotions"][0]["status"]), (total, &json!(status)));
    }
}

#[tokio::test]
async fn an_automatic_discount_stays_out_if_it_costs_more_in_shipping() {
    let shop = Shop::with(&[(6000, 1)]).await;
    let method = json!({"name": "post", "zone": ["DE"], "price": eur(990), "free_from": eur(5000)});
    shop.change("PUT /admin/v1/shipping", json!({"thresholds_after_discounts": true, "methods": [method]}))
        .await;
    shop.promote("six", json!({"kind": "order_amount", "amounts": [eur(600)]})).await;
    for (amount, total) in [(400, 5000), (500, 5400), (2000, 4390)] {
        shop.promote("other", json!({"kind": "order_amount", "amounts": [eur(amount)]})).await;
        assert_eq!(due(&shop.quote(json!({})).await).1, total);
    }
}

#[tokio::test]
async fn a_simulation_knows_what_was_reduced_and_what_was_picked_up() {
    let shop = Shop::with(&[(1000, 1)]).await;
    let sale = json!({"variants": [{"sku": "S0", "rules": [{"list": "sale", "price": eur(800)}]}]});
    shop.change("PUT /admin/v1/prices", sale).await;
    let counter = json!({"name": "counter", "pickup_at": "DE", "price": eur(0)});
    shop.change("PUT /admin/v1/shipping", json!({"methods": [counter]})).await;
    shop.order(json!({"shipping_method": "counter", "shipping_address": null})).await;
    let simulate =
        async |draft| shop.send("POST /admin/v1/simulations", draft).await.expect(200)["result"].take();
    for (not_on_reduced, changed) in [(false, 1), (true, 0)] {
        let draft = json!({"name": "ten", "kind": "order_percentage", "percent": "10", "not_on_reduced": not_on_reduced});
        assert_eq!(simulate(json!({"promotions": [draft]})).await["changed"], changed);
    }
    let post = json!({"name": "post", "zone": ["*"], "price": eur(490)});
    assert_eq!(simulate(json!({"shipping": {"methods": [post]}})).await["undeliverable"], 1);
}
