//! Findings about the Stripe account.

use shop::order::Orders;
use shop::payment::RefundState;
use shop::providers::health::stripe_health;
use shop::{Detail, Timestamp, detail};
use shopnode_api_types::cluster::FindingView;
use storage::{Fault, Read, ReadBytes};

use super::rules::finding;

pub fn find(read: &dyn ReadBytes, now: Timestamp) -> Result<Vec<FindingView>, Fault> {
    let health = stripe_health(read)?;
    let mut findings = Vec::new();
    let mut add = |code: &str, cause: Detail, since: Timestamp| {
        findings.push(FindingView {
            since: Some(since),
            ..finding(code, None, cause, format!("shopctl explain {code}"))
        });
    };
    if let Some(refusal) = health.refusal(now) {
        add(
            "stripe_refused",
            detail!("Stripe refused a request: \"{message}\"", message = refusal.message),
            refusal.since,
        );
    }
    if let Some(since) = health.misses_events_since(now) {
        let cause = detail!("a payment succeeded at Stripe, but no valid webhook event has arrived since");
        add("stripe_webhook_silent", cause.into(), since);
    }
    for (id, object) in health.unfunded.iter().rev() {
        let Some(order) = read.get::<Orders>(id)? else { continue };
        let refund = order.refunds.iter().find(|refund| refund.object.as_ref() == Some(object));
        if let Some(refund) = refund.filter(|refund| refund.state == RefundState::Pending) {
            let cause = detail!(
                "a refund of order {number} is waiting because the Stripe balance is too low",
                number = order.number
            );
            add("stripe_balance_low", cause, refund.created_at);
            break;
        }
    }
    Ok(findings)
}
