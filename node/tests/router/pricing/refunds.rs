//! What goes back for units of a priced order.

use serde_json::{Value, json};
use shopnode_api_types::merge_patch;

use super::{Shop, due, eur, id, to};

async fn paid(shop: &Shop, changes: Value) -> Value {
    let order = shop.order(changes).await;
    shop.change(&format!("POST /admin/v1/orders/{}/mark-paid", id(&order)), json!({})).await;
    order
}

/// Cancels units of a line, and returns the tax that the order loses and the refund.
async fn give_back(shop: &Shop, order: &mut Value, line: u16, quantity: u32) -> (i64, i64) {
    let tax = due(order).0;
    let path = format!("POST /admin/v1/orders/{}/cancel", id(order));
    *order = shop.send(&path, json!({"lines": [{"line": line, "quantity": quantity}]})).await.expect(200);
    (
        tax - due(order).0,
        order["refunds"].as_array().unwrap().last().unwrap()["amount"]["amount"].as_i64().unwrap(),
    )
}

#[tokio::test]
async fn units_give_the_same_sum_one_by_one_as_at_once() {
    let mut shop = Shop::with(&[(999, 3)]).await;
    shop.add(100, 1, json!({"tax_category": "zero"})).await;
    shop.tax(json!({})).await;
    shop.promote("off", json!({"kind": "order_amount", "amounts": [eur(334)], "products": {"skus": ["S0"]}}))
        .await;
    let mut order = paid(&shop, json!({})).await;
    let mut other = paid(&shop, json!({})).await;
    assert_eq!(shop.harness.admin("DELETE /admin/v1/promotions/off", &[], "").await.status, 204);
    for expected in [(142, 888), (141, 887), (142, 888)] {
        assert_eq!(give_back(&shop, &mut order, 0, 1).await, expected);
    }
    assert_eq!((due(&order), &order["discount"]), ((0, 100), &eur(0)));
    assert_eq!(give_back(&shop, &mut other, 0, 2).await, (283, 1775));
}

#[tokio::test]
async fn the_free_unit_of_a_set_has_a_value() {
    let shop = Shop::with(&[(3000, 2), (2000, 1)]).await;
    shop.promote("sets", json!({"kind": "buy_x_get_y", "buy": 2, "get": 1})).await;
    let mut order = paid(&shop, json!({})).await;
    assert_eq!(give_back(&shop, &mut order, 0, 1).await.1, 2250);
    assert_eq!(give_back(&shop, &mut order, 1, 1).await.1, 1500);
}

#[tokio::test]
async fn a_withdrawal_includes_standard_delivery() {
    let shop = Shop::with(&[(1210, 1)]).await;
    shop.tax(json!({"home": "NL"})).await;
    let method = |name: &str, price| json!({"name": name, "zone": ["NL"], "price": eur(price)});
    shop.change("PUT /admin/v1/shipping", json!({"methods": [method("post", 605), method("express", 1210)]}))
        .await;
    assert_eq!(give_back(&shop, &mut paid(&shop, to("NL")).await, 0, 1).await.1, 1815);
    let express = paid(&shop, merge_patch(to("NL"), json!({"shipping_method": "express"}))).await;
    assert_eq!((&express["total"], &express["withdrawal_value"]), (&eur(2420), &eur(1815)));
    let refund = format!("POST /admin/v1/orders/{}/refunds", id(&express));
    let refunded = shop.send(&refund, json!({"amount": express["withdrawal_value"]})).await.expect(200);
    assert_eq!(refunded["refunds"][0]["amount"], eur(1815));
}

#[tokio::test]
async fn no_more_goes_back_than_was_paid() {
    let shop = Shop::with(&[(10_000, 1)]).await;
    let line =
        format!("POST /admin/v1/payments/{}/refunds", id(&paid(&shop, json!({})).await["payment_attempt"]));
    shop.change(&line, json!({"amount": eur(6000)})).await;
    let refused = shop.send(&line, json!({"amount": eur(5000)})).await.expect(422);
    assert_eq!(refused["errors"][0]["pointer"], "/amount");
    assert!(refused["detail"].as_str().unwrap().contains("40.00"), "{refused}");
}

/// Sends a request about an order, and returns the order.
async fn act(shop: &Shop, order: &Value, verb: &str, body: Value) -> Value {
    let response = shop.send(&format!("POST /admin/v1/orders/{}/{verb}", id(order)), body).await;
    assert!(response.status.is_success(), "{verb}: {}", response.text);
    response.json()
}

fn units(line: u16, quantity: u32) -> Value {
    json!({"lines": [{"line": line, "quantity": quantity}]})
}

#[tokio::test]
async fn a_refund_and_a_cancellation_add_up_in_either_order() {
    let shop = Shop::with(&[(1190, 1), (1070, 1)]).await;
    for of_mug in [json!({"amount": eur(1190)}), units(0, 1)] {
        let steps = [("refunds", of_mug), ("cancel", units(1, 1))];
        for sequence in [[0, 1], [1, 0]] {
            let mut order = paid(&shop, json!({})).await;
            act(&shop, &order, "fulfilments", units(0, 1)).await;
            for (verb, body) in sequence.map(|step| steps[step].clone()) {
                order = act(&shop, &order, verb, body).await;
            }
            assert_eq!(order["payment_attempt"]["refunded"], eur(2260), "{sequence:?}");
        }
    }
}

#[tokio::test]
async fn a_refunded_order_is_not_offered_for_shipping() {
    let shop = Shop::with(&[(1000, 1)]).await;
    let order = act(&shop, &paid(&shop, json!({})).await, "refunds", json!({})).await;
    assert_eq!(order["warnings"][0]["code"], "items_refunded");
    assert_eq!(shop.get("/admin/v1/orders?view=to_ship").await["data"], json!([]));
    assert_eq!(shop.get("/admin/v1/packing-list?orders=1001").await["skipped"], json!([1001]));
    let page = shop.harness.admin(&format!("GET /console/orders/{}", id(&order)), &[], "").await.text;
    assert!(page.contains("Cancel them") && !page.contains("Mark as shipped"), "{page}");
}

#[tokio::test]
async fn a_refund_records_what_it_is_for() {
    let shop = Shop::with(&[(1000, 3), (500, 1)]).await;
    shop.ship_for(490).await;
    shop.promote("off", json!({"kind": "order_amount", "amounts": [eur(100)], "products": {"skus": ["S0"]}}))
        .await;
    let order = paid(&shop, json!({})).await;
    act(&shop, &order, "fulfilments", units(0, 2)).await;
    let check = async |verb, body, lines: &[(u16, u32, i64)], shipping, goodwill| {
        let line = |(line, quantity, amount): &(u16, u32, i64)| json!({"line": line, "quantity": quantity, "amount": eur(*amount)});
        let lines: Vec<Value> = lines.iter().map(line).collect();
        let refunds = act(&shop, &order, verb, body).await["refunds"].take();
        assert_eq!(
            refunds.as_array().unwrap().last().unwrap()["purpose"],
            json!({"lines": lines, "shipping": eur(shipping), "goodwill": eur(goodwill)})
        );
    };
    let refused_at = async |body| {
        let refused = shop.send(&format!("POST /admin/v1/orders/{}/refunds", id(&order)), body).await;
        refused.expect(422)["errors"][0]["pointer"].take()
    };
    check("refunds", json!({"amount": eur(5)}), &[], 0, 5).await;
    check("refunds", merge_patch(units(0, 1), json!({"shipping": eur(400)})), &[(0, 1, 967)], 400, 0).await;
    assert_eq!(refused_at(units(0, 2)).await, "/lines/0/quantity");
    assert_eq!(refused_at(units(1, 1)).await, "/lines/0/quantity", "it has not shipped");
    assert_eq!(refused_at(units(2, 1)).await, "/lines/0/line");
    assert_eq!(refused_at(json!({"shipping": eur(91)})).await, "/shipping");
    check("cancel", units(0, 1), &[(0, 1, 967)], 0, 0).await;
    check("refunds", json!({}), &[(0, 1, 966), (1, 1, 500)], 85, 0).await;
}
