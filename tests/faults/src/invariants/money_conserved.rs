//! The shop and the card processor agree on all money, and no buyer pays more than the order is worth.

use anyhow::{Result, ensure};
use serde_json::Value;

use super::{Evidence, Funds, is_alive, number};
use crate::trade::History;

pub fn check_at_rest(evidence: &Evidence, _: &History) -> Result<()> {
    evidence.orders.iter().try_for_each(|order| check(evidence, order))?;
    ensure!(evidence.unmatched.is_empty(), "the shop cannot match {:?}", evidence.unmatched);
    Ok(())
}

pub fn check(evidence: &Evidence, order: &Value) -> Result<()> {
    let (all, cards) = (Funds::of(order, None), Funds::of(order, Some("sandbox")));
    let in_ledger = (evidence.moved(order, &["charge", "capture"]), evidence.moved(order, &["refund"]));
    ensure!(in_ledger == (cards.captured, cards.sent_back()), "the ledger has {in_ledger:?} for {order}");
    let worth = if is_alive(order) { number(order, "total") } else { 0 };
    ensure!(
        all.refunded + all.owed <= all.captured && all.kept() <= worth,
        "the shop has {all:?} for {order}"
    );
    let is_reserved = evidence.entries(order, &["authorization"]).len()
        > evidence.entries(order, &["capture", "cancel"]).len();
    ensure!(is_alive(order) || !is_reserved, "money is still reserved for {order}");

    Ok(())
}
