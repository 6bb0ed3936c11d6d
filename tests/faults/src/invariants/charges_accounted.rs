//! After a restore, every charge and refund at the card processor is on an order or is a finding.

use anyhow::{Result, ensure};
use serde_json::Value;

use super::{Evidence, each, money_conserved};
use crate::trade::text;

pub fn check(evidence: &Evidence, findings: &Value) -> Result<()> {
    for (id, entries) in &evidence.ledger {
        if let Some(order) = evidence.orders.iter().find(|order| order["id"] == **id) {
            money_conserved::check(evidence, order).map_err(|error| error.context("charges_accounted"))?;
            continue;
        }
        for entry in
            entries.iter().filter(|entry| ["charge", "capture", "refund"].contains(&text(entry, "kind")))
        {
            let object = entry["refund"].as_str().unwrap_or(text(entry, "payment_intent"));
            let is_reported = each(findings, "data").any(|finding| text(finding, "cause").contains(object));
            ensure!(is_reported, "charges_accounted: no order and no finding has {entry}");
        }
    }
    Ok(())
}
