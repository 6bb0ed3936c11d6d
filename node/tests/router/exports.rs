//! Downloads, and importing them again.

use serde_json::{Value, json};

use super::commerce::{import_of, selling};
use crate::Harness;

async fn download(harness: &Harness, what: &str) -> String {
    let answer = harness.admin(&format!("GET /admin/v1/exports/{what}"), &[], "").await;
    assert_eq!(answer.status, 200, "{}", answer.text);
    assert!(answer.header("content-disposition").starts_with("attachment; filename=\""));
    assert_eq!(answer.header("content-type"), "text/csv; charset=utf-8");
    assert!(answer.text.starts_with('\u{feff}') && answer.text.ends_with("\r\n"), "{}", answer.text);
    answer.text
}

async fn place(harness: &Harness) {
    let order = json!({
        "currency": "EUR", "email": "ada@example.com", "lines": [{"sku": "TEA-1", "quantity": 2}],
        "shipping_address": {"name": "=Ada", "line1": "1 Main St", "city": "Dresden", "postal_code": "01067", "country": "DE"},
        "payment": {"provider": "manual"},
    });
    harness.admin("POST /store/v1/orders", &["idempotency-key: order"], &order.to_string()).await.expect(201);
}

/// Returns the revision, the price and the units on hand of the tea.
async fn tea(harness: &Harness) -> Value {
    let product = &harness.admin("GET /admin/v1/products", &[], "").await.expect(200)["data"][0];
    let stock = &harness.admin("GET /admin/v1/stock?sku=TEA-1", &[], "").await.expect(200)["data"][0];
    json!([product["revision"], product["variants"][0]["prices"][0]["amount"], stock["on_hand"]])
}

#[tokio::test]
async fn orders_are_filtered_and_their_text_stays_text() {
    let harness = selling().await;
    place(&harness).await;
    let orders = download(&harness, "orders").await;
    assert!([",19.98,", ",'=Ada,", ",'01067,"].iter().all(|cell| orders.contains(cell)), "{orders}");
    for (what, rows) in [("orders?status=canceled", 0), ("order-lines", 1), ("stock", 1), ("gift-cards", 0)] {
        assert_eq!(download(&harness, what).await.lines().count(), 1 + rows, "{what}");
    }
    let clerk = format!("authorization: Bearer {}", harness.key(None, "orders:read".parse().unwrap()));
    let orders = harness.call("GET /admin/v1/exports/orders", &[&clerk], "").await.text;
    assert!(orders.contains(",19.98,") && !orders.contains("Ada") && !orders.contains("ada@"), "{orders}");
    for what in ["customers", "products", "stock", "payments", "gift-cards", "sqlite"] {
        assert_eq!(harness.call(&format!("GET /admin/v1/exports/{what}"), &[&clerk], "").await.status, 403);
    }
    assert_eq!(harness.admin("GET /admin/v1/exports/orders?limit=1", &[], "").await.status, 400);
}

#[tokio::test]
async fn old_exports_and_lists_of_skus_are_imported() {
    let harness = selling().await;
    let files =
        [("products", download(&harness, "products").await), ("stock", download(&harness, "stock").await)];
    let job = import_of("SKU;Stock\nTEA-1;7\n", &harness, "", "idempotency-key: count").await;
    assert_eq!(
        (&job["progress"]["updated"], tea(&harness).await),
        (&json!(1), json!([1, 999, 7])),
        "{job:#}"
    );
    for (key, file) in files {
        let job = import_of(&file, &harness, "", &format!("idempotency-key: old-{key}")).await;
        assert_eq!((&job["progress"]["unchanged"], &job["errors"]), (&json!(1), &json!([])), "{job:#}");
        assert!(job["detail"].as_str().unwrap().contains("has changed in the shop and is kept"), "{job:#}");
    }
    for (query, key, after) in
        [("?dry_run=true", "dry", json!([1, 999, 7])), ("", "real", json!([2, 850, 7]))]
    {
        let job = import_of(
            "SKU;Price\nTEA-1;8,50\ntea-1;1\n",
            &harness,
            query,
            &format!("idempotency-key: {key}"),
        )
        .await;
        assert_eq!(
            (&job["progress"]["updated"], &job["errors"][0]["row"]),
            (&json!(1), &json!(3)),
            "{job:#}"
        );
        assert_eq!(tea(&harness).await, after);
    }
}

#[tokio::test]
async fn the_sqlite_file_is_complete() {
    let harness = selling().await;
    place(&harness).await;
    let request = http::Request::get("/admin/v1/exports/sqlite")
        .header("host", "shop.example")
        .header("authorization", format!("Bearer {}", harness.admin));
    let (status, headers, bytes) =
        harness.send_for_bytes(request.body(Vec::<u8>::new().into()).unwrap()).await;
    assert_eq!(status, 200);
    assert_eq!(headers["content-length"], bytes.len().to_string());
    assert!(
        bytes.starts_with(b"SQLite format 3\0") && bytes.windows(15).any(|part| part == b"ada@example.com")
    );
}
