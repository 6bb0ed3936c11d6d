//! The console writes errors in its reader's language.

use serde_json::{Value, json};

use crate::Harness;
use crate::commerce::{import_of, selling};
use crate::console_forms::{api, shop};

const GERMAN: &str = "accept-language: de";

async fn page(harness: &Harness, line: &str, language: &str, form: &str) -> String {
    let fields = [language, "content-type: application/x-www-form-urlencoded", "sec-fetch-site: same-origin"];
    harness.admin(line, &fields, form).await.text.replace('\u{a0}', " ")
}

#[tokio::test]
async fn an_amount_in_francs_is_translated_and_the_api_keeps_its_text() {
    let harness = shop(false);
    api(&harness, "POST /admin/v1/locations", json!({"name": "Main"})).await;
    let variant = json!({"sku": "TEA", "prices": [{"amount": 123_450, "currency": "CHF"}]});
    let product = json!({"title": "Tea", "slug": "tea", "status": "published", "variants": [variant]});
    api(&harness, "POST /admin/v1/products", product).await;
    api(
        &harness,
        "PATCH /admin/v1/settings",
        json!({"manual_payments": true, "manual_payments_for": "everyone", "currency": "CHF"}),
    )
    .await;
    api(&harness, "POST /admin/v1/stock/set", json!({"sku": "TEA", "on_hand": 10})).await;
    let order = json!({
        "currency": "CHF", "email": "eve@example.com", "payment": {"provider": "manual"},
        "lines": [{"sku": "TEA", "quantity": 1}],
    });
    let placed = harness.call("POST /store/v1/orders", &["idempotency-key: a"], &order.to_string()).await;
    let id = placed.expect(201)["id"].as_str().unwrap().to_owned();
    api(&harness, &format!("POST /admin/v1/orders/{id}/mark-paid"), Value::Null).await;

    let line = format!("POST /console/orders/{id}/refund");
    let form = r#"_key=1&_seen=[["amount",{"money":"CHF"},""]]&amount=2000"#;
    let german = page(&harness, &line, GERMAN, form).await;
    assert!(german.contains("Nur 1.234,50 CHF lassen sich erstatten."), "{german}");
    let english = page(&harness, &line, "accept-language: en", form).await;
    assert!(english.contains("Only CHF 1,234.50 can be refunded."), "{english}");

    let body = json!({"amount": {"amount": 200_000, "currency": "CHF"}}).to_string();
    let refused =
        harness.admin(&format!("POST /admin/v1/orders/{id}/refunds"), &["idempotency-key: b"], &body).await;
    assert!(
        refused.json()["detail"].as_str().unwrap().ends_with("only 1234.50 CHF can be refunded"),
        "{}",
        refused.text
    );
}

#[tokio::test]
async fn the_report_of_an_import_is_translated() {
    let file = "Title,URL handle,SKU,Price,Unknown\nTea,tea,T-1,x,1\nMate,mate,M-1,y,1\nMug,mug,M-2,5,1\n";
    let harness = selling().await;
    let job = import_of(file, &harness, "", "idempotency-key: a").await;
    let line = format!("GET /console/imports/{}?show=errors", job["id"].as_str().unwrap());
    let report = page(&harness, &line, GERMAN, "").await;
    let texts = ["2 Produkte werden übersprungen.", "„x“ ist keine Zahl wie 9,99."];
    assert!(texts.iter().all(|text| report.contains(text)), "{report}");
}
