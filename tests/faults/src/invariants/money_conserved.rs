//! The shop and its payment providers agree on all money, and no buyer pays more than the order is worth.

use anyhow::{Result, ensure};
use serde_json::Value;

use super::{Evidence, Funds, is_alive, number};
use crate::services::WRONG_AMOUNT;
use crate::trade::History;

pub fn check_at_rest(evidence: &Evidence, _: &History) -> Result<()> {
    evidence.orders.iter().try_for_each(|order| check(evidence, order))?;
    let unmatched = evidence.unmatched.iter().find(|object| number(object, "amount") != WRONG_AMOUNT);
    ensure!(unmatched.is_none(), "the shop cannot match {unmatched:?}");
    Ok(())
}

pub fn check(evidence: &Evidence, order: &Value) -> Result<()> {
    let [all, cards, connected] =
        [None, Some("sandbox"), Some("connected")].map(|provider| Funds::of(order, provider));
    let in_shop = (cards.captured + connected.captured, cards.sent_back() + connected.sent_back());
    let in_ledger = (evidence.moved(order, &["charge", "capture"]), evidence.refunded(order));
    ensure!(in_ledger == in_shop, "the ledger has {in_ledger:?} for {order}");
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
