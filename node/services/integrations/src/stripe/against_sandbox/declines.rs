use std::time::Duration;

use super::harness::{Harness, authorize, euro, key};
use crate::payment::{
    Authorize, CallError, Confirm, HostedPayments, IdempotencyKey, Operation, PaymentProvider, PaymentStatus,
    Retrieve, codes,
};

#[tokio::test]
async fn a_refusal_is_an_observation() {
    let harness = Harness::start().await;
    let refused = harness.stripe.authorize(&authorize("card_declined")).await.unwrap();
    assert_eq!(refused.status, PaymentStatus::Declined { code: "generic_decline".to_owned() });
    assert_eq!((refused.authorized_minor, refused.captured_minor), (0, 0));
    assert_eq!(refused.attempt_id.as_deref(), Some("pay_1"));
    assert_eq!(harness.ledger().await, ["decline 1998"]);
    let again = harness.stripe.authorize(&authorize("card_declined")).await.unwrap();
    assert_eq!(again.provider_id, refused.provider_id, "the same key is the same refusal");
    assert_eq!(harness.ledger().await, ["decline 1998"]);
}

#[tokio::test]
async fn a_fault_can_decline_any_card() {
    let harness = Harness::start().await;
    harness.fault("decline").await;
    let refused = harness.stripe.authorize(&authorize("card_ok")).await.unwrap();
    assert!(matches!(refused.status, PaymentStatus::Declined { .. }));
}

#[tokio::test]
async fn what_cannot_be_sent_is_not_sent() {
    let harness = Harness::start().await;
    let check = async |request: Authorize| {
        let error = harness.stripe.authorize(&request).await.unwrap_err();
        assert_eq!(error.code(), codes::INVALID_REQUEST, "{request:?}");
        assert!(!error.may_be_done());
    };
    check(Authorize { amount: euro(0), ..authorize("card_ok") }).await;
    check(Authorize { amount: euro(-5), ..authorize("card_ok") }).await;
    let odd = shop::Money::new(1234, "KWD".parse().unwrap());
    check(Authorize { amount: odd, ..authorize("card_ok") }).await;
    for provider_id in ["", "../refunds", "pi_1?x=1", "pi 1"] {
        let look = Retrieve { provider_id: provider_id.to_owned(), traceparent: None };
        assert_eq!(harness.stripe.retrieve(&look).await.unwrap_err().code(), codes::INVALID_REQUEST);
    }
    assert!(harness.ledger().await.is_empty());
}

#[tokio::test]
async fn what_the_provider_refuses_was_not_done() {
    let harness = Harness::start().await;
    let check = |error: CallError, code: &str| {
        assert_eq!(error.code(), code, "{error}");
        assert!(matches!(error, CallError::NotDone { .. }), "{error}");
    };
    let unknown_card = harness.stripe.authorize(&authorize("card_of_hearts")).await.unwrap_err();
    check(unknown_card, "resource_missing");
    let huge = Authorize { amount: euro(100_000_000), ..authorize("card_ok") };
    check(harness.stripe.authorize(&huge).await.unwrap_err(), "amount_too_large");
    let stranger = harness.adapter("sk_wrong", Duration::from_secs(10));
    check(stranger.authorize(&authorize("card_ok")).await.unwrap_err(), codes::UNAUTHORIZED);
    let look = Retrieve { provider_id: "pi_nobody".to_owned(), traceparent: None };
    check(harness.stripe.retrieve(&look).await.unwrap_err(), "resource_missing");
    let paid = harness.stripe.authorize(&authorize("card_ok")).await.unwrap();
    let confirm = Confirm {
        key: key(Operation::Confirm),
        provider_id: paid.provider_id,
        return_path: None,
        traceparent: None,
    };
    check(harness.stripe.confirm(&confirm).await.unwrap_err(), "payment_intent_unexpected_state");
    assert_eq!(harness.ledger().await, ["charge 1998"], "a refused request leaves no trace and its key free");
}

#[tokio::test]
async fn a_provider_that_asks_for_patience_did_nothing() {
    let harness = Harness::start().await;
    harness
        .control(serde_json::json!({"faults": [{"fault": "rate_limit", "retry_after_s": 7, "on": "create"}]}))
        .await;
    let error = harness.stripe.authorize(&authorize("card_ok")).await.unwrap_err();
    let CallError::RetryLater { after, .. } = error else { panic!("{error}") };
    assert_eq!(after, Some(Duration::from_secs(7)));
    assert!(harness.ledger().await.is_empty());
    harness.stripe.authorize(&authorize("card_ok")).await.unwrap();
    assert_eq!(harness.ledger().await, ["charge 1998"]);
}

#[tokio::test]
async fn calls_above_the_rate_limit_do_nothing_and_leave_their_keys_free() {
    let harness = Harness::start().await;
    let payments: Vec<_> = (1..=30)
        .map(|number| Authorize {
            key: IdempotencyKey::new("pay_1", Operation::Authorize, number),
            ..authorize("card_ok")
        })
        .collect();
    harness.control(serde_json::json!({"calls_per_second": 1})).await;
    let mut limited = 0;
    for payment in &payments {
        if let Err(error) = harness.stripe.authorize(payment).await {
            assert!(matches!(error, CallError::RetryLater { after: None, .. }), "{error}");
            limited += 1;
        }
    }
    let view = harness.control(serde_json::json!({"calls_per_second": 0})).await;
    assert!(limited > 0 && view["calls"]["limited"] == limited, "{view}");
    assert_eq!(harness.ledger().await.len(), payments.len() - limited);
    for payment in &payments {
        harness.stripe.authorize(payment).await.unwrap();
    }
    assert_eq!(harness.ledger().await.len(), payments.len());
}

#[tokio::test]
async fn the_sandbox_refuses_the_amounts_that_stripe_refuses() {
    let harness = Harness::start().await;
    for (sequence, (amount, currency, expected)) in (1..).zip([
        (49, "EUR", "amount_too_small"),
        (50, "EUR", "ok"),
        (30, "GBP", "ok"),
        (17_499, "HUF", "amount_too_small"),
        (100_000_000, "EUR", "amount_too_large"),
        (100_000_000, "IDR", "ok"),
    ]) {
        let key = IdempotencyKey::new("pay_1", Operation::Authorize, sequence);
        let amount = shop::Money::new(amount, currency.parse().unwrap());
        let result = harness.stripe.authorize(&Authorize { key, amount, ..authorize("card_ok") }).await;
        assert_eq!(result.as_ref().map_or_else(|error| error.code(), |_| "ok"), expected, "{amount}");
    }
}
