//! Guests cannot hold all stock without paying.

use serde_json::json;

use super::{Shop, id, order_of, place};
use crate::storefront::has;

#[tokio::test]
async fn unpaid_orders_of_guests_hold_no_more_than_the_merchant_allows() {
    let shop = Shop::open().await;
    shop.stock("TEA", 5_000);
    shop.admin("PATCH /admin/v1/settings", json!({"guest_hold_percent": 10, "guest_hold_exempt_units": 2}))
        .await;
    let by_card = |quantity| {
        let mut order = order_of("TEA", quantity);
        order["payment"] = json!({"provider": "sandbox", "method": "card_declined"});
        order
    };
    let refused = (409, "limit_reached".to_owned());
    for order in [by_card(5_000), order_of("TEA", 5_000), order_of("TEA", 501)] {
        assert_eq!(place(&shop, order).await.verdict(), refused);
    }
    place(&shop, by_card(200)).await.expect(201);
    let transfer = place(&shop, order_of("TEA", 300)).await.expect(201);
    assert_eq!(place(&shop, by_card(3)).await.verdict(), refused);
    let mut browser = shop.browser();
    browser.add_tea().await;
    let checkout = browser.page("/checkout").await;
    has(&browser.check_out("/checkout", &checkout, &[]).await.text, &["We cannot reserve this quantity"]);

    place(&shop, by_card(2)).await.expect(201);
    shop.admin("POST /store/v1/orders", order_of("TEA", 698)).await;
    shop.admin(&format!("POST /admin/v1/orders/{}/mark-paid", id(&transfer)), json!({})).await;
    // Guests hold 200 of the 4,000 units that are left.
    assert_eq!(place(&shop, order_of("TEA", 201)).await.verdict(), refused);
    place(&shop, order_of("TEA", 200)).await.expect(201);
}
