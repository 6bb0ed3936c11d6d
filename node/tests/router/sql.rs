//! SQL queries see acknowledged changes, and reach no further than the caller's scopes.

use serde_json::json;

use crate::Harness;

#[tokio::test]
async fn staff_query_their_own_writes() {
    let harness = Harness::new();
    let body = json!({"email": "ada@example.com"}).to_string();
    let created = harness.admin("POST /store/v1/customers", &[], &body).await;
    let query = "SELECT email FROM customers WHERE id = ?";
    let body = json!({"query": query, "parameters": [created.json()["id"]]}).to_string();
    let found = harness.admin("POST /admin/v1/sql", &[], &body).await;
    let [written, read] =
        [&created, &found].map(|response| response.header("shopnode-index").parse::<u64>().unwrap());
    assert!(read >= written, "{read} is before {written}");
    assert_eq!(found.expect(200), json!({"columns": ["email"], "rows": [["ada@example.com"]]}));
}

#[tokio::test]
async fn partners_need_the_scope_of_sql_and_of_the_data() {
    let harness = Harness::new();
    let partner = |scopes: &str| format!("authorization: Bearer {}", harness.client(scopes).1);
    for (scopes, query, status, code) in [
        ("orders:read", "SELECT id FROM orders", 403, "forbidden"),
        ("sql:read", "SELECT id FROM orders", 403, "forbidden"),
        ("sql:read orders:read", "SELECT id FROM orders", 200, ""),
        ("sql:read orders:read", "SELECT * FROM orders", 403, "forbidden"),
        ("sql:read customers:read", "SELECT id FROM customers", 403, "forbidden"),
        ("sql:read orders:read", "DELETE FROM orders", 422, "query_invalid"),
        ("sql:read", "SELECT zeroblob(1e9)", 422, "query_limit_exceeded"),
    ] {
        let body = json!({"query": query}).to_string();
        let response = harness.call("POST /admin/v1/sql", &[&partner(scopes)], &body).await;
        assert_eq!(response.verdict(), (status, code.to_owned()), "{scopes}: {query}");
    }
    let schema = harness.call("GET /admin/v1/sql/schema", &[&partner("sql:read orders:read")], "").await;
    assert!(
        schema.text.contains("\"payment_status\"") && !schema.text.contains("\"email\""),
        "{}",
        schema.text
    );
}
