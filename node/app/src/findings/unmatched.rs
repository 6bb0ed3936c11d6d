//! Finds money at a payment provider that no order accounts for.

use shop::Timestamp;
use shop::order::Orders;
use shop::payment::{Provider, UnmatchedObjects};
use shop::restore::Reconciliations;
use shopnode_api_types::cluster::FindingView;
use storage::{Fault, Read, Span, View};

use super::rules::{finding, in_log};

/// The next ones appear as these are resolved.
const MAX_FINDINGS: usize = 50;

/// `processors` are those that the shop is connected to.
pub fn find(view: &View<'_>, processors: &[Provider], now: Timestamp) -> Result<Vec<FindingView>, Fault> {
    let mut findings = Vec::new();
    for name in processors.iter().map(|processor| processor.as_str().to_owned()) {
        if let Some(open) = view.get::<Reconciliations>(&name)?.filter(|open| open.due_at <= now) {
            let cause = format!(
                "the payments at {name} since {} are not yet compared with the restored orders",
                open.since
            );
            let found = finding("payments_unreconciled", None, cause, in_log("reconcile"));
            findings.push(FindingView { subject: Some(name), since: Some(open.due_at), ..found });
        }
    }
    for record in view.scan::<UnmatchedObjects>(Span::all()) {
        let (id, object) = record?;
        if findings.len() == MAX_FINDINGS {
            break;
        }
        // A customer of this shop may still be waiting for a refund that has failed.
        let is_owed = object.status == "failed" && object.payment.is_some();
        if is_owed || !matches!(object.status.as_str(), "declined" | "canceled" | "failed") {
            let order =
                object.payment.map(|payment| view.get::<Orders>(&payment.order())).transpose()?.flatten();
            let place = order.map_or("is on no order".to_owned(), |order| {
                format!("is missing from order {}", order.number)
            });
            let cause = format!(
                "{} at {} ({}, {}) {place}",
                object.amount,
                object.connection.as_deref().unwrap_or(object.provider.as_str()),
                object.object,
                object.status
            );
            let found = finding("payment_unmatched", None, cause, "shopctl payment unmatched");
            findings.push(FindingView {
                subject: Some(id.to_string()),
                since: Some(object.first_seen_at),
                ..found
            });
        }
    }
    Ok(findings)
}
