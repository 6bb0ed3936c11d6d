//! Shopify's links to the account and to tags.

use serde_json::json;

use super::{Shop, euros, has};

#[tokio::test]
async fn shopifys_account_links_lead_to_the_sign_in() {
    let shop = Shop::open().await;
    for (path, target) in [
        ("/account/login", "/login"),
        ("/account/login?return_url=%2Fcart", "/login?next=%2Fcart"),
        ("/account/login?return_url=//other.example", "/login"),
        ("/de/account/register", "/login?language=de"),
        ("/de/account/login?return_url=%2Fcart", "/login?next=%2Fcart&language=de"),
        ("/account/reset/1/abc", "/login"),
        ("/account/logout", "/account"),
        ("/de/account", "/account?language=de"),
    ] {
        assert_eq!(shop.browser().get(path).await.header("location"), target, "{path}");
    }
}

#[tokio::test]
async fn a_link_with_tags_lists_the_products_that_have_them_all() {
    let shop = Shop::open().await;
    for (title, tags) in [("Hat", json!(["New", "Men's Sale"])), ("Cap", json!(["new", "Grün"]))] {
        let variants = json!([{"sku": title, "prices": [euros(100)]}]);
        shop.sell(json!({"title": title, "category": "goods", "tags": tags, "variants": variants})).await;
    }
    let mut browser = shop.browser();
    for (path, listed) in [
        ("/collections/goods/new", [true, true, false]),
        ("/collections/goods/new+mens-sale?sort=price", [true, false, false]),
        ("/de/collections/all/gr%C3%BCn", [false, true, false]),
    ] {
        let moved = browser.get(path).await;
        assert_eq!(moved.status, 301, "{path}");
        let page = browser.page(moved.header("location")).await;
        assert_eq!(
            ["hat", "cap", "tea"].map(|slug| page.contains(&format!("/products/{slug}"))),
            listed,
            "{path}"
        );
        has(&page, &["name=\"tag[]\""]);
    }
    shop.admin("PATCH /admin/v1/redirects", json!({"/collections/goods/new": "/products/hat"})).await;
    assert_eq!(browser.get("/collections/goods/new").await.header("location"), "/products/hat");
}
