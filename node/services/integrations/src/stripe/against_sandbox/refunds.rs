use std::time::Duration;

use serde_json::json;

use super::harness::{Harness, authorize, euro};
use crate::payment::{
    HostedPayments, IdempotencyKey, Operation, PaymentProvider, Refund, RefundStatus, Retrieve,
};

#[tokio::test]
async fn a_refund_may_take_its_time_and_may_fail() {
    let harness = Harness::start().await;
    let paid = harness.stripe.authorize(&authorize("card_ok")).await.unwrap();
    harness.control(json!({"refunds": {"outcome": "succeeded", "settle_after_ms": 600_000}})).await;
    for (number, outcome, expect) in [
        (1, "succeeded", RefundStatus::Succeeded),
        (2, "failed", RefundStatus::Failed { code: "expired_or_canceled_card".to_owned() }),
    ] {
        let pending = harness.stripe.refund(&refund(&paid.provider_id, number, 100)).await.unwrap();
        assert_eq!(pending.status, RefundStatus::Pending);
        harness.control(json!({"settle_refunds": outcome})).await;
        let settled = harness.stripe.retrieve_refund(&look(&pending.provider_refund_id)).await.unwrap();
        assert_eq!(settled.status, expect);
    }
    let payment = harness.stripe.retrieve(&look(&paid.provider_id)).await.unwrap();
    assert_eq!(payment.refunded_minor, 100, "what failed is not refunded");
    let expect =
        ["charge 1998", "refund_pending 100", "refund 100", "refund_pending 100", "refund_failed 100"];
    assert_eq!(harness.ledger().await, expect);
}

#[tokio::test]
async fn a_pending_refund_settles_by_itself() {
    let harness = Harness::start().await;
    let paid = harness.stripe.authorize(&authorize("card_ok")).await.unwrap();
    harness.control(json!({"refunds": {"outcome": "succeeded", "settle_after_ms": 100}})).await;
    let pending = harness.stripe.refund(&refund(&paid.provider_id, 1, 100)).await.unwrap();
    let settled = tokio::time::timeout(Duration::from_secs(20), async {
        loop {
            let now = harness.stripe.retrieve_refund(&look(&pending.provider_refund_id)).await.unwrap();
            if now.status != RefundStatus::Pending {
                return now.status;
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    });
    assert_eq!(settled.await.unwrap(), RefundStatus::Succeeded);
}

fn refund(provider_id: &str, number: u32, amount: i64) -> Refund {
    Refund {
        key: IdempotencyKey::new("pay_1", Operation::Refund, number),
        provider_id: provider_id.to_owned(),
        refund_id: format!("ref_{number}"),
        attempt_id: "pay_1".to_owned(),
        order_id: "ord_1".to_owned(),
        amount: euro(amount),
        traceparent: None,
    }
}

fn look(id: &str) -> Retrieve {
    Retrieve { provider_id: id.to_owned(), traceparent: None }
}
