//! What the shop relies on at every payment provider. Each scenario runs against each adapter and its fake.

mod providers;

use shop::Private;
use shop::ids::{OrderId, PaymentId, RefundId};
use shopnode_base::clock::wall_us;

use self::providers::Provider;
use super::{
    CallError, Cancel, Capture, CaptureMode, CreateSession, Find, IdempotencyKey, NextAction, Observed,
    ObservedRefund, Operation, PaymentStatus, Purchase, Refund, RefundStatus, Retrieve, codes,
};
use crate::stripe::against_sandbox::harness::{euro, key};

const ORDER: OrderId = OrderId([0; 16]);
const TOTAL: i64 = 1_998;

/// Makes a test `ADAPTER::SCENARIO` of each pair.
macro_rules! scenarios {
    (adapters: [$($adapter:ident: $start:expr,)+] scenarios: $all:tt) => {
        $(mod $adapter {
            use super::Provider;
            scenarios!(@each $start, $all);
        })+
    };
    (@each $start:expr, [$($scenario:ident,)+]) => {
        $(#[tokio::test]
        async fn $scenario() {
            super::$scenario(&$start.await).await;
        })+
    };
}

scenarios! {
    adapters: [
        stripe: Provider::stripe(super::CaptureMode::Automatic),
        stripe_with_capture: Provider::stripe(super::CaptureMode::Manual),
        paypal: Provider::paypal(),
        extension: Provider::extension(super::CaptureMode::Automatic),
        extension_with_capture: Provider::extension(super::CaptureMode::Manual),
    ]
    scenarios: [
        a_page_whose_response_is_lost_is_created_once,
        a_search_prefers_the_paid_page,
        a_page_closes_only_if_the_provider_can_close_it,
        money_is_taken_once_and_closing_does_not_undo_it,
        money_goes_back_once_and_never_more_than_was_taken,
        a_lost_refund_and_one_from_the_dashboard_are_found,
        a_payment_shows_all_its_refunds_however_many,
        an_unknown_payment_is_not_found,
    ]
}

async fn a_page_whose_response_is_lost_is_created_once(provider: &Provider) {
    assert_eq!(find(provider).await, None);
    let request = session(provider, 1);
    provider.lose_response(Operation::Authorize).await;
    assert_unknown(provider.adapter.create_session(&request).await.unwrap_err());
    let found = find(provider).await;
    let page = open(provider, &request).await;
    assert_eq!(open(provider, &request).await.id, page.id);
    assert_eq!(found, provider.can_search.then_some(page.id));
    assert!(provider.ledger().await.is_empty());
}

async fn a_search_prefers_the_paid_page(provider: &Provider) {
    let (page, _) = buy(provider).await;
    provider.forget_keys().await;
    assert_ne!(open(provider, &session(provider, 1)).await.id, page.id);
    open(provider, &session(provider, 2)).await;
    assert_eq!(find(provider).await, provider.can_search.then_some(page.id));
}

async fn a_page_closes_only_if_the_provider_can_close_it(provider: &Provider) {
    let page = open(provider, &session(provider, 1)).await;
    assert_eq!(close(provider, &page).await.status == PaymentStatus::Canceled, provider.can_close);
    assert_eq!(provider.approve(&page).await, !provider.can_close);
}

async fn money_is_taken_once_and_closing_does_not_undo_it(provider: &Provider) {
    let (page, approved) = approve(provider).await;
    if provider.capture == CaptureMode::Manual {
        assert_eq!(approved.status, PaymentStatus::Authorized);
        assert!(provider.ledger().await.is_empty());
        provider.lose_response(Operation::Capture).await;
        assert_unknown(capture(provider, &approved).await.unwrap_err());
        assert_eq!(capture(provider, &approved).await.unwrap().captured_minor, TOTAL);
    }
    let paid = close(provider, &page).await;
    assert_eq!((paid.status, paid.captured_minor), (PaymentStatus::Captured, TOTAL));
    assert_eq!(paid.attempt_id, Some(attempt_id(1)));
    assert_eq!(provider.ledger().await, [TOTAL]);
}

async fn money_goes_back_once_and_never_more_than_was_taken(provider: &Provider) {
    let (_, paid) = buy(provider).await;
    let first = refund(provider, &paid, 1, 1_500).await.unwrap();
    assert_eq!((first.status, first.amount), (RefundStatus::Succeeded, euro(1_500)));
    assert_eq!((first.refund_id, first.attempt_id), (Some(refund_id(1)), Some(attempt_id(1))));
    let again = refund(provider, &paid, 1, 1_500).await.unwrap();
    assert_eq!(again.provider_refund_id, first.provider_refund_id);
    let too_much = refund(provider, &paid, 2, 500).await.unwrap_err();
    assert!(matches!(too_much, CallError::NotDone { .. }), "{too_much}");
    assert_eq!(provider.ledger().await, [TOTAL, -1_500]);
    assert_eq!(refunds(provider, &paid).await, [(Some(refund_id(1)), 1_500)]);
}

async fn a_lost_refund_and_one_from_the_dashboard_are_found(provider: &Provider) {
    let (_, paid) = buy(provider).await;
    provider.lose_response(Operation::Refund).await;
    assert_unknown(refund(provider, &paid, 1, 300).await.unwrap_err());
    assert_eq!(refunds(provider, &paid).await, [(Some(refund_id(1)), 300)]);
    assert_eq!(refund(provider, &paid, 1, 300).await.unwrap().amount, euro(300));
    assert_eq!(provider.ledger().await, [TOTAL, -300]);
    provider.refund_rest_in_dashboard(&paid.provider_id).await;
    assert_eq!(refunds(provider, &paid).await, [(Some(refund_id(1)), 300), (None, TOTAL - 300)]);
}

async fn a_payment_shows_all_its_refunds_however_many(provider: &Provider) {
    let (_, paid) = buy(provider).await;
    for ordinal in 1..=12 {
        refund(provider, &paid, ordinal, 10).await.unwrap();
    }
    let all = Vec::from_iter((1..=12).map(|ordinal| (Some(refund_id(ordinal)), 10)));
    assert_eq!(refunds(provider, &paid).await, all);
}

async fn an_unknown_payment_is_not_found(provider: &Provider) {
    assert_eq!(provider.adapter.retrieve(&look("MISSING")).await.unwrap_err().code(), codes::NOT_FOUND);
}

struct Page {
    id: String,
    url: String,
}

#[track_caller]
fn assert_unknown(error: CallError) {
    assert!(matches!(error, CallError::Unknown { .. }), "{error}");
}

fn attempt_id(ordinal: u8) -> String {
    PaymentId::of(ORDER, ordinal).to_string()
}

fn refund_id(ordinal: u8) -> String {
    RefundId::of(ORDER, ordinal).to_string()
}

fn now_s() -> i64 {
    (wall_us() / 1_000_000).cast_signed()
}

fn look(id: &str) -> Retrieve {
    Retrieve { provider_id: id.to_owned(), traceparent: None }
}

fn session(provider: &Provider, ordinal: u8) -> CreateSession {
    CreateSession {
        key: IdempotencyKey::new(&attempt_id(ordinal), Operation::Authorize, 1),
        attempt_id: attempt_id(ordinal),
        order_id: ORDER.to_string(),
        amount: euro(TOTAL),
        capture: provider.capture,
        title: "Order 1001".to_owned(),
        email: None,
        language: None,
        return_url: Private("http://127.0.0.1/orders/1".to_owned()),
        expires_at_s: now_s() + 3_600,
        purchase: Purchase::default(),
        traceparent: None,
    }
}

async fn open(provider: &Provider, request: &CreateSession) -> Page {
    let session = provider.adapter.create_session(request).await.unwrap();
    match session.payment.status {
        PaymentStatus::RequiresAction { next_action: NextAction::Redirect { url } } => {
            Page { id: session.session_id, url }
        }
        other => panic!("{other:?}"),
    }
}

async fn find(provider: &Provider) -> Option<String> {
    let request = Find {
        attempt_id: attempt_id(1),
        created_from_s: 0,
        created_to_s: 4_000_000_000,
        now_s: now_s(),
        traceparent: None,
    };
    provider.adapter.find_session(&request).await.unwrap().map(|session| session.session_id)
}

async fn close(provider: &Provider, page: &Page) -> Observed {
    let request = Cancel { key: key(Operation::Cancel), provider_id: page.id.clone(), traceparent: None };
    provider.adapter.expire_session(&request).await.unwrap().payment
}

async fn approve(provider: &Provider) -> (Page, Observed) {
    let page = open(provider, &session(provider, 1)).await;
    assert!(provider.approve(&page).await);
    let seen = provider.adapter.retrieve_session(&look(&page.id)).await.unwrap();
    (page, seen.payment)
}

async fn capture(provider: &Provider, payment: &Observed) -> Result<Observed, CallError> {
    let provider_id = payment.provider_id.clone();
    let request = Capture { key: key(Operation::Capture), provider_id, amount: None, traceparent: None };
    provider.adapter.capture(&request).await
}

async fn buy(provider: &Provider) -> (Page, Observed) {
    let (page, approved) = approve(provider).await;
    match provider.capture {
        CaptureMode::Automatic => (page, approved),
        CaptureMode::Manual => (page, capture(provider, &approved).await.unwrap()),
    }
}

async fn refund(
    provider: &Provider,
    paid: &Observed,
    ordinal: u8,
    amount: i64,
) -> Result<ObservedRefund, CallError> {
    let request = Refund {
        key: IdempotencyKey::new(&attempt_id(1), Operation::Refund, ordinal.into()),
        provider_id: paid.provider_id.clone(),
        refund_id: refund_id(ordinal),
        attempt_id: attempt_id(1),
        order_id: ORDER.to_string(),
        amount: euro(amount),
        traceparent: None,
    };
    provider.adapter.refund(&request).await
}

/// Returns our id and the amount of each refund, oldest first.
async fn refunds(provider: &Provider, paid: &Observed) -> Vec<(Option<String>, i64)> {
    let seen = provider.adapter.retrieve(&look(&paid.provider_id)).await.unwrap();
    assert_eq!((seen.captured_minor, seen.refunds_complete), (TOTAL, true));
    // Only the comparison with a card processor's lists reads the sum.
    if provider.adapter.cards().is_some() {
        assert_eq!(seen.refunded_minor, seen.refunds.iter().map(|it| it.amount.amount).sum::<i64>());
    }
    seen.refunds_in_order().map(|it| (it.refund_id, it.amount.amount)).collect()
}
