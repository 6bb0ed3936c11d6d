//! What buyers type about themselves.

use super::kept_cart::{order, shop_with_accounts, sign_in};
use super::{Shop, euros, has};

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

#[tokio::test]
async fn a_tax_id_of_any_country_is_kept_and_changes_no_tax() {
    let shop = Shop::open().await;
    for (typed, stored) in [
        ("11.222.333/0001-81", "11222333000181"),
        ("gr& 850101 ab1", "GR&850101AB1"),
        ("U12345675", "U12345675"),
    ] {
        let mut browser = shop.browser();
        browser.add_tea().await;
        order(&mut browser, &[("country", "AT"), ("postal_code", "1010"), ("vat_id", typed)]).await;
        let orders = shop.orders().await;
        let placed = orders.iter().find(|placed| placed["details"]["vat_id"] == stored).unwrap();
        assert_eq!(placed["total"], euros(1_290), "{typed}");
    }
}

#[tokio::test]
async fn a_wrong_tax_id_is_not_blamed_on_its_prefix() {
    let shop = Shop::open().await;
    let mut browser = shop.browser();
    browser.add_tea().await;
    let page = browser.page("/checkout").await;
    let refused = browser.check_out("/checkout", &page, &[("vat_id", "1")]).await;
    has(&refused.text, &["Check this number, or leave the field empty."]);
}
