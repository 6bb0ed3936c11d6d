use shopnode_base::clock::SystemClock;

use super::harness::{Harness, KEY, authorize};
use crate::payment::{Authorize, Find, IdempotencyKey, Operation, PaymentProvider, codes};

#[tokio::test]
async fn payments_are_found_by_attempt_whatever_others_there_are() {
    let harness = Harness::start().await;
    for number in 0..250 {
        let attempt_id = format!("pay_{number}");
        let key = IdempotencyKey::new(&attempt_id, Operation::Authorize, 1);
        harness.stripe.authorize(&Authorize { key, attempt_id, ..authorize("card_ok") }).await.unwrap();
    }
    let found = harness.stripe.find(&find("pay_7")).await.unwrap();
    assert_eq!(found.payments.len(), 1);
    assert_eq!(found.payments[0].attempt_id.as_deref(), Some("pay_7"));
    let nobody = harness.stripe.find(&find("pay_nobody")).await.unwrap();
    assert!(nobody.payments.is_empty() && nobody.complete, "three pages were read to their end");
}

#[tokio::test]
async fn without_a_search_the_list_is_read() {
    let harness = Harness::start().await;
    let paid = harness.stripe.authorize(&authorize("card_ok")).await.unwrap();
    // The sandbox refuses the search, like a provider without one, and serves the list.
    harness.control(serde_json::json!({"search": false})).await;
    let found = harness.stripe.find(&find("pay_1")).await.unwrap();
    assert!(found.complete);
    assert_eq!(found.payments[0].provider_id, paid.provider_id);
    let outside = Find { created_to_s: paid.created_s - 1, ..find("pay_1") };
    let outside = harness.stripe.find(&outside).await.unwrap();
    assert!(outside.payments.is_empty() && outside.complete);
}

#[tokio::test]
async fn an_attempt_that_is_no_word_is_not_asked_for() {
    let harness = Harness::start().await;
    for attempt in ["", "pay' OR metadata['attempt']:'x", "pay 1"] {
        assert_eq!(harness.stripe.find(&find(attempt)).await.unwrap_err().code(), codes::INVALID_REQUEST);
    }
}

#[tokio::test]
async fn a_payment_is_found_when_our_clock_is_wrong() {
    let harness = Harness::start().await;
    harness.control(serde_json::json!({"search": false})).await;
    let paid = harness.stripe.authorize(&authorize("card_ok")).await.unwrap();
    for ahead_s in [-7_200, 7_200] {
        let ours_s = paid.created_s + ahead_s;
        let window = Find { created_from_s: ours_s - 60, created_to_s: ours_s + 60, ..find("pay_1") };
        let found = harness.stripe.find(&Find { now_s: ours_s, ..window }).await.unwrap();
        assert_eq!(found.payments.len(), 1, "{ahead_s} s ahead");
    }
}

/// An object may have 25 KB of metadata, so a full page may be larger than the largest response.
#[tokio::test]
async fn a_list_of_large_objects_is_read_whole() {
    let harness = Harness::start().await;
    harness.control(serde_json::json!({"search": false})).await;
    let paid = harness.stripe.authorize(&authorize("card_ok")).await.unwrap();
    let http = reqwest::Client::builder().no_proxy().build().unwrap();
    let note = "x".repeat(200);
    for _ in 0..90 {
        let mut form =
            vec![("amount".to_owned(), "50".to_owned()), ("currency".to_owned(), "eur".to_owned())];
        form.extend((0..20).map(|key| (format!("metadata[note{key}]"), note.clone())));
        let url = format!("{}/v1/payment_intents", harness.base_url());
        let made = http.post(url).bearer_auth(KEY).form(&form).send().await.unwrap();
        assert_eq!(made.status(), 200);
    }
    let found = harness.stripe.find(&find("pay_1")).await.unwrap();
    assert_eq!((found.payments.len(), found.complete), (1, true));
    assert_eq!(found.payments[0].provider_id, paid.provider_id);
    let nobody = harness.stripe.find(&find("pay_nobody")).await.unwrap();
    assert!(nobody.payments.is_empty() && nobody.complete);
}

pub(super) fn find(attempt: &str) -> Find {
    let now_s = i64::try_from(SystemClock::start().now_ms() / 1_000).unwrap();
    Find {
        attempt_id: attempt.to_owned(),
        created_from_s: 0,
        created_to_s: 4_000_000_000,
        now_s,
        traceparent: None,
    }
}
