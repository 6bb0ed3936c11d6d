//! The shop and the card processor agree on all money, and no buyer pays more than the order is worth.

use anyhow::{Result, ensure};
use serde_json::Value;

use super::{Evidence, each, is_alive, number};
use crate::trade::History;

pub fn check_at_rest(evidence: &Evidence, _: &History) -> Result<()> {
    evidence.orders.iter().try_for_each(|order| check(evidence, order))?;
    ensure!(evidence.unmatched.is_empty(), "the shop cannot match {:?}", evidence.unmatched);
    Ok(())
}

pub fn check(evidence: &Evidence, order: &Value) -> Result<()> {
    let sum = |amount, cards_only: bool| -> i64 {
        let payments =
            each(order, "payment_attempts").filter(|payment| !cards_only || payment["provider"] == "sandbox");
        payments.map(|payment| number(payment, amount)).sum()
    };
    let in_ledger = (evidence.moved(order, &["charge", "capture"]), evidence.moved(order, &["refund"]));
    ensure!(
        in_ledger == (sum("captured", true), sum("refunded", true)),
        "the ledger has {in_ledger:?} for {order}"
    );
    let worth = if is_alive(order) { number(order, "total") } else { 0 };
    let kept = sum("captured", false) - sum("refunded", false);
    ensure!((0..=worth).contains(&kept), "the shop keeps {kept} for {order}");
    let is_reserved = evidence.entries(order, &["authorization"]).len()
        > evidence.entries(order, &["capture", "cancel"]).len();
    ensure!(is_alive(order) || !is_reserved, "money is still reserved for {order}");

    Ok(())
}
