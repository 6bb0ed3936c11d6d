//! Tests of a refund that the provider refuses, because staff have refunded a part of the payment in its dashboard.

use serde_json::json;
use shop::ids::OrderId;
use shop::order::{self, Status};
use shop::payment::{RefundState, RequestRefund, has_failed_refund};
use shopnode_cluster::testing::until;

use super::Harness;
use super::kept_errors::newest;
use crate::payments::failure::PASSING_MS;

/// Returns a paid order of 999 cents, which does not know that 100 were refunded in the dashboard.
async fn refunded_in_the_dashboard(harness: &Harness) -> OrderId {
    let (stop, worker) = harness.work();
    let order = harness.place().await;
    until("the order is not paid", || harness.order(order).status == Status::Open).await;
    stop.cancel();
    worker.await.unwrap();
    let intent = harness.order(order).attempts[0].object.clone();
    harness.control(json!({"dashboard_refund": {"payment_intent": intent, "amount": 100}})).await;
    order
}

#[tokio::test]
async fn the_rest_is_refunded_although_another_response_was_lost() {
    // The first of the two refunds is executed without a response, or the list of refunds cannot be read at first.
    for (fault, on) in [("drop_after", "refund"), ("error_before", "read")] {
        let harness = newest().await;
        let order = refunded_in_the_dashboard(&harness).await;
        harness.control(json!({"faults": [{"fault": fault, "on": on}]})).await;
        for amount in [300, 699] {
            harness.run(RequestRefund { payment: order::payment_id(order, 0), amount: Some(amount) }).await;
        }
        let (stop, worker) = harness.work();
        let refunds = || harness.order(order).refunds;
        until("a refund is still open", || refunds().iter().all(|refund| refund.state.is_final())).await;
        let made = refunds().into_iter().filter(|refund| refund.state == RefundState::Succeeded);
        assert_eq!(Vec::from_iter(made.map(|refund| refund.amount)), [300, 100, 599], "{fault}");
        assert!(!has_failed_refund(&harness.order(order)), "{fault}");
        stop.cancel();
        worker.await.unwrap();
        harness.cluster.close().await;
    }
}

#[tokio::test]
async fn the_refund_fails_in_the_end_if_the_others_can_never_be_listed() {
    let mut harness = newest().await;
    let order = refunded_in_the_dashboard(&harness).await;
    harness.control(json!({"faults": [{"fault": "rate_limit", "on": "read", "times": 1000}]})).await;
    harness.run(RequestRefund { payment: order::payment_id(order, 0), amount: None }).await;
    let (stop, worker) = harness.work();
    until("the call is not repeated", || harness.order(order).refunds[0].state == RefundState::Unknown).await;
    stop.cancel();
    worker.await.unwrap();

    harness.away(PASSING_MS).await;
    let (stop, worker) = harness.work();
    until("staff are not told", || has_failed_refund(&harness.order(order))).await;
    let kinds = Vec::from_iter(harness.ledger().await.into_iter().map(|(kind, _)| kind));
    assert_eq!(kinds, ["charge", "refund"], "only the dashboard has refunded");
    stop.cancel();
    worker.await.unwrap();
    harness.cluster.close().await;
}
