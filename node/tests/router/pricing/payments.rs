//! Who chooses the capture and may pay later, what a card can be charged, and disputes.

use std::sync::Arc;

use secrecy::SecretString;
use serde_json::{Value, json};
use shop::payment::{Step, next_step_at};
use shop::providers::health::{ReportStripe, StripeSignal};
use shop::{Currency, Money};
use shopnode_base::config::Config;
use shopnode_fakes::sandbox::{self, Handle, Options};
use shopnode_gateway::testing::{TestResponse, WEBHOOK_SECRET};
use shopnode_integrations::payment::{Authorize, CaptureMode, IdempotencyKey, Operation};
use shopnode_integrations::stripe::{Stripe, StripeConfig};
use shopnode_workers::payments::by_name;
use tokio::net::TcpListener;

use super::{Shop, each, eur, id};
use crate::Harness;
use crate::commerce::signed;
use crate::sign_in;

const DAY_S: u64 = 24 * 60 * 60;

fn card(capture: Option<&str>) -> Value {
    json!({"payment": {"provider": "stripe", "method": "pm_card_visa", "capture": capture}})
}

impl Shop {
    /// Sends a request with these header fields, and without the admin's key.
    async fn send_as(&self, fields: &[&str], line: &str, body: Value) -> TestResponse {
        let key = format!("idempotency-key: {}", self.requests.replace(self.requests.get() + 1));
        self.harness.call(line, &[fields, &[&key]].concat(), &body.to_string()).await
    }

    async fn place_as(&self, fields: &[&str], changes: Value) -> TestResponse {
        self.send_as(fields, "POST /store/v1/orders", self.body(changes)).await
    }

    async fn reread(&self, order: &Value) -> Value {
        self.get(&format!("/admin/v1/orders/{}", id(order))).await
    }

    async fn finding_codes(&self) -> Value {
        each(&self.get("/admin/v1/cluster/findings").await["data"], "/code")
    }

    async fn webhook(&self, kind: &str, object: Value) -> TestResponse {
        let event =
            json!({"id": "evt_1", "type": kind, "created": 1, "data": {"object": object}}).to_string();
        let signature = signed(&event, WEBHOOK_SECRET, self.harness.app.clock.now_ms() / 1_000);
        self.harness.call("POST /hooks/stripe", &[&signature], &event).await
    }

    /// Reports the order's latest payment as Stripe does. `more` has further fields of the PaymentIntent.
    async fn report(&self, order: &Value, status: &str, more: Value) {
        let attempt = &order["payment_attempt"];
        let intent = json!({
            "id": "pi_1", "created": 1, "status": status, "amount": attempt["amount"]["amount"],
            "currency": self.currency.to_lowercase(), "metadata": {"attempt": attempt["id"]},
        });
        self.webhook("payment_intent.updated", shopnode_api_types::merge_patch(intent, more))
            .await
            .expect(200);
    }
}

#[tokio::test]
async fn only_clients_and_staff_choose_when_a_payment_is_captured() {
    let shop = Shop::open(sign_in::harness(), "EUR", &[(1000, 1)]).await;
    let customer = sign_in::browser(&shop.harness, "ada@example.com").await;
    let client = format!("authorization: Bearer {}", shop.harness.client("orders:place").1);
    let capture = async |fields: &[&str], wanted| {
        shop.place_as(fields, card(Some(wanted))).await.expect(201)["payment_attempt"]["capture"].take()
    };
    assert_eq!(capture(&[], "manual").await, "automatic");
    assert_eq!(capture(&[&customer, sign_in::OWN_PAGE], "manual").await, "automatic");
    assert_eq!(capture(&[&client], "manual").await, "manual");

    let unpaid = shop.place_as(&[], json!({"payment": null})).await.expect(201);
    let token = format!("shopnode-order-token: {}", unpaid["order_token"].as_str().unwrap());
    let pay = format!("POST /store/v1/orders/{}/payment-attempts", id(&unpaid));
    let attempt = shop.send_as(&[&token], &pay, card(Some("manual"))["payment"].take()).await.expect(201);
    assert_eq!(attempt["capture"], "automatic");

    shop.change("PATCH /admin/v1/settings", json!({"automatic_capture": false})).await;
    assert_eq!(capture(&[], "automatic").await, "manual");
}

#[tokio::test]
async fn an_uncaptured_order_ships_with_a_warning_and_its_authorization_is_watched() {
    let shop = Shop::with(&[(1000, 2)]).await;
    let order = shop.place(card(Some("manual"))).await.expect(201);
    shop.report(&order, "requires_capture", json!({})).await;
    let one = json!({"lines": [{"line": 0, "quantity": 1}]});
    let shipped = shop.send(&format!("POST /admin/v1/orders/{}/fulfilments", id(&order)), one).await;
    assert_eq!(shipped.expect(201)["warnings"][0]["code"], "payment_not_captured");
    assert_eq!(shop.finding_codes().await, json!([]), "seven days are left");

    // The response to the call has the charge, and may come after the webhook.
    let soon = shop.harness.app.clock.now_ms() / 1_000 + DAY_S;
    let charge = json!({"id": "ch_1", "amount": 2000, "currency": "eur", "status": "succeeded",
        "payment_method_details": {"card": {"capture_before": soon}}});
    shop.report(&order, "requires_capture", json!({"latest_charge": charge})).await;
    let expected = json!(shop::Timestamp::from_millis(soon * 1_000));
    assert_eq!(shop.reread(&order).await["payment_attempt"]["capture_before"], expected);
    assert_eq!(shop.finding_codes().await, json!(["authorization_expires"]));

    shop.report(&order, "canceled", json!({})).await;
    assert_eq!(shop.reread(&order).await["warnings"][0]["code"], "authorization_ended");
    assert_eq!(shop.finding_codes().await, json!(["authorization_ended"]));
    let rest = shop.send(&format!("POST /admin/v1/orders/{}/fulfilments", id(&order)), json!({})).await;
    assert_eq!(rest.expect(422)["errors"][0]["pointer"], "/allow_unpaid");
    shop.change(&format!("POST /admin/v1/orders/{}/mark-paid", id(&order)), json!({})).await;
    assert_eq!((shop.finding_codes().await, shop.reread(&order).await.get("warnings")), (json!([]), None));
}

#[tokio::test]
async fn a_paid_session_is_looked_up_only_if_the_order_lacks_its_payment() {
    // Without a client for Stripe, every look-up fails.
    let shop = Shop::open(Harness::with_payments(|_| {}, by_name(Vec::new())), "EUR", &[(1000, 1)]).await;
    let order =
        shop.place(json!({"payment": {"provider": "stripe", "method": "checkout"}})).await.expect(201);
    let completed = async |payment: &str| {
        let session = json!({"id": "cs_1", "created": 1, "payment_status": "paid", "payment_intent": payment,
            "metadata": {"attempt": order["payment_attempt"]["id"]}});
        shop.webhook("checkout.session.completed", session).await
    };
    assert_eq!(completed("pi_1").await.verdict().1, "provider_unavailable");
    let (early, ()) = tokio::join!(completed("pi_1"), shop.report(&order, "succeeded", json!({})));
    early.expect(200);
    let applied = shop.harness.core.applied_now();
    completed("pi_1").await.expect(200);
    assert_eq!(shop.harness.core.applied_now(), applied);
    assert_eq!(completed("pi_2").await.verdict().1, "provider_unavailable", "it may be a second charge");
}

#[tokio::test]
async fn a_payment_in_stripe_s_test_mode_makes_a_test_order() {
    for (livemode, is_test) in [(false, true), (true, false)] {
        let shop = Shop::with(&[(1000, 1)]).await;
        let order = shop.place(card(None)).await.expect(201);
        shop.report(&order, "succeeded", json!({"livemode": livemode})).await;
        assert_eq!(shop.reread(&order).await["is_test"], is_test);
    }
}

#[tokio::test]
async fn the_sandbox_reports_a_stripe_payment_only_where_it_stands_in_for_stripe() {
    for stands_in in [true, false] {
        let harness = Harness::with_payments(
            |config| {
                config.payments.sandbox.enabled = true;
                config.payments.sandbox.base_url =
                    config.payments.stripe.base_url.clone().filter(|_| stands_in);
            },
            by_name(Vec::new()),
        );
        let shop = Shop::open(harness, "EUR", &[(1000, 1)]).await;
        let order = shop.place(card(None)).await.expect(201);
        let intent = json!({"id": "pi_1", "created": 1, "status": "succeeded", "amount": 1000, "currency": "eur",
            "metadata": {"attempt": order["payment_attempt"]["id"]}});
        let event = json!({"id": "evt_1", "type": "payment_intent.succeeded", "created": 1, "data": {"object": intent}});
        let event = event.to_string();
        let signature = signed(&event, WEBHOOK_SECRET, shop.harness.app.clock.now_ms() / 1_000);
        shop.harness.call("POST /hooks/sandbox", &[&signature], &event).await.expect(200);
        assert_eq!(shop.reread(&order).await["payment_status"] == "paid", stands_in);
        assert_eq!(shop.get("/admin/v1/payments/unmatched").await["data"] == json!([]), stands_in);
    }
}

#[tokio::test]
async fn a_gift_card_leaves_at_least_what_a_card_can_be_charged() {
    let shop = Shop::with(&[(5000, 1)]).await;
    let issue = async |amount| {
        let card = shop.send("POST /admin/v1/gift-cards", json!({"amount": eur(amount)})).await.expect(201);
        json!({"provider": "gift_card", "method": card["code"]})
    };
    let order = shop.place(json!({"payment": issue(4970).await})).await.expect(201);
    assert_eq!(order["payment_attempt"]["captured"], eur(4950));
    let pay = format!("POST /store/v1/orders/{}/payment-attempts", id(&order));
    assert_eq!(shop.send(&pay, issue(40).await).await.verdict(), (422, "gift_card_not_usable".into()));
    assert_eq!(shop.send(&pay, card(None)["payment"].take()).await.expect(201)["amount"], eur(50));
    let used = order["payment_attempt"]["method"].as_str().unwrap();
    assert_eq!(shop.get(&format!("/admin/v1/gift-cards/{used}")).await["balance"], eur(20));
}

#[tokio::test]
async fn a_total_that_no_card_can_be_charged_is_refused() {
    for (currency, price, is_chargeable) in [
        ("EUR", 49, false),
        ("EUR", 50, true),
        ("GBP", 30, true),
        ("HUF", 17_499, false),
        ("EUR", 99_999_999, true),
        ("EUR", 100_000_000, false),
        ("IDR", 100_000_000, true),
    ] {
        let shop = Shop::open(Harness::new(), currency, &[(price, 1)]).await;
        let expected =
            if is_chargeable { (201, String::new()) } else { (422, "amount_not_chargeable".into()) };
        assert_eq!(shop.place(card(None)).await.verdict(), expected, "{price} {currency}");
        let unpaid = shop.place(json!({"payment": null})).await.expect(201);
        let pay = format!("POST /store/v1/orders/{}/payment-attempts", id(&unpaid));
        assert_eq!(shop.send(&pay, card(None)["payment"].take()).await.verdict(), expected);
        shop.place(json!({})).await.expect(201);
    }
}

#[tokio::test]
async fn dinars_are_charged_and_refunded_in_steps_of_ten_fils() {
    let shop = Shop::open(Harness::new(), "KWD", &[(1_234, 3)]).await;
    let order = shop.place(card(None)).await.expect(201);
    let attempt = &order["payment_attempt"];
    assert_eq!((&attempt["amount"], &attempt["waived"]), (&shop.money(3_700), &shop.money(2)));
    shop.report(&order, "succeeded", json!({})).await;
    let paid = shop.reread(&order).await;
    assert_eq!([&paid["status"], &paid["payment_status"]], ["open", "paid"]);
    let one = json!({"lines": [{"line": 0, "quantity": 1}]});
    let canceled = shop.send(&format!("POST /admin/v1/orders/{}/cancel", id(&order)), one).await.expect(200);
    assert_eq!(canceled["refunds"][0]["amount"], shop.money(1_240));
}

#[tokio::test]
async fn the_merchant_chooses_who_may_pay_later() {
    let shop = Shop::open(sign_in::harness(), "EUR", &[(1000, 1)]).await;
    let customer = sign_in::browser(&shop.harness, "ada@example.com").await;
    let client = format!("authorization: Bearer {}", shop.harness.client("orders:place").1);
    let statuses = async || {
        let mut statuses = Vec::new();
        for fields in [&[][..], &[&customer, sign_in::OWN_PAGE], &[&client]] {
            statuses.push(shop.place_as(fields, json!({})).await.status.as_u16());
        }
        statuses
    };
    let set = async |settings| shop.change("PATCH /admin/v1/settings", settings).await;
    set(json!({"manual_payments_for": null})).await;
    assert_eq!((statuses().await, shop.finding_codes().await), (vec![201; 3], json!(["pay_later_open"])));
    set(json!({"manual_payments": false})).await;
    set(json!({"manual_payments": true})).await;
    assert_eq!((statuses().await, shop.finding_codes().await), (vec![422, 422, 201], json!([])));
    set(json!({"manual_payments_for": "everyone"})).await;
    assert_eq!((statuses().await, shop.finding_codes().await), (vec![201; 3], json!([])));
    set(json!({"manual_payments_for": "clients"})).await;
    assert_eq!(statuses().await, [422, 422, 201]);
    set(json!({"manual_payments_for": "customers"})).await;
    assert_eq!(statuses().await, [422, 201, 201]);
    set(json!({"manual_payment_groups": ["trade"]})).await;
    assert_eq!(statuses().await, [422, 422, 201]);
    let me = shop.harness.call("GET /store/v1/me", &[&customer], "").await.expect(200);
    shop.change(&format!("PATCH /admin/v1/customers/{}", id(&me)), json!({"terms": {"group": "trade"}}))
        .await;
    assert_eq!(statuses().await, [422, 201, 201]);
    let contradiction =
        shop.send("PATCH /admin/v1/settings", json!({"manual_payments_for": "everyone"})).await;
    assert_eq!(contradiction.expect(422)["errors"][0]["pointer"], "/manual_payment_groups");

    let unpaid = shop.place_as(&[], json!({"payment": null})).await.expect(201);
    let token = format!("shopnode-order-token: {}", unpaid["order_token"].as_str().unwrap());
    let pay = format!("POST /store/v1/orders/{}/payment-attempts", id(&unpaid));
    let refused = shop.send_as(&[&token], &pay, json!({"provider": "manual"})).await;
    assert_eq!(refused.verdict(), (422, "provider_not_enabled".into()));
}

/// Returns a shop whose Stripe is the sandbox, an order that is paid there, and the id of its PaymentIntent.
async fn paid_at_the_sandbox() -> (Handle, Shop, Value, String) {
    paid_at_the_sandbox_with(|_| {}).await
}

pub(super) async fn paid_at_the_sandbox_with(change: fn(&mut Config)) -> (Handle, Shop, Value, String) {
    let key = || SecretString::from("sk_sandbox");
    let options = Options { webhook_urls: Vec::new(), webhook_secret: key(), api_key: key() };
    let sandbox = sandbox::serve(TcpListener::bind("127.0.0.1:0").await.unwrap(), options).unwrap();
    let stripe = Stripe::new(StripeConfig::new("stripe", sandbox.base_url(), key())).unwrap();
    let providers = by_name(vec![Arc::new(stripe)]);
    let shop = Shop::open(Harness::with_payments(change, providers.clone()), "EUR", &[(1000, 2)]).await;
    let order = shop.place(card(None)).await.expect(201);
    let request = Authorize {
        key: IdempotencyKey::new("pay_1", Operation::Authorize, 1),
        attempt_id: id(&order["payment_attempt"]).to_owned(),
        order_id: id(&order).to_owned(),
        amount: Money::new(2000, Currency::EUR),
        method: "pm_card_visa".to_owned(),
        capture: CaptureMode::Automatic,
        confirm_key: None,
        return_path: None,
        traceparent: None,
    };
    let intent = providers["stripe"].authorize(&request).await.unwrap().provider_id;
    shop.report(&order, "succeeded", json!({"id": intent})).await;
    (sandbox, shop, order, intent)
}

#[tokio::test]
async fn a_dashboard_refund_reaches_the_order_and_may_be_pending_for_weeks() {
    let (sandbox, shop, order, intent) = paid_at_the_sandbox().await;
    let http = reqwest::Client::builder().no_proxy().build().unwrap();
    let control = async |body: Value| {
        let request = http.post(format!("{}/sandbox/control", sandbox.base_url())).json(&body);
        assert_eq!(request.send().await.unwrap().status(), 200);
    };
    control(json!({"refunds": {"outcome": "succeeded", "settle_after_ms": 600_000}})).await;
    control(json!({"dashboard_refund": {"payment_intent": intent, "amount": 500}})).await;
    let event = json!({"id": "re_1", "amount": 500, "currency": "eur", "payment_intent": intent});
    shop.webhook("refund.created", event.clone()).await.expect(200);

    let order_id: shop::ids::OrderId = id(&order).parse().unwrap();
    let stored = shop.harness.app.read_now(|view| Ok(shop::order::queries::get(view, order_id)?));
    let mut stored = stored.unwrap().value.unwrap();
    let found = shop.reread(&order).await;
    assert_eq!(found["warnings"][0]["code"], "refund_not_assigned");
    assert_eq!(found["refunds"][0]["unassigned"], true);
    assert_eq!(shop.finding_codes().await, json!(["refund_not_assigned"]));
    shop.change(
        &format!("POST /admin/v1/refunds/{}/classify", id(&found["refunds"][0])),
        json!({"class": "items"}),
    )
    .await;
    stored.refunds[0].sent.as_mut().unwrap().tries = 20;
    let alarm = |version: u32, hours: u64| {
        let now = stored.refunds[0].created_at.plus_millis(hours * 3_600_000);
        match next_step_at(version, order_id, &stored, now) {
            Some(Step::LookUp { alarm, .. }) => Some(alarm),
            _ => None,
        }
    };
    assert_eq!(
        [alarm(9, 2), alarm(10, 2), alarm(10, 48), alarm(10, 31 * 24)],
        [Some(false), None, Some(false), Some(true)]
    );

    let object = stored.refunds[0].object.clone().unwrap();
    shop.harness
        .run(ReportStripe { signal: StripeSignal::Refund { order: order_id, object, lacks_funds: true } });
    assert_eq!(shop.finding_codes().await, json!(["stripe_balance_low"]));
    control(json!({"settle_refunds": "succeeded"})).await;
    shop.webhook("refund.updated", event).await.expect(200);
    assert_eq!(each(&shop.reread(&order).await["refunds"], "/amount"), json!([eur(500)]));
    assert_eq!(shop.finding_codes().await, json!([]));
}

/// Returns a dispute as Stripe sends it: without the payment's metadata.
fn dispute(intent: &str, status: &str) -> Value {
    json!({"id": "du_1", "object": "dispute", "amount": 2000, "currency": "eur", "charge": "ch_1", "metadata": {},
        "payment_intent": intent, "reason": "fraudulent", "status": status, "evidence_details": {"due_by": 1_900_000_000}})
}

#[tokio::test]
async fn a_dispute_is_a_status_an_event_a_finding_and_a_warning_until_it_is_won() {
    let (_sandbox, shop, order, intent) = paid_at_the_sandbox().await;
    for _ in 0..2 {
        shop.webhook("charge.dispute.created", dispute(&intent, "needs_response")).await.expect(200);
    }
    let disputed = shop.reread(&order).await;
    assert_eq!(
        [&disputed["payment_status"], &disputed["warnings"][0]["code"]],
        ["disputed", "payment_disputed"]
    );
    assert_eq!(disputed["payment_attempt"]["disputes"][0]["respond_by"], "2030-03-17T17:46:40.000Z");
    let refund = format!("POST /admin/v1/payments/{}/refunds", id(&order["payment_attempt"]));
    let withheld = shop.send(&refund, json!({"amount": eur(100)})).await.expect(202);
    assert_eq!((&withheld["order_id"], &withheld["balance"]["waiting"]), (&order["id"], &eur(100)));
    assert_eq!(
        each(&withheld["warnings"], "/code"),
        json!(["payment_disputed", "money_waits", "nothing_sent"])
    );
    let ship = format!("POST /admin/v1/orders/{}/fulfilments", id(&order));
    let shipped = shop.send(&ship, json!({})).await.expect(201);
    assert_eq!((&shipped["warnings"][0], &shipped["refunds"]), (&disputed["warnings"][0], &json!([])));
    assert_eq!(
        shop.finding_codes().await,
        json!(["payment_disputed", "money_waits"]),
        "although the order is completed"
    );

    shop.webhook("charge.dispute.closed", dispute(&intent, "won")).await.expect(200);
    shop.webhook("charge.dispute.updated", dispute(&intent, "under_review")).await.expect(200);
    let won = shop.reread(&order).await;
    assert_eq!((&won["payment_status"], won.get("warnings")), (&json!("paid"), None));
    assert_eq!(
        (each(&won["refunds"], "/amount"), shop.finding_codes().await),
        (json!([eur(100)]), json!([]))
    );
    let timeline = shop.get(&format!("/admin/v1/orders/{}/timeline", id(&order))).await.to_string();
    let count = |kind: &str| timeline.matches(&format!("shopnode.dispute.{kind}.v1")).count();
    assert_eq!(["opened", "updated", "closed"].map(count), [1, 0, 1]);
}

#[tokio::test]
async fn money_that_a_dispute_has_taken_is_not_refunded_too() {
    let (_sandbox, shop, order, intent) = paid_at_the_sandbox().await;
    shop.webhook("charge.dispute.closed", dispute(&intent, "lost")).await.expect(200);
    let refused = shop.send(&format!("POST /admin/v1/orders/{}/refunds", id(&order)), json!({})).await;
    assert_eq!(refused.verdict(), (422, "amount_exceeded".into()));
    let canceled =
        shop.send(&format!("POST /admin/v1/orders/{}/cancel", id(&order)), json!({})).await.expect(200);
    assert_eq!((&canceled["payment_status"], &canceled["refunds"]), (&json!("disputed"), &json!([])));
    assert_eq!(shop.finding_codes().await, json!([]));
}

#[tokio::test]
async fn an_unknown_status_is_open_and_an_appeal_returns_no_money_until_it_is_won() {
    let (_sandbox, shop, order, intent) = paid_at_the_sandbox().await;
    let preview = format!("POST /admin/v1/orders/{}/refunds/preview", id(&order));
    for (sent, shown, is_open, refund) in [
        ("added_later", "needs_response", true, 200),
        ("lost", "lost", false, 422),
        ("appeal_needs_response", "appeal_needs_response", true, 422),
        ("under_review", "appeal_needs_response", true, 422),
        ("lost", "lost", false, 422),
        ("appeal_under_review", "appeal_under_review", true, 422),
        ("won", "won", false, 200),
        ("appeal_under_review", "won", false, 200),
    ] {
        shop.webhook("charge.dispute.updated", dispute(&intent, sent)).await.expect(200);
        assert_eq!(shop.reread(&order).await["payment_attempt"]["disputes"][0]["status"], shown);
        assert_eq!(shop.finding_codes().await == json!(["payment_disputed"]), is_open, "{sent}");
        shop.send(&preview, json!({"amount": eur(100)})).await.expect(refund);
    }
}

#[tokio::test]
async fn a_dispute_is_never_acknowledged_and_dropped() {
    let (sandbox, shop, _, intent) = paid_at_the_sandbox().await;
    let status =
        async |intent| shop.webhook("charge.dispute.created", dispute(intent, "needs_response")).await.status;
    assert_eq!(status("pi_unknown").await, 200);
    assert_eq!(
        each(&shop.get("/admin/v1/payments/unmatched").await["data"], "/provider_object"),
        json!(["du_1"])
    );

    sandbox.shutdown().await;
    assert_eq!(status(&intent).await, 503);
}

#[tokio::test]
async fn the_owners_are_asked_before_an_upgrade_limits_orders_without_a_method() {
    let shop = Shop::with(&[(10_000, 1)]).await;
    let invoice = json!({"id": "invoice", "kind": "invoice", "title": "Invoice"});
    shop.change("PATCH /admin/v1/settings", json!({"offline_methods": [invoice]})).await;
    shop.harness.core.active_version.store(11, std::sync::atomic::Ordering::Relaxed);
    assert_eq!(shop.finding_codes().await, json!([]));
    shop.order(json!({})).await;
    assert_eq!(shop.finding_codes().await, json!(["offline_method_unnamed"]));
}
