//! A quote takes the body of the order that will follow.

use serde_json::json;

use super::{Shop, due};

#[tokio::test]
async fn a_quote_takes_the_body_of_an_order() {
    let shop = Shop::with(&[(1190, 1)]).await;
    shop.tax(json!({})).await;
    let body = shop.body(json!({
        "shipping_address": {"line2": "c/o Grace", "company": "Ada Ltd", "district": "Mitte", "phone": "030 901820"},
        "billing_address": {"country": "DE"}, "phone": "030 901820", "expected_total": shop.money(1190),
        "details": {"note": "Ring twice", "vat_id": "DE123456789"},
    }));
    assert_eq!(due(&shop.send("POST /store/v1/quotes", body.clone()).await.expect(200)), (190, 1190));
    shop.send("POST /store/v1/orders", body).await.expect(201);
    for (changes, pointer) in [
        (json!({"details": {"vat_id": "none"}}), "/details/vat_id"),
        (json!({"details": {"vat_id": "FR100"}, "vat_id": "FR200"}), "/vat_id"),
    ] {
        let problem = shop.send("POST /store/v1/quotes", shop.cart(changes)).await.expect(422);
        assert_eq!(problem["errors"][0]["pointer"], pointer);
    }
    let misspelled = shop.cart(json!({"shipping_address": {"zip": "10115"}}));
    assert!(shop.send("POST /store/v1/quotes", misspelled).await.status.is_client_error());
}

#[tokio::test]
async fn a_quote_knows_every_field_of_an_order() {
    let document = Shop::with(&[]).await.get("/openapi.json").await;
    let fields = |name: &str| document["components"]["schemas"][name]["properties"].as_object().unwrap();
    for (order, quote) in [("PlaceOrderInput", "QuoteInput"), ("Address", "PlaceInput")] {
        for field in fields(order).keys() {
            assert!(fields(quote).contains_key(field), "{quote} lacks {field}");
        }
    }
}
