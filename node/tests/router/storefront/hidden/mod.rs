//! A shop that hides its prices or its products, and what the members of a group see.

mod members;
mod walk;

use serde_json::{Value, json};
use shop::ids::CustomerId;
use shopnode_gateway::testing::TestResponse;

use super::{Browser, Shop, euros};
use crate::pages::mailed_code;

pub(super) async fn open() -> Shop {
    Shop::with(|config| config.mail.smtp_url = "smtp://127.0.0.1:1".parse().ok()).await
}

/// Adds a product whose words and amounts appear nowhere else.
async fn sell_spice(shop: &Shop) -> Value {
    shop.admin(
        "POST /admin/v1/categories",
        json!({"title": "Rarities", "details": {"sort": "price_ascending"}}),
    )
    .await;
    let details = json!({
        "compare_at": [euros(84_617)],
        "net_content": {"quantity": 500, "unit": "g"},
        "price_rules": [
            {"list": "bulk", "price": euros(69_871), "min_quantity": 5},
            {"list": "trade", "price": euros(59_381), "group": "trade"},
            {"list": "trade", "price": euros(47_243), "group": "trade", "min_quantity": 10},
            {"list": "club", "price": euros(31_957), "group": "club"},
        ],
        "quantity_rules": [{"group": "club", "max_quantity": 8_641}],
    });
    let field = json!({"key": "tin", "label": "Tin", "type": "checkbox", "surcharge": [euros(12_971)]});
    let product = json!({
        "title": "Zanzibar", "slug": "former", "description": "With cloves.", "category": "rarities", "images": shop.tea["images"],
        "variants": [{"sku": "SPICE9", "prices": [euros(73_193)], "details": details}], "details": {"line_fields": [field]},
    });
    let id = shop.sell(product).await["id"].as_str().unwrap().to_owned();
    shop.stock("SPICE9", 500);
    shop.admin(&format!("PATCH /admin/v1/products/{id}"), json!({"slug": "islandblend"})).await
}

pub(super) async fn hide(shop: &Shop, what: &str) {
    shop.admin(
        "PATCH /admin/v1/settings",
        json!({"hidden_from_public": what, "wholesale_groups": ["trade"]}),
    )
    .await;
}

/// Returns the browser of a new customer.
pub(super) async fn customer_in<'a>(shop: &'a Shop, group: &str) -> Browser<'a> {
    let mut browser = shop.browser();
    // Emails are ordered by the millisecond of their request.
    tokio::time::sleep(std::time::Duration::from_millis(2)).await;
    browser.post("/login", &[("email", &format!("{group}@example.com"))]).await;
    browser.post("/login/code", &[("code", &mailed_code(&shop.harness))]).await;
    change(&browser, json!({"terms": {"group": group}})).await;
    browser
}

pub(super) async fn change(customer: &Browser<'_>, patch: Value) -> CustomerId {
    let me = ask(customer, "GET /store/v1/me", &[], "").await.expect(200);
    let id = me["id"].as_str().unwrap();
    customer.shop.admin(&format!("PATCH /admin/v1/customers/{id}"), patch).await;
    id.parse().unwrap()
}

/// Unlike [`Browser::send`], it names no index, so the cache can answer before the caller is authenticated.
async fn ask(browser: &Browser<'_>, line: &str, fields: &[&str], body: &str) -> TestResponse {
    let cookies = Vec::from_iter(browser.cookies.iter().map(|(name, value)| format!("{name}={value}")));
    let cookies = format!("cookie: {}", cookies.join("; "));
    let own = [cookies.as_str(), "sec-fetch-site: same-origin", "accept: text/html, */*"];
    browser.shop.harness.call(line, &[&own[..], fields].concat(), body).await
}

fn address() -> Value {
    json!({"name": "Ada", "line1": "Weg 3", "postal_code": "10115", "city": "Berlin", "country": "DE"})
}
