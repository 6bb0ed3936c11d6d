//! A repeated idempotency key gets the first response, and has no second effect.

use std::collections::BTreeSet;

use anyhow::{Result, ensure};
use serde_json::Value;
use shopnode_tests::Answer;

use super::{Evidence, each};
use crate::trade::{Acknowledged, History, text};

pub fn check(first: &Acknowledged, again: &Answer) -> Result<()> {
    let is_same = stored(first, again.json()) == stored(first, first.response.clone())
        && again.header("Idempotent-Replayed") == Some("true");
    ensure!(is_same, "repeated_keys: {:?} first got {}, and then {again:?}", first.request, first.response);
    Ok(())
}

/// A cart always shows current prices and availability (docs/api.md).
fn stored(write: &Acknowledged, response: Value) -> Value {
    if write.request.action != "cart" {
        return response;
    }
    let items = each(&response, "items").flat_map(|item| ["id", "sku", "quantity"].map(|fact| &item[fact]));
    ["id", "revision", "cart_token"].map(|fact| &response[fact]).into_iter().chain(items).cloned().collect()
}

pub fn check_at_rest(evidence: &Evidence, _: &History) -> Result<()> {
    let mut origins = BTreeSet::new();
    for order in &evidence.orders {
        // An exchange has the email address of its first order.
        let origin = order["exchange_of"].as_str().unwrap_or(text(order, "email"));
        ensure!(origins.insert(origin), "one request has placed two orders for {origin}");
    }
    Ok(())
}
