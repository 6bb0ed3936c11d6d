//! The search for everything, and the console's home page.

use serde_json::json;
use shopnode_api_types::pricing::put_promotion;

use crate::reports::{key, shop};

#[tokio::test]
async fn a_search_finds_only_what_the_scopes_allow() {
    let harness = shop().await;
    for (scopes, words, expected) in [
        ("*", "007", "order false, product true"),
        ("orders:read", "007", "order false"),
        ("catalog:read", "007", "product true"),
        ("stock:read", "007", ""),
        ("*", "%231001", "order true"),
        ("*", "ada", "order false"),
        ("*", "%22+OR+*", ""),
    ] {
        let line = format!("GET /admin/v1/search?q={words}");
        let found = harness.call(&line, &[&key(&harness, scopes)], "").await.expect(200);
        let matches = found["data"].as_array().unwrap().iter();
        let matches: Vec<_> =
            matches.map(|it| format!("{} {}", it["type"].as_str().unwrap(), it["is_exact"])).collect();
        assert_eq!(matches.join(", "), expected, "{scopes}: {words}");
    }
    let partner = format!("authorization: Bearer {}", harness.client("orders:read").1);
    harness.call("GET /admin/v1/search?q=007", &[&partner], "").await.expect(403);
    harness.call("GET /admin/v1/search?q=007", &[], "").await.expect(401);
    harness.admin("GET /admin/v1/search?q=+", &[], "").await.expect(400);
}

#[tokio::test]
async fn a_search_sees_each_change_of_a_promotion() {
    let harness = shop().await;
    for (title, expected) in [("Spring sale", 1), ("Autumn sale", 0)] {
        let promotion = json!({"name": "offer", "title": title, "kind": "order_percentage", "percent": "10"});
        let saved = harness.admin("PUT /admin/v1/promotions/offer", &[], &promotion.to_string()).await;
        assert!(saved.status.is_success(), "{}", saved.text);
        let found = harness.admin("GET /admin/v1/search?q=spring", &[], "").await.expect(200);
        assert_eq!(found["data"].as_array().unwrap().len(), expected, "{title}");
    }
}

#[tokio::test]
async fn the_console_opens_an_exact_match_but_only_suggests_it_while_typing() {
    let harness = shop().await;
    let opened = harness.admin("GET /console/search?q=007", &[], "").await;
    assert!(opened.header("location").starts_with("/console/products/prd_"), "{}", opened.text);
    let suggested = harness.admin("GET /console/search?q=007&brief=true", &[], "").await;
    assert!(suggested.text.contains("#1001") && suggested.text.contains("=Tea"), "{}", suggested.text);
}

#[tokio::test]
async fn the_home_page_ticks_its_checklist_and_hides_what_the_scopes_do_not_allow() {
    let harness = shop().await;
    let page = harness.admin("GET /console", &[], "").await.text;
    assert!(page.contains("The shop charges no tax.") && page.contains("<li class=\"done\">"), "{page}");

    let page = harness.call("GET /console", &[&key(&harness, "stock:read")], "").await.text;
    assert!(page.contains("Low stock"), "{page}");
    assert!(["19.98", "To ship", "Set up your shop"].iter().all(|hidden| !page.contains(hidden)), "{page}");
}

#[tokio::test]
async fn the_console_finds_its_settings_in_both_languages() {
    let harness = shop().await;
    let results = async |scopes: &str, words: &str| {
        let page =
            harness.call(&format!("GET /console/search?q={words}"), &[&key(&harness, scopes)], "").await;
        page.text.split_once("id=\"results\"").unwrap().1.replace("&#x2f;", "/")
    };
    for (words, path) in [
        ("newsletter", "settings/forms"),
        ("logo", "theme?open=group1"),
        ("VAT", "settings/tax"),
        ("MwSt.", "settings/tax"),
        ("Stripe", "settings/payments"),
        ("IBAN", "settings/payments"),
        ("time+zone", "settings/shop"),
        ("Waehrung", "settings/shop"),
        ("Schrift", "settings/fonts"),
        ("change+logo", "settings/shop"),
        ("Lieferzeit", "settings/shipping"),
        ("Impressum", "pages"),
        ("refund+limit", "settings/staff"),
        ("One-Stop+Shop", "settings/tax"),
    ] {
        let link = format!("href=\"/console/{path}\"");
        assert!(results("*", words).await.contains(&link), "{words}");
        assert!(!results("stock:read", words).await.contains(&link), "{words}");
    }
    let logo = results("*", "logo").await;
    assert!(logo.find("/console/theme") < logo.find("/console/account"), "`logout` comes first: {logo}");
    let settings = harness.admin("GET /console/settings", &[], "").await.text;
    assert!(settings.contains("<h2>Selling</h2>"), "{settings}");
}

#[tokio::test]
async fn help_opens_the_guide_whose_links_and_images_work() {
    let harness = shop().await;
    let open = async |path: &str| harness.admin(&format!("GET /console/{path}"), &[], "").await;
    let tax = open("settings/tax").await.text.replace("&#x2f;", "/");
    assert!(tax.contains("href=\"/console/manual/guide/shipping-and-tax.md\""), "{tax}");
    let guide = open("manual/guide/payments.md").await.text;
    assert!(guide.contains("href=\"../paypal.md#connect-paypal\""), "{guide}");
    assert!(guide.contains("src=\"images/bank-transfer.jpg\""), "{guide}");
    assert!(open("manual/paypal.md").await.text.contains("id=\"connect-paypal\""));
    let image = harness.admin("HEAD /console/manual/guide/images/bank-transfer.jpg", &[], "").await;
    assert_eq!(image.header("content-type"), "image/jpeg");
    assert!(!open("manual/contributing.md").await.text.contains("href=\"../"));
    assert_eq!(open("manual/nothing.md").await.status, 404);
}

#[tokio::test]
async fn a_discount_is_found_behind_thousands_of_others() {
    let harness = shop().await;
    for number in 0..=2_000 {
        let name = format!("off-{number:04}");
        let code = format!("CODE{number:04}");
        let promotion = json!({"name": name, "code": code, "kind": "product_percentage", "percent": "10"});
        harness.run(put_promotion(serde_json::from_value(promotion).unwrap()).unwrap());
    }
    for (words, is_exact) in [("code2000", true), ("ode2000", false)] {
        let found = harness.admin(&format!("GET /admin/v1/search?q={words}"), &[], "").await.expect(200);
        assert_eq!(found["data"][0]["id"], "off-2000", "{words}");
        assert_eq!(found["data"][0]["is_exact"], is_exact, "{words}");
    }
    let listed = harness.admin("GET /admin/v1/promotions?q=code2000", &[], "").await.expect(200);
    assert_eq!(listed["data"].as_array().unwrap().len(), 1);
}
