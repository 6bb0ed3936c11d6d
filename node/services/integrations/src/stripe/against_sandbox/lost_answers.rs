use std::time::Duration;

use serde_json::json;

use super::harness::{Harness, KEY, authorize};
use crate::payment::{Find, PaymentProvider, PaymentStatus, codes};

#[tokio::test]
async fn an_answer_lost_after_charging_is_unknown_and_the_same_key_charges_no_more() {
    let harness = Harness::start().await;
    let lost = harness.stripe.authorize(&authorize("card_drop_response")).await.unwrap_err();
    assert!(lost.may_be_done(), "{lost}");
    assert_eq!(lost.code(), codes::CONNECTION_LOST);
    assert_eq!(harness.ledger().await, ["charge 1998"], "the money moved all the same");
    let again = harness.stripe.authorize(&authorize("card_drop_response")).await.unwrap();
    assert_eq!((again.status, again.captured_minor), (PaymentStatus::Captured, 1998));
    assert_eq!(harness.ledger().await, ["charge 1998"]);
    let found = harness.stripe.find(&window("pay_1")).await.unwrap();
    assert_eq!(found.payments.len(), 1);
    assert_eq!(found.payments[0].provider_id, again.provider_id);
}

#[tokio::test]
async fn a_late_answer_is_unknown_and_the_same_key_waits_then_finds_it() {
    let harness = Harness::start().await;
    harness.control(json!({"slow_delay_ms": 4000})).await;
    let hasty = harness.adapter(KEY, Duration::from_millis(300));
    let late = hasty.authorize(&authorize("card_slow")).await.unwrap_err();
    assert_eq!((late.code(), late.may_be_done()), (codes::TIMEOUT, true));
    let meanwhile = harness.stripe.authorize(&authorize("card_slow")).await.unwrap_err();
    assert_eq!((meanwhile.code(), meanwhile.may_be_done()), (codes::IN_PROGRESS, true));
    tokio::time::sleep(Duration::from_secs(4)).await;
    let paid = harness.stripe.authorize(&authorize("card_slow")).await.unwrap();
    assert_eq!(paid.captured_minor, 1998);
    assert_eq!(harness.ledger().await, ["charge 1998"]);
}

#[tokio::test]
async fn a_connection_that_breaks_before_anything_is_done_looks_the_same() {
    let harness = Harness::start().await;
    harness.fault("drop_before").await;
    let lost = harness.stripe.authorize(&authorize("card_ok")).await.unwrap_err();
    assert!(lost.may_be_done(), "nobody can tell from here");
    assert!(harness.ledger().await.is_empty());
    let found = harness.stripe.find(&window("pay_1")).await.unwrap();
    assert!(found.payments.is_empty() && found.complete, "a whole look proves that nothing was done");
    harness.stripe.authorize(&authorize("card_ok")).await.unwrap();
    assert_eq!(harness.ledger().await, ["charge 1998"]);
}

#[tokio::test]
async fn a_server_error_is_unknown_whether_or_not_it_was_done() {
    let harness = Harness::start().await;
    harness.fault("error_before").await;
    let error = harness.stripe.authorize(&authorize("card_ok")).await.unwrap_err();
    assert_eq!((error.code(), error.may_be_done()), (codes::PROVIDER_ERROR, true));
    assert!(harness.ledger().await.is_empty());
    harness.fault("error_after").await;
    assert!(harness.stripe.authorize(&authorize("card_ok")).await.unwrap_err().may_be_done());
    // The provider repeats 500 under this key, so only a look-up helps.
    assert!(harness.stripe.authorize(&authorize("card_ok")).await.unwrap_err().may_be_done());
    let found = harness.stripe.find(&window("pay_1")).await.unwrap();
    assert_eq!(found.payments[0].captured_minor, 1998);
    assert_eq!(harness.ledger().await, ["charge 1998"]);
}

fn window(attempt: &str) -> Find {
    Find {
        attempt_id: attempt.to_owned(),
        created_from_s: 0,
        created_to_s: 4_000_000_000,
        now_s: 0,
        traceparent: None,
    }
}
