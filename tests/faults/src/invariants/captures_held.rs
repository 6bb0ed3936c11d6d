//! Where the shop captures, it never takes the money of a payment that it has given up. The order's stock may be gone by then.

use anyhow::{Result, ensure};

use super::Evidence;
use crate::trade::History;

pub fn check_at_rest(evidence: &Evidence, _: &History) -> Result<()> {
    let entries = evidence.ledger.values().flatten();
    for capture in entries.filter(|entry| entry["kind"] == "charge" && entry["shop_captures"] == true) {
        let event = evidence.giving_up(capture);
        ensure!(event.is_none(), "the shop has made {capture} after {event:?}");
    }
    Ok(())
}
