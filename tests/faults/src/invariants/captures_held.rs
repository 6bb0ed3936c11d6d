//! Where the shop captures, it never takes the money of a payment that it has given up. The order's stock may be gone by then.

use anyhow::{Result, ensure};

use super::Evidence;
use crate::trade::History;

pub fn check_at_rest(evidence: &Evidence, _: &History) -> Result<()> {
    let entries = evidence.ledger.values().flatten();
    let captures =
        Vec::from_iter(entries.filter(|entry| entry["kind"] == "charge" && entry["shop_captures"] == true));
    for event in evidence.events.iter().filter(|event| event["type"] == "shopnode.payment.canceled.v1") {
        let capture =
            captures.iter().find(|entry| entry["metadata"]["attempt"] == event["data"]["payment_id"]);
        ensure!(capture.is_none(), "the shop has made {capture:?} after {event}");
    }
    Ok(())
}
