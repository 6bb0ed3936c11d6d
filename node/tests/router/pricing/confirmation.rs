//! What the confirmation says about the delivery.

use serde_json::json;

use super::{Shop, eur};

#[tokio::test]
async fn the_confirmation_names_the_shipping_method() {
    let shop = Shop::with(&[(1000, 1)]).await;
    let method = json!({"name": "fast", "title": "DHL Express", "zone": ["*"], "price": eur(990)});
    shop.change("PUT /admin/v1/shipping", json!({"methods": [method]})).await;
    shop.placed(json!({"shipping_method": "fast"})).await;
    let email = shop.emails().remove(0);
    assert!(email.text.contains("Shipping (DHL Express): €9.90"), "{}", email.text);
    assert!(email.html.contains("DHL Express"));
}
