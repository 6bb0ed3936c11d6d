//! Limits on the uses of promotions.

use serde_json::{Value, json};
use shopnode_api_types::merge_patch;

use super::{Shop, due, id};

async fn with_code(limit: Value) -> Shop {
    let shop = Shop::with(&[(1000, 1)]).await;
    shop.promote(
        "once",
        merge_patch(json!({"kind": "order_percentage", "percent": "10", "code": "ONCE"}), limit),
    )
    .await;
    shop
}

fn by(name: &str) -> Value {
    json!({"codes": ["once"], "email": format!("{name}@example.com")})
}

fn unpaid(name: &str) -> Value {
    merge_patch(json!({"payment": null}), by(name))
}

#[tokio::test]
async fn a_use_is_held_then_used_and_comes_back_with_a_cancellation() {
    let shop = with_code(json!({"max_uses": 1})).await;
    let first = shop.place(unpaid("a")).await.expect(201);
    shop.refuses(by("b"), "coupon_held").await;
    let path = format!("POST /store/v1/orders/{}", id(&first));
    shop.change(&format!("{path}/payment-attempts"), json!({"provider": "manual"})).await;
    shop.refuses(by("b"), "coupon_exhausted").await;
    shop.change(&format!("{path}/cancel"), json!({})).await;
    assert_eq!(due(&shop.order(by("b")).await).1, 900);
    assert_eq!(shop.get("/admin/v1/promotions/once").await["uses"], json!({"held": 0, "used": 1}));
}

#[tokio::test]
async fn a_limit_for_each_customer_holds_for_guests_and_for_other_addresses() {
    let shop = with_code(json!({"max_uses_per_customer": 1})).await;
    let customer = shop.customer(json!({})).await;
    shop.order(merge_patch(by("a"), customer.clone())).await;
    shop.refuses(by("A"), "coupon_exhausted").await;
    shop.refuses(merge_patch(by("b"), customer), "coupon_exhausted").await;
    shop.order(by("b")).await;
}

#[tokio::test]
async fn there_is_one_first_order() {
    let shop = with_code(json!({"first_order": true, "guests": "allowed"})).await;
    shop.order(json!({"email": "a@example.com"})).await;
    shop.refuses(by("a"), "coupon_not_applicable").await;
    let by_stranger =
        shop.harness.call("POST /store/v1/quotes", &[], &shop.cart(by("a")).to_string()).await.expect(200);
    assert_eq!(by_stranger["obstacles"], json!([]), "a guest learns who has bought");
    shop.place(unpaid("b")).await.expect(201);
    shop.refuses(by("b"), "coupon_held").await;
}

#[tokio::test]
async fn an_automatic_promotion_just_ends() {
    let shop = with_code(json!({"max_uses": 1, "code": null})).await;
    assert_eq!([shop.total().await, shop.total().await], [900, 1000]);
}

#[tokio::test]
async fn a_customer_s_use_comes_back_with_a_cancellation() {
    let shop = with_code(json!({"max_uses_per_customer": 1})).await;
    let first = shop.order(by("a")).await;
    shop.refuses(by("a"), "coupon_exhausted").await;
    shop.change(&format!("POST /store/v1/orders/{}/cancel", id(&first)), json!({})).await;
    assert_eq!(due(&shop.order(by("a")).await).1, 900);
}

#[tokio::test]
async fn a_storefront_cannot_read_codes() {
    let shop = with_code(json!({})).await;
    let storefront = format!("authorization: Bearer {}", shop.harness.client("catalog:read orders:place").1);
    for path in ["promotions", "promotions/once", "prices"] {
        shop.harness.call(&format!("GET /admin/v1/{path}"), &[&storefront], "").await.expect(403);
    }
}
