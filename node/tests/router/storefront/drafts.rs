//! Draft orders, their payment links, and what the shop then knows about their buyers.

use serde_json::{Value, json};

use super::{Shop, euros, has};

fn content(email: &str) -> Value {
    let address =
        json!({"name": "Ada", "line1": "Weg 3", "postal_code": "10115", "city": "Berlin", "country": "DE"});
    json!({
        "currency": "EUR", "email": email, "shipping_address": address, "discount": {"amount": euros(100)},
        "lines": [{"sku": "tea", "quantity": 2, "unit_price": euros(700)}, {"title": "Engraving", "quantity": 1, "unit_price": euros(500)}],
    })
}

/// Creates a draft, and returns its path.
async fn draft(shop: &Shop, content: Value) -> String {
    format!("/admin/v1/drafts/{}", shop.admin("POST /admin/v1/drafts", content).await["id"].as_str().unwrap())
}

async fn get(shop: &Shop, path: &str) -> Value {
    shop.harness.admin(&format!("GET {path}"), &[], "").await.expect(200)
}

#[tokio::test]
async fn a_payment_link_opens_one_order_at_the_agreed_price() {
    let shop = Shop::open().await;
    let path = draft(&shop, content("ada@example.com")).await;
    assert_eq!(get(&shop, &path).await["total"], euros(2_290));
    let quote = shop.admin("POST /admin/v1/draft-quotes", content("ada@example.com")).await;
    assert_eq!(quote["total"], euros(2_290));
    let place = format!("POST {path}/place");
    let link = json!({"payment": "link"}).to_string();
    // A storefront may place orders, but not at its own prices. The warehouse may change orders, but not place them.
    for scopes in ["orders:place", "orders:read orders:write"] {
        let key = format!("authorization: Bearer {}", shop.harness.key(None, scopes.parse().unwrap()));
        shop.harness.call(&place, &[&key, "idempotency-key: a"], &link).await.expect(403);
    }
    let placed = shop.harness.admin(&place, &["idempotency-key: b"], &link).await.expect(201);
    assert_eq!(shop.harness.admin(&place, &["idempotency-key: b"], &link).await.expect(201), placed);
    shop.harness.admin(&place, &["idempotency-key: c"], &link).await.expect(409);

    let url = placed["payment_link"]["url"].as_str().unwrap();
    let page = url.strip_prefix("https://shop.example").unwrap();
    let mut browser = shop.browser();
    has(&browser.page(page).await, &["Your order is reserved until", "Engraving", "Pay €22.90"]);
    browser.post(&format!("{page}/pay"), &[("payment", "manual:transfer")]).await;
    has(&browser.page(page).await, &["DE89 3704"]);
    assert_eq!(shop.orders().await.len(), 1);
}

#[tokio::test]
async fn a_privacy_request_covers_all_that_has_the_address_and_nothing_else() {
    let shop = Shop::open().await;
    let ada = shop
        .admin("POST /admin/v1/customers", json!({"email": "ada@example.com", "internal": {"note": "Calls"}}))
        .await;
    let mut own = content("other@example.com");
    own["customer_id"] = ada["id"].clone();
    for mut content in [own, content("Ada@example.com"), content("ada@example.com.au")] {
        content["lines"][0]["quantity"] = 1.into();
        let path = draft(&shop, content).await;
        let placed = shop.admin(&format!("POST {path}/place"), json!({"payment": "paid"})).await;
        let notes = format!("POST /admin/v1/orders/{}/notes", placed["order"]["number"]);
        shop.admin(&notes, json!({"text": "Rang twice"})).await;
        let ship = format!("POST /admin/v1/orders/{}/fulfilments", placed["order"]["number"]);
        shop.admin(&ship, json!({})).await;
    }
    draft(&shop, content("ada@example.com")).await;
    let customers = get(&shop, "/admin/v1/customers?purchases=true").await;
    assert_eq!(customers["data"][0]["purchases"]["spent"], json!([euros(1_590)]));
    assert_eq!(get(&shop, "/admin/v1/guests").await["data"].as_array().unwrap().len(), 2);

    let export = get(&shop, "/admin/v1/privacy/export?email=ADA@example.com").await;
    let counts =
        ["customers", "guest_orders", "drafts", "notes"].map(|name| export[name].as_array().unwrap().len());
    assert_eq!(counts, [1, 1, 1, 2]);
    has(&export.to_string(), &["Calls", "other@example.com"]);
    for left in [1, 0] {
        let erased = shop.admin("POST /admin/v1/privacy/erase", json!({"email": "ada@example.com"})).await;
        assert_eq!(erased, json!({"customers": left, "guest_orders": left, "drafts": left}));
    }
    let emails = Value::from_iter(shop.orders().await.iter().map(|order| order["email"].clone()));
    assert_eq!(emails, json!(["ada@example.com.au", null, null]));
}
