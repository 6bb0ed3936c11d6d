use serde_json::json;
use shop::Private;

use super::harness::{Harness, euro, key};
use super::webhooks::{Endpoint, now_s};
use crate::payment::{
    Cancel, Capture, CaptureMode, CreateSession, HostedPayments, IdempotencyKey, NextAction, Observed,
    Operation, PaymentProvider, PaymentStatus, Purchase, Refund, Retrieve,
};
use crate::stripe::webhook::Notice;

fn request(attempt: &str) -> CreateSession {
    CreateSession {
        key: IdempotencyKey::new(attempt, Operation::Authorize, 1),
        attempt_id: attempt.to_owned(),
        order_id: "ord_1".to_owned(),
        amount: euro(1998),
        capture: CaptureMode::Automatic,
        title: "Order <1001>".to_owned(),
        email: Some(Private("ada@example.com".to_owned())),
        language: Some("de-AT".to_owned()),
        return_url: Private("http://127.0.0.1/orders/1?a=1&b=2".to_owned()),
        expires_at_s: now_s() + 3_600,
        purchase: Purchase::default(),
        traceparent: None,
    }
}

/// Creates a session, and returns its id and URL.
async fn open(harness: &Harness, request: &CreateSession) -> (String, String) {
    let session = harness.stripe.create_session(request).await.unwrap();
    match session.payment.status {
        PaymentStatus::RequiresAction { next_action: NextAction::Redirect { url } } => {
            (session.session_id, url)
        }
        other => panic!("{other:?}"),
    }
}

async fn seen(harness: &Harness, id: &str) -> Observed {
    let request = Retrieve { provider_id: id.to_owned(), traceparent: None };
    harness.stripe.retrieve_session(&request).await.unwrap().payment
}

fn cancel(id: &str) -> Cancel {
    Cancel {
        key: IdempotencyKey::new(id, Operation::Cancel, 1),
        provider_id: id.to_owned(),
        traceparent: None,
    }
}

#[tokio::test]
async fn a_session_stays_open_after_a_decline_and_its_payment_can_be_refunded() {
    let harness = Harness::start().await;
    let (id, url) = open(&harness, &request("pay_1")).await;
    assert_eq!(harness.control(json!({})).await["payment_intents"], 0);
    let (_, page) = harness.get(&url).await;
    for part in
        ["19.98", "Order &lt;1001&gt;", "ada@example.com", "href=\"http://127.0.0.1/orders/1?a=1&amp;b=2\""]
    {
        assert!(page.contains(part), "{part}: {page}");
    }
    assert_eq!(harness.bank_page(&url, "decline").await, 200);
    assert!(matches!(seen(&harness, &id).await.status, PaymentStatus::RequiresAction { .. }));
    assert_eq!([harness.bank_page(&url, "pay").await, harness.bank_page(&url, "pay").await], [303, 303]);

    let paid = harness.stripe.expire_session(&cancel(&id)).await.unwrap().payment;
    assert_eq!((paid.status, paid.captured_minor), (PaymentStatus::Captured, 1998));
    assert_eq!(paid.attempt_id.as_deref(), Some("pay_1"));
    let refund = Refund {
        key: key(Operation::Refund),
        provider_id: paid.provider_id,
        refund_id: "ref_1".to_owned(),
        attempt_id: "pay_1".to_owned(),
        order_id: "ord_1".to_owned(),
        amount: euro(500),
        traceparent: None,
    };
    harness.stripe.refund(&refund).await.unwrap();
    assert_eq!(harness.ledger().await, ["decline 1998", "charge 1998", "refund 500"]);
}

#[tokio::test]
async fn delayed_payments_and_expiry_send_their_webhooks() {
    let harness = Harness::start().await;
    let endpoint = Endpoint::start(&harness).await;
    harness.control(json!({"clearing": {"settle_after_s": null}})).await;
    let mut ids = Vec::new();
    for outcome in ["pay_later", "fail_later"] {
        let (id, url) = open(&harness, &request(outcome)).await;
        assert_eq!(harness.bank_page(&url, outcome).await, 303);
        let clearing = harness.stripe.expire_session(&cancel(&id)).await.unwrap().payment;
        assert_eq!(clearing.status, PaymentStatus::Processing);
        assert!(harness.stripe.cancel(&cancel(&clearing.provider_id)).await.is_err());
        ids.push(id);
    }
    assert!(harness.ledger().await.is_empty());
    harness.control(json!({"settle_clearing": true})).await;
    assert_eq!(seen(&harness, &ids[0]).await.status, PaymentStatus::Captured);
    assert!(matches!(seen(&harness, &ids[1]).await.status, PaymentStatus::Declined { .. }));

    let (id, url) = open(&harness, &request("pay_3")).await;
    let expired = harness.stripe.expire_session(&cancel(&id)).await.unwrap().payment;
    assert_eq!((expired.status, &expired.provider_id), (PaymentStatus::Canceled, &id));
    assert_eq!(harness.bank_page(&url, "pay").await, 410);
    assert_eq!(harness.ledger().await, ["charge 1998", "decline 1998"]);

    let events = endpoint.events(11).await;
    let of_sessions = events.iter().filter_map(|event| match &event.notice {
        Notice::Session { id, .. } => Some((event.kind.strip_prefix("checkout.session.")?, id)),
        _ => None,
    });
    let expected = [
        ("completed", &ids[0]),
        ("completed", &ids[1]),
        ("async_payment_succeeded", &ids[0]),
        ("async_payment_failed", &ids[1]),
        ("expired", &id),
    ];
    assert_eq!(of_sessions.collect::<Vec<_>>(), expected);
}

#[tokio::test]
async fn a_manual_capture_works_on_the_payment_of_a_session() {
    let harness = Harness::start().await;
    let (id, url) = open(&harness, &CreateSession { capture: CaptureMode::Manual, ..request("pay_1") }).await;
    assert_eq!(
        [harness.bank_page(&url, "pay_later").await, harness.bank_page(&url, "pay").await],
        [400, 303]
    );
    let reserved = seen(&harness, &id).await;
    assert!(reserved.status == PaymentStatus::Authorized && reserved.capture_before.is_some());
    let capture = Capture {
        key: key(Operation::Capture),
        provider_id: reserved.provider_id,
        amount: None,
        traceparent: None,
    };
    harness.stripe.capture(&capture).await.unwrap();
    assert_eq!(harness.ledger().await, ["authorization 1998", "capture 1998"]);
}

#[tokio::test]
async fn the_sandbox_refuses_an_expiry_that_stripe_refuses() {
    let harness = Harness::start().await;
    for minutes in [29, 24 * 60 + 5] {
        let request = CreateSession { expires_at_s: now_s() + minutes * 60, ..request("pay_1") };
        assert_eq!(harness.stripe.create_session(&request).await.unwrap_err().code(), "parameter_invalid");
    }
}

#[tokio::test]
async fn a_session_opens_whether_or_not_the_account_knows_managed_payments() {
    let harness = Harness::start().await;
    for mode in ["off", "on", "unknown"] {
        harness.control(json!({"account": {"managed_payments": mode}})).await;
        assert_eq!(open(&harness, &request(mode)).await, open(&harness, &request(mode)).await);
    }
}

#[tokio::test]
async fn each_endpoint_has_its_own_rate_limit() {
    let harness = Harness::start().await;
    harness.control(json!({"endpoint_calls_per_second": 1})).await;
    let first = request("pay_1");
    let second = request("pay_2");
    let (first, second) =
        tokio::join!(harness.stripe.create_session(&first), harness.stripe.create_session(&second));
    assert_ne!(first.is_ok(), second.is_ok());
    seen(&harness, &first.or(second).unwrap().session_id).await;
}
