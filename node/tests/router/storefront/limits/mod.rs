//! Each limit holds on every way to its effect.

mod emails;
mod gift_cards;
mod guest_holds;
mod import_stock;
mod order_link;
mod quantities;
mod roles;

use std::sync::atomic::{AtomicU32, Ordering};

use serde_json::{Value, json};
use shopnode_gateway::testing::TestResponse;

use super::Shop;

/// A header in the place of credentials.
const GUEST: &str = "accept: application/json";

fn fresh_key() -> String {
    static NEXT: AtomicU32 = AtomicU32::new(0);
    format!("idempotency-key: 5f0c7b1e-93ad-4c62-b8e4-{:012}", NEXT.fetch_add(1, Ordering::Relaxed))
}

/// Sends a request with the header `sender`.
async fn send(shop: &Shop, sender: &str, line: &str, body: Value) -> TestResponse {
    let field = if line.starts_with("PATCH") { "if-match: *".to_owned() } else { fresh_key() };
    shop.harness.call(line, &[sender, &field], &body.to_string()).await
}

async fn get(shop: &Shop, path: &str) -> Value {
    shop.harness.admin(&format!("GET {path}"), &[], "").await.expect(200)
}

fn key_with(shop: &Shop, scopes: &str) -> String {
    format!("authorization: Bearer {}", shop.harness.key(None, scopes.parse().unwrap()))
}

/// Returns the body of an order that is paid by bank transfer.
fn order_of(sku: &str, quantity: u32) -> Value {
    json!({
        "currency": "EUR", "email": "ada@example.com", "lines": [{"sku": sku, "quantity": quantity}],
        "shipping_address": {"name": "Ada", "line1": "Weg 3", "postal_code": "10115", "city": "Berlin", "country": "DE"},
        "payment": {"provider": "manual", "method": "transfer"},
    })
}

async fn place(shop: &Shop, order: Value) -> TestResponse {
    send(shop, GUEST, "POST /store/v1/orders", order).await
}

fn id(record: &Value) -> &str {
    record["id"].as_str().unwrap()
}
