//! Staff get no gift cards through orders that they could not issue or resend.

use serde_json::{Value, json};

use super::{Shop, get, id, key_with, order_of, place, send};
use crate::staff::session_of_role;
use crate::storefront::euros;

/// Sells `GIFT` at 50.00. The limit is 200.00.
async fn selling_cards() -> Shop {
    let shop = Shop::open().await;
    let variant = json!({"sku": "GIFT", "prices": [euros(5_000)]});
    shop.sell(json!({"title": "Gift card", "details": {"is_gift_card": true}, "variants": [variant]})).await;
    shop
}

#[tokio::test]
async fn every_card_that_support_marks_as_paid_counts() {
    let shop = selling_cards().await;
    let support = session_of_role(&shop.harness, "support").await;
    let post =
        async |path: &str, body: Value| send(&shop, &support, &format!("POST /admin/v1/{path}"), body).await;
    let place_paid = async |price: i64| {
        let mut content = order_of("GIFT", 1);
        content.as_object_mut().unwrap().remove("payment");
        content["lines"][0]["unit_price"] = euros(price);
        let draft = post("drafts", content).await.expect(201);
        post(&format!("drafts/{}/place", id(&draft)), json!({"payment": "paid"})).await
    };
    let refused = (403, "gift_card_limit_exceeded".to_owned());
    assert_eq!(place_paid(50_000).await.verdict(), refused);
    place_paid(12_000).await.expect(201);

    let order = place(&shop, order_of("GIFT", 2)).await.expect(201);
    let mark_paid = format!("orders/{}/mark-paid", id(&order));
    assert_eq!(post(&mark_paid, json!({})).await.verdict(), refused);
    assert!(post(&mark_paid, json!({"amount": euros(8_000)})).await.status.is_success());
    assert_eq!(post(&mark_paid, json!({})).await.verdict(), refused, "parts add up");
    assert_eq!(post("gift-cards", json!({"amount": euros(100)})).await.verdict(), refused);

    let goods = place(&shop, order_of("TEA", 1)).await.expect(201);
    assert!(post(&format!("orders/{}/mark-paid", id(&goods)), json!({})).await.status.is_success());
    shop.admin(&format!("POST /admin/v1/{mark_paid}"), json!({})).await;
}

#[tokio::test]
async fn a_new_address_for_gift_cards_requires_what_resending_does() {
    let shop = selling_cards().await;
    let warehouse = session_of_role(&shop.harness, "warehouse").await;
    let support = session_of_role(&shop.harness, "support").await;
    let key = key_with(&shop, "orders:read orders:write");
    let editor = key_with(&shop, "orders:edit");
    for (sender, sku, quantity, email, status) in [
        (&warehouse, "TEA", 1, "eve@example.com", 403),
        (&editor, "GIFT", 1, "eve@example.com", 403),
        (&key, "GIFT", 1, "eve@example.com", 403),
        (&editor, "GIFT", 1, "ada@example.com", 204),
        (&editor, "TEA", 1, "eve@example.com", 204),
        (&support, "GIFT", 5, "eve@example.com", 403),
        (&support, "GIFT", 4, "eve@example.com", 204),
    ] {
        let order = place(&shop, order_of(sku, quantity)).await.expect(201);
        let path = format!("/admin/v1/orders/{}", id(&order));
        let patch = json!({"email": email, "shipping_address": {"line1": "Weg 4"}});
        send(&shop, sender, &format!("PATCH {path}/contact"), patch).await.expect(status);
        assert_eq!(get(&shop, &path).await["email"], if status == 204 { email } else { "ada@example.com" });
    }
}
