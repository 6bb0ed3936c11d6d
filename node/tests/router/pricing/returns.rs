//! Returns at the API, to the cent.

use serde_json::{Value, json};
use shop::payment::PaymentStatus;
use shopnode_api_types::merge_patch;

use super::messages::{card, units};
use super::{Shop, each, eur, id, to};

/// Opens a shop that issues invoices.
async fn open(lines: &[(i64, u32)], home: &str) -> Shop {
    let shop = Shop::with(lines).await;
    shop.tax(json!({"home": home})).await;
    let address =
        json!({"name": "Tea", "line1": "Weg 1", "postal_code": "10115", "city": "Berlin", "country": "DE"});
    let storefront = json!({"access": "open", "identity": {"address": address, "vat_id": "DE123456789"}});
    shop.change("PATCH /admin/v1/storefront", storefront).await;
    shop.change("PATCH /admin/v1/invoice-settings", json!({"issue_on": "payment"})).await;
    shop
}

/// Returns the path of an order that is paid and shipped.
async fn shipped(shop: &Shop, changes: Value) -> String {
    let order = shop.placed(changes).await;
    shop.act(&order, "mark-paid", json!({})).await;
    shop.act(&order, "fulfilments", json!({})).await;
    order
}

/// Previews a request, and sends it with the previewed amount. Returns that amount and the return.
async fn confirm(shop: &Shop, path: &str, mut body: Value) -> (i64, Value) {
    let preview = shop.send(&format!("POST {path}/preview"), body.clone()).await.expect(200);
    body["refund"]["expected_amount"] = preview["amount"].clone();
    let answer = shop.send(&format!("POST {path}"), body).await;
    assert!(answer.status.is_success(), "{}", answer.text);
    assert_eq!(answer.json()["settlement"]["refund"], preview["refund"]);
    (preview["amount"]["amount"].as_i64().unwrap(), answer.json())
}

async fn take_back(shop: &Shop, order: &str, line: u16, quantity: u32) -> i64 {
    let body = json!({"lines": [{"line": line, "quantity": quantity}], "receive": {}, "refund": {}});
    confirm(shop, &format!("{order}/returns"), body).await.0
}

/// Returns the tax and the total of each credit note, oldest first.
async fn credit_notes(shop: &Shop, order: &str) -> Value {
    let order = order.rsplit('/').next().unwrap();
    let notes =
        shop.get(&format!("/admin/v1/invoices?order_id={order}&kind=credit_note&sort=created_at")).await;
    json!([each(&notes["data"], "/tax/amount"), each(&notes["data"], "/total/amount")])
}

/// Withdraws from a whole order, receives its return, and returns the refund.
async fn withdraw(shop: &Shop, order: &str) -> i64 {
    let number = shop.get(order).await["number"].to_string();
    let declaration = json!({"name": "Ada", "email": "ada@example.com", "contract": number});
    shop.change("POST /store/v1/withdrawals", declaration).await;
    let path = format!("/admin/v1/returns/{number}-R1");
    assert_eq!(shop.send(&format!("POST {path}/reject"), json!({})).await.status, 409);
    confirm(shop, &format!("{path}/receive"), json!({"refund": {}})).await.0
}

#[tokio::test]
async fn the_worked_examples_hold() {
    let shop = open(&[(999, 3)], "DE").await;
    shop.promote("off", json!({"kind": "order_amount", "amounts": [eur(334)]})).await;
    let singly = shipped(&shop, json!({})).await;
    let together = shipped(&shop, json!({})).await;
    for expected in [888, 887, 888] {
        assert_eq!(take_back(&shop, &singly, 0, 1).await, expected);
    }
    assert_eq!(credit_notes(&shop, &singly).await, json!([[142, 141, 142], [888, 887, 888]]));
    assert_eq!(take_back(&shop, &together, 0, 2).await, 1775);
    assert_eq!(credit_notes(&shop, &together).await, json!([[283], [1775]]));

    let shop = open(&[(3000, 2), (2000, 1)], "DE").await;
    shop.promote("sets", json!({"kind": "buy_x_get_y", "buy": 2, "get": 1})).await;
    let order = shipped(&shop, json!({})).await;
    assert_eq!((take_back(&shop, &order, 0, 1).await, take_back(&shop, &order, 1, 1).await), (2250, 1500));

    let shop = open(&[(1210, 1)], "NL").await;
    let method = |name: &str, price| json!({"name": name, "zone": ["NL"], "price": eur(price)});
    shop.change("PUT /admin/v1/shipping", json!({"methods": [method("post", 605), method("express", 1210)]}))
        .await;
    for method in ["post", "express"] {
        let order = shipped(&shop, merge_patch(to("NL"), json!({"shipping_method": method}))).await;
        assert_eq!(withdraw(&shop, &order).await, 1815, "{method}");
        assert_eq!(credit_notes(&shop, &order).await, json!([[315], [1815]]), "{method}");
    }
    let two = json!({"lines": [{"sku": "S0", "quantity": 2}], "shipping_method": "express"});
    let half_shipped = shop.placed(merge_patch(to("NL"), two)).await;
    shop.act(&half_shipped, "mark-paid", json!({})).await;
    shop.act(&half_shipped, "fulfilments", units(0, 1)).await;
    shop.act(&half_shipped, "cancel", units(0, 1)).await;
    assert_eq!(withdraw(&shop, &half_shipped).await, 1815);

    let shop = open(&[(4000, 2)], "DE").await;
    shop.change("PATCH /admin/v1/invoice-settings", json!({"separate_test_orders": false})).await;
    let gift = shop.send("POST /admin/v1/gift-cards", json!({"amount": eur(5000)})).await.expect(201);
    let order = shop.placed(json!({"payment": {"provider": "gift_card", "method": gift["code"]}})).await;
    shop.act(&order.replace("/admin", "/store"), "payment-attempts", card()).await;
    shop.card_is(&order, PaymentStatus::Captured).await;
    shop.act(&order, "fulfilments", json!({})).await;
    assert_eq!(take_back(&shop, &order, 0, 1).await, 4000);
    assert_eq!(each(&shop.get(&order).await["refunds"], "/amount/amount"), json!([3000, 1000]));
    assert_eq!(shop.get(&format!("/admin/v1/gift-cards/{}", id(&gift))).await["balance"], eur(1000));

    let shop = open(&[(2000, 5)], "DE").await;
    let order = shipped(&shop, json!({})).await;
    assert_eq!(take_back(&shop, &order, 0, 3).await, 6000);
    let refused = shop.send(&format!("POST {order}/refunds"), json!({"amount": eur(5000)})).await.expect(422);
    assert_eq!(refused["errors"][0]["pointer"], "/amount");
    assert!(refused["detail"].as_str().unwrap().contains("40.00"), "{refused}");
}

#[tokio::test]
async fn only_its_buyer_requests_and_cancels_a_return_and_only_a_cashier_refunds_it() {
    let shop = Shop::with(&[(1000, 2)]).await;
    let harness = &shop.harness;
    let body = shop.body(json!({})).to_string();
    let placed = harness.call("POST /store/v1/orders", &["idempotency-key: order"], &body).await.expect(201);
    let token = format!("shopnode-order-token: {}", placed["order_token"].as_str().unwrap());
    shop.act(&format!("/admin/v1/orders/{}", id(&placed)), "fulfilments", json!({})).await;

    let returns = format!("/store/v1/orders/{}/returns", id(&placed));
    let wanted =
        json!({"lines": [{"line": 0, "quantity": 1, "reason": "damaged", "note": "Torn"}]}).to_string();
    harness.call(&format!("POST {returns}"), &["idempotency-key: 1"], &wanted).await.expect(404);
    let first =
        harness.call(&format!("POST {returns}"), &[&token, "idempotency-key: 1"], &wanted).await.expect(201);
    let cancel = format!("POST /store/v1/returns/{}/cancel", id(&first));
    harness.call(&cancel, &[], "").await.expect(404);
    assert_eq!(harness.call(&cancel, &[&token], "").await.expect(200)["status"], "canceled");
    harness.call(&format!("POST {returns}"), &[&token, "idempotency-key: 2"], &wanted).await.expect(201);
    let listed = harness.call(&format!("GET {returns}"), &[&token], "").await.expect(200);
    assert_eq!(listed["returnable"], json!([{"line": 0, "quantity": 1}]));
    assert_eq!(listed["data"][1]["lines"][0]["note"], "Torn");
    assert_eq!(each(&shop.get("/admin/v1/returns?status=open").await["data"], "/number"), json!(["1001-R2"]));

    let packer = format!("authorization: Bearer {}", harness.key(None, "orders:ship".parse().unwrap()));
    let receive = "POST /admin/v1/returns/1001-r2/receive";
    harness.call(receive, &[&packer, "idempotency-key: 3"], r#"{"refund": {}}"#).await.expect(403);
    harness.call(receive, &[&packer, "idempotency-key: 4"], "").await.expect(200);
    let close = "POST /admin/v1/returns/1001-R2/close";
    harness.call(close, &[&packer, "idempotency-key: 5"], "").await.expect(403);
    for _ in 0..2 {
        let closed = harness.admin(close, &["idempotency-key: close"], r#"{"refund": {}}"#).await.expect(200);
        assert_eq!(closed["settlement"]["credit"], eur(1000));
    }
    let order = shop.get("/admin/v1/orders/1001").await;
    assert_eq!(
        (&order["return_status"], &order["payment_attempt"]["amount"]),
        (&json!("closed"), &eur(1000))
    );
}

#[tokio::test]
async fn an_exchange_and_its_new_order_name_each_other() {
    let mut shop = open(&[(1190, 1)], "DE").await;
    shop.ship_for(500).await;
    let order = shipped(&shop, json!({})).await;
    shop.add(2380, 1, json!({})).await;
    let refund = json!({"exchange": {"lines": [{"sku": "s1", "quantity": 1}]}});
    let body = json!({"lines": [{"line": 0, "quantity": 1}], "receive": {}, "refund": refund});
    let (amount, exchanged) = confirm(&shop, &format!("{order}/returns"), body).await;
    assert_eq!((amount, &exchanged["settlement"]["exchanged"]), (0, &eur(1190)));
    assert_eq!(credit_notes(&shop, &order).await, json!([[190], [1190]]));

    let path = format!("/admin/v1/orders/{}", exchanged["settlement"]["exchange_order_id"].as_str().unwrap());
    let new = shop.get(&path).await;
    assert_eq!((&new["exchange_of"], &new["total"]), (&exchanged["id"], &eur(2380)));
    assert_eq!(
        (&new["status"], &new["payment_status"]),
        (&json!("pending_payment"), &json!("partially_paid"))
    );
    let timeline = shop.get(&format!("{path}/timeline")).await.to_string();
    assert!(timeline.contains("order.payment_requested"), "{timeline}");

    let pages = [format!("/console/returns/{}", id(&exchanged)), path.replace("/admin/v1", "/console")];
    for path in pages.iter().map(String::as_str).chain(["/console/returns?all=true"]) {
        let page = shop.harness.admin(&format!("GET {path}"), &["accept: text/html"], "").await;
        assert!(page.status == 200 && page.text.contains("1001-R1"), "{path}: {}", page.text);
    }
}
