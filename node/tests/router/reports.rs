//! Who gets which report, and in which form. The read model's own tests check the figures.

use serde_json::json;

use crate::Harness;

/// Opens a shop that has sold two of ten units at 9.99 EUR, which cost 4.00 EUR each.
pub async fn shop() -> Harness {
    let harness = Harness::new();
    let eur = |amount: i64| json!({"amount": amount, "currency": "EUR"});
    let variant = json!({"sku": "007", "prices": [eur(999)], "details": {"cost": eur(400)}});
    let order = json!({
        "currency": "EUR", "email": "ada@example.com", "lines": [{"sku": "007", "quantity": 2}],
        "shipping_address": {"name": "Ada", "line1": "1 Main St", "city": "Berlin", "postal_code": "10115", "country": "DE"},
        "payment": {"provider": "manual"},
    });
    for (line, body, status) in [
        (
            "PATCH /admin/v1/settings",
            json!({"manual_payments": true, "manual_payments_for": "everyone", "time_zone": "Asia/Tokyo"}),
            200,
        ),
        ("POST /admin/v1/locations", json!({"name": "Main"}), 201),
        (
            "POST /admin/v1/products",
            json!({"title": "=Tea", "status": "published", "variants": [variant]}),
            201,
        ),
        ("POST /admin/v1/stock/set", json!({"sku": "007", "on_hand": 10}), 200),
        ("POST /store/v1/orders", order, 201),
    ] {
        let field = if line.starts_with("PATCH") { "if-match: *" } else { "idempotency-key: k" };
        harness.admin(line, &[field], &body.to_string()).await.expect(status);
    }
    harness
}

pub fn key(harness: &Harness, scopes: &str) -> String {
    format!("authorization: Bearer {}", harness.key(None, scopes.parse().unwrap()))
}

#[tokio::test]
async fn a_report_needs_the_scopes_of_its_data() {
    let harness = shop().await;
    let accountant = "catalog:read orders:read payments:read customers:read";
    for (scopes, expected) in [
        (accountant, [200, 200, 403]),
        ("reports:read", [200, 200, 403]),
        ("orders:view payments:view", [403; 3]),
        ("stock:read", [403; 3]),
        ("stock:read catalog:read", [403, 403, 200]),
    ] {
        for (name, status) in ["sales", "tax", "stock"].into_iter().zip(expected) {
            let line = format!("GET /admin/v1/reports/{name}");
            harness.call(&line, &[&key(&harness, scopes)], "").await.expect(status);
        }
    }
    let line = "GET /admin/v1/reports/stock?currency=EUR";
    let hidden = harness.call(line, &[&key(&harness, "stock:read catalog:read")], "").await.expect(200);
    assert!(hidden["data"][0]["value_at_cost"].is_null() && hidden["totals"]["value_at_cost"].is_null());
    let shown = harness.admin(line, &[], "").await.expect(200);
    assert_eq!(shown["totals"]["value_at_cost"], json!([{"amount": 4_000, "currency": "EUR"}]));
}

#[tokio::test]
async fn a_report_names_its_period_and_downloads_as_csv() {
    let harness = shop().await;
    let november = harness.admin("GET /admin/v1/reports/tax?month=2020-11", &[], "").await.expect(200);
    let period = json!({
        "time_zone": "Asia/Tokyo", "from": "2020-11-01", "to": "2020-11-30",
        "starts_at": "2020-10-31T15:00:00.000Z", "ends_at": "2020-11-30T15:00:00.000Z",
    });
    assert_eq!(
        november,
        json!({"period": period, "basis": "orders", "data": [], "has_more": false, "totals": []})
    );

    let orders = harness.admin("GET /admin/v1/orders", &[], "").await.expect(200);
    let year: u32 = orders["data"][0]["created_at"].as_str().unwrap()[..4].parse().unwrap();
    let line = format!(
        "GET /admin/v1/reports/sales?by=product&date[gte]={year}-01-01&date[lte]={}-01-01&format=csv",
        year + 1
    );
    let file = harness.admin(&line, &[], "").await;
    assert_eq!(file.header("content-type"), "text/csv; charset=utf-8");
    assert!(
        file.text.ends_with(",'=Tea,EUR,1,2,0,0.00,19.98,0.00,0.00,19.98,0.00,19.98\r\n"),
        "{}",
        file.text
    );

    for query in
        ["by=week", "date[gte]=1.11.2026", "month=last&date[lte]=2026-11-30", "limit=0", "format=xlsx"]
    {
        let refused = harness.admin(&format!("GET /admin/v1/reports/sales?{query}"), &[], "").await;
        assert_eq!(refused.verdict(), (400, "invalid_parameter".into()), "{query}");
    }
}
