use std::sync::{Arc, Mutex};
use std::time::Duration;

use axum::Router;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};
use axum::routing::post;
use bytes::Bytes;
use secrecy::SecretString;
use serde_json::json;
use shopnode_base::clock::SystemClock;
use tokio::net::TcpListener;

use super::harness::{Harness, WEBHOOK_SECRET, authorize, key, reserve};
use crate::payment::{
    Authorize, Capture, HostedPayments, IdempotencyKey, ListSince, Operation, PaymentProvider, PaymentStatus,
    Refund, Retrieve, Source,
};
use crate::stripe::webhook::{Event, Notice, SigningSecrets, receive};

/// The webhooks that the shop's endpoint received: signature and body, as they came.
#[derive(Clone, Default)]
pub(super) struct Endpoint {
    got: Arc<Mutex<Vec<(String, Bytes)>>>,
    refuse: Arc<Mutex<u32>>,
}

impl Endpoint {
    pub(super) async fn start(harness: &Harness) -> Endpoint {
        let endpoint = Endpoint::default();
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}/hooks/stripe", listener.local_addr().unwrap());
        let router = Router::new().route("/hooks/stripe", post(take)).with_state(endpoint.clone());
        tokio::spawn(async move { axum::serve(listener, router).await });
        harness.control(json!({"webhook_url": url, "webhooks": {"concurrency": 1}})).await;
        endpoint
    }

    /// Waits for this many webhooks and reads them.
    pub(super) async fn events(&self, count: usize) -> Vec<Event> {
        let all = async {
            loop {
                let got = self.got.lock().unwrap().clone();
                if got.len() >= count {
                    return got;
                }
                tokio::time::sleep(Duration::from_millis(10)).await;
            }
        };
        let got = tokio::time::timeout(Duration::from_secs(30), all).await.expect("webhooks in time");
        assert_eq!(got.len(), count);
        let now_s = now_s();
        got.iter()
            .map(|(header, body)| receive(Some(header), body, now_s, &secrets(WEBHOOK_SECRET)).unwrap())
            .collect()
    }
}

async fn take(State(endpoint): State<Endpoint>, headers: HeaderMap, body: Bytes) -> StatusCode {
    {
        let mut refuse = endpoint.refuse.lock().unwrap();
        if *refuse > 0 {
            *refuse -= 1;
            return StatusCode::SERVICE_UNAVAILABLE;
        }
    }
    let signature = headers.get("stripe-signature").unwrap().to_str().unwrap().to_owned();
    endpoint.got.lock().unwrap().push((signature, body));
    StatusCode::OK
}

fn secrets(current: &str) -> SigningSecrets {
    SigningSecrets { current: SecretString::from(current), previous: None }
}

pub(super) fn now_s() -> i64 {
    (SystemClock::start().now_ms() / 1000) as i64
}

fn kinds(events: &[Event]) -> Vec<&str> {
    events.iter().map(|event| event.kind.as_str()).collect()
}

async fn reserve_and_capture(harness: &Harness) -> String {
    let reserved = harness.stripe.authorize(&reserve("card_ok")).await.unwrap();
    let capture = Capture {
        key: key(Operation::Capture),
        provider_id: reserved.provider_id.clone(),
        amount: None,
        traceparent: None,
    };
    harness.stripe.capture(&capture).await.unwrap();
    reserved.provider_id
}

#[tokio::test]
async fn webhooks_are_signed() {
    let harness = Harness::start().await;
    let endpoint = Endpoint::start(&harness).await;
    let provider_id = reserve_and_capture(&harness).await;
    let events = endpoint.events(3).await;
    let expect =
        ["payment_intent.created", "payment_intent.amount_capturable_updated", "payment_intent.succeeded"];
    assert_eq!(kinds(&events), expect);
    let Notice::Payment(last) = &events[2].notice else { panic!("a payment") };
    assert_eq!((last.provider_id.as_str(), &last.status), (provider_id.as_str(), &PaymentStatus::Captured));
    assert_eq!(last.attempt_id.as_deref(), Some("pay_1"));
    assert_eq!(last.source, Source::Webhook { event_id: events[2].id.clone() });
}

#[tokio::test]
async fn a_wrong_secret_and_an_old_signature_are_refused() {
    let harness = Harness::start().await;
    let endpoint = Endpoint::start(&harness).await;
    harness.stripe.authorize(&authorize("card_ok")).await.unwrap();
    endpoint.events(2).await;
    let (header, body) = endpoint.got.lock().unwrap()[0].clone();
    let code = |header: &str, body: &[u8], now_s: i64, secret: &str| {
        receive(Some(header), body, now_s, &secrets(secret)).map_or_else(|error| error.code(), |_| "genuine")
    };
    assert_eq!(code(&header, &body, now_s(), WEBHOOK_SECRET), "genuine");
    assert_eq!(code(&header, &body, now_s(), "whsec_wrong"), "webhook_signature_mismatch");
    assert_eq!(code(&header, &body, now_s() + 400, WEBHOOK_SECRET), "webhook_timestamp_out_of_range");
    assert_eq!(code(&header, &body, now_s() - 400, WEBHOOK_SECRET), "webhook_timestamp_out_of_range");
    let mut forged = body.to_vec();
    let place = forged.iter().position(|byte| *byte == b'1').unwrap();
    forged[place] = b'2';
    assert_eq!(code(&header, &forged, now_s(), WEBHOOK_SECRET), "webhook_signature_mismatch");
}

#[tokio::test]
async fn the_same_event_may_come_twice() {
    let harness = Harness::start().await;
    let endpoint = Endpoint::start(&harness).await;
    harness.control(json!({"webhooks": {"copies": 2}})).await;
    harness.stripe.authorize(&authorize("card_ok")).await.unwrap();
    let events = endpoint.events(4).await;
    assert_eq!(events[0], events[1]);
    assert_eq!(events[2], events[3]);
    assert_ne!(events[0].id, events[2].id);
}

#[tokio::test]
async fn events_may_come_out_of_order() {
    let harness = Harness::start().await;
    let endpoint = Endpoint::start(&harness).await;
    harness.control(json!({"webhooks": {"order": "reversed", "delay_ms": 3000}})).await;
    reserve_and_capture(&harness).await;
    let events = endpoint.events(3).await;
    let expect =
        ["payment_intent.succeeded", "payment_intent.amount_capturable_updated", "payment_intent.created"];
    assert_eq!(kinds(&events), expect);
}

#[tokio::test]
async fn events_may_come_late_or_never() {
    let harness = Harness::start().await;
    let endpoint = Endpoint::start(&harness).await;
    harness.control(json!({"webhooks": {"mode": "off"}})).await;
    harness.stripe.authorize(&authorize("card_ok")).await.unwrap();
    harness.control(json!({"webhooks": {"mode": "hold"}})).await;
    let second = Authorize {
        key: IdempotencyKey::new("pay_2", Operation::Authorize, 1),
        attempt_id: "pay_2".to_owned(),
        ..authorize("card_ok")
    };
    harness.stripe.authorize(&second).await.unwrap();
    tokio::time::sleep(Duration::from_millis(300)).await;
    assert!(endpoint.got.lock().unwrap().is_empty());
    harness.control(json!({"release": "reversed"})).await;
    let events = endpoint.events(2).await;
    assert_eq!(kinds(&events), ["payment_intent.succeeded", "payment_intent.created"]);
}

#[tokio::test]
async fn a_refused_webhook_is_sent_again() {
    let harness = Harness::start().await;
    let endpoint = Endpoint::start(&harness).await;
    *endpoint.refuse.lock().unwrap() = 1;
    harness.stripe.authorize(&authorize("card_ok")).await.unwrap();
    let mut events = endpoint.events(2).await;
    events.sort_by(|a, b| a.kind.cmp(&b.kind));
    assert_eq!(kinds(&events), ["payment_intent.created", "payment_intent.succeeded"]);
}

#[tokio::test]
async fn refund_webhooks_show_their_charge() {
    let harness = Harness::start().await;
    let paid = harness.stripe.authorize(&authorize("card_ok")).await.unwrap();
    let endpoint = Endpoint::start(&harness).await;
    harness.control(json!({"refunds": {"outcome": "failed", "settle_after_ms": 50}})).await;
    let refund = Refund {
        key: key(Operation::Refund),
        provider_id: paid.provider_id.clone(),
        refund_id: "ref_1".to_owned(),
        attempt_id: "pay_1".to_owned(),
        order_id: "ord_1".to_owned(),
        amount: paid.amount,
        traceparent: None,
    };
    harness.stripe.refund(&refund).await.unwrap();
    let events = endpoint.events(3).await;
    assert_eq!(kinds(&events), ["refund.created", "charge.refunded", "refund.failed"]);
    let Notice::Payment(charge) = &events[1].notice else { panic!("a payment") };
    assert_eq!((charge.provider_id.as_str(), charge.refunded_minor), (paid.provider_id.as_str(), 1998));
    let Notice::Refund(failed) = &events[2].notice else { panic!("a refund") };
    assert_eq!(failed.refund_id.as_deref(), Some("ref_1"));
}

#[tokio::test]
async fn a_disputed_charge_is_refunded_only_after_the_dispute_is_won() {
    let harness = Harness::start().await;
    let provider_id = harness.stripe.authorize(&authorize("card_ok")).await.unwrap().provider_id;
    let endpoint = Endpoint::start(&harness).await;
    let refund = async |sequence| {
        let request = Refund {
            key: IdempotencyKey::new("pay_1", Operation::Refund, sequence),
            provider_id: provider_id.clone(),
            refund_id: "ref_1".to_owned(),
            attempt_id: "pay_1".to_owned(),
            order_id: "ord_1".to_owned(),
            amount: super::harness::euro(100),
            traceparent: None,
        };
        harness.stripe.refund(&request).await.map(drop).map_err(|error| error.code().to_owned())
    };
    harness.control(json!({"dispute": {"payment_intent": provider_id, "status": "needs_response"}})).await;
    assert_eq!(refund(1).await, Err("charge_disputed".to_owned()));
    harness.control(json!({"dispute": {"payment_intent": provider_id, "status": "won"}})).await;
    let events = endpoint.events(2).await;
    assert_eq!(kinds(&events), ["charge.dispute.created", "charge.dispute.closed"]);
    assert!(events.iter().all(|event| event.notice != Notice::Ignored));
    assert_eq!(refund(2).await, Ok(()));

    let list = async |created_from_s: i64, after: Option<String>| {
        let request = ListSince { created_from_s, after };
        harness.stripe.list_disputes(&request).await.map(|page| page.items)
    };
    let listed = list(0, None).await.unwrap().remove(0);
    let request = Retrieve { provider_id: listed.dispute.object.clone(), traceparent: None };
    assert_eq!(harness.stripe.retrieve_dispute(&request).await.unwrap(), listed);
    assert_eq!(events[1].notice, Notice::Dispute(listed));
    assert!(list(i64::MAX, None).await.unwrap().is_empty());
    assert!(list(0, Some(request.provider_id)).await.unwrap().is_empty());
    assert_eq!(list(0, Some("du_0".to_owned())).await.unwrap_err().code(), "resource_missing");
}

#[tokio::test]
async fn the_shops_endpoint_hears_of_a_dashboard_refund_and_why_it_is_pending() {
    let harness = Harness::start().await;
    harness.control(json!({"webhooks": {"mode": "off"}})).await;
    let intent = harness.stripe.authorize(&authorize("card_ok")).await.unwrap().provider_id;
    harness.stripe.create_endpoint("https://shop.example/hooks/stripe").await.unwrap();
    let endpoint = Endpoint::start(&harness).await;
    let refunds =
        json!({"outcome": "succeeded", "settle_after_ms": 600_000, "pending_reason": "insufficient_funds"});
    let refund = json!({"payment_intent": intent, "amount": 500});
    harness
        .control(json!({"webhooks": {"mode": "deliver"}, "refunds": refunds, "dashboard_refund": refund}))
        .await;
    let Notice::Refund(refund) = endpoint.events(2).await.remove(0).notice else { panic!("not a refund") };
    assert_eq!((refund.provider_id, refund.refund_id, refund.lacks_funds), (Some(intent), None, true));
}
