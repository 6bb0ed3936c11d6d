//! Tests attempts on the sandbox's hosted page, without webhooks: look-ups alone must bring every result.

use serde_json::json;
use shop::Outcome;
use shop::actor::Caller;
use shop::ids::OrderId;
use shop::order::{self, Status};
use shop::payment::{CancelAttempt, Choice, HOSTED_METHOD, NextAction, OpenAttempt, Provider, State};
use shop::providers::health::{ReportStripe, START_PAYMENT, StripeSignal, stripe_health};
use shopnode_cluster::testing::until;

use super::Harness;
use crate::fixtures::order_by_card;
use crate::payments::{due_orders, return_path};

fn choice() -> Choice {
    Choice { provider: Provider::Sandbox, method: HOSTED_METHOD.into(), capture: None }
}

async fn place(harness: &Harness) -> OrderId {
    place_at(harness, Provider::Sandbox).await
}

async fn place_at(harness: &Harness, provider: Provider) -> OrderId {
    let mut place = order::PlaceOrder { payment: Some(Choice { provider, ..choice() }), ..order_by_card() };
    place.personal.0.details.language = Some("de".into());
    match harness.run(place).await {
        Outcome::Order(order::Outcome::Order(id, _)) => id,
        other => panic!("{other:?}"),
    }
}

/// Waits for the page of the order's last attempt.
async fn page(harness: &Harness, order: OrderId) -> String {
    let url = || match harness.order(order).attempts.pop()?.next_action? {
        NextAction::Redirect { url } => Some(url.0),
        NextAction::ProviderLibrary => None,
    };
    until("the attempt has no page", || url().is_some()).await;
    url().unwrap()
}

async fn press(harness: &Harness, url: &str, outcome: &str) -> reqwest::Response {
    harness.http.post(url).form(&[("outcome", outcome)]).send().await.unwrap()
}

#[tokio::test]
async fn a_session_is_looked_up_before_it_is_created_again() {
    let harness = Harness::new().await;
    // Without the key, a repeated call would create a second session. The look-ups fail until the key is gone.
    let blind = json!({"fault": "error_before", "on": "read", "times": 1000});
    harness.control(json!({"faults": [{"fault": "drop_after", "on": "make"}, blind]})).await;
    let (stop, worker) = harness.work();
    let order = place(&harness).await;
    until("the response is not lost", || harness.state(order) == State::Unknown).await;
    harness.control(json!({"forget_keys": true, "clear_faults": true})).await;
    let url = page(&harness, order).await;
    assert_eq!(harness.control(json!({})).await["checkout_sessions"], 1);

    let declined = press(&harness, &url, "decline").await.text().await.unwrap();
    assert!(declined.contains("Bestellung 1001") && declined.contains("ada@example.com"), "{declined}");
    let paid = press(&harness, &url, "pay").await;
    assert_eq!(paid.headers()["location"], format!("http://127.0.0.1{}", return_path(order)).as_str());
    until("the order is not paid", || harness.order(order).status == Status::Open).await;
    stop.cancel();
    worker.await.unwrap();
    assert_eq!(
        harness.ledger().await,
        ["decline", "charge"].map(|kind| (kind.to_owned(), order.to_string()))
    );
    harness.cluster.close().await;
}

#[tokio::test]
async fn a_session_that_is_given_up_expires_and_the_next_one_can_clear() {
    let harness = Harness::new().await;
    harness.control(json!({"clearing": {"settle_after_s": null}})).await;
    let (stop, worker) = harness.work();
    let order = place(&harness).await;
    let caller = Caller::Shopper(None);
    let first = page(&harness, order).await;
    harness.run(CancelAttempt { order, caller }).await;
    until("the session does not expire", || harness.state(order) == State::Canceled).await;
    assert_eq!(press(&harness, &first, "pay").await.status(), 410);

    let seen =
        shop::broker::queries::last_seq(&harness.replica().store.view().in_scope(super::STORE)).unwrap();
    harness.run(OpenAttempt { order, caller, choice: choice() }).await;
    let news = due_orders::since(&harness.replica().store.view().in_scope(super::STORE), seen);
    // The running worker may have added an event of its own.
    let mut named = news.unwrap().orders;
    named.dedup();
    assert_eq!(named, [order], "the worker does not wait for its next scan");
    press(&harness, &page(&harness, order).await, "pay_later").await;
    until("the payment is not clearing", || harness.order(order).attempts[1].is_clearing()).await;
    harness.control(json!({"settle_clearing": true})).await;
    until("the order is not paid", || harness.order(order).status == Status::Open).await;
    stop.cancel();
    worker.await.unwrap();
    assert_eq!(harness.ledger().await, [("charge".to_owned(), order.to_string())]);
    harness.cluster.close().await;
}

#[tokio::test]
async fn the_first_refusal_is_recorded_until_stripe_accepts_a_session() {
    let harness = Harness::new().await;
    let (stop, worker) = harness.work();
    let refusal = || {
        let mut health = stripe_health(&harness.replica().store.view().in_scope(super::STORE)).unwrap();
        health.refusals.remove(START_PAYMENT).map(|refusal| refusal.message)
    };
    for (account, message) in [
        (json!({"session_refusal": "Set a business name."}), "Set a business name."),
        (json!({"expired_key": true}), "Expired API Key provided: [removed]"),
    ] {
        harness.control(json!({"account": account})).await;
        place_at(&harness, Provider::Stripe).await;
        until("the refusal is not recorded", || refusal().as_deref() == Some(message)).await;
        harness.control(json!({"account": {}})).await;
        place_at(&harness, Provider::Stripe).await;
        until("the refusal stays", || refusal().is_none()).await;
    }
    stop.cancel();
    worker.await.unwrap();
    harness.cluster.close().await;
}

#[tokio::test]
async fn an_open_session_is_left_alone_for_a_minute_while_events_arrive() {
    let harness = Harness::new().await;
    harness.run(ReportStripe { signal: StripeSignal::Event }).await;
    let (stop, worker) = harness.work();
    let id = place_at(&harness, Provider::Stripe).await;
    page(&harness, id).await;
    let order = harness.order(id);
    let is_due = |millis| due_orders::is_due(id, &order, order.attempts[0].updated_at.plus_millis(millis));
    assert_eq!([60_000, 70_000].map(is_due), [false, true]);
    stop.cancel();
    worker.await.unwrap();
    harness.cluster.close().await;
}

#[tokio::test]
async fn no_calls_are_spent_on_reads_at_the_rate_limit() {
    let harness = Harness::new().await;
    // A search would fail, and keep the session from being created.
    let blind = json!({"fault": "error_before", "on": "read", "times": 1000});
    harness.control(json!({"faults": [{"fault": "rate_limit", "on": "make"}, blind]})).await;
    let (stop, worker) = harness.work();
    let id = place(&harness).await;
    page(&harness, id).await;
    stop.cancel();
    worker.await.unwrap();
    assert_eq!(harness.control(json!({})).await["checkout_sessions"], 1);

    let seen_at = harness.order(id).attempts[0].sent.unwrap().touched_at;
    let due = |millis, queueing: &[Option<String>]| {
        let view = harness.replica().store.view().in_scope(super::STORE);
        due_orders::among(&view, &[id], seen_at.plus_millis(millis), queueing, false).unwrap().len()
    };
    assert_eq!([due(50_000, &[]), due(50_000, &[None]), due(60_000, &[None])], [1, 0, 1]);
    harness.cluster.close().await;
}
