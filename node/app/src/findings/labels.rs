//! The finding that a purchase or a cancellation of a label has no result.

use shop::label::queries;
use shop::order::Orders;
use shop::{Timestamp, detail};
use shopnode_api_types::cluster::FindingView;
use storage::{Fault, Read, ReadBytes};

use super::rules::finding;

/// Longer than a full batch takes, and than a call can be in flight.
const STUCK_MILLIS: u64 = 15 * 60 * 1_000;

/// Returns one finding for each carrier, about the label that has waited longest.
pub fn find(read: &dyn ReadBytes, now: Timestamp) -> Result<Vec<FindingView>, Fault> {
    let mut findings = Vec::new();
    for lane in queries::lanes(read)?.into_iter().filter(|(_, only_tracks)| !only_tracks) {
        let mut waiting = Vec::new();
        for (_, id) in queries::queued(read, &lane, usize::MAX)? {
            let Some(order) = read.get::<Orders>(&id.order())? else { continue };
            waiting
                .extend(order.label(id).map(|it| (it.changed_at, order.number, it.connection_title.clone())));
        }
        if let Some((since, number, carrier)) =
            waiting.into_iter().min().filter(|it| now.since(it.0) >= STUCK_MILLIS)
        {
            let cause = detail!("a label of order {number} is still waiting for {carrier}", number, carrier);
            let found = finding("label_stuck", None, cause, format!("shopctl label list --order {number}"));
            findings.push(FindingView { since: Some(since), subject: Some(lane.0), ..found });
        }
    }
    Ok(findings)
}
