//! Tests of payments that one request creates and another confirms.

use serde_json::json;

use super::harness::{Harness, authorize};
use crate::payment::{Authorize, IdempotencyKey, Operation, PaymentProvider, PaymentStatus, codes};

/// Returns the request with the `sequence`-th keys.
fn in_two(method: &str, sequence: u32) -> Authorize {
    Authorize {
        key: IdempotencyKey::new("pay_1", Operation::Authorize, sequence),
        confirm_key: Some(IdempotencyKey::new("pay_1", Operation::Confirm, sequence)),
        ..authorize(method)
    }
}

#[tokio::test]
async fn it_ends_as_one_request_would() {
    let check = async |method: &str, expect: &str, ledger: &[&str]| {
        let harness = Harness::start().await;
        let seen = harness.stripe.authorize(&in_two(method, 1)).await.unwrap();
        assert!(format!("{:?}", seen.status).starts_with(expect), "{method}: {seen:?}");
        assert_eq!(harness.ledger().await, ledger, "{method}");
        assert_eq!(harness.stripe.authorize(&in_two(method, 1)).await.unwrap(), seen, "{method}, again");
        assert_eq!(harness.ledger().await, ledger, "{method}, again");
    };
    check("card_ok", "Captured", &["charge 1998"]).await;
    check("card_declined", "Declined { code: \"generic_decline\" }", &["decline 1998"]).await;
    check("card_3ds", "RequiresAction", &[]).await;
}

#[tokio::test]
async fn a_lost_answer_is_asked_for_again() {
    let harness = Harness::start().await;
    for on in ["make", "confirm"] {
        harness.control(json!({"faults": [{"fault": "drop_after", "on": on}]})).await;
        assert!(harness.stripe.authorize(&in_two("card_ok", 1)).await.unwrap_err().may_be_done(), "{on}");
    }
    assert_eq!(harness.stripe.authorize(&in_two("card_ok", 1)).await.unwrap().captured_minor, 1998);
    assert_eq!(harness.ledger().await, ["charge 1998"]);
}

/// The provider may execute a request long after it answered with an error
/// (<https://docs.stripe.com/error-low-level#server-errors>).
#[tokio::test]
async fn a_payment_that_a_failed_request_creates_later_charges_no_card() {
    let harness = Harness::start().await;
    harness.control(json!({"faults": [{"fault": "error_after", "on": "make"}]})).await;
    let failed =
        async || harness.stripe.authorize(&in_two("card_ok", 1)).await.unwrap_err().code().to_owned();
    assert_eq!((failed().await, failed().await), (codes::PROVIDER_ERROR.into(), codes::KEPT_ERROR.into()));
    let paid = harness.stripe.authorize(&in_two("card_ok", 2)).await.unwrap();
    assert_eq!(paid.status, PaymentStatus::Captured);
    assert_eq!(harness.ledger().await, ["charge 1998"]);
}
