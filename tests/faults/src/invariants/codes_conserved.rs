//! A promotion counts exactly the orders that have it, and they never exceed its limit.

use anyhow::{Result, ensure};

use super::{Evidence, each, is_alive, number};
use crate::trade::History;

pub fn check_at_rest(evidence: &Evidence, _: &History) -> Result<()> {
    for view in &evidence.promotions {
        let promotion = &view["promotion"];
        let uses = &view["uses"];
        let priced = evidence
            .orders
            .iter()
            // An exchange keeps the discount of its first order, which has counted the use.
            .filter(|order| is_alive(order) && order["exchange_of"].is_null())
            .flat_map(|order| each(&order["pricing"], "promotions"));
        let orders = priced
            .filter(|used| used["name"] == promotion["name"] && used["status"] == "applied")
            .count() as i64;
        let counted = number(uses, "used") + number(uses, "held");
        ensure!(orders == counted && orders <= number(promotion, "max_uses"), "{orders} orders have {view}");
    }
    Ok(())
}
