//! Members' own prices, and the border between members and others.

use std::sync::OnceLock;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::Relaxed;

use serde_json::{Value, json};
use shop::storefront::PublishTheme;
use shopnode_api_types::Cursor;

use super::{address, ask, change, customer_in, hide, open, sell_spice};
use crate::console_forms::owner;
use crate::storefront::large_order::submit;
use crate::storefront::{Browser, Shop, euros, has};

const PAGE: &str = "GET /products/islandblend";
const API: &str = "GET /store/v1/products/islandblend";

async fn titles(browser: &mut Browser<'_>, query: &str) -> Vec<Value> {
    let found = browser.get(&format!("/store/v1/products?{query}")).await.expect(200);
    found["data"].as_array().unwrap().iter().map(|product| product["title"].clone()).collect()
}

#[tokio::test]
async fn members_see_their_own_prices_and_share_no_cache() {
    let shop = Shop::with(|config| {
        config.mail.smtp_url = "smtp://127.0.0.1:1".parse().ok();
        config.cache.shared_max_age_s = 60;
        config.cache.cdn_max_age_s = 60;
    })
    .await;
    sell_spice(&shop).await;
    let guest = shop.browser();
    let mut member = customer_in(&shop, "trade").await;
    for hidden in [None, Some("prices")] {
        if let Some(hidden) = hidden {
            hide(&shop, hidden).await;
        }
        for (line, price) in [(PAGE, "593.81"), (API, "59381"), ("GET /store/v1/products", "47243")] {
            let public = ask(&guest, line, &[], "").await;
            let known = format!("if-none-match: {}", public.header("etag"));
            let token = format!("authorization: Bearer {}", member.cookies["__Host-shop"]);
            for own in [ask(&member, line, &[&known], "").await, ask(&guest, line, &[&token], "").await] {
                has(&own.text, &[price]);
                assert!(!own.text.contains("club"));
                assert_eq!((own.header("cache-control"), own.header("cdn-cache-control")), ("no-store", ""));
            }
            let again = ask(&guest, line, &[], "").await;
            assert_eq!((again.header("cache-status"), &again.text), ("shopnode; hit", &public.text));
            let varies = again.headers.get_all("vary").iter().any(|names| names == "cookie, authorization");
            assert_eq!(varies, hidden.is_some());
        }
        has(
            &member.page("/products/islandblend").await,
            &["10 or more", "€472.43 each", "€1,187.62/", "Including VAT"],
        );
        for path in ["/", "/collections/rarities", "/search?q=cloves", "/cart", "/nothing"] {
            has(&member.get(path).await.text, &["€593.81", "€472.43 each for 10 or more"]);
        }
    }
    member.get("/cart/SPICE9:1").await;
    let checkout = member.page("/checkout").await;
    let placed = member.check_out("/checkout", &checkout, &[]).await;
    assert_eq!(shop.orders().await[0]["total"], euros(59_381));

    hide(&shop, "products").await;
    assert_eq!(ask(&member, PAGE, &[], "").await.status, 200);
    change(&member, json!({"terms": {"group": null}})).await;
    has(&ask(&member, PAGE, &[], "").await.text, &["Your account does not have access."]);
    assert_eq!(ask(&member, API, &[], "").await.verdict(), (403, "customer_group_required".to_owned()));
    for path in [placed.header("location").trim_end_matches("/pay"), "/account/orders"] {
        has(&member.page(path).await, &["593.81"]);
    }
}

#[tokio::test]
async fn a_member_who_buys_net_sees_what_the_checkout_charges() {
    static VIES: OnceLock<String> = OnceLock::new();
    static CALLS: AtomicUsize = AtomicUsize::new(0);
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    VIES.set(format!("http://{}", listener.local_addr().unwrap())).unwrap();
    let check = async |body: String| {
        CALLS.fetch_add(1, Relaxed);
        json!({"valid": body.contains("U12345675"), "requestIdentifier": ""}).to_string()
    };
    tokio::spawn(async move { axum::serve(listener, axum::Router::new().fallback(check)).await });
    let shop = Shop::with(|config| {
        config.mail.smtp_url = "smtp://127.0.0.1:1".parse().ok();
        config.tax.vies_url = VIES.get().unwrap().parse().ok();
        config.tax.timeout_ms = 30_000;
    })
    .await;
    sell_spice(&shop).await;
    let mut member = customer_in(&shop, "trade").await;
    let vienna =
        json!({"name": "Ada", "line1": "Ring 1", "postal_code": "1010", "city": "Wien", "country": "AT"});
    change(&member, json!({"addresses": [vienna], "details": {"vat_id": "ATU12345675"}})).await;
    // A page waits only briefly for VIES.
    for _ in 0..300 {
        if member.page("/products/islandblend").await.contains("Excluding tax") {
            break;
        }
        tokio::time::sleep(std::time::Duration::from_millis(100)).await;
    }
    has(&member.page("/products/islandblend").await, &["€499.00", "€397.00 each", "Excluding tax"]);
    assert!(!member.page("/collections/all").await.contains("price_min"));
    member.get("/cart/SPICE9:10").await;
    let cart = member.page("/cart").await;
    has(&cart, &["€397.00", "€3,970.00"]);
    assert!(!cart.contains("472.43") && !cart.contains("4,724.30"), "{cart}");
    has(&member.page("/checkout").await, &["€3,970.00"]);
    assert_eq!(CALLS.load(Relaxed), 1);

    change(&member, json!({"addresses": [address()]})).await;
    has(&member.page("/products/islandblend").await, &["€593.81", "Including VAT"]);
    change(&member, json!({"terms": {"tax_exemptions": [{"area": "DE"}]}})).await;
    let own = &ask(&member, API, &[], "").await.expect(200)["variants"][0]["customer_prices"][0];
    assert_eq!(*own, json!({"min_quantity": 1, "price": euros(49_900), "includes_tax": false}));

    let method = json!({"name": "post", "zone": ["DE"], "price": euros(595)});
    shop.harness
        .admin("PUT /admin/v1/shipping", &[], &json!({"methods": [method]}).to_string())
        .await
        .expect(204);
    let checkout = member.page("/checkout").await;
    let placed = member.check_out("/checkout", &checkout, &[]).await;
    for page in [checkout, member.page(placed.header("location").trim_end_matches("/pay")).await] {
        has(&page, &["10 × €397.00", "€3,970.00", "€5.00", "€3,975.00"]);
        assert!(["€4,724.30", "€5.95", "Less the tax"].iter().all(|gross| !page.contains(gross)), "{page}");
    }
    assert_eq!(shop.orders().await[0]["total"], euros(397_500));
}

#[tokio::test]
async fn the_search_uses_the_prices_that_the_caller_sees() {
    let shop = open().await;
    sell_spice(&shop).await;
    let variants = json!([{"sku": "POT", "prices": [euros(65_000)], "backorder": "allow"}]);
    shop.sell(json!({"title": "Pot", "category": "rarities", "variants": variants})).await;
    let mut guest = shop.browser();
    let mut member = customer_in(&shop, "trade").await;
    assert_eq!(titles(&mut guest, "collection=rarities").await, ["Pot", "Zanzibar"]);
    assert_eq!(titles(&mut member, "collection=rarities").await, ["Zanzibar", "Pot"]);
    assert_eq!(titles(&mut member, "collection=rarities&price%5Blte%5D=60000").await, ["Zanzibar"]);

    hide(&shop, "prices").await;
    for query in ["sort=price", "sort=-price", "price%5Bgte%5D=1", "price%5Blte%5D=1"] {
        assert_eq!(guest.get(&format!("/store/v1/products?{query}")).await.status, 403, "{query}");
    }
    let found = guest.get("/store/v1/products?collection=rarities&limit=1&facets=true").await.expect(200);
    assert_eq!((&found["facets"]["price"], &found["data"][0]["prices_hidden"]), (&Value::Null, &json!(true)));
    let cursor = Cursor::from_text(found["next_cursor"].as_str().unwrap());
    let (_, _, price, _): (u8, u8, i64, shop::ids::ProductId) = cursor.key().unwrap();
    assert_eq!(price, i64::MAX);
    let plain = guest.page("/collections/all").await;
    assert_eq!(guest.page("/collections/all?sort=price&price_max=700").await, plain);
    assert!(
        !plain.contains("price_min") && !plain.contains("value=\"price\"") && !plain.contains('€'),
        "{plain}"
    );
}

#[tokio::test]
async fn only_members_and_the_shops_own_clients_order() {
    let shop = open().await;
    sell_spice(&shop).await;
    let lines = json!([{"sku": "SPICE9", "quantity": 1}]);
    let body =
        json!({"currency": "EUR", "lines": lines, "email": "ada@example.com", "shipping_address": address()});
    let place = async |browser: &Browser<'_>, field: &str, number: u8| {
        let key = format!("idempotency-key: 3f6c1d0e-8a52-4b7e-9c14-5d2e7a90b31{number}");
        ask(browser, "POST /store/v1/orders", &[&key, field], &body.to_string()).await.status
    };
    let guest = shop.browser();
    let none = "accept-language: en";
    assert_eq!(place(&guest, none, 1).await, 201);
    hide(&shop, "products").await;
    shop.admin("PATCH /admin/v1/settings", json!({"store_name": "Renamed"})).await;
    assert_eq!(place(&guest, none, 1).await, 201, "a retry gets its first response");
    assert_eq!(place(&guest, none, 2).await, 403);
    assert_eq!(place(&customer_in(&shop, "club").await, none, 3).await, 403);
    assert_eq!(place(&customer_in(&shop, "trade").await, none, 4).await, 201);
    let key = |scopes| format!("authorization: Bearer {}", shop.harness.client(scopes).1);
    assert_eq!(place(&guest, &key("orders:place"), 5).await, 201);
    has(&ask(&guest, API, &[&key("catalog:read")], "").await.text, &["73193"]);
    assert_eq!(ask(&guest, API, &[&key("stock:write")], "").await.status, 403);
    assert_eq!(ask(&guest, API, &[], "").await.status, 403);
    let without_groups = r#"{"wholesale_groups": []}"#;
    shop.harness.admin("PATCH /admin/v1/settings", &["if-match: *"], without_groups).await.expect(422);
}

#[tokio::test]
async fn outsiders_learn_how_to_get_in_and_nothing_else() {
    let shop = open().await;
    sell_spice(&shop).await;
    hide(&shop, "prices").await;
    shop.admin("PATCH /admin/v1/storefront", json!({"forms": {"business_account": true}})).await;
    let mut guest = shop.browser();
    let prompt = ["/login?next=%2Fproducts%2Fshirt", "/account/business"];
    let page = guest.page("/products/shirt").await;
    has(&page, &prompt);
    assert!(!page.contains('€') && !page.contains("Add to cart"), "{page}");
    let refused = ask(&customer_in(&shop, "club").await, "GET /products/shirt", &[], "").await;
    has(&refused.text, &["Your account does not have access.", prompt[1]]);
    let careless = "{{ page.offer.price|money }}";
    shop.harness.run(PublishTheme { number: Some(shop.push(&[("pages/product.html", careless)])) });
    has(&guest.page("/products/shirt").await, &prompt);
    let plain =
        "<body><main>{{ page.offer.price|money if page.offer else t.members.no_price }}</main></body>";
    shop.harness.run(PublishTheme { number: Some(shop.push(&[("pages/product.html", plain)])) });
    let page = guest.page("/products/shirt").await;
    has(&page, &["<body><main><div class=\"wide\">", prompt[0], prompt[1]]);
    assert!(!page.contains('€'), "{page}");

    hide(&shop, "products").await;
    let missing = guest.get("/products/zzzzzz").await;
    for slug in ["islandblend", "former"] {
        let known = guest.get(&format!("/products/{slug}")).await;
        assert_eq!((known.status, known.text), (missing.status, missing.text.replace("zzzzzz", slug)));
    }
    for line in ["GET /store/v1/product-fields", "POST /store/v1/stock-notices", "GET /cart/SPICE9:1"] {
        assert_eq!(ask(&guest, line, &[], "").await.status, 403, "{line}");
    }
    has(&guest.page("/policies/terms-of-service").await, &["Be nice."]);
}

#[tokio::test]
async fn closing_the_storefront_is_independent_of_hiding() {
    let shop = open().await;
    sell_spice(&shop).await;
    let mut guest = shop.browser();
    let member = customer_in(&shop, "trade").await;
    shop.admin("PATCH /admin/v1/storefront", json!({"access": "password", "password": "open sesame"})).await;
    for browser in [&guest, &member] {
        assert_eq!(ask(browser, API, &[], "").await.status, 401);
    }
    hide(&shop, "products").await;
    for browser in [&guest, &member] {
        assert!(ask(browser, PAGE, &[], "").await.header("location").starts_with("/password"));
    }
    guest.post("/password", &[("password", "open sesame")]).await;
    assert_eq!(ask(&guest, PAGE, &[], "").await.status, 403);
    shop.admin("PATCH /admin/v1/storefront", json!({"access": "open"})).await;
    assert_eq!(ask(&guest, PAGE, &[], "").await.status, 403);
}

#[tokio::test]
async fn a_sale_keeps_the_group_prices_and_breaks_that_were_entered_without_a_name() {
    let shop = open().await;
    let product = sell_spice(&shop).await;
    let [id, variant] = [&product["id"], &product["variants"][0]["id"]].map(|id| id.as_str().unwrap());
    let (mut staff, _) = owner(&shop.harness, "owner@example.com").await;
    let page = staff.page(&format!("/console/products/{id}/variants/{variant}")).await;
    let names = [0, 1, 2, 3].map(|at| format!("variants/@{variant}/details/price_rules/{at}/list"));
    let unit = format!("variants/@{variant}/details/net_content/unit");
    let typed = Vec::from_iter(names.iter().map(|name| (name.as_str(), "")).chain([(unit.as_str(), "g")]));
    let saved = submit(&mut staff, &page, "variant", &typed).await;
    assert_eq!(saved.status, 303, "{}", saved.text);
    let page =
        staff.page(&format!("/console/products/change?sale=true&ids={id}")).await.replace("&amp;", "&");
    assert!(!page.contains("End a sale"));
    submit(&mut staff, &page, "sale", &[("sale/percent_off", "1")]).await;
    has(&customer_in(&shop, "trade").await.page("/products/islandblend").await, &["€593.81", "€472.43"]);
    has(&shop.browser().get("/store/v1/products/islandblend").await.text, &["72461", "69871"]);
}
