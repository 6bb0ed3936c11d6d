//! By the card processor's ledger, no order is charged twice, and no refund is paid twice. Clients pay again only what is still open.

use std::collections::BTreeSet;

use anyhow::{Result, ensure};

use super::Evidence;
use crate::trade::text;

pub fn check(evidence: &Evidence) -> Result<()> {
    for order in &evidence.orders {
        let charges = evidence.entries(order, &["charge", "authorization"]);
        let is_once = charges.len() <= 1 && evidence.entries(order, &["capture"]).len() <= 1;
        ensure!(is_once, "one_charge: {order} has the charges {charges:?}");
        let refunds = evidence.entries(order, &["refund"]);
        let distinct: BTreeSet<String> = refunds.iter().map(|entry| entry["metadata"].to_string()).collect();
        ensure!(distinct.len() == refunds.len(), "one_charge: a refund is paid twice: {refunds:?}");
    }
    let orders: BTreeSet<&str> = evidence.orders.iter().map(|order| text(order, "id")).collect();
    let stray = evidence.ledger.iter().find(|(order, _)| !orders.contains(order.as_str()));
    ensure!(stray.is_none(), "one_charge: the ledger has entries for no order: {stray:?}");
    Ok(())
}
