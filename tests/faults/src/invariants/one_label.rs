//! By the carriers' records, each request has bought at most one label, and the shop knows what became of it.

use std::collections::BTreeSet;

use anyhow::{Result, ensure};

use super::{Evidence, each};
use crate::trade::{History, text};

pub fn check(evidence: &Evidence) -> Result<()> {
    let mut requests = BTreeSet::from_iter(evidence.labels.iter().map(|label| text(label, "id")));
    for sold in &evidence.sold_labels {
        ensure!(requests.remove(sold.reference.as_str()), "one_label: {sold:?} has no request of its own");
    }
    Ok(())
}

pub fn check_at_rest(evidence: &Evidence, _: &History) -> Result<()> {
    for label in &evidence.labels {
        let sold = evidence.sold_labels.iter().find(|sold| label["id"] == sold.reference);
        let is_valid = sold.is_some_and(|sold| !sold.is_canceled);
        ensure!(is_valid == (label["state"] == "bought"), "the carrier has {sold:?} for {label}");
        let mut shipments = evidence.orders.iter().flat_map(|order| each(order, "fulfilments"));
        let has_shipped = shipments.any(|shipment| shipment["id"] == label["fulfilment_id"]);
        // Where the two differ, the reason tells staff what to check.
        ensure!(
            has_shipped == is_valid || label["reason"].is_string(),
            "the order's shipments contradict {label}"
        );
    }
    Ok(())
}
