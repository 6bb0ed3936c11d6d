//! Pages refuse a postal code that cannot be right, and the API warns of it.

use serde_json::json;
use shopnode_theme::format::encoded;

use super::{Shop, euros, has};
use crate::pages::{Browser, harness_with};

#[tokio::test]
async fn the_checkout_refuses_a_wrong_postal_code_at_its_field() {
    let shop = Shop::open().await;
    let post = json!({"name": "post", "zone": ["*"], "price": euros(490)});
    shop.admin("PUT /admin/v1/shipping", json!({"methods": [post]})).await;
    for (country, region, code, error) in [
        ("US", "CA", "hello", Some("Enter a valid postal code")),
        ("CA", "ON", "12345", Some("Enter a valid postal code")),
        ("US", "NV", "94103", Some("not in the selected state")),
        ("US", "CA", "94103 1234", None),
        ("CA", "ON", "k1a0b1", None),
    ] {
        let mut browser = shop.browser();
        browser.add_tea().await;
        let place = [("country", country), ("region", region), ("postal_code", code)];
        let page = browser.page("/checkout").await;
        let page = browser.check_out("/checkout/update", &page, &place).await.text;
        let sent = browser.check_out("/checkout", &page, &place).await;
        assert_eq!(sent.status, if error.is_some() { 422 } else { 303 }, "{code}: {}", sent.text);
        if let Some(error) = error {
            has(&sent.text, &["id=\"postal_code-error\"", error]);
            let billed = browser.check_out("/checkout", &page, &[("billing_postal_code", "1")]).await;
            has(&billed.text, &["id=\"billing_postal_code-error\""]);
        }
    }
}

#[tokio::test]
async fn the_checkout_asks_once_for_a_dutch_house_number() {
    let shop = Shop::open().await;
    let post = json!({"name": "post", "zone": ["*"], "price": euros(490)});
    shop.admin("PUT /admin/v1/shipping", json!({"methods": [post]})).await;
    let mut browser = shop.browser();
    browser.add_tea().await;
    let place = [("country", "NL"), ("line1", "2e Jan Steenstraat"), ("postal_code", "1073vk")];
    let page = browser.page("/checkout").await;
    let page = browser.check_out("/checkout/update", &page, &place).await.text;
    let asked = browser.check_out("/checkout", &page, &place).await.text;
    has(
        &asked,
        &["id=\"line1-error\"", "Is the house number missing?", "name=\"house_number\" value=\"asked\""],
    );
    let again = [&place[..], &[("house_number", "asked")]].concat();
    assert_eq!(browser.check_out("/checkout", &asked, &again).await.status, 303);
}

#[tokio::test]
async fn the_account_refuses_a_wrong_postal_code() {
    let harness = harness_with(|_| {});
    let mut browser = Browser::signed_in(&harness, "ada@example.com").await;
    for (code, status) in [("12345", 422), ("k1a 0b1", 303)] {
        let form = [
            ("name", "Ada"),
            ("line1", "1 Main St"),
            ("city", "Ottawa"),
            ("country", "CA"),
            ("postal_code", code),
        ];
        let sent = browser.send("/account/addresses/new", &form).await;
        assert_eq!(
            (sent.status.as_u16(), sent.text.contains("id=\"postal_code-error\"")),
            (status, status == 422)
        );
    }
}

#[tokio::test]
async fn the_console_refuses_a_wrong_postal_code() {
    let shop = Shop::open().await;
    for (code, status) in [("hello", 422), ("94103", 303)] {
        let fields = [
            ("email", "ada@example.com"),
            ("addresses/+0/name", "Ada"),
            ("addresses/+0/line1", "1 Main St"),
            ("addresses/+0/city", "San Francisco"),
            ("addresses/+0/country", "US"),
            ("addresses/+0/postal_code", code),
        ];
        let seen = json!(fields.map(|(name, _)| [name, "text", ""])).to_string();
        let typed = fields.map(|(name, value)| format!("{}={}", encoded(name), encoded(value))).join("&");
        let body = format!("_form=customer&_key={code}&_seen={}&{typed}", encoded(&seen));
        let headers = ["content-type: application/x-www-form-urlencoded", "sec-fetch-site: same-origin"];
        let sent = shop.harness.admin("POST /console/customers/new", &headers, &body).await;
        let is_explained = sent.text.contains("a postal code of this country");
        assert_eq!((sent.status.as_u16(), is_explained), (status, status == 422), "{}", sent.text);
    }
}

#[tokio::test]
async fn the_api_only_warns_of_a_wrong_postal_code() {
    let shop = Shop::open().await;
    let address = json!({"name": "Ada", "line1": "1 Main St", "city": "Reno", "region": "NV", "postal_code": "94103", "country": "US"});
    let lines = json!([{"sku": "TEA", "quantity": 1}]);
    let order =
        json!({"currency": "EUR", "email": "ada@example.com", "lines": lines, "shipping_address": address});
    for line in ["POST /store/v1/quotes", "POST /store/v1/orders"] {
        let accepted = shop.admin(line, order.clone()).await;
        let warning = &accepted["address_warnings"][0];
        assert_eq!(warning["code"], "postal_code_region_mismatch", "{accepted}");
        assert_eq!(warning["pointer"], "/shipping_address/postal_code");
    }

    let items = json!({"currency": "EUR", "items": lines}).to_string();
    let cart = shop.harness.call("POST /store/v1/carts", &[], &items).await.expect(201);
    let token = format!("shopnode-cart-token: {}", cart["cart_token"].as_str().unwrap());
    let headers = [token.as_str(), "idempotency-key: 6f1c0b52-8d3e-4a79-b2c4-91e07a5d3f68"];
    let place = format!("POST /store/v1/carts/{}/place", cart["id"].as_str().unwrap());
    let buyer = json!({"email": "ada@example.com", "shipping_address": address, "billing_address": address});
    let placed = shop.harness.call(&place, &headers, &buyer.to_string()).await.expect(201);
    assert_eq!(placed["address_warnings"][1]["pointer"], "/billing_address/postal_code", "{placed}");
}
