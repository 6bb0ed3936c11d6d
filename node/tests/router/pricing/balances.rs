//! What staff and buyers see of money that waits. The domain's own tests check the amounts.

use serde_json::{Value, json};
use shop::ids::PaymentId;
use shop::order::testing::dashboard_refund;
use shop::payment::{DisputeStatus, PaymentStatus, RefundReport, Report};

use super::messages::{card, units};
use super::{Shop, each, eur, id};
use crate::console_controls::has;
use crate::product_forms::{open, send, submit};

fn console(order: &str) -> String {
    order.replace("admin/v1", "console")
}

fn one_mug(refund: Value) -> Value {
    json!({"lines": units(0, 1)["lines"], "receive": {}, "refund": refund})
}

/// Returns a shop, and the path of its order of three mugs for 20.00 each, which are paid by card and shipped.
async fn shipped_mugs() -> (Shop, String) {
    let shop = Shop::with(&[(2_000, 3)]).await;
    let order = shop.placed(json!({"payment": card()})).await;
    shop.card_is(&order, PaymentStatus::Captured).await;
    shop.act(&order, "fulfilments", json!({})).await;
    (shop, order)
}

impl Shop {
    async fn refund_in_dashboard(&self, order: &str, amount: i64) {
        let payment: PaymentId = id(&self.get(order).await["payment_attempt"]).parse().unwrap();
        let refunded = Some((payment, format!("pi_{payment}")));
        self.hear(Report::Refund(RefundReport {
            payment: refunded,
            ..dashboard_refund(payment, "re_1", amount)
        }));
    }

    /// Exchanges a mug for another, and returns the path of the new order.
    async fn exchange_mug(&self, order: &str) -> String {
        let exchange = one_mug(json!({"exchange": {"lines": [{"sku": "S0", "quantity": 1}]}}));
        self.act(order, "returns", exchange).await;
        format!("/admin/v1/orders/{}", id(&self.get("/admin/v1/orders/1002").await))
    }

    async fn numbers_of(&self, query: &str) -> Value {
        each(&self.get(&format!("/admin/v1/orders?{query}")).await["data"], "/number")
    }

    async fn refund_amounts(&self, order: &str) -> Value {
        each(&self.get(order).await["refunds"], "/amount/amount")
    }

    fn all_emails(&self) -> String {
        let emails = self.emails();
        Vec::from_iter(emails.iter().flat_map(|email| email.text.split_whitespace())).join(" ")
    }
}

#[tokio::test]
async fn money_waits_visibly_until_one_answer_settles_it() {
    let (shop, order) = shipped_mugs().await;
    let harness = &shop.harness;
    shop.refund_in_dashboard(&order, 2_000).await;
    let preview = shop.send(&format!("POST {order}/returns/preview"), one_mug(json!({}))).await.expect(200);
    assert_eq!((&preview["waiting"], &preview["refunds"]), (&eur(2_000), &json!([])));
    let returned = shop.send(&format!("POST {order}/returns"), one_mug(json!({}))).await.expect(201);
    assert_eq!(each(&returned["warnings"], "/code"), json!(["refund_not_assigned", "money_waits"]));

    let found = shop.get(&order).await;
    let balance =
        json!({"owed": eur(0), "waiting": eur(2_000), "unexplained": eur(2_000), "disputed": eur(0)});
    assert_eq!(found["balance"], balance);
    for query in ["refund=waiting", "view=payment_problems"] {
        assert_eq!(shop.numbers_of(query).await, json!([1001]), "{query}");
    }
    let findings = shop.get("/admin/v1/cluster/findings").await;
    assert_eq!(each(&findings["data"], "/code"), json!(["refund_not_assigned"]));
    has(&open(harness, "/console").await, &["Money that waits", "Refund waits"]);
    has(&shop.all_emails(), &["We are checking whether €20.00 has already gone back to you."]);

    let page = open(harness, &console(&order)).await;
    has(&page, &["€20.00 waits", "What was it for?", "Refunds another €20.00 now."]);
    let next = send(harness, &page, &format!("goodwill{}", id(&found["refunds"][0])), &[]).await;
    has(&open(harness, &next).await, &["said that the refund of €20.00 was goodwill"]);
    assert_eq!(shop.refund_amounts(&order).await, json!([2_000, 2_000]));
    assert_eq!(
        (shop.get(&order).await.get("balance"), shop.numbers_of("refund=waiting").await),
        (None, json!([]))
    );
}

#[tokio::test]
async fn a_refund_that_the_dashboard_covers_responds_with_that_refund() {
    let (shop, order) = shipped_mugs().await;
    shop.refund_in_dashboard(&order, 1_000).await;
    let refund =
        shop.send("POST /admin/v1/payments/1001/refunds", json!({"amount": eur(500)})).await.expect(201);
    assert_eq!(refund["origin"], "provider");
    assert_eq!(
        each(&refund["warnings"], "/code"),
        json!(["refund_not_assigned", "money_waits", "nothing_sent"])
    );

    let page = open(&shop.harness, &format!("{}/refund", console(&order))).await;
    let next = send(&shop.harness, &page, "refund", &[("amount", "5"), ("_confirmed", "500")]).await;
    has(&open(&shop.harness, &next).await, &["Nothing was sent"]);
    assert_eq!(shop.refund_amounts(&order).await, json!([1_000]));
}

#[tokio::test]
async fn an_unsent_refund_that_the_dashboard_has_made_is_canceled_quietly() {
    let (shop, order) = shipped_mugs().await;
    shop.act(&order, "refunds", json!({"amount": eur(500)})).await;
    shop.refund_in_dashboard(&order, 500).await;
    assert_eq!(each(&shop.get(&order).await["refunds"], "/status"), json!(["canceled", "succeeded"]));
    let page = open(&shop.harness, &console(&order)).await;
    assert!(page.contains("The refund of €5.00 was not sent") && !page.contains("Refund failed"), "{page}");
    assert_eq!(shop.all_emails().matches("We have refunded").count(), 1);
}

#[tokio::test]
async fn the_email_of_a_return_says_what_is_not_sent() {
    for is_heard_first in [true, false] {
        let (shop, order) = shipped_mugs().await;
        if is_heard_first {
            shop.refund_in_dashboard(&order, 500).await;
        }
        shop.act(&order, "returns", one_mug(json!({}))).await;
        if !is_heard_first {
            shop.refund_in_dashboard(&order, 500).await;
        }
        has(
            &shop.all_emails(),
            &["We have received and checked return", "whether €5.00 has already gone back"],
        );
    }
}

#[tokio::test]
async fn staff_answer_before_they_give_back_while_no_money_can_wait() {
    for (version, has_form) in [(11, false), (12, true)] {
        let shop = Shop::with(&[(2_000, 3)]).await;
        shop.harness.core.active_version.store(version, std::sync::atomic::Ordering::Relaxed);
        let order = shop.placed(json!({"payment": card()})).await;
        shop.card_is(&order, PaymentStatus::Captured).await;
        shop.act(&order, "fulfilments", units(0, 2)).await;
        shop.refund_in_dashboard(&order, 4_000).await;
        for form in ["return", "refund", "adjust", "items"] {
            let page = open(&shop.harness, &format!("{}/{form}", console(&order))).await;
            has(&page, &["What was it for?"]);
            assert_eq!(page.contains(&format!("id=\"form-{form}\"")), has_form, "{form} at {version}");
        }
    }
}

#[tokio::test]
async fn canceling_an_exchange_names_the_card_of_the_first_order() {
    let (shop, order) = shipped_mugs().await;
    let exchange = shop.exchange_mug(&order).await;
    let page = open(&shop.harness, &console(&exchange)).await;
    has(&page, &["€20.00 goes back to the original payment method.", "Cancel and refund €20.00"]);
    assert!(!page.contains("You send"), "{page}");
    send(&shop.harness, &page, "cancel", &[]).await;
    assert_eq!(shop.refund_amounts(&order).await, json!([0, 2_000]));
}

#[tokio::test]
async fn the_buyer_of_an_exchange_is_not_told_of_a_chargeback_that_is_undecided() {
    let (shop, order) = shipped_mugs().await;
    let exchange = shop.exchange_mug(&order).await;
    shop.dispute_is(&order, DisputeStatus::NeedsResponse).await;
    has(&open(&shop.harness, &console(&exchange)).await, &["€20.00 is not sent now"]);
    shop.act(&exchange, "cancel", json!({})).await;
    let emails = shop.all_emails();
    assert!(emails.contains("We cannot refund €20.00") && !emails.contains("Your bank"), "{emails}");
}

#[tokio::test]
async fn the_second_of_two_colleagues_is_told_of_the_first_return() {
    let (shop, order) = shipped_mugs().await;
    let harness = &shop.harness;
    let path = format!("{}/return", console(&order));
    let first = open(harness, &path).await;
    let second = open(harness, &path).await;
    for _ in 0..2 {
        send(harness, &first, "return", &[("_confirmed", "2000 0")]).await;
    }
    let previewed =
        submit(harness, &second, "return", &[("units/=0", "2"), ("_action", "preview")]).await.text;
    let refused = submit(harness, &previewed, "return", &[("_confirmed", "4000 0")]).await;
    assert_eq!(refused.status, 412, "{}", refused.text);
    has(&refused.text, &["The order has changed meanwhile", "closed return 1001-R1", "Refund €40.00"]);
    assert_eq!(shop.refund_amounts(&order).await, json!([2_000]));

    send(harness, &refused.text, "return", &[("_confirmed", "4000 0")]).await;
    assert_eq!(shop.refund_amounts(&order).await, json!([2_000, 4_000]));
}

#[tokio::test]
async fn after_a_lost_dispute_nothing_ships_unless_staff_insist() {
    let (shop, first) = shipped_mugs().await;
    let exchange = shop.exchange_mug(&first).await;
    let other = shop.placed(json!({"payment": card()})).await;
    shop.card_is(&other, PaymentStatus::Captured).await;
    assert_eq!(shop.numbers_of("view=to_ship").await, json!([1003, 1002]));
    for (disputed, order) in [(&first, &exchange), (&other, &other)] {
        shop.dispute_is(disputed, DisputeStatus::Lost).await;
        let refused = shop.send(&format!("POST {order}/fulfilments"), json!({})).await.expect(422);
        assert_eq!(refused["errors"][0]["pointer"], "/allow_unpaid");
    }
    assert_eq!(shop.numbers_of("view=to_ship").await, json!([]));
    let page = open(&shop.harness, &console(&other)).await;
    has(&page, &["<dt>Chargeback</dt>", "Net payment</dt><dd class=\"total\">€0.00"]);
    let page = open(&shop.harness, &console(&exchange)).await;
    has(&page, &["Ship although a lost dispute has taken the money"]);
    send(&shop.harness, &page, "ship", &[("allow_unpaid", "on")]).await;
    shop.act(&other, "fulfilments", json!({"allow_unpaid": true})).await;
}
