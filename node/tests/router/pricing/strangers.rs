//! An email address that is not proven reveals nothing about its owner, and costs the owner nothing.

use std::sync::atomic::Ordering;

use serde_json::{Value, json};
use shopnode_api_types::merge_patch;
use shopnode_gateway::testing::TestResponse;

use super::{Shop, due, each, eur};
use crate::sign_in::{OWN_PAGE, browser, harness, mailed};

const ADA: &str = "ada@example.com";
const NOBODY: &str = "nobody@example.com";

async fn promoting(promotion: Value) -> Shop {
    let shop = Shop::open(harness(), "EUR", &[(1000, 1)]).await;
    shop.promote("once", merge_patch(json!({"kind": "order_percentage", "percent": "10"}), promotion)).await;
    shop
}

/// Places an order as a guest, or with the cookie of a session.
async fn place(shop: &Shop, session: Option<&str>, changes: Value) -> TestResponse {
    let key = format!("idempotency-key: {}", shop.requests.replace(shop.requests.get() + 1));
    let fields: Vec<&str> = [key.as_str(), OWN_PAGE].into_iter().chain(session).collect();
    let body =
        shop.body(merge_patch(json!({"payment": {"provider": "sandbox", "method": "card_ok"}}), changes));
    shop.harness.call("POST /store/v1/orders", &fields, &body.to_string()).await
}

fn limits() -> [Value; 2] {
    [
        json!({"first_order": true, "guests": "allowed"}),
        json!({"max_uses_per_customer": 1, "guests": "allowed"}),
    ]
}

#[tokio::test]
async fn a_typed_address_changes_no_quote_error_or_total() {
    for (limit, codes) in
        limits().into_iter().flat_map(|limit| [(limit.clone(), vec!["ONCE"]), (limit, vec![])])
    {
        let shop = promoting(merge_patch(limit, json!({"code": codes.first()}))).await;
        shop.order(json!({"email": ADA, "codes": codes})).await;
        let eve = browser(&shop.harness, "eve@example.com").await;
        for session in [None, Some(eve.as_str())] {
            let mut seen = Vec::new();
            for email in [ADA, NOBODY] {
                let order = json!({"email": email, "codes": codes});
                let fields: Vec<&str> = [OWN_PAGE].into_iter().chain(session).collect();
                let cart = shop.cart(order.clone()).to_string();
                let quote = shop.harness.call("POST /store/v1/quotes", &fields, &cart).await.expect(200);
                let wrong =
                    place(&shop, session, merge_patch(order, json!({"expected_total": eur(1)}))).await;
                seen.push((quote, wrong.json()["detail"].take()));
            }
            assert_eq!(seen[0], seen[1]);
        }
        assert_eq!(due(&place(&shop, None, json!({"email": ADA, "codes": codes})).await.expect(201)).1, 900);
    }
}

#[tokio::test]
async fn a_stranger_uses_up_nothing_of_the_owner_s() {
    for limit in limits() {
        let shop = promoting(merge_patch(limit, json!({"code": "ONCE"}))).await;
        let order = json!({"email": ADA, "codes": ["ONCE"]});
        let eve = browser(&shop.harness, "eve@example.com").await;
        place(&shop, None, order.clone()).await.expect(201);
        place(&shop, Some(&eve), order.clone()).await.expect(201);
        // A free order is confirmed at once.
        shop.promote("free", json!({"kind": "order_percentage", "percent": "100", "code": "FREE"})).await;
        let free = place(&shop, None, json!({"email": ADA, "codes": ["FREE"]})).await.expect(201);
        assert_eq!(free["status"], "open");

        let ada = browser(&shop.harness, ADA).await;
        assert_eq!(due(&place(&shop, Some(&ada), order).await.expect(201)).1, 900);
        let again = place(&shop, Some(&ada), json!({"email": NOBODY, "codes": ["ONCE"]})).await;
        assert_eq!(again.json()["code"], "coupon_held");
    }
}

#[tokio::test]
async fn a_limit_per_customer_holds_for_guests() {
    let order = json!({"email": ADA, "codes": ["ONCE"]});
    for limit in limits() {
        let shop = promoting(merge_patch(limit.clone(), json!({"code": "ONCE", "guests": null}))).await;
        assert_eq!(place(&shop, None, order.clone()).await.json()["code"], "coupon_not_applicable");
        let ada = browser(&shop.harness, ADA).await;
        assert_eq!(due(&place(&shop, Some(&ada), order.clone()).await.expect(201)).1, 900);

        let shop = promoting(merge_patch(limit, json!({"code": "ONCE"}))).await;
        place(&shop, None, order.clone()).await.expect(201);
        assert_eq!(place(&shop, None, order.clone()).await.json()["code"], "coupon_held");
        place(&shop, None, json!({"email": NOBODY, "codes": ["ONCE"]})).await.expect(201);
    }
}

#[tokio::test]
async fn the_merchant_decides_whether_guests_get_a_limited_promotion() {
    let shop = promoting(json!({"first_order": true, "code": "ONCE"})).await;
    let findings = async || {
        let mut found = shop.get("/admin/v1/cluster/findings").await["data"].take();
        found.as_array_mut().unwrap().retain(|finding| finding["code"] == "promotion_open_to_guests");
        each(&found, "/code")
    };
    assert_eq!(findings().await, json!([]));
    shop.harness.core.active_version.store(11, Ordering::Relaxed);
    assert_eq!(findings().await, json!(["promotion_open_to_guests"]));
    for (guests, code) in [("allowed", Value::Null), ("refused", json!("coupon_not_applicable"))] {
        let promotion = json!({"kind": "order_percentage", "percent": "10", "first_order": true, "code": "ONCE", "guests": guests});
        shop.promote("once", promotion).await;
        assert_eq!(findings().await, json!([]));
        assert_eq!(place(&shop, None, json!({"codes": ["ONCE"]})).await.json()["code"], code);
    }
    let ada = browser(&shop.harness, ADA).await;
    place(&shop, Some(&ada), json!({"codes": ["ONCE"]})).await.expect(201);
}

#[tokio::test]
async fn unpaid_orders_do_not_hide_a_first_order() {
    let shop = promoting(json!({"first_order": true, "code": "ONCE"})).await;
    let ada = browser(&shop.harness, ADA).await;
    let later = json!({"payment": {"provider": "manual", "method": null}});
    assert_eq!(place(&shop, Some(&ada), later).await.expect(201)["status"], "open");
    for _ in 0..20 {
        place(&shop, Some(&ada), json!({})).await.expect(201);
    }
    let again = place(&shop, Some(&ada), json!({"codes": ["ONCE"]})).await;
    assert_eq!(again.json()["code"], "coupon_not_applicable");
}

#[tokio::test]
async fn creating_a_customer_does_not_reveal_an_account() {
    let shop = Shop::open(harness(), "EUR", &[]).await;
    let ada = browser(&shop.harness, ADA).await;
    let me = shop.harness.call("GET /store/v1/me", &[&ada], "").await.expect(200);
    let body = json!({"email": ADA, "name": "Eve"});
    let told = shop.harness.call("POST /store/v1/customers", &[], &body.to_string()).await.expect(201);
    assert_ne!(told["id"], me["id"]);
    assert_eq!(shop.get("/admin/v1/customers").await["data"], json!([me]));
    shop.send("POST /store/v1/customers", body).await.expect(409);
}

#[tokio::test]
async fn a_stranger_cannot_reserve_an_address() {
    let shop = Shop::open(harness(), "EUR", &[]).await;
    let harness = &shop.harness;
    let email = "new@example.com";
    let body = json!({"email": email}).to_string();
    harness.call("POST /store/v1/customers", &[], &body).await.expect(201);
    let ada = browser(harness, ADA).await;
    // Emails of the same millisecond have no order.
    tokio::time::sleep(std::time::Duration::from_millis(2)).await;
    harness.call("POST /store/v1/me/email/code", &[&ada, OWN_PAGE], &body).await.expect(202);
    let change = json!({"email": email, "code": mailed(harness)}).to_string();
    let me = harness.call("PUT /store/v1/me/email", &[&ada, OWN_PAGE], &change).await.expect(200);
    assert_eq!(
        each(&shop.get("/admin/v1/customers?email=new@example.com").await["data"], "/id"),
        json!([me["id"]])
    );
}
