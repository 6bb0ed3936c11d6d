//! Adding a guest's order to an account.

use serde_json::json;

use super::kept_cart::{order, shop_with_accounts, sign_in};
use super::{Shop, euros, has};
use crate::pages::Browser;

#[tokio::test]
async fn an_order_is_added_by_its_link() {
    let shop = Shop::with(|config| config.mail.smtp_url = "smtp://127.0.0.1:1".parse().ok()).await;
    let mut guest = shop.browser();
    guest.add_tea().await;
    let checkout = guest.page("/checkout").await;
    let placed = guest.check_out("/checkout", &checkout, &[]).await;
    let link = format!("https://shop.example/de{}", placed.header("location").trim_end_matches("/pay"));

    let mut customer = Browser::signed_in(&shop.harness, "grace@example.com").await;
    let page = customer.page("/account/orders").await;
    assert!(!page.contains("ord_") && page.contains("Link to the order"), "{page}");
    let refused = customer.send("/account/orders", &[("order", "1001")]).await;
    assert!(refused.status == 422 && !refused.text.contains("ord_"), "{}", refused.text);
    let (without_token, _) = link.rsplit_once('/').unwrap();
    assert_eq!(customer.send("/account/orders", &[("order", without_token)]).await.status, 404);
    let pasted = format!(" {link}?utm_source=email ");
    assert_eq!(customer.send("/account/orders", &[("order", pasted.as_str())]).await.status, 303);
    has(&customer.page("/account/orders").await, &["Order 1001"]);
}

#[tokio::test]
async fn the_list_admits_to_a_guests_order_and_shows_its_refund() {
    let shop = shop_with_accounts().await;
    let mut guest = shop.browser();
    guest.add_tea().await;
    order(&mut guest, &[]).await;
    let mut customer = shop.browser();
    sign_in(&mut customer).await;
    let page = customer.page("/account/orders").await;
    assert!(page.contains("Order 1001") && !page.contains("no orders yet"), "{page}");

    assert_eq!(customer.post("/account/orders", &[("postal_code", "10115")]).await.status, 303);
    shop.admin("POST /admin/v1/orders/1001/mark-paid", json!({})).await;
    shop.admin("POST /admin/v1/orders/1001/refunds", json!({"amount": euros(300)})).await;
    has(&customer.page("/account/orders").await, &["€3.00 to be refunded"]);
}
