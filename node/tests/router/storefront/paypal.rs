//! PayPal against its fake: connecting it, the offer, and what its responses do to an order. The tests make the worker's
//! calls themselves. The simulation has the worker.

use std::sync::Arc;
use std::time::Duration;

use serde_json::{Value, json};
use shop::ids::{OrderId, PaymentId, RefundId};
use shop::payment::{ObserveConnected, Source};
use shop::{Money, Private};
use shopnode_fakes::harness::{Fault, Keys};
use shopnode_fakes::paypal::{Action, CLIENT_ID, Handle, SECRET, serve};
use shopnode_integrations::payment::{
    CallError, Capture, CaptureMode, CreateSession, Hint, HostedPayments, IdempotencyKey, Observed,
    ObservedRefund, Operation, PaymentStatus, Purchase, Refund, RefundStatus, Retrieve, codes,
};
use shopnode_workers::payments::translate;

use super::{Shop, between, has};
use crate::console_forms::member;

const CONNECT: &str = "PUT /admin/v1/providers/paypal";

struct Connected {
    shop: Shop,
    fake: Handle,
}

/// An order of the shop, and its order at PayPal.
struct Sale {
    attempt: PaymentId,
    path: String,
    id: String,
}

fn money(amount: i64, currency: &str) -> Money {
    Money::new(amount, currency.parse().unwrap())
}

fn session(attempt: &str, amount: Money, city: &str) -> CreateSession {
    let address =
        json!({"name": "Ada", "line1": "Weg 3", "city": city, "postal_code": "10115", "country": "DE"});
    let shipping_address = Some(Private(serde_json::from_value(address).unwrap()));
    CreateSession {
        key: IdempotencyKey::new(attempt, Operation::Authorize, 1),
        attempt_id: attempt.to_owned(),
        order_id: String::new(),
        amount,
        capture: CaptureMode::Automatic,
        title: "Order 1".to_owned(),
        email: None,
        language: None,
        return_url: Private("https://shop.example/back".to_owned()),
        expires_at_s: 0,
        purchase: Purchase { shop_name: "Tee ä".repeat(40), order_number: 1, shipping_address },
        traceparent: None,
    }
}

impl Connected {
    /// Returns a shop without Stripe.
    async fn open() -> Connected {
        let fake = serve(tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap(), Vec::new()).unwrap();
        let shop = Shop::with(|config| {
            config.payments.stripe.base_url = None;
            config.payments.paypal.base_url = Some(fake.server.base_url().parse().unwrap());
        });
        let shop = shop.await;
        shop.admin(CONNECT, json!({"client_id": CLIENT_ID, "secret": format!(" {SECRET}\n")})).await;
        Connected { shop, fake }
    }

    fn client(&self) -> Arc<dyn HostedPayments> {
        let app = &self.shop.harness.app;
        app.connections.hosted(&app.connection("paypal").unwrap()).unwrap()
    }

    async fn get(&self, path: &str) -> Value {
        self.shop.harness.admin(&format!("GET /admin/v1/{path}"), &[], "").await.expect(200)
    }

    fn record(&self, seen: &Observed) {
        for (_, report) in translate::reports(seen) {
            let connection = "paypal".to_owned();
            let source = Source::Answer;
            self.shop.harness.run(ObserveConnected {
                fence: None,
                connection,
                source,
                report,
                dispute: None,
                transaction: translate::transaction(seen),
            });
        }
    }

    async fn order(&self) -> Sale {
        self.order_in(&mut self.shop.browser()).await
    }

    async fn order_in(&self, browser: &mut super::Browser<'_>) -> Sale {
        browser.add_tea().await;
        let page = browser.page("/checkout").await;
        let placed = browser.check_out("/checkout", &page, &[("payment", "connected:paypal")]).await;
        let path = placed.header("location").trim_end_matches("/pay").to_owned();
        let attempt = PaymentId::of(between(&path, "/orders/", "/").parse::<OrderId>().unwrap(), 1);
        let request = session(&attempt.to_string(), money(1_290, "EUR"), "Berlin");
        let created = self.client().create_session(&request).await.unwrap();
        self.record(&created.payment);
        Sale { attempt, path, id: created.session_id }
    }

    async fn paid_order(&self) -> Sale {
        let sale = self.order().await;
        self.act(&sale, Action::Approve).await;
        self.record(&self.capture(&sale).await.unwrap());
        sale
    }

    /// Acts at PayPal, and delivers the event.
    async fn act(&self, sale: &Sale, action: Action) {
        assert!(self.fake.act(&sale.id, action), "{action:?}");
        let event = self.fake.account().last_event.to_string();
        self.shop.harness.call("POST /hooks/paypal", &[], &event).await.expect(200);
    }

    async fn capture(&self, sale: &Sale) -> Result<Observed, CallError> {
        let key = IdempotencyKey::new(&sale.attempt.to_string(), Operation::Capture, 2);
        self.client()
            .capture(&Capture { key, provider_id: sale.id.clone(), amount: None, traceparent: None })
            .await
    }

    async fn refund(&self, sale: &Sale, ordinal: u8, amount: i64) -> Result<ObservedRefund, CallError> {
        let refund_id = RefundId::of(sale.attempt.order(), ordinal).to_string();
        let request = Refund {
            key: IdempotencyKey::new(&refund_id, Operation::Refund, 1),
            provider_id: sale.id.clone(),
            refund_id,
            attempt_id: sale.attempt.to_string(),
            order_id: String::new(),
            amount: money(amount, "EUR"),
            traceparent: None,
        };
        self.client().refund(&request).await
    }

    async fn retrieve(&self, sale: &Sale) -> Result<Observed, CallError> {
        self.client().retrieve(&Retrieve { provider_id: sale.id.clone(), traceparent: None }).await
    }

    async fn heading(&self, sale: &Sale) -> String {
        between(&self.shop.browser().page(&sale.path).await, "<h1>", "</h1>").to_owned()
    }
}

#[tokio::test]
async fn credentials_are_checked_and_the_webhook_lasts_as_long_as_the_connection() {
    let it = Connected::open().await;
    for body in [json!({"secret": "wrong"}), json!({"client_id": "another"}), json!({"is_live": false})] {
        let refused = it.shop.harness.admin(CONNECT, &[], &body.to_string()).await;
        assert_eq!(refused.json()["errors"][0]["pointer"], "/secret", "{body}");
    }
    it.fake.server.inject("POST /token", Fault::FailBefore);
    assert_eq!(it.shop.harness.admin(CONNECT, &[], "{}").await.verdict().1, "provider_unavailable");

    it.fake.account().secret = "second-secret".to_owned();
    it.fake.server.inject("GET /webhooks", Fault::FailBefore);
    let view = it.shop.admin(CONNECT, json!({"secret": "second-secret"})).await;
    assert_eq!(view["settings"], json!({"webhook_failure": "provider_error"}));
    let view = it.shop.admin(CONNECT, json!({})).await;
    assert_eq!(view["settings"], json!({"webhook_url": "https://shop.example/hooks/paypal"}));
    assert_eq!(it.fake.account().webhooks.len(), 1);
    for path in ["connections", "audit"] {
        assert!(!it.get(path).await.to_string().contains("-secret"), "{path}");
    }
    it.shop.harness.admin("DELETE /admin/v1/connections/paypal", &[], "").await.expect(204);
    assert!(it.fake.account().webhooks.is_empty());
}

#[tokio::test]
async fn it_is_offered_where_its_rules_allow_and_can_be_the_only_way_to_pay() {
    let it = Connected::open().await;
    let offered = async |query: &str| -> Value {
        let list = it
            .shop
            .harness
            .call(&format!("GET /store/v1/payment-methods?{query}"), &[], "")
            .await
            .expect(200);
        list["data"].as_array().unwrap().iter().map(|method| method["method"].clone()).collect()
    };
    let step = async || {
        let setup = it.get("setup").await;
        setup["steps"].as_array().unwrap().iter().find(|step| step["step"] == "payments").unwrap().to_string()
    };
    it.shop.admin("PATCH /admin/v1/settings", json!({"offline_methods": []})).await;
    has(&step().await, &["\"done\""]);
    assert!(!it.shop.harness.app.providers().is_test_mode());
    assert_eq!(offered("currency=EUR&amount=1").await, json!(["paypal"]));
    assert_eq!(offered("currency=HUF&amount=99").await, json!([]));
    assert_eq!(offered("currency=RON&amount=1000").await, json!([]));
    let mut browser = it.shop.browser();
    browser.add_tea().await;
    has(
        &browser.page("/checkout").await,
        &["\"connected:paypal\" checked><span>PayPal", "the provider’s page"],
    );

    let view = it.shop.admin(CONNECT, json!({"is_live": false, "secret": SECRET})).await;
    assert_eq!(view["offered"], false, "the shop took real money");
    assert!(!browser.page("/checkout").await.contains("connected:paypal"));
    it.shop.admin("PATCH /admin/v1/connections/paypal", json!({"offered": true})).await;
    assert_eq!(offered("currency=EUR&amount=1").await, json!(["checkout", "paypal"]));
    has(&step().await, &["PayPal is in test mode"]);
}

#[tokio::test]
async fn only_a_completed_capture_confirms_the_order() {
    let it = Connected::open().await;
    let failed = "did not go through";
    let clearing = "on its way";
    for (approval, captured, later) in [
        (Action::Approve, "Thank you for", None),
        (Action::Decline, failed, None),
        (Action::PayLater, clearing, Some((Action::Settle, "Thank you for"))),
        (Action::PayLater, clearing, Some((Action::Deny, failed))),
    ] {
        let sale = it.order().await;
        let untrue = json!({"event_type": "PAYMENT.CAPTURE.COMPLETED", "resource": {"custom_id": sale.attempt, "status": "COMPLETED"}});
        it.shop.harness.call("POST /hooks/paypal", &[], &untrue.to_string()).await.expect(200);
        has(&it.heading(&sale).await, &["waiting for payment"]);
        has(it.shop.browser().get(&format!("{}/pay", sale.path)).await.header("refresh"), &[&sale.id]);
        it.act(&sale, approval).await;
        has(&it.heading(&sale).await, &["checking"]);
        it.record(&it.capture(&sale).await.unwrap());
        has(&it.heading(&sale).await, &[captured]);
        assert_eq!(it.shop.browser().page(&sale.path).await.contains("connected:paypal"), captured == failed);
        if let Some((action, heading)) = later {
            it.act(&sale, action).await;
            has(&it.heading(&sale).await, &[heading]);
        }
    }
}

#[tokio::test]
async fn the_cart_and_the_checkout_tell_of_a_decline() {
    let it = Connected::open().await;
    let failed = "did not go through";
    let mut browser = it.shop.browser();
    let sale = it.order_in(&mut browser).await;
    assert!(!browser.page("/cart").await.contains(failed));
    it.act(&sale, Action::Decline).await;
    it.record(&it.capture(&sale).await.unwrap());
    for path in ["/cart", "/checkout"] {
        has(&browser.page(path).await, &[failed, "View the order"]);
    }
}

#[tokio::test]
async fn the_order_page_explains_the_refund_of_a_second_payment() {
    let it = Connected::open().await;
    let sale = it.order().await;
    let explanation = "We received more than the total";
    let order = sale.attempt.order();
    it.shop.admin(&format!("POST /store/v1/orders/{order}/cancel-payment"), json!({})).await;
    it.shop.admin(&format!("POST /admin/v1/orders/{order}/mark-paid"), json!({})).await;
    assert!(!it.shop.browser().page(&sale.path).await.contains(explanation));
    assert!(it.fake.act(&sale.id, Action::Approve));
    it.record(&it.capture(&sale).await.unwrap());
    has(&it.shop.browser().page(&sale.path).await, &["To be refunded", explanation]);
}

#[tokio::test]
async fn amounts_have_paypals_decimals_and_a_refused_address_is_left_out() {
    let it = Connected::open().await;
    for (currency, value, city) in [("EUR", "123.00", "Berlin"), ("HUF", "123", "Pest"), ("JPY", "12300", "")]
    {
        let request = session(currency, money(12_300, currency), city);
        assert_eq!(it.client().create_session(&request).await.unwrap().payment.amount, request.amount);
        let unit = it.fake.ledger().pop().unwrap().request["purchase_units"][0].take();
        assert_eq!(unit["amount"]["value"], value);
        assert_eq!(unit["shipping"]["address"]["admin_area_2"].as_str().unwrap_or_default(), city);
    }
    for (currency, code) in [("TWD", "decimals_not_supported"), ("RON", "invalid_currency_code")] {
        let refused = it.client().create_session(&session(currency, money(150, currency), "A")).await;
        assert_eq!(refused.unwrap_err().code(), code);
    }
}

#[tokio::test]
async fn an_address_that_is_refused_at_the_capture_is_removed_or_named() {
    let it = Connected::open().await;
    let declined = PaymentStatus::Declined { code: codes::ADDRESS_INVALID.to_owned() };
    for (can_remove, status) in [(true, PaymentStatus::Captured), (false, declined)] {
        it.fake.account().removes_addresses = can_remove;
        let sale = it.order().await;
        it.act(&sale, Action::RefuseAddress).await;
        for _ in 0..2 {
            let seen = it.capture(&sale).await.unwrap();
            assert_eq!((&seen.status, seen.attempt_id), (&status, Some(sale.attempt.to_string())));
        }
    }
}

#[tokio::test]
async fn a_refunded_order_is_not_being_prepared() {
    let it = Connected::open().await;
    let sale = it.paid_order().await;
    it.act(&sale, Action::Refund).await;
    has(&it.heading(&sale).await, &["will not be shipped"]);
}

#[tokio::test]
async fn staff_find_a_transaction_and_hear_when_it_waits_for_them() {
    let it = Connected::open().await;
    let count =
        async |query: &str| it.get(&format!("orders?{query}")).await["data"].as_array().unwrap().len();
    for (approval, problems) in [(Action::PayLater, 0), (Action::AwaitMerchant, 1)] {
        let sale = it.order().await;
        it.act(&sale, approval).await;
        it.record(&it.capture(&sale).await.unwrap());
        assert_eq!(count("view=payment_problems").await, problems);
        assert_eq!(count(&format!("q={}", sale.id)).await, 1);
        it.act(&sale, Action::Settle).await;
        assert_eq!(count("view=payment_problems").await, 0);
        let transaction = it.fake.ledger().pop().unwrap().capture.unwrap().id;
        for id in [transaction, sale.id, sale.attempt.to_string()] {
            assert_eq!(count(&format!("q={id}")).await, 1, "{id}");
        }
    }
}

#[tokio::test]
async fn a_capture_or_refund_is_not_repeated_even_after_its_key_has_expired() {
    let it = Connected::open().await;
    let sale = it.paid_order().await;
    it.refund(&sale, 1, 105).await.unwrap();
    it.fake.set_key_lifetime(Duration::ZERO);
    assert_eq!(it.capture(&sale).await.unwrap().status, PaymentStatus::Captured);
    assert_eq!(it.refund(&sale, 1, 105).await.unwrap().amount.amount, 105);
    has(it.refund(&sale, 2, 1_290).await.unwrap_err().refusal().unwrap(), &["REFUND_AMOUNT_EXCEEDED"]);
    assert_eq!(it.retrieve(&sale).await.unwrap().refunds.len(), 1);
}

#[tokio::test]
async fn a_token_is_kept_until_it_is_refused_and_each_failure_has_its_kind() {
    let it = Connected::open().await;
    let sale = it.order().await;
    let tokens = || it.fake.server.traffic().iter().filter(|it| it["path"] == "/v1/oauth2/token").count();
    let revoke = || it.fake.account().tokens = Keys::new(Duration::from_secs(3_600));
    let before = tokens();
    revoke();
    tokio::try_join!(it.retrieve(&sale), it.retrieve(&sale), it.retrieve(&sale)).unwrap();
    assert_eq!(tokens(), before + 1);
    for (on, fault, code) in [
        ("/capture", Fault::RateLimit, codes::RATE_LIMITED),
        ("/capture", Fault::FailBefore, codes::PROVIDER_ERROR),
        ("/token", Fault::LoseResponse, codes::CONNECT),
    ] {
        revoke();
        it.fake.server.inject(on, fault);
        assert_eq!(it.capture(&sale).await.unwrap_err().code(), code);
    }
    it.fake.account().order_lifetime = Duration::ZERO;
    assert_eq!(it.capture(&sale).await.unwrap_err().code(), codes::NOT_FOUND);
    revoke();
    it.fake.account().secret = "another".to_owned();
    assert_eq!(it.retrieve(&sale).await.unwrap_err().code(), codes::UNAUTHORIZED);
}

#[tokio::test]
async fn an_earlier_refund_does_not_settle_a_dispute_over_the_rest() {
    let it = Connected::open().await;
    let sale = it.paid_order().await;
    it.refund(&sale, 1, 1_000).await.unwrap();
    it.fake.account().orders.get_mut(&sale.id).unwrap().refunds[0].created_s -= 60;
    it.act(&sale, Action::Dispute).await;
    it.act(&sale, Action::Lose).await;
    let dispute = it.get(&format!("payments/{}", sale.attempt)).await["disputes"][0].take();
    assert_eq!(json!([dispute["status"], dispute["amount"]["amount"]]), json!(["lost", 290]));
}

#[tokio::test]
async fn a_dispute_reaches_the_order_and_its_money_counts_once() {
    let it = Connected::open().await;
    let mut hints = Vec::new();
    for (refunded, decision, status, amount) in [
        (0, Action::Win, "won", 1_290),
        (0, Action::Lose, "lost", 1_290),
        (290, Action::Lose, "lost", 1_000),
        (1_290, Action::Lose, "prevented", 1_290),
    ] {
        let sale = it.paid_order().await;
        let dispute = async || it.get(&format!("payments/{}", sale.attempt)).await["disputes"][0].take();
        it.act(&sale, Action::Dispute).await;
        has(
            &dispute().await.to_string(),
            &["warning_needs_response", "product_not_received", "respond_by\":\"2"],
        );
        if refunded > 0 {
            it.refund(&sale, 1, refunded).await.unwrap();
        }
        it.act(&sale, Action::Escalate).await;
        assert_eq!(dispute().await["status"], "needs_response");
        assert_eq!(
            it.refund(&sale, 2, 1).await.unwrap_err().code(),
            "refund_not_permitted_due_to_chargeback"
        );
        it.act(&sale, decision).await;
        let ended = dispute().await;
        assert_eq!(json!([ended["status"], ended["amount"]["amount"]]), json!([status, amount]));
        hints.insert(0, Hint::Attempt(sale.attempt));
    }
    // Newer disputes of another shop fill the first page.
    for number in 0..50 {
        let mut foreign = it.fake.ledger().remove(0);
        foreign.dispute.as_mut().unwrap().id = format!("PP-D-{number}");
        foreign.custom_id = number.to_string();
        it.fake.account().orders.insert(format!("Z{number}"), foreign);
    }
    let since = it.shop.harness.app.clock.now().minus_millis(3_600_000);
    assert_eq!(it.client().changed_since(since).await.unwrap(), hints);

    it.fake.account().shows_disputes = false;
    has(it.client().changed_since(since).await.unwrap_err().refusal().unwrap(), &["Customer disputes"]);
    let sale = it.paid_order().await;
    it.act(&sale, Action::Refund).await;
    assert_eq!(it.get(&format!("orders/{}", sale.attempt.order())).await["payment_status"], "refunded");
}

#[tokio::test]
async fn a_refund_on_the_website_is_listed_as_an_event_or_later_as_a_transaction() {
    let it = Connected::open().await;
    let sale = it.paid_order().await;
    assert!(it.fake.act(&sale.id, Action::Refund));
    // Newer refunds of another shop fill the first page.
    let mut foreign = it.fake.ledger().remove(0);
    foreign.refunds[0].custom_id.clear();
    foreign.refunds[0].invoice_id.clear();
    foreign.refunds = vec![foreign.refunds[0].clone(); 100];
    it.fake.account().orders.insert("Z".to_owned(), foreign);
    // This is more than one search may cover.
    let since = it.shop.harness.app.clock.now().minus_millis(400 * 24 * 3_600_000);
    let listed = async || it.client().refunded_since(since).await.unwrap();
    assert!(it.client().changed_since(since).await.unwrap().is_empty());

    it.fake.account().shows_transactions = false;
    assert_eq!(listed().await, [Hint::Attempt(sale.attempt)]);
    it.fake.account().webhooks.clear();
    it.fake.account().shows_transactions = true;
    assert!(listed().await.is_empty());
    it.fake.account().orders.get_mut(&sale.id).unwrap().refunds[0].created_s -= 3 * 3_600;
    assert_eq!(listed().await, [Hint::Attempt(sale.attempt)]);
}

#[tokio::test]
async fn the_preview_of_a_gift_card_finds_a_dispute_without_its_webhook() {
    let it = Connected::open().await;
    let sale = it.paid_order().await;
    let order = format!("POST /admin/v1/orders/{}", sale.attempt.order());
    it.shop.admin(&format!("{order}/fulfilments"), json!({})).await;
    assert!(it.fake.act(&sale.id, Action::Dispute));
    let back = json!({"lines": [{"line": 0, "quantity": 1}], "receive": {}, "refund": {"to": "gift_card"}});
    it.shop.admin(&format!("{order}/returns/preview"), back).await;
    let payment = it.get(&format!("payments/{}", sale.attempt)).await;
    assert_eq!(payment["disputes"][0]["status"], "warning_needs_response");
}

#[tokio::test]
async fn returns_cause_few_look_ups_and_the_buyer_can_give_the_page_up() {
    let it = Connected::open().await;
    let sale = it.order().await;
    let order = format!("/store/v1/orders/{}", sale.attempt.order());
    let before = it.fake.server.traffic().len();
    for _ in 0..40 {
        assert_eq!(it.shop.harness.call(&format!("GET {order}/return"), &[], "").await.status, 200);
    }
    assert!((20..40).contains(&(it.fake.server.traffic().len() - before)));

    let token = format!("shopnode-order-token: {}", sale.path.rsplit('/').next().unwrap());
    let line = format!("POST {order}/cancel-payment");
    let key = "idempotency-key: 7b1e4f0a-52c3-4d9e-8a61-3f0c9d2b5e74";
    let view = it.shop.harness.call(&line, &[&token, key], "").await.expect(200);
    assert_eq!([&view["status"], &view["payment_attempt"]["status"]], ["pending_payment", "canceled"]);
}

#[tokio::test]
async fn a_buyer_can_choose_again_while_paypal_creates_no_page() {
    let it = Connected::open().await;
    let mut browser = it.shop.browser();
    browser.add_tea().await;
    let page = browser.page("/checkout").await;
    let placed = browser.check_out("/checkout", &page, &[("payment", "connected:paypal")]).await;
    it.shop.harness.app.waiting_buyers.forget_permits(usize::MAX);
    let waiting = browser.get(placed.header("location")).await;
    has(&waiting.text, &["/change-payment\"", "Choose another payment method"]);
}

#[tokio::test]
async fn staff_see_why_a_refund_failed() {
    let it = Connected::open().await;
    let sale = it.paid_order().await;
    it.act(&sale, Action::Refund).await;
    let mut seen = it.retrieve(&sale).await.unwrap();
    seen.refunds[0].status = RefundStatus::Failed { code: "insufficient_funds".into() };
    it.record(&seen);
    let (mut staff, _) = member(&it.shop.harness, "al@example.com", "accountant").await;
    let page = staff.open(&format!("/console/orders/{}", sale.attempt.order())).await;
    has(&page.text, &["Reason: insufficient funds."]);
}

#[tokio::test]
async fn a_restore_asks_for_a_comparison_with_paypal() {
    let it = Connected::open().await;
    assert!(!it.get("cluster/findings").await.to_string().contains("payments_to_compare"));
    let moment = it.shop.harness.app.clock.now().minus_millis(60_000);
    it.shop.harness.run(shop::restore::RecordRestore { moment, report: String::new() });
    let cause = format!("at PayPal since {moment}");
    has(&it.get("cluster/findings").await.to_string(), &["payments_to_compare", cause.as_str()]);
}
