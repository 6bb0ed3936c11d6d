//! By the providers' ledgers, no order is charged twice, and no refund is paid twice. Clients pay again only what is still open.

use std::collections::BTreeSet;

use anyhow::{Result, ensure};
use serde_json::Value;

use super::{Evidence, each, edits, number};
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
        let refunds = evidence.entries(order, &["refund"]);
        ensure!(are_distinct(&refunds), "one_charge: a refund is paid twice: {refunds:?}");
    }
    let orders: BTreeSet<&str> = evidence.orders.iter().map(|order| text(order, "id")).collect();
    let stray = evidence.ledger.iter().find(|(order, _)| !orders.contains(order.as_str()));
    ensure!(stray.is_none(), "one_charge: the ledger has entries for no order: {stray:?}");
    Ok(())
}

/// Checks an order before and after staff have entered a refund that the processor had made already, as a reduction
/// of the first line.
pub fn check_entered_again(before: &Value, after: &Value, amount: i64) -> Result<()> {
    let new = Vec::from_iter(each(after, "refunds").skip(each(before, "refunds").count()));
    let is_paid_once = match new.as_slice() {
        [refund] => refund["origin"] == "assigned",
        [refund, rest] => {
            refund["origin"] == "assigned" && number(rest, "amount") <= most_tax_withheld(before, amount)
        }
        _ => false,
    };
    ensure!(is_paid_once, "one_charge: a refund that was paid already has led to {new:?}");
    Ok(())
}

/// A tax correction takes an unexplained refund to have the order's average rate. If the first line has a lower one, it has
/// sent too little. Returns the most that can be missing, in minor units.
fn most_tax_withheld(order: &Value, amount: i64) -> i64 {
    let tax = |line: &Value| amount * number(line, "tax") / number(line, "total").max(1);
    let is_corrected = each(order, "adjustments").any(|adjustment| adjustment["reason"] == "tax_correction");
    let highest = each(order, "lines").filter(|_| is_corrected).map(tax).max();
    let missing = highest.map_or(0, |highest| highest - tax(&order["lines"][0]));
    // Both taxes were rounded.
    if missing > 0 { missing + 2 } else { 0 }
}

/// The metadata names the shop's payment or refund.
fn are_distinct(entries: &[&Value]) -> bool {
    let distinct: BTreeSet<String> = entries.iter().map(|entry| entry["metadata"].to_string()).collect();
    distinct.len() == entries.len()
}
