//! Without faults, every payment, refund, dispute, label, email and job comes to an end.

use anyhow::{Result, ensure};
use serde_json::Value;

use super::{Evidence, each, is_alive, number};
use crate::trade::{History, text};

/// Fails while something is unfinished.
pub fn check(evidence: &Evidence, history: &History) -> Result<()> {
    for order in &evidence.orders {
        let cards = each(order, "payment_attempts")
            .filter(|payment| matches!(text(payment, "provider"), "sandbox" | "connected"));
        let charged =
            cards.filter(|payment| number(payment, "authorized") + number(payment, "captured") > 0).count();
        let mut is_disputed = false;
        for payment in each(order, "payment_attempts") {
            let has = |kind| {
                evidence
                    .entries(order, &[kind])
                    .iter()
                    .any(|entry| entry["payment_intent"] == payment["provider_object"])
            };
            let is_done = match text(payment, "status") {
                status if payment["provider"] == "connected" && has("charge") => status == "captured",
                "requires_action" | "authorized" if has("approval") => false,
                // A dead order still has to release the money.
                "authorized" => is_alive(order),
                "captured" | "voided" | "canceled" | "declined" => true,
                "created" => payment["provider"] == "manual" && is_alive(order),
                // It waits for the buyer, unless the buyer has paid.
                "requires_action" => {
                    order["cancel_requested"] == false
                        && evidence.entries(order, &["charge", "authorization"]).len() == charged
                }
                _ => false,
            };
            ensure!(is_done, "outcomes_resolved: this payment is unfinished: {payment}");
            let decided = history
                .disputes
                .get(text(payment, "provider_object"))
                .map(|status| (*status, number(payment, "captured")));
            let known =
                each(payment, "disputes").map(|dispute| (text(dispute, "status"), number(dispute, "amount")));
            ensure!(
                known.eq(decided),
                "outcomes_resolved: the processor has the dispute {decided:?} for {payment}"
            );
            is_disputed |= decided.is_some();
        }
        let in_dashboard = evidence.dashboard_refunds(order);
        for entry in &in_dashboard {
            let is_known = each(order, "refunds").any(|refund| refund["provider_object"] == entry["refund"]);
            ensure!(is_known, "outcomes_resolved: {entry} is missing from {order}");
        }
        let sent_back = evidence.entries(order, &["refund_failed"]);
        let is_manual = |refund: &Value| {
            each(order, "payment_attempts")
                .any(|it| it["id"] == refund["payment_id"] && it["provider"] == "manual")
        };
        for refund in each(order, "refunds") {
            let has_failed = sent_back.iter().any(|entry| entry["refund"] == refund["provider_object"]);
            // A refund may end unsent only because of what was done at the processor, or because a payment was reversed.
            let may_be_needless = is_manual(refund) || !in_dashboard.is_empty();
            let is_done = match (text(refund, "status"), text(refund, "failure")) {
                (status, _) if has_failed => status == "failed",
                ("succeeded", _) => true,
                ("canceled", _) => number(refund, "amount") == 0 && (may_be_needless || is_disputed),
                ("failed", "replaced") => history.began_old && may_be_needless,
                ("failed", "charge_disputed") => is_disputed,
                ("failed", "amount_too_large" | "charge_already_refunded") => !in_dashboard.is_empty(),
                _ => refund["to_send"] == true,
            };
            ensure!(is_done, "outcomes_resolved: this refund is unfinished: {refund}");
            ensure!(
                history.began_old || refund["origin"] != "assigned",
                "outcomes_resolved: this refund was matched by its amount: {refund}"
            );
        }
    }
    let is_dropped = |email: &Value| {
        email["reason"] == "the email no longer applies to the order" && is_outdated(evidence, email)
    };
    let email = evidence.emails.iter().find(|email| email["status"] != "sent" && !is_dropped(email));
    let label =
        evidence.labels.iter().find(|label| matches!(text(label, "state"), "requested" | "canceling"));
    let waiting = email.or(label).or(evidence.jobs.iter().find(|job| job["status"] == "running"));
    ensure!(waiting.is_none(), "outcomes_resolved: this is unfinished: {waiting:?}");
    Ok(())
}

/// Returns whether something has happened after which the shop must not send this email.
fn is_outdated(evidence: &Evidence, email: &Value) -> bool {
    let id = &email["order_id"];
    match text(email, "kind") {
        "order_shipped" => {
            evidence.labels.iter().any(|label| label["order_id"] == *id && label["state"] == "canceled")
        }
        "payment_received" => evidence.orders.iter().any(|order| {
            order["id"] == *id && each(order, "payment_attempts").any(|it| it["failure"] == "reversed")
        }),
        "payment_under_way" => evidence.orders.iter().any(|order| order["id"] == *id && !is_alive(order)),
        // It asks for another payment.
        "payment_failed" => evidence.orders.iter().any(|order| {
            order["id"] == *id && (!is_alive(order) || each(order, "payment_attempts").count() > 1)
        }),
        _ => false,
    }
}
