//! The tags and metadata that only staff read and write.

use serde_json::{Value, json};

use super::{Shop, each, id};
use crate::pages::harness_with;

fn internal() -> Value {
    json!({"tags": ["suspect"], "metadata": {"erp": "ERP-4711"}})
}

async fn found(shop: &Shop, kind: &str, query: &str) -> Value {
    each(&shop.get(&format!("/admin/v1/metadata/{kind}?key=erp&{query}")).await["data"], "/id")
}

#[tokio::test]
async fn no_customer_reads_or_writes_internal_details() {
    let shop = Shop::open(harness_with(|_| {}), "EUR", &[(1000, 1)]).await;
    let (_, key) = shop.harness.client("customers:read customers:write orders:place");
    let storefront = async |line: &str, body: Value| {
        let once = format!("idempotency-key: {}", shop.requests.replace(shop.requests.get() + 1));
        let body = if body.is_null() { String::new() } else { body.to_string() };
        let answer = shop.harness.call(line, &[&format!("authorization: Bearer {key}"), &once], &body).await;
        assert!(
            !answer.text.contains("suspect") && !answer.text.contains("ERP-4711"),
            "{line}: {}",
            answer.text
        );
        answer
    };
    let customer =
        storefront("POST /store/v1/customers", json!({"email": "ada@example.com"})).await.expect(201);
    let body = shop.body(json!({"customer_id": customer["id"]}));
    let order = storefront("POST /store/v1/orders", body).await.expect(201);
    let [customer_path, order_path] = [("customers", &customer), ("orders", &order)]
        .map(|(kind, record)| format!("/admin/v1/{kind}/{}", id(record)));
    for path in [&customer_path, &order_path] {
        shop.change(&format!("PATCH {path}"), json!({"internal": internal()})).await;
        shop.change(&format!("PATCH {path}"), json!({"details": {"note": "called"}})).await;
        shop.send(&format!("PATCH {path}"), json!({"internal": {"tags": [""]}})).await.expect(422);
        storefront(&format!("GET {}", path.replace("admin", "store")), Value::Null).await.expect(200);
    }
    storefront("GET /store/v1/orders", Value::Null).await.expect(200);

    let patch = format!("PATCH {}", customer_path.replace("admin", "store"));
    storefront(&patch, json!({"details": {"tags": ["mine"], "metadata": {"erp": "fake"}}})).await.expect(200);
    storefront(&patch, json!({"internal": {"tags": []}})).await.expect(422);
    storefront(&patch, json!({"internal": null, "details": {"note": null}})).await;
    storefront("POST /store/v1/orders", shop.body(json!({"internal": {"tags": ["vip"]}}))).await.expect(400);

    let export = shop.get(&format!("{customer_path}/export")).await;
    for record in [
        &shop.get(&customer_path).await,
        &shop.get(&order_path).await,
        &shop.get("/admin/v1/customers").await["data"][0],
        &shop.get("/admin/v1/orders").await["data"][0],
        &export["customer"],
        &export["orders"]["data"][0],
    ] {
        assert_eq!(record["internal"], internal(), "{record}");
    }
    let all = async || {
        json!([
            found(&shop, "customers", "value=ERP-4711&internal=true").await,
            found(&shop, "orders", "value=ERP-4711&internal=true").await,
            found(&shop, "customers", "value=fake&internal=true").await,
            found(&shop, "orders", "value=ERP-4711").await,
        ])
    };
    assert_eq!(all().await, json!([[customer["id"]], [order["id"]], [], []]));
    let trail = shop.get("/admin/v1/audit").await.to_string();
    assert!(!trail.contains("suspect"), "{trail}");

    shop.change(&format!("POST {customer_path}/erase"), json!({})).await;
    assert_eq!(all().await, json!([[], [], [], []]));
    assert!(!shop.get(&format!("{customer_path}/export")).await.to_string().contains("suspect"));
}
