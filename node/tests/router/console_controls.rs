//! The console's forms offer choices by name, and its reports put their figures in context.

use std::sync::atomic::Ordering;

use serde_json::{Value, json};
use shopnode_gateway::testing::TestResponse;

use crate::console_forms::{api, owner, shop};
use crate::pages::Browser;

const SHIPPING: &str = "/console/settings/shipping";

#[track_caller]
pub fn has(page: &str, parts: &[&str]) {
    for part in parts {
        assert!(page.contains(part), "{part}: {page}");
    }
}

/// Sends the shipping form of a page with these fields of its new method.
async fn send(browser: &mut Browser<'_>, page: &str, action: &str, fields: &[(&str, &str)]) -> TestResponse {
    let (_, form) = page.split_once("id=\"form-shipping\"").unwrap();
    let hidden = ["_form", "_key", "_seen", "_revision"].map(|name| {
        let (_, rest) = form.split_once(&format!("name=\"{name}\" value=\"")).unwrap();
        (name.to_owned(), rest.split('"').next().unwrap().replace("&quot;", "\"").replace("&#x2f;", "/"))
    });
    let typed = [("title", "Post"), ("price", "4.90")].into_iter().chain(fields.iter().copied());
    let all = Vec::from_iter(
        typed.map(|(name, value)| (format!("methods/%2B0/{name}"), value.to_owned())).chain(hidden),
    );
    let pairs = all.iter().map(|(name, value)| (name.as_str(), value.as_str()));
    browser.send(SHIPPING, &Vec::from_iter(pairs.chain([("_action", action)]))).await
}

#[tokio::test]
async fn zones_and_pickup_places_are_chosen_by_name() {
    let harness = shop(false);
    let (mut browser, _) = owner(&harness, "ada@example.com").await;
    let california = r#"<option value="US-CA">California, United States</option>"#;
    has(&browser.page("/console/discounts/-/new").await, &[california]);
    let page = browser.page(SHIPPING).await;
    has(&page, &[california, r#"<option value="ES">Spain</option>"#]);
    let refused = send(&mut browser, &page, "", &[("zone:place", "DE"), ("zone:postal", "Sylt")]).await;
    has(&refused.text, &["No postal code of this country starts with", "Germany (Sylt)"]);
    let page = send(&mut browser, &page, "more:methods/+0/zone", &[("zone:place", "US-CA")]).await.text;
    has(&page, &[r#"value="US-CA" checked> <span>California, United States"#]);
    let zone = [("zone", "US-CA"), ("zone:place", "ES"), ("zone:postal", "35, 38")];
    assert_eq!(send(&mut browser, &page, "", &zone).await.status, 303);
    let table = api(&harness, "GET /admin/v1/shipping", Value::Null).await;
    assert_eq!(table["methods"][0]["zone"], json!(["US-CA", "ES/35", "ES/38"]));

    api(&harness, "PUT /admin/v1/shipping", json!({"methods": []})).await;
    let page = browser.page(SHIPPING).await;
    let pickup = [
        ("pickup_at:place", "US-CO"),
        ("pickup_at:postal", "80202"),
        ("pickup_address", "1 Main St, Denver"),
    ];
    assert_eq!(send(&mut browser, &page, "", &pickup).await.status, 303);
    has(&browser.page(SHIPPING).await, &["Pickup in Colorado, United States (80202)", "1 Main St, Denver"]);
}

#[tokio::test]
async fn telemetry_pages_refuse_a_filter_that_they_do_not_know() {
    let harness = shop(false);
    let (mut browser, _) = owner(&harness, "ada@example.com").await;
    for (page, unknown, known, value) in [
        ("logs", "since", "created_at[gte]", "5m"),
        ("traces", "failed", "status", "failed"),
        ("charts", "until", "created_at[lt]", "5m"),
    ] {
        let refused = browser.open(&format!("/console/{page}?{unknown}={value}")).await;
        assert_eq!(refused.status, 400, "{page}");
        has(&refused.text, &["route accepts", known]);
        assert_ne!(browser.open(&format!("/console/{page}?{known}={value}")).await.status, 400, "{page}");
    }
}

#[tokio::test]
async fn reports_compare_with_the_previous_period() {
    const DAY_MS: u64 = 86_400_000;
    let harness = shop(false);
    harness.core.behind_ms.store(10 * DAY_MS, Ordering::Relaxed);
    let variant = json!({"sku": "TEA", "prices": [{"amount": 1_000, "currency": "EUR"}]});
    for (line, body) in [
        ("PATCH /admin/v1/settings", json!({"manual_payments": true, "manual_payments_for": "everyone"})),
        ("POST /admin/v1/locations", json!({"name": "Main"})),
        ("POST /admin/v1/products", json!({"title": "Tea", "status": "published", "variants": [variant]})),
        ("POST /admin/v1/stock/set", json!({"sku": "TEA", "on_hand": 10})),
    ] {
        api(&harness, line, body).await;
    }
    for quantity in [3, 5] {
        let order = json!({
            "currency": "EUR", "email": "eve@example.com", "payment": {"provider": "manual"},
            "lines": [{"sku": "TEA", "quantity": quantity}],
        });
        let order = api(&harness, "POST /store/v1/orders", order).await;
        let paid = format!("POST /admin/v1/orders/{}/mark-paid", order["id"].as_str().unwrap());
        api(&harness, &paid, json!({})).await;
        harness.core.behind_ms.store(0, Ordering::Relaxed);
    }
    let (mut browser, _) = owner(&harness, "ada@example.com").await;
    let start = harness.app.clock.now().minus_millis(6 * DAY_MS).to_string();
    for report in ["reports?", "reports?by=product&", "reports/tax?"] {
        let page = browser.page(&format!("/console/{report}date[gte]={}", &start[..10])).await;
        has(&page, &["€50.00", "+67&nbsp;%", "previously €30.00"]);
    }
    let days = format!("date[gte]={}", &start[..10]);
    has(
        &browser.page(&format!("/console/reports/tax?{days}")).await,
        &["by orders that are paid or shipped"],
    );
    has(
        &browser.page(&format!("/console/books?{days}")).await,
        &["From sales to invoices", "difference=no_invoice"],
    );
    let behind = browser.page(&format!("/console/books/orders?{days}&difference=due_without_invoice")).await;
    has(&behind, &["Sold without an invoice", "#1002", "€50.00"]);
    for (period, previous) in [
        ("month=2024-03", "1 Feb 2024 – 29 Feb 2024"),
        ("date[gte]=2024-01-01&date[lte]=2024-03-31", "1 Oct 2023 – 31 Dec 2023"),
        ("date[gte]=2024-03-01&date[lte]=2024-03-07", "23 Feb 2024 – 29 Feb 2024"),
        ("month=1970-01", "not available for comparison"),
    ] {
        has(&browser.page(&format!("/console/reports?{period}")).await, &[previous]);
    }
}
