//! Tests of what the shop finds at a card processor that sends no webhooks.

use std::sync::Arc;

use serde_json::json;
use shop::ids::OrderId;
use shop::order::testing::Desk;
use shop::order::{self, Orders, PlaceOrder, Status};
use shop::payment::{CaptureMode, DisputeStatus, PaymentWork, Provider, RefundState, RequestRefund, State};
use shop::tables::Present;
use shopnode_cluster::testing::until;
use shopnode_integrations::payment::{Cancel, Hint, IdempotencyKey, PaymentProvider, codes};

use super::Harness;
use crate::fixtures::order_by_card;
use crate::payments::reread::Account;
use crate::payments::sweep::{Sweep, authorized_payments, pending_refunds};

/// Returns a confirmed order of 999 cents, and the id of its payment at the sandbox.
async fn confirmed(harness: &Harness, capture: CaptureMode) -> (OrderId, String) {
    let mut command: PlaceOrder = order_by_card();
    command.payment.as_mut().unwrap().capture = Some(capture);
    let shop::Outcome::Order(order::Outcome::Order(id, _)) = harness.run(command).await else { panic!() };
    let (stop, worker) = harness.work();
    until("the order is not confirmed", || harness.order(id).status == Status::Open).await;
    stop.cancel();
    worker.await.unwrap();
    (id, harness.order(id).attempts[0].object.clone().unwrap())
}

fn sweep_of(harness: &Harness, processor: Provider) -> Sweep {
    Sweep::new(harness.context(), Account::Cards(processor))
}

/// Runs a sweep that must not fail, and returns how many calls it made.
async fn calls_of(harness: &Harness, sweep: &mut Sweep) -> u64 {
    let total = async || harness.control(json!({})).await["calls"]["total"].as_u64().unwrap();
    let before = total().await;
    let failure = sweep.run(Arc::new(harness.processor("sandbox"))).await.unwrap();
    assert!(failure.is_none(), "{failure:?}");
    total().await - before
}

fn dispute_statuses(harness: &Harness, id: OrderId) -> Vec<DisputeStatus> {
    harness.order(id).disputes().map(|dispute| dispute.status).collect()
}

#[tokio::test]
async fn a_sweep_finds_refunds_disputes_and_ended_authorizations() {
    let harness = Harness::new().await;
    let (refunded, refunded_intent) = confirmed(&harness, CaptureMode::Automatic).await;
    let (disputed, disputed_intent) = confirmed(&harness, CaptureMode::Automatic).await;
    let (authorized, provider_id) = confirmed(&harness, CaptureMode::Manual).await;
    let refunds = || Vec::from_iter(harness.order(refunded).refunds.iter().map(|it| (it.amount, it.state)));
    let dispute = |status: &str| json!({"dispute": {"payment_intent": disputed_intent, "status": status}});
    harness.control(json!({"refunds": {"outcome": "succeeded", "settle_after_ms": 600_000}})).await;
    harness.control(json!({"dashboard_refund": {"payment_intent": refunded_intent, "amount": 300}})).await;
    harness.control(dispute("needs_response")).await;

    // To Stripe, which shares the sandbox, these are the payments of another shop.
    calls_of(&harness, &mut sweep_of(&harness, Provider::Stripe)).await;
    let unmatched = harness.context().read_blocking(|view| shop::payment::queries::unmatched(view, None, 1));
    assert!(unmatched.unwrap().items.is_empty() && refunds().is_empty());

    let mut sweep = sweep_of(&harness, Provider::Sandbox);
    calls_of(&harness, &mut sweep).await;
    assert_eq!(refunds(), [(300, RefundState::Pending)]);
    assert_eq!(dispute_statuses(&harness, disputed), [DisputeStatus::NeedsResponse]);
    assert_eq!(calls_of(&harness, &mut sweep).await, 3, "two lists, and the open authorization");

    harness.control(json!({"settle_refunds": "failed"})).await;
    harness.control(dispute("lost")).await;
    let cancel = Cancel { key: IdempotencyKey::of_leftover(&provider_id, 0), provider_id, traceparent: None };
    harness.processor("sandbox").cancel(&cancel).await.unwrap();
    calls_of(&harness, &mut sweep).await;
    assert_eq!(refunds()[0], (300, RefundState::Failed));
    assert_eq!(dispute_statuses(&harness, disputed), [DisputeStatus::Lost]);
    assert_eq!(harness.state(authorized), State::Voided);
    assert_eq!(calls_of(&harness, &mut sweep).await, 2);
    harness.cluster.close().await;
}

#[tokio::test]
async fn a_sweep_after_a_long_downtime_finds_refunds_with_a_key_that_may_not_read_disputes() {
    let mut harness = Harness::new().await;
    let (id, intent) = confirmed(&harness, CaptureMode::Automatic).await;
    harness.control(json!({"dashboard_refund": {"payment_intent": intent, "amount": 300}})).await;
    harness.control(json!({"account": {"denied": ["GET /v1/disputes"]}})).await;
    harness.away(200 * 24 * 3_600_000).await;
    let failure = sweep_of(&harness, Provider::Sandbox).run(Arc::new(harness.processor("sandbox"))).await;
    assert_eq!(failure.unwrap().unwrap().code(), codes::UNAUTHORIZED);
    assert_eq!(harness.order(id).refunds[0].amount, 300);
    harness.cluster.close().await;
}

#[tokio::test]
async fn the_look_up_before_a_refund_finds_a_dispute() {
    let harness = Harness::new().await;
    let (id, intent) = confirmed(&harness, CaptureMode::Automatic).await;
    harness.control(json!({"dispute": {"payment_intent": intent, "status": "needs_response"}})).await;
    harness.run(RequestRefund { payment: order::payment_id(id, 0), amount: Some(300) }).await;
    let (stop, worker) = harness.work();
    until("the dispute is not found", || !dispute_statuses(&harness, id).is_empty()).await;
    stop.cancel();
    worker.await.unwrap();
    assert!(harness.ledger().await.iter().all(|(kind, _)| kind != "refund"));
    let order = harness.order(id);
    assert_eq!((order.refunds[0].state, order.balance().waiting), (RefundState::Canceled, 300));
    harness.cluster.close().await;
}

#[tokio::test]
async fn the_next_sweep_continues_with_older_authorizations() {
    let harness = Harness::new().await;
    let (older, _) = confirmed(&harness, CaptureMode::Manual).await;
    let (newer, _) = confirmed(&harness, CaptureMode::Manual).await;
    let mut after = None;
    for id in [newer, older, newer] {
        let found = harness.context().read_blocking(|view| authorized_payments(view, after, 1)).unwrap();
        assert_eq!(found.items, [Hint::Attempt(order::payment_id(id, 0))]);
        after = found.next;
    }
    harness.cluster.close().await;
}

#[tokio::test]
async fn a_pending_refund_is_found_behind_a_page_of_other_work() {
    let harness = Harness::new().await;
    let (id, _) = confirmed(&harness, CaptureMode::Automatic).await;
    let payment = order::payment_id(id, 0);
    harness.run(RequestRefund { payment, amount: Some(300) }).await;
    let mut refunded = harness.order(id);
    harness.cluster.close().await;

    let mut desk = Desk::new();
    for number in 0..=101 {
        let copy = OrderId([number; 16]);
        refunded.refunds[0].state = if number == 101 { RefundState::Pending } else { RefundState::Created };
        desk.write::<Orders>(&copy, &refunded);
        desk.write::<PaymentWork>(&copy, &Present);
    }
    assert_eq!(pending_refunds(&desk.harness.view()).unwrap(), [Hint::Attempt(payment)]);
}
