//! Edits of items, refunds by line, and the explanation of a price. The domain's own tests check the amounts.

use serde_json::{Value, json};

use crate::Harness;
use crate::commerce::selling;

fn eur(amount: i64) -> Value {
    json!({"amount": amount, "currency": "EUR"})
}

/// Returns a shop, and the path of a paid order of two units at 9.99 EUR.
async fn paid_order() -> (Harness, String) {
    let harness = selling().await;
    let order = json!({
        "currency": "EUR", "email": "ada@example.com", "lines": [{"sku": "TEA-1", "quantity": 2}],
        "shipping_address": {"name": "Ada", "line1": "1 Main St", "city": "Berlin", "postal_code": "10115", "country": "DE"},
        "payment": {"provider": "manual"},
    });
    let placed =
        harness.admin("POST /store/v1/orders", &["idempotency-key: order"], &order.to_string()).await;
    let path = format!("/admin/v1/orders/{}", placed.expect(201)["id"].as_str().unwrap());
    harness.admin(&format!("POST {path}/mark-paid"), &["idempotency-key: paid"], "").await.expect(200);
    (harness, path)
}

#[tokio::test]
async fn an_edit_does_what_its_preview_says_once() {
    let (harness, path) = paid_order().await;
    let mut edit = json!({"add": [{"sku": "tea-1", "quantity": 3}], "remove": [{"line": 0, "quantity": 1}]});
    let preview =
        harness.admin(&format!("POST {path}/edits/preview"), &[], &edit.to_string()).await.expect(200);
    assert_eq!((&preview["total"], &preview["due"]), (&eur(3_996), &eur(1_998)));

    edit["expected_total"] = preview["total"].clone();
    edit["if_revision"] = preview["revision"].clone();
    let line = format!("POST {path}/edits");
    let body = edit.to_string();
    for _ in 0..2 {
        let edited = harness.admin(&line, &["idempotency-key: edit"], &body).await.expect(200);
        assert_eq!(
            (&edited["balance_due"], &edited["warnings"][0]["code"]),
            (&eur(1_998), &json!("balance_due"))
        );
    }
    harness.admin(&line, &["idempotency-key: colleague"], &body).await.expect(412);

    let price = harness.admin(&format!("GET {path}/price"), &["accept-language: de"], "").await.expect(200);
    assert_eq!((&price["lines"][0]["amount"], &price["lines"][1]["amount"]), (&eur(999), &eur(2_997)));
    assert!(price["lines"][1]["sentences"][0].as_str().unwrap().contains("später hinzugefügt"), "{price}");
}

#[tokio::test]
async fn an_unpaid_edit_ships_only_on_request() {
    let (harness, path) = paid_order().await;
    let edit = r#"{"add": [{"sku": "TEA-1", "quantity": 1}]}"#;
    harness.admin(&format!("POST {path}/edits"), &["idempotency-key: edit"], edit).await.expect(200);
    let line = format!("POST {path}/fulfilments");
    let refused = harness.admin(&line, &["idempotency-key: plain"], "{}").await.expect(422);
    assert_eq!(refused["errors"][0]["pointer"], "/allow_unpaid");
    harness.admin(&line, &["idempotency-key: allowed"], r#"{"allow_unpaid": true}"#).await.expect(201);
}

#[tokio::test]
async fn changing_the_stock_with_a_refund_needs_the_scope_for_orders() {
    let (harness, path) = paid_order().await;
    let shipment = r#"{"lines": [{"line": 0, "quantity": 1}]}"#;
    harness
        .admin(&format!("POST {path}/fulfilments"), &["idempotency-key: ship"], shipment)
        .await
        .expect(201);
    let refund =
        json!({"lines": [{"line": 0, "quantity": 1}], "restock": true, "reason": "returned"}).to_string();
    let cashier = format!("authorization: Bearer {}", harness.key(None, "payments:write".parse().unwrap()));
    let line = format!("POST {path}/refunds");
    harness.call(&line, &[&cashier, "idempotency-key: refund"], &refund).await.expect(403);

    let preview = harness.admin(&format!("{line}/preview"), &[], &refund).await.expect(200);
    assert_eq!(preview["refunds"], json!([{"provider": "manual", "amount": eur(999)}]));
    let refunded = harness.admin(&line, &["idempotency-key: refund"], &refund).await.expect(200);
    let purpose = &refunded["refunds"][0]["purpose"];
    assert_eq!((&purpose["reason"], &purpose["restocked"]), (&json!("returned"), &json!(1)));
}
