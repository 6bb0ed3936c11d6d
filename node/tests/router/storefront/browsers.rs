//! What WebKit and older browsers need from the shop.

use axum::body::Body;
use axum::extract::Request;
use shopnode_gateway::testing::TestResponse;

use super::design::publish_theme;
use super::{Shop, between, has};

async fn get(shop: &Shop, host: &str, path: &str, fields: &[(&str, &str)]) -> TestResponse {
    let request = Request::get(path).header("host", host);
    let request = fields.iter().fold(request, |request, (name, value)| request.header(*name, *value));
    shop.harness.send(request.body(Body::empty()).unwrap()).await
}

fn values<'a>(response: &'a TestResponse, name: &str) -> Vec<&'a str> {
    response.headers.get_all(name).iter().map(|value| value.to_str().unwrap()).collect()
}

#[tokio::test]
async fn a_cached_page_s_policy_names_the_public_host_and_only_its_own_request_s() {
    let shop = Shop::open().await;
    let first = get(&shop, "first.example:8443", "/products/tea", &[]).await;
    has(values(&first, "content-security-policy")[1], &[" first.example:*/cart/ ", " shop.example:*/cart/ "]);
    for (host, named) in [
        ("shop.example", ""),
        ("www.shop.example", "www.shop.example:*/assets/theme/ "),
        ("127.0.0.1:8080", "127.0.0.1:*/assets/theme/ "),
        ("[::1]:8080", ""),
        ("a;script-src", ""),
    ] {
        let page = get(&shop, host, "/products/tea", &[]).await;
        has(page.header("cache-status"), &["hit"]);
        let policy = values(&page, "content-security-policy")[1];
        let expected = format!("shop.example:*/assets/theme/ {named}*:*/assets/theme/");
        assert_eq!(between(policy, "script-src ", ";"), expected);
        assert!(!policy.contains("first.example"), "{policy}");
    }
}

/// Returns the `Set-Cookie` of a new cart that a browser accepts without HTTPS.
async fn plain_cookie(shop: &Shop, host: &str, fields: &[(&str, &str)]) -> Option<String> {
    let response = get(shop, host, "/cart/TEA:1", fields).await;
    let mut cookies = values(&response, "set-cookie").into_iter().filter(|it| it.contains("shop-cart="));
    has(cookies.next().unwrap(), &["__Host-shop-cart=", "; Secure"]);
    cookies.find(|cookie| !cookie.contains("Secure")).map(str::to_owned)
}

async fn has_cart(shop: &Shop, host: &str, cookies: &str) -> bool {
    get(shop, host, "/cart", &[("cookie", cookies)]).await.text.contains("href=\"/checkout\"")
}

#[tokio::test]
async fn a_shop_without_https_has_plain_cookies_on_loopback_hosts() {
    let shop = Shop::with(|config| config.http.public_url = None).await;
    for host in ["127.0.0.1:8080", "localhost:9000", "shop.localhost", "[::1]:8080"] {
        let cookie = plain_cookie(&shop, host, &[]).await.unwrap();
        has(&cookie, &["; HttpOnly; SameSite=Lax"]);
        let copy = cookie.split(';').next().unwrap();
        let original = copy.strip_prefix("local-").unwrap();
        assert!(has_cart(&shop, host, copy).await);
        assert!(has_cart(&shop, host, &format!("local-__Host-shop-cart=stale; {original}")).await);
        assert!(!has_cart(&shop, "shop.example", copy).await);
    }
    for host in ["shop.example", "192.0.2.1:8080", "localhost.example", "127.0.0.1.example"] {
        assert_eq!(plain_cookie(&shop, host, &[]).await, None, "{host}");
    }
    for proxied in [("x-forwarded-proto", "https"), ("origin", "https://shop.example")] {
        assert_eq!(plain_cookie(&shop, "127.0.0.1:8080", &[proxied]).await, None);
    }
}

#[tokio::test]
async fn a_shop_with_https_neither_sets_nor_reads_plain_cookies() {
    let shop = Shop::open().await;
    assert_eq!(plain_cookie(&shop, "localhost", &[]).await, None);
    let mut browser = shop.browser();
    browser.add_tea().await;
    let original = format!("__Host-shop-cart={}", browser.cookies["__Host-shop-cart"]);
    assert!(has_cart(&shop, "localhost", &original).await);
    assert!(!has_cart(&shop, "localhost", &format!("local-{original}")).await);
}

#[tokio::test]
async fn a_browser_without_fetch_metadata_can_buy_at_a_second_host_name() {
    let shop = Shop::open().await;
    let form = format!("product={}", shop.tea["id"].as_str().unwrap());
    for (origin, status) in
        [("origin: https://www.shop.example", 303), ("origin: https://other.example", 403)]
    {
        let fields = ["content-type: application/x-www-form-urlencoded", origin];
        assert_eq!(
            shop.harness.call("POST https://www.shop.example/cart/add", &fields, &form).await.status,
            status
        );
    }
}

#[tokio::test]
async fn an_autofilled_state_counts_unless_the_shopper_has_chosen_one() {
    let shop = Shop::open().await;
    let mut browser = shop.browser();
    browser.add_tea().await;
    let page = browser.page("/checkout").await;
    has(&page, &["name=\"autofilled_region\" autocomplete=\"shipping address-level1\""]);
    for (chosen, autofilled, state) in
        [("", "CA", "CA"), ("", "new york", "NY"), ("ON", "Texas", "TX"), ("OH", "CA", "OH")]
    {
        let address = [("country", "US"), ("region", chosen), ("autofilled_region", autofilled)];
        let updated = browser.check_out("/checkout/update", &page, &address).await.text;
        has(between(&updated, "id=\"region\"", "</select>"), &[&format!("value=\"{state}\" selected")]);
    }
    browser.check_out("/checkout", &page, &[("autofilled_region", "Berlin")]).await;
    assert!(shop.orders().await[0]["shipping_address"]["region"].is_null());
}

#[tokio::test]
async fn a_themes_own_style_sheet_gets_the_fallbacks_for_older_browsers() {
    let shop = Shop::open().await;
    let styles = async || {
        let page = shop.browser().page("/").await;
        shop.browser().page(between(&page, "rel=\"stylesheet\" href=\"", "\"")).await
    };
    publish_theme(&shop, &[("assets/shop.css", ":root { --page: light-dark(#fff, #000); }")]).await;
    has(&styles().await, &["@supports not (color: light-dark", "@supports not selector(:popover-open)"]);

    publish_theme(&shop, &[("assets/shop.css", ":root { --page: #000; }")]).await;
    assert!(!styles().await.contains("@supports not (color: light-dark"), "the theme keeps its colours");
}
