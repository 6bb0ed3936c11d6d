//! The link that went to a mistyped address ends with its correction.

use serde_json::json;

use super::{Shop, get, id, key_with, order_of, place, send};
use crate::storefront::has;

#[tokio::test]
async fn a_corrected_email_address_ends_the_old_link() {
    let shop = Shop::open().await;
    let mut body = order_of("TEA", 1);
    body["payment"] = json!({"provider": "sandbox", "method": "card_declined"});
    let order = place(&shop, body).await.expect(201);
    let id = id(&order);
    let token = order["order_token"].as_str().unwrap();
    let old = format!("/orders/{id}/{token}");
    let header = format!("shopnode-order-token: {token}");
    let staff = key_with(&shop, "*");
    let correct = format!("PATCH /admin/v1/orders/{id}/contact");
    let mut browser = shop.browser();
    send(&shop, &staff, &correct, json!({"shipping_address": {"line1": "Weg 4"}})).await.expect(204);
    has(&browser.page(&old).await, &["Weg 4"]);

    send(&shop, &staff, &correct, json!({"email": "adah@example.com"})).await.expect(204);
    let form = [("name", "Ada"), ("email", "ada@example.com")];
    assert_eq!(browser.get(&old).await.status, 404);
    assert_eq!(browser.post(&format!("{old}/withdrawal"), &form).await.status, 404);
    shop.harness.call(&format!("GET /store/v1/orders/{id}"), &[&header], "").await.expect(404);
    send(&shop, &header, &format!("POST /store/v1/orders/{id}/cancel"), json!({})).await.expect(404);

    let link = get(&shop, &format!("/admin/v1/orders/{id}/payment-link")).await;
    let new = link["url"].as_str().unwrap().strip_prefix("https://shop.example").unwrap();
    has(&browser.page(new).await, &["Weg 4"]);
    has(&browser.post(&format!("{new}/withdrawal"), &form).await.text, &["We have received your withdrawal"]);
}
