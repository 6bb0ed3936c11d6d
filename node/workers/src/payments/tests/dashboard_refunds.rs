//! Tests of refunds after staff have refunded a part of the payment in the provider's dashboard. No webhook tells the shop.

use serde_json::json;
use shop::ids::{OrderId, RefundId};
use shop::order::testing::{dashboard_refund, report};
use shop::order::{self, Status};
use shop::payment::{
    ClassifyRefund, Observe, Outcome, PaymentReport, PaymentStatus, Provider, RefundClass, RefundReport,
    RefundState, Report, RequestRefund, ResolveUnmatched, Source, has_failed_refund,
};
use shopnode_base::terms::STORE;
use shopnode_cluster::testing::until;

use super::Harness;
use crate::backlog;
use crate::payments::failure::PASSING_MS;

impl Harness {
    /// Runs the worker until the condition holds.
    async fn work_until(&self, failure: &str, condition: impl FnMut() -> bool) {
        let (stop, worker) = self.work();
        until(failure, condition).await;
        stop.cancel();
        worker.await.unwrap();
    }

    /// Returns a paid order of 999 cents.
    async fn paid_order(&self) -> OrderId {
        let order = self.place().await;
        self.work_until("the order is not paid", || self.order(order).status == Status::Open).await;
        order
    }

    async fn hear(&self, report: Report) -> shop::Outcome {
        self.run(Observe { fence: None, provider: Provider::Sandbox, source: Source::Webhook, report }).await
    }

    async fn refund_in_the_dashboard(&self, order: OrderId, amounts: &[i64]) {
        let intent = self.order(order).attempts[0].object.clone();
        for amount in amounts {
            self.control(json!({"dashboard_refund": {"payment_intent": intent, "amount": amount}})).await;
        }
    }

    async fn call_goodwill(&self, order: OrderId, ordinal: u8) {
        self.run(ClassifyRefund { refund: RefundId::of(order, ordinal), class: RefundClass::Goodwill }).await;
    }

    async fn request_refunds(&self, order: OrderId, amounts: &[i64]) {
        for &amount in amounts {
            self.run(RequestRefund { payment: order::payment_id(order, 0), amount: Some(amount) }).await;
        }
    }

    /// Requests refunds whose first calls never arrive, so that the shop repeats them without a look-up.
    async fn lose_refunds(&self, order: OrderId, amounts: &[i64]) {
        self.control(json!({"faults": [{"fault": "drop_before", "on": "refund", "times": 1000}]})).await;
        self.request_refunds(order, amounts).await;
        let are_lost = || self.order(order).refunds.iter().all(|refund| refund.state == RefundState::Unknown);
        self.work_until("a refund is not sent", are_lost).await;
        self.control(json!({"clear_faults": true})).await;
    }

    /// Waits until no refund is open. Returns the amounts of those that have succeeded, in ascending order.
    async fn finish_refunds(&self, order: OrderId) -> Vec<i64> {
        let refunds = || self.order(order).refunds;
        self.work_until("a refund is open", || refunds().iter().all(|refund| refund.state.is_final())).await;
        let made = refunds().into_iter().filter(|refund| refund.state == RefundState::Succeeded);
        let mut amounts = Vec::from_iter(made.map(|refund| refund.amount));
        amounts.sort_unstable();
        amounts
    }

    async fn refunds_at_provider(&self) -> usize {
        self.ledger().await.iter().filter(|(kind, _)| kind == "refund").count()
    }
}

#[tokio::test]
async fn a_refund_is_not_sent_if_the_dashboard_has_made_it() {
    let harness = Harness::new().await;
    let cases: [(&[i64], &[i64], &[i64]); 7] = [
        (&[100], &[300], &[100, 200]),
        (&[400], &[300], &[400]),
        (&[300], &[300], &[300]),
        (&[300], &[300, 300], &[300, 300]),
        (&[300, 300], &[300, 300], &[300, 300]),
        (&[100, 300], &[300], &[100, 300]),
        (&[100], &[300, 699], &[100, 300, 599]),
    ];
    for (in_dashboard, requested, made) in cases {
        let order = harness.paid_order().await;
        let before = harness.refunds_at_provider().await;
        harness.refund_in_the_dashboard(order, in_dashboard).await;
        harness.request_refunds(order, requested).await;
        assert_eq!(harness.finish_refunds(order).await, made);
        assert_eq!(
            harness.refunds_at_provider().await - before,
            made.len(),
            "{in_dashboard:?} {requested:?}"
        );
        assert!(!has_failed_refund(&harness.order(order)));
    }
    harness.cluster.close().await;
}

#[tokio::test]
async fn what_has_waited_is_sent_once_if_the_dashboards_refund_was_goodwill() {
    let harness = Harness::new().await;
    let order = harness.paid_order().await;
    harness.refund_in_the_dashboard(order, &[400]).await;
    harness.request_refunds(order, &[300]).await;
    assert_eq!(harness.finish_refunds(order).await, [400]);
    let waiting = harness.order(order);
    assert_eq!((waiting.refunds[0].state, waiting.balance().waiting), (RefundState::Canceled, 300));
    for _ in 0..2 {
        harness.call_goodwill(order, 2).await;
        assert_eq!(harness.finish_refunds(order).await, [300, 400]);
    }
    assert_eq!(harness.refunds_at_provider().await, 2);
    harness.cluster.close().await;
}

#[tokio::test]
async fn a_refund_stays_unsent_while_the_others_cannot_be_listed() {
    let harness = Harness::new().await;
    let order = harness.paid_order().await;
    harness.refund_in_the_dashboard(order, &[300]).await;
    let faults = ["error_before", "rate_limit"].map(|fault| json!({"fault": fault, "on": "read"}));
    harness.control(json!({"faults": faults})).await;
    harness.request_refunds(order, &[300]).await;
    let waiting = |minutes: u64| {
        let view = harness.replica().store.view().in_scope(STORE);
        let now = harness.cluster.clock(1).now().plus_millis(minutes * 60_000);
        backlog::for_findings(&view, now).unwrap().refunds_waiting
    };
    assert_eq!((waiting(5), waiting(20)), (vec![], vec![harness.order(order).number]));
    assert_eq!(harness.finish_refunds(order).await, [300]);
    assert!(waiting(20).is_empty());
    assert_eq!(harness.refunds_at_provider().await, 1);
    assert_eq!(harness.control(json!({})).await["faults"], json!([]));
    harness.cluster.close().await;
}

#[tokio::test]
async fn a_refund_fails_instead_of_waiting_if_the_provider_does_not_know_its_payment() {
    let harness = Harness::new().await;
    let order = harness.place().await;
    harness.hear(report(order::payment_id(order, 0), PaymentStatus::Captured, 999)).await;
    harness.request_refunds(order, &[300]).await;
    assert!(harness.finish_refunds(order).await.is_empty());
    assert_eq!(harness.order(order).refunds[0].failure.as_deref(), Some("resource_missing"));
    harness.cluster.close().await;
}

#[tokio::test]
async fn a_refund_that_fits_no_order_does_not_hold_up_the_next() {
    let harness = Harness::new().await;
    let order = harness.paid_order().await;
    let payment = order::payment_id(order, 0);
    let object = harness.order(order).attempts[0].object.clone().unwrap();
    // Once staff have resolved an unmatched report of the payment, its unmatched refunds are ignored.
    let Report::Payment(wrong) = report(payment, PaymentStatus::Captured, 1) else { unreachable!() };
    let outcome = harness.hear(Report::Payment(PaymentReport { object: object.clone(), ..wrong })).await;
    let shop::Outcome::Payment(Outcome::Quarantined(unmatched)) = outcome else { panic!("{outcome:?}") };
    harness.run(ResolveUnmatched { unmatched }).await;
    // The order has too little left for the refund in the dashboard.
    let earlier = RefundReport { payment: Some((payment, object)), ..dashboard_refund(payment, "re_1", 600) };
    harness.hear(Report::Refund(earlier)).await;
    harness.call_goodwill(order, 1).await;
    harness.refund_in_the_dashboard(order, &[500]).await;
    harness.request_refunds(order, &[100]).await;
    assert_eq!(harness.finish_refunds(order).await, [100, 600]);
    harness.cluster.close().await;
}

#[tokio::test]
async fn the_rest_is_refunded_although_another_response_was_lost() {
    // The first of the two refunds is executed without a response, or the list of refunds cannot be read at first.
    for (fault, on) in [("drop_after", "refund"), ("error_before", "read")] {
        let harness = Harness::new().await;
        let order = harness.paid_order().await;
        harness.lose_refunds(order, &[300, 699]).await;
        harness.refund_in_the_dashboard(order, &[100]).await;
        harness.control(json!({"faults": [{"fault": fault, "on": on}]})).await;
        // The provider refuses whichever is repeated last.
        let made = harness.finish_refunds(order).await;
        assert!(made == [100, 300, 599] || made == [100, 200, 699], "{fault}: {made:?}");
        assert!(!has_failed_refund(&harness.order(order)), "{fault}");
        harness.cluster.close().await;
    }
}

#[tokio::test]
async fn a_refused_refund_fails_in_the_end_if_the_others_can_never_be_listed() {
    let mut harness = Harness::new().await;
    let order = harness.paid_order().await;
    harness.lose_refunds(order, &[999]).await;
    harness.refund_in_the_dashboard(order, &[100]).await;
    harness.control(json!({"faults": [{"fault": "rate_limit", "on": "read", "times": 1000}]})).await;
    let tries = || harness.order(order).refunds[0].sent.unwrap().tries;
    let before = tries();
    harness.work_until("the call is not repeated", || tries() >= before + 2).await;

    harness.away(PASSING_MS).await;
    harness.work_until("staff are not told", || has_failed_refund(&harness.order(order))).await;
    assert_eq!(harness.refunds_at_provider().await, 1, "only the dashboard has refunded");
    harness.cluster.close().await;
}
