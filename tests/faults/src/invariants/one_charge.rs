//! By the providers' ledgers, no order is charged twice, and no refund is paid twice. Clients pay again only what is still open.

use std::collections::BTreeSet;

use anyhow::{Result, ensure};
use serde_json::{Value, json};

use super::{Evidence, edits};
use crate::trade::{History, text};

/// Before the shop is at rest, the evidence has no events, so any page may have been given up.
pub fn check(evidence: &Evidence) -> Result<()> {
    check_with(evidence, |_| true)
}

pub fn check_at_rest(evidence: &Evidence, _: &History) -> Result<()> {
    check_with(evidence, |entry| evidence.giving_up(entry).is_some())
}

fn check_with(evidence: &Evidence, is_given_up: impl Fn(&Value) -> bool) -> Result<()> {
    for order in &evidence.orders {
        let charges = evidence.entries(order, &["charge", "authorization"]);
        // The buyer can pay on a page that the shop has given up. `money_conserved` checks that this is refunded.
        let late =
            charges.iter().filter(|entry| entry["shop_captures"] == false && is_given_up(entry)).count();
        // Each edit can leave a balance, which is a payment of its own.
        let is_once = [(&charges, late), (&evidence.entries(order, &["capture"]), 0)]
            .iter()
            .all(|(entries, late)| entries.len() <= 1 + edits(order) + late && are_distinct(entries));
        ensure!(is_once, "one_charge: {order} has the charges {charges:?}");
        let mut refunds = evidence.entries(order, &["refund"]);
        // Those from the dashboard have no metadata.
        refunds.retain(|entry| entry["metadata"] != json!({}));
        ensure!(are_distinct(&refunds), "one_charge: a refund is paid twice: {refunds:?}");
    }
    let orders: BTreeSet<&str> = evidence.orders.iter().map(|order| text(order, "id")).collect();
    let stray = evidence.ledger.iter().find(|(order, _)| !orders.contains(order.as_str()));
    ensure!(stray.is_none(), "one_charge: the ledger has entries for no order: {stray:?}");
    Ok(())
}

/// The metadata names the shop's payment or refund.
fn are_distinct(entries: &[&Value]) -> bool {
    let distinct: BTreeSet<String> = entries.iter().map(|entry| entry["metadata"].to_string()).collect();
    distinct.len() == entries.len()
}
