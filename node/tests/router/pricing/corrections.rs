//! The console asks before money goes back by mistake. The domain's own tests check the amounts.

use serde_json::json;
use shop::order::testing::dashboard_refund;
use shop::payment::{PaymentStatus, RefundReport, Report};

use super::messages::{card, units};
use super::{Shop, each, eur, id};
use crate::product_forms::{open, send, submit};

#[tokio::test]
async fn an_excess_is_confirmed_first_and_can_be_reversed() {
    let shop = Shop::with(&[(49_490, 1)]).await;
    let harness = &shop.harness;
    let order = shop.placed(json!({})).await;
    let page = open(harness, &order.replace("admin/v1", "console")).await;
    let asked = submit(harness, &page, "record_payment", &[("amount", "49490")]).await.text;
    assert!(asked.contains("48,995.10 more than is due"), "{asked}");
    assert_eq!(shop.get(&order).await["payment_status"], "none");

    let next = send(harness, &asked, "record_payment", &[("allow_excess", "on")]).await;
    let page = open(harness, &next).await;
    assert!(page.contains("48,995.10 to the customer"), "{page}");
    let next = send(harness, &page, "reverse", &[("received", "494.90")]).await;
    assert!(!open(harness, &next).await.contains("48,995.10 to the customer"));
    assert_eq!(shop.get(&order).await["payment_attempts"][0]["captured"], eur(49_490));

    shop.change("POST /admin/v1/payments/1001/reverse", json!({})).await;
    assert_eq!(shop.get(&order).await["payment_status"], "none");
}

#[tokio::test]
async fn the_console_asks_what_a_refund_in_the_dashboard_was_for() {
    let shop = Shop::with(&[(2_000, 3)]).await;
    let harness = &shop.harness;
    let order = shop.placed(json!({"payment": card()})).await;
    shop.card_is(&order, PaymentStatus::Captured).await;
    shop.act(&order, "fulfilments", json!({})).await;
    let payment: shop::ids::PaymentId = id(&shop.get(&order).await["payment_attempt"]).parse().unwrap();
    let path = format!("{}/return", order.replace("admin/v1", "console"));
    let before = open(harness, &path.replace("return", "refund")).await;
    for object in ["re_1", "re_2"] {
        let refunded = Some((payment, format!("pi_{payment}")));
        shop.hear(Report::Refund(RefundReport {
            payment: refunded,
            ..dashboard_refund(payment, object, 2_000)
        }));
    }
    let stale = submit(harness, &before, "refund", &[("shipped/=0", "1"), ("_confirmed", "2000")]).await.text;
    assert!(
        stale.contains("The order has changed meanwhile") && stale.contains("What was it for?"),
        "{stale}"
    );
    assert!(stale.contains("form-refund") && stale.contains("reported a refund of €20.00"), "{stale}");

    let found = shop.get(&order).await;
    for refund in found["refunds"].as_array().unwrap() {
        let page = open(harness, &path).await;
        assert!(send(harness, &page, &format!("items{}", id(refund)), &[]).await.starts_with(&path));
    }
    let page = open(harness, &path.replace("return", "adjust?reason=tax_correction")).await;
    assert_eq!(page.matches("The refund of €20.00 at the payment provider was for items").count(), 2);
    assert_eq!(page.matches("Count it as goodwill").count(), 2);

    let page = open(harness, &path.replace("return", "refund")).await;
    let summary = submit(harness, &page, "refund", &[("shipped/=0", "3"), ("_action", "preview")]).await.text;
    assert!(summary.contains("Refunded before") && summary.contains(">Refund €20.00</button>"), "{summary}");

    let mut body = units(0, 2);
    body["receive"] = json!({});
    body["refund"] = json!({});
    shop.act(&order, "returns", body).await;
    assert_eq!(each(&shop.get(&order).await["refunds"], "/amount/amount"), json!([2_000, 2_000]));
    let emails = shop.emails();
    assert!(emails.iter().any(|email| email.text.contains("An earlier refund covers €40.00.")));
}
