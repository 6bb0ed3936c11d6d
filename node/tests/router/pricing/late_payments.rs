//! Payments that fail or arrive days after the order.

use std::sync::atomic::Ordering;

use serde_json::json;
use shop::lease::{Fence, TakeLease};
use shop::order::ExpireOrder;
use shop::payment::{ObserveSession, PaymentReport, PaymentStatus, Provider, Source};
use shop::{Currency, Money};
use shopnode_base::terms::STORE;
use shopnode_cluster::services::Core;
use shopnode_workers::email::testing::emails;

use super::{Shop, eur, id};
use crate::Harness;
use crate::pages::harness_with;

/// Checks the newest email, however old its event is.
#[track_caller]
fn last_says(shop: &Shop, subject: &str, parts: &[&str]) {
    let view = shop.harness.core.store().view().in_scope(STORE);
    let email = emails(&view, shop::Timestamp::default()).pop().unwrap();
    assert_eq!(email.subject, format!("Shop: {subject}"));
    assert!(parts.iter().all(|part| email.text.contains(part)), "{}", email.text);
}

#[tokio::test]
async fn a_failed_debit_can_be_paid_again_until_the_order_expires() {
    let shop = Shop::open(harness_with(|_| {}), "EUR", &[(1000, 1)]).await;
    let days_ago = |days: u64| shop.harness.core.behind_ms.store(days * 86_400_000, Ordering::Relaxed);
    days_ago(9);
    let path = shop.placed(json!({"payment": {"provider": "sandbox", "method": "checkout"}})).await;
    let order = shop.get(&path).await;
    let debit_is = |status: PaymentStatus, paid: i64| {
        let report = PaymentReport {
            payment: Some(id(&order["payment_attempt"]).parse().unwrap()),
            object: "pi_1".into(),
            status,
            amount: Money::new(1000, Currency::EUR),
            authorized: paid,
            captured: paid,
            next_action: None,
            failure: None,
            capture_before: None,
            card_country: None,
            is_test: false,
        };
        let provider = Provider::Sandbox;
        let source = Source::Webhook;
        shop.harness.run(ObserveSession { fence: None, provider, source, session: "cs_1".into(), report });
    };
    debit_is(PaymentStatus::Processing, 0);
    days_ago(4);
    debit_is(PaymentStatus::Declined, 0);
    last_says(&shop, "payment for order 1001 failed", &["€10.00 is left to pay"]);

    shop.harness.run(TakeLease { queue: "payments".into(), holder: 1, after_epoch: 0 });
    for (days, status) in [(2, "pending_payment"), (0, "expired")] {
        days_ago(days);
        let fence = Fence { queue: "payments".into(), epoch: 1 };
        let expire = ExpireOrder { fence, order: id(&order).parse().unwrap() };
        let _reply = shop.harness.core.apply(&Harness::envelope(expire));
        assert_eq!(shop.get(&path).await["status"], status);
    }
    last_says(&shop, "order 1001 expired", &["not paid in time"]);
    debit_is(PaymentStatus::Captured, 1000);
    last_says(&shop, "order 1001 confirmed", &["received your payment of €10.00"]);
}

#[tokio::test]
async fn each_transfer_is_acknowledged_also_after_the_order_has_ended() {
    let shop = Shop::with(&[(1000, 3)]).await;
    let order = shop.placed(json!({})).await;
    shop.act(&order, "mark-paid", json!({"amount": eur(1000)})).await;
    last_says(&shop, "payment for order 1001 received", &["payment of €10.00", "€20.00 is due"]);
    shop.act(&order, "mark-paid", json!({})).await;
    last_says(&shop, "payment for order 1001 received", &["payment of €20.00"]);

    let ended = shop.placed(json!({})).await;
    shop.act(&ended, "cancel", json!({})).await;
    shop.act(&ended, "mark-paid", json!({"amount": eur(500)})).await;
    last_says(&shop, "payment for order 1002 received", &["We will refund €5.00"]);
}
