//! Without faults, every payment, refund, email and job comes to an end.

use anyhow::{Result, ensure};

use super::{Evidence, each, is_alive};
use crate::trade::text;

/// Fails while something is unfinished.
pub fn check(evidence: &Evidence) -> Result<()> {
    for order in &evidence.orders {
        for payment in each(order, "payment_attempts") {
            let is_done = match text(payment, "status") {
                // A dead order still has to release the money.
                "authorized" => is_alive(order),
                "captured" | "voided" | "canceled" | "declined" => true,
                // It waits for the buyer, unless the buyer has paid.
                "requires_action" => {
                    order["cancel_requested"] == false
                        && evidence.entries(order, &["charge", "authorization"]).is_empty()
                }
                _ => false,
            };
            ensure!(is_done, "outcomes_resolved: this payment is unfinished: {payment}");
        }
        for refund in each(order, "refunds") {
            ensure!(
                refund["status"] == "succeeded",
                "outcomes_resolved: this refund is unfinished: {refund}"
            );
        }
    }
    let email = evidence.emails.iter().find(|email| email["status"] != "sent");
    let waiting = email.or(evidence.jobs.iter().find(|job| job["status"] == "running"));
    ensure!(waiting.is_none(), "outcomes_resolved: this is unfinished: {waiting:?}");
    Ok(())
}
