//! What buyers type about themselves.

use super::has;
use super::kept_cart::{shop_with_accounts, sign_in};

#[tokio::test]
async fn an_email_address_needs_a_whole_domain() {
    let shop = shop_with_accounts().await;
    let mut browser = shop.browser();
    let typed = [("email", "ada@gmail")];
    let gift = [("product", shop.tea["id"].as_str().unwrap()), ("recipient_email", "grace@gmail")];
    has(&browser.post("/cart/add", &gift).await.text, &["email address like name@example.com"]);

    browser.add_tea().await;
    let page = browser.page("/checkout").await;
    let refused = browser.check_out("/checkout", &page, &typed).await;
    has(&refused.text, &["aria-describedby=\"email-error\"", "value=\"ada@gmail\""]);
    assert_eq!(shop.orders().await.len(), 0);

    has(&browser.post("/login", &typed).await.text, &["Enter a valid email address"]);
    sign_in(&mut browser).await;
    has(&browser.post("/account/email", &typed).await.text, &["Enter a valid email address"]);
}
