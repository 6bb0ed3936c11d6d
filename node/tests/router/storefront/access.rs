//! Who sees the storefront, and in which theme.

use serde_json::json;

use super::{Shop, between, has};

#[tokio::test]
async fn a_storefront_that_is_off_has_no_pages() {
    let shop = Shop::open().await;
    let mut browser = shop.browser();
    browser.page("/products/tea").await;
    shop.admin("PATCH /admin/v1/storefront", json!({"access": "off"})).await;
    assert_eq!(browser.get("/").await.header("location"), "/account");
    for path in
        ["/products/tea", "/de", "/cart", "/robots.txt", "/sitemap.xml", "/feeds/google.xml", "/nothing"]
    {
        assert_eq!(
            shop.harness.call(&format!("GET {path}"), &[], "").await.verdict(),
            (404, "not_found".into()),
            "{path}"
        );
    }
}

#[tokio::test]
async fn a_password_closes_every_page_also_those_in_the_cache() {
    let shop = Shop::open().await;
    let mut friend = shop.browser();
    let mut stranger = shop.browser();
    stranger.page("/products/tea").await;
    shop.admin("PATCH /admin/v1/storefront", json!({"access": "password", "password": "open sesame"})).await;
    assert_eq!(friend.post("/password", &[("password", "sesame")]).await.status, 422);
    let entered = friend.post("/password", &[("password", "open sesame"), ("next", "/products/tea")]).await;
    assert_eq!(entered.header("location"), "/products/tea");
    for path in ["/products/tea", "/", "/search?q=tea", "/sitemap.xml", "/feeds/google.xml"] {
        friend.page(path).await;
        assert!(stranger.get(path).await.header("location").starts_with("/password?next="), "{path}");
    }
    has(&stranger.page("/robots.txt").await, &["Disallow: /\n"]);
    assert!(!stranger.page("/password").await.contains("Goods"));
    shop.admin("PATCH /admin/v1/storefront", json!({"password": "another one"})).await;
    assert_eq!(friend.get("/products/tea").await.status, 303);
}

#[tokio::test]
async fn a_rehearsal_of_an_open_shop_is_closed_and_not_indexed() {
    let shop = Shop::with(|config| config.backup.is_rehearsal = true).await;
    let mut stranger = shop.browser();
    for path in ["/", "/products/tea", "/checkout", "/withdrawal", "/sitemap.xml", "/feeds/google.xml"] {
        let response = stranger.get(path).await;
        assert!(response.header("location").starts_with("/password?next="), "{path}");
        assert_eq!(response.header("x-robots-tag"), "noindex", "{path}");
    }
    has(&stranger.page("/robots.txt").await, &["Disallow: /\n"]);
    assert!(!stranger.get("/login").await.text.contains("Goods"));

    let settings = shop.harness.admin("GET /admin/v1/storefront", &[], "").await.expect(200);
    assert_eq!(settings["is_rehearsal"], true);

    // No cache passes on what a key has read.
    let read = shop.harness.admin("GET /store/v1/products/tea", &[], "").await;
    assert_eq!((read.status.as_u16(), read.header("cache-control")), (200, "no-store"));
    for line in ["GET /store/v1/products/tea", "POST /store/v1/orders", "POST /store/v1/session/code"] {
        assert_eq!(
            shop.harness.call(line, &[], "").await.verdict(),
            (401, "unauthenticated".into()),
            "{line}"
        );
    }

    shop.admin("PATCH /admin/v1/storefront", json!({"access": "password", "password": "open sesame"})).await;
    let mut tester = shop.browser();
    tester.post("/password", &[("password", "open sesame")]).await;
    tester.page("/products/tea").await;
    tester.page("/store/v1/products/tea").await;
    assert_eq!(stranger.get("/store/v1/products/tea").await.status, 401);
}

#[tokio::test]
async fn a_theme_is_seen_in_its_preview_only_and_never_changes_the_sign_in() {
    let shop = Shop::open().await;
    let mut developer = shop.browser();
    let mut shopper = shop.browser();
    let number = shop.push(&[("parts/footer.html", "<p>Draft</p>"), ("assets/custom.css", "p{margin:7px}")]);
    let link = shop.admin(&format!("POST /admin/v1/themes/{number}/preview"), json!({})).await;
    shopper.page("/products/tea").await;
    developer.get(link["url"].as_str().unwrap().trim_start_matches("https://shop.example")).await;
    let previewed = developer.page("/products/tea").await;
    has(&previewed, &["<p>Draft</p>", "End the preview"]);
    has(
        &developer.page(between(&previewed, "rel=\"stylesheet\" href=\"", "\"")).await,
        &["--accent:", "p{margin:7px}"],
    );
    assert!(!shopper.page("/products/tea").await.contains("Draft"));

    shop.admin(&format!("POST /admin/v1/themes/{number}/publish"), json!({})).await;
    has(&shopper.page("/products/tea").await, &["<p>Draft</p>"]);
    let sign_in = shopper.get("/login").await.text;
    has(&sign_in, &["/assets/theme/0-", "/collections/goods"]);
    assert!(
        !sign_in.contains("Draft") && !shopper.get("/console/login").await.text.contains("/assets/theme/")
    );
}

#[tokio::test]
async fn a_theme_that_fails_on_one_product_does_not_stop_its_sale() {
    let shop = Shop::open().await;
    shop.sell(json!({"title": "Trap", "variants": [{"sku": "TRAP", "prices": [super::euros(100)]}]})).await;
    let template = r#"{% if page.title == "Trap" %}{% include "pages/product.html" %}{% endif %}Themed"#;
    let number = shop.push(&[("pages/product.html", template)]);
    shop.admin(&format!("POST /admin/v1/themes/{number}/publish"), json!({})).await;
    assert_eq!(shop.browser().page("/products/tea").await, "Themed");
    has(&shop.browser().page("/products/trap").await, &["<h1>Trap</h1>", "Add to cart"]);
}
