//! The shop never gives back more than an order's balance. Once all is answered, the buyer has what they are owed.
//!
//! The credits are those that the client of a [tangled order](crate::trade::Tangle) has counted, not the shop's.

use anyhow::{Result, ensure};
use serde_json::Value;

use super::{Evidence, Funds, each, number};
use crate::trade::{History, text};

/// An order lists its refunds as the shop learns of them. So each of its own must fit into what the earlier ones have left.
pub fn check(order: &Value, credits: i64) -> Result<()> {
    let mut given_back = 0;
    for refund in each(order, "refunds").filter(|it| it["status"] != "failed" && number(it, "amount") > 0) {
        given_back += number(refund, "amount");
        ensure!(
            refund["origin"] == "provider" || given_back <= credits,
            "balance_kept: with {}, {given_back} go back for credits of {credits}: {order}",
            refund["id"]
        );
    }
    Ok(())
}

/// Checks an exchange that was entered while the bank held the whole payment, whether or not a webhook had said so.
pub fn check_disputed(returned: &Value) -> Result<()> {
    let paid = ["exchanged", "refund"].map(|part| number(&returned["settlement"], part));
    ensure!(paid == [0, 0], "balance_kept: disputed money was given back for {returned}");
    Ok(())
}

pub fn check_at_rest(evidence: &Evidence, history: &History) -> Result<()> {
    for order in &evidence.orders {
        let Some(tangle) = history.tangles.get(text(order, "id")) else { continue };
        check(order, tangle.credits)?;
        let funds = Funds::of(order, None);
        ensure!(
            funds.refunded + funds.lost >= tangle.credits && funds.owed == 0 && order["balance"].is_null(),
            "the buyer has credits of {}, but there are {funds:?} for {order}",
            tangle.credits
        );
    }
    Ok(())
}

/// Returns what the processor has refunded for items that nobody has entered. It has left the shop, and has not lowered the sale.
pub(super) fn uncredited(order: &Value, history: &History) -> i64 {
    let funds = Funds::of(order, None);
    let tangle = history.tangles.get(text(order, "id")).filter(|_| funds.lost == 0);
    tangle.map_or(0, |tangle| funds.refunded - tangle.credits)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::check;

    #[test]
    fn only_the_dashboard_may_refund_beyond_the_credits() {
        let own = |status| json!({"amount": 500, "status": status});
        let outside = json!({"amount": 300, "status": "succeeded", "origin": "provider"});
        assert!(check(&json!({"refunds": [own("succeeded"), outside]}), 500).is_ok());
        assert!(check(&json!({"refunds": [own("failed"), outside, own("created")]}), 800).is_ok());
        assert!(check(&json!({"refunds": [outside, own("created")]}), 799).is_err());
    }
}
