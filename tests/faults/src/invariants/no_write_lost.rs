//! What was acknowledged exists, and what was refused does not.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Result, ensure};
use serde_json::Value;
use shopnode_tests::Answer;

use super::{Evidence, each, edits, is_added};
use crate::trade::{Acknowledged, History, Request, text};

/// Checks an order that a node has returned against the one that was acknowledged.
pub fn check(placed: &Acknowledged, order: &Value) -> Result<()> {
    // An edit changes the order's total, and may cancel units. So does a withdrawal from before the edit: it leaves the added line.
    // A canceled label cancels its refunded units.
    let has_refunded_units = each(order, "refunds")
        .any(|refund| refund["reason"] == "requested" && refund["purpose"]["lines"][0].is_object());
    let has_canceled_label = each(order, "labels").any(|label| {
        // A carrier can refuse a cancellation after it has queued it.
        label["fulfilment_id"].is_null()
            && matches!(text(label, "state"), "canceled" | "canceling" | "bought")
    });
    let is_edited = edits(order) > 0
        || (has_canceled_label
            && has_refunded_units
            && each(order, "lines").any(|line| line["canceled"] != 0));
    let has_lost_units = |line: &Value| {
        is_edited && each(order, "lines").any(|now| now["line"] == line["line"] && now["canceled"] != 0)
    };
    let facts = |order: &Value| {
        let lines = each(order, "lines").filter(|line| !is_added(line)).map(|line| {
            let price = if has_lost_units(line) { "unit_price" } else { "total" };
            ["sku", "quantity", price].map(|fact| line[fact].clone())
        });
        let total = (!is_edited).then(|| order["total"].clone());
        (["id", "number"].map(|fact| order[fact].clone()), total, lines.collect::<Vec<_>>())
    };
    // The response to an order has no personal data.
    let is_same = facts(order) == facts(&placed.response) && order["email"] == placed.request.body["email"];
    ensure!(is_same, "no_write_lost: {} has become {order}", placed.response);
    Ok(())
}

/// Checks the first success of a request. It can be a replay only after an attempt with an unknown outcome.
pub fn check_first(request: &Request, has_doubt: bool, response: &Answer) -> Result<()> {
    let is_replay = response.header("Idempotent-Replayed") == Some("true");
    ensure!(
        has_doubt || !is_replay,
        "no_write_lost: the shop has refused this, and executed it: {request:?}"
    );
    Ok(())
}

pub fn check_at_rest(evidence: &Evidence, history: &History) -> Result<()> {
    let orders: BTreeMap<&str, &Value> =
        evidence.orders.iter().map(|order| (text(order, "id"), order)).collect();
    let order = |id: &str| orders.get(id).copied().unwrap_or(&Value::Null);
    let records = [
        &evidence.orders,
        &evidence.returns,
        &evidence.withdrawals,
        &evidence.gift_cards,
        &evidence.jobs,
        &evidence.labels,
    ];
    // A canceled label takes its shipment off the order.
    let unshipped = evidence.events.iter().filter(|event| event["type"] == "shopnode.fulfilment.canceled.v1");
    let unshipped = unshipped.map(|event| text(&event["data"], "fulfilment_id"));
    let known: BTreeSet<&str> = records.into_iter().flatten().flat_map(ids).chain(unshipped).collect();
    for write in history.acknowledged.iter().filter(|write| write.request.action != "cart") {
        let id = text(&write.response, "id");
        ensure!(ids(&write.response).iter().all(|id| known.contains(id)), "this is lost: {write:?}");
        match write.request.action {
            "cancellation" => ensure!(!super::is_alive(order(id)), "this is lost: {write:?}"),
            "edit" | "limited edit" => {
                ensure!(edits(order(id)) >= edits(&write.response), "this is lost: {write:?}")
            }
            _ if write.request.path.ends_with("/adjustments") => {
                let [then, now] =
                    [&write.response, order(id)].map(|order| Vec::from_iter(each(order, "adjustments")));
                ensure!(now.starts_with(&then), "this is lost: {write:?}");
            }
            "import" => {
                let is_imported = |product: &Value| {
                    write.request.body.to_string().contains(&format!("n{},", text(product, "slug")))
                };
                let is_complete =
                    evidence.jobs.iter().any(|job| job["id"] == id && job["status"] == "completed");
                ensure!(!is_complete || evidence.products.iter().any(is_imported), "this is lost: {write:?}");
            }
            _ if write.is_order() => check(write, order(id))?,
            _ => {}
        }
    }
    let emails: BTreeSet<&str> = evidence.orders.iter().map(|order| text(order, "email")).collect();
    for body in history.not_executed.iter().filter(|body| body["payment"].is_object()) {
        ensure!(
            !emails.contains(text(body, "email")),
            "the shop has refused this order, and placed it: {body}"
        );
    }
    Ok(())
}

/// Returns the IDs of a record and of its parts.
fn ids(record: &Value) -> Vec<&str> {
    match record {
        Value::Object(members) => members.values().flat_map(ids).chain(record["id"].as_str()).collect(),
        Value::Array(items) => items.iter().flat_map(ids).collect(),
        _ => Vec::new(),
    }
}
