//! What customers and staff are told about an order, for each way to pay and to deliver.

use std::sync::atomic::Ordering;

use serde_json::{Value, json};
use shop::lease::{Fence, TakeLease};
use shop::order::ExpireOrder;
use shop::payment::{
    Dispute, DisputeStatus, Observe, ObserveDispute, PaymentReport, PaymentStatus, Provider, RefundReport,
    RefundStatus, Report, Source,
};
use shop::{Currency, Money};
use shopnode_base::terms::STORE;
use shopnode_cluster::services::Core;
use shopnode_integrations::email::templates::Rendered;
use shopnode_telemetry::metrics::Backlog;
use shopnode_workers::backlog::for_findings;
use shopnode_workers::{email, sms};

use super::{Shop, each, eur, id};

impl Shop {
    /// Places an order, and returns its path for staff.
    pub(super) async fn placed(&self, changes: Value) -> String {
        format!("/admin/v1/orders/{}", id(&self.place(changes).await.expect(201)))
    }

    pub(super) async fn act(&self, order: &str, verb: &str, body: Value) {
        self.change(&format!("POST {order}/{verb}"), body).await;
    }

    pub(super) async fn offer_pickup(&self) {
        let method = json!({"name": "counter", "title": "Tea House, 5 Market St", "pickup_at": "DE/10115", "price": eur(0)});
        self.change("PUT /admin/v1/shipping", json!({"methods": [method]})).await;
    }

    pub(super) fn emails(&self) -> Vec<Rendered> {
        let view = self.harness.core.store().view().in_scope(STORE);
        email::testing::emails(&view, self.harness.app.clock.now())
    }

    fn backlog(&self) -> Backlog {
        let view = self.harness.core.store().view().in_scope(STORE);
        for_findings(&view, self.harness.app.clock.now()).unwrap()
    }

    fn texts(&self) -> Vec<String> {
        sms::testing::texts(&self.harness.core.store().view().in_scope(STORE), self.harness.app.clock.now())
    }

    /// Checks the newest email with this end of its subject. A part that begins with `!` must not be in it.
    #[track_caller]
    fn says(&self, subject: &str, parts: &[&str]) {
        let emails = self.emails();
        let subjects = Vec::from_iter(emails.iter().map(|email| &email.subject));
        let email = emails.iter().rfind(|email| email.subject.ends_with(subject));
        let email = email.unwrap_or_else(|| panic!("no `{subject}` in {subjects:?}"));
        let text = email.text.split_whitespace().collect::<Vec<_>>().join(" ");
        for part in parts {
            let (is_wanted, words) = part.strip_prefix('!').map_or((true, *part), |words| (false, words));
            assert_eq!(text.contains(words), is_wanted, "{part}:\n{}", email.text);
        }
    }

    pub(super) fn hear(&self, report: Report) {
        self.harness.run(Observe {
            fence: None,
            provider: Provider::Sandbox,
            source: Source::Webhook,
            report,
        });
    }

    /// Reports the state of the order's newest payment, as the card processor does.
    pub(super) async fn card_is(&self, order: &str, status: PaymentStatus) {
        let attempt = self.get(order).await["payment_attempt"].take();
        let amount = attempt["amount"]["amount"].as_i64().unwrap();
        self.hear(Report::Payment(PaymentReport {
            payment: Some(id(&attempt).parse().unwrap()),
            object: format!("pi_{}", id(&attempt)),
            status,
            amount: Money::new(amount, Currency::EUR),
            authorized: amount,
            captured: if status == PaymentStatus::Captured { amount } else { 0 },
            next_action: None,
            failure: None,
            capture_before: None,
            card_country: None,
            is_test: false,
        }));
    }

    pub(super) async fn refund_is(&self, order: &str, position: usize, status: RefundStatus) {
        let refund = self.get(order).await["refunds"][position].take();
        self.hear(Report::Refund(RefundReport {
            payment: None,
            refund: Some(id(&refund).parse().unwrap()),
            object: format!("re_{}", id(&refund)),
            status,
            amount: Money::new(refund["amount"]["amount"].as_i64().unwrap(), Currency::EUR),
            failure: None,
        }));
    }

    /// Returns the part of an order that pays with a new gift card.
    async fn gift_card(&self, amount: i64) -> Value {
        let card = self.send("POST /admin/v1/gift-cards", json!({"amount": eur(amount)})).await.expect(201);
        json!({"payment": {"provider": "gift_card", "method": card["code"]}})
    }
}

pub(super) fn units(line: u16, quantity: u32) -> Value {
    json!({"lines": [{"line": line, "quantity": quantity}]})
}

pub(super) fn card() -> Value {
    json!({"provider": "sandbox", "method": "card_ok"})
}

fn with_phone() -> Value {
    json!({"shipping_address": {"postal_code": "10115", "phone": "+49 30 901820"}})
}

#[tokio::test]
async fn each_shipment_lists_its_own_units() {
    let shop = Shop::with(&[(1000, 5), (500, 1)]).await;
    let order = shop.placed(with_phone()).await;
    shop.act(&order, "mark-paid", json!({})).await;
    shop.act(&order, "fulfilments", units(0, 1)).await;
    let first = [
        "Part of your order is on its way.",
        "In this shipment 1 x S0 (S0) Still to come 4 x S0 (S0) 1 x S1 (S1)",
        "1 Main St",
        "!Total",
        "!is due",
    ];
    shop.says("1001 partly shipped", &first);
    shop.act(&order, "cancel", units(0, 1)).await;
    shop.act(&order, "fulfilments", json!({})).await;
    shop.says(
        "1001 shipped",
        &["The rest of your order is on its way.", "3 x S0 (S0) 1 x S1", "!Still to come"],
    );
    shop.says("1001 partly shipped", &["Part of your order", "In this shipment 1 x S0 (S0) Still to come"]);
    assert_eq!(shop.texts(), [1, 2].map(|n| format!("Shop: parcel {n} of order 1001 is on its way.")));
}

#[tokio::test]
async fn a_pickup_is_never_on_its_way() {
    let shop = Shop::with(&[(1000, 2)]).await;
    shop.offer_pickup().await;
    let mut pickup = with_phone();
    pickup["shipping_method"] = json!("counter");
    let order = shop.placed(pickup.clone()).await;
    shop.says(
        "confirmed",
        &["when it is ready for pickup", "Tea House, 5 Market St", "!Shipping", "!Main St"],
    );
    shop.act(&order, "fulfilments", json!({})).await;
    shop.says("1001 ready for pickup", &["Tea House, 5 Market St", "€20.00 is due", "!way", "!ship"]);
    let order = shop.placed(pickup).await;
    shop.act(&order, "fulfilments", units(0, 1)).await;
    shop.says("1002 partly ready for pickup", &["Still to come 1 x S0"]);
    let texts = ["Shop: order 1001 is ready for pickup.", "Shop: part 1 of order 1002 is ready for pickup."];
    assert_eq!(shop.texts(), texts);
}

#[tokio::test]
async fn what_needs_no_shipping_is_in_no_parcel() {
    let mut shop = Shop::with(&[]).await;
    shop.add(1000, 1, json!({"needs_shipping": false})).await;
    let order = shop.placed(with_phone()).await;
    shop.says("confirmed", &["!Shipping", "!Main St"]);
    shop.act(&order, "fulfilments", json!({})).await;
    shop.says("1001 fulfilled", &["We have fulfilled your order.", "!way", "!Main St"]);
    assert_eq!(shop.texts(), [""; 0]);

    shop.add(500, 1, json!({})).await;
    let mixed = shop.placed(with_phone()).await;
    shop.act(&mixed, "fulfilments", json!({})).await;
    shop.says("1002 shipped", &["In this shipment 1 x S1 (S1) Fulfilled without shipping 1 x S0 (S0)"]);
}

#[tokio::test]
async fn an_order_that_is_paid_later_says_what_is_due() {
    let shop = Shop::with(&[(1000, 3)]).await;
    let order = shop.placed(json!({})).await;
    shop.says("confirmed", &["€30.00 is due", "order number 1001", "contact us"]);
    let instructions = "Transfer it to\nIBAN DE02 1203 0000 0000 2020 51";
    shop.change("PATCH /admin/v1/settings", json!({"payment_instructions": instructions})).await;
    shop.says("confirmed", &["€30.00 is due", "IBAN DE02 1203", "!contact us"]);
    assert!(shop.emails()[0].text.contains(instructions), "its lines stay");
    shop.act(&order, "cancel", units(0, 1)).await;
    shop.says("partly canceled", &["Canceled 1 x S0", "€20.00 is due", "IBAN", "!refund"]);
    shop.act(&order, "cancel", json!({})).await;
    shop.says("1001 canceled", &["You do not need to pay", "!is due", "!refund", "!Main St"]);
    // An email that was delayed asks for no money that is no longer due.
    shop.says("confirmed", &["!is due", "!IBAN"]);
}

#[tokio::test]
async fn a_manual_refund_waits_until_staff_record_that_they_sent_it() {
    let shop = Shop::with(&[(1000, 3)]).await;
    let order = shop.placed(json!({})).await;
    shop.act(&order, "mark-paid", json!({})).await;
    shop.act(&order, "cancel", json!({})).await;
    assert!(shop.emails().iter().all(|email| !email.text.contains("have refunded")));
    shop.says("canceled", &["We will refund €30.00"]);
    let waiting = async || each(&shop.get("/admin/v1/orders?refund=to_send").await["data"], "/number");
    let canceled = shop.get(&order).await;
    let refund = &canceled["refunds"][0];
    assert_eq!((&refund["status"], &refund["to_send"]), (&json!("pending"), &json!(true)));
    assert_eq!((waiting().await, &canceled["payment_status"]), (json!([1001]), &json!("paid")));
    assert_eq!(
        shop.send(&format!("POST {order}/refunds"), json!({})).await.json()["code"],
        "amount_exceeded"
    );

    assert_eq!(shop.backlog().refunds_to_send, 1);

    let record = format!("POST /admin/v1/refunds/{}/mark-sent", id(refund));
    let (_, reader) = shop.harness.client("payments:read orders:write");
    let fields = [&format!("authorization: Bearer {reader}"), "idempotency-key: x"];
    shop.harness.call(&record, &fields, "").await.expect(403);
    for _ in ["a member of staff", "and a colleague"] {
        assert_eq!(shop.send(&record, json!({})).await.expect(200)["status"], "succeeded");
    }
    shop.says("30.00 EUR of order 1001 refunded", &["We have refunded €30.00 to you."]);
    assert_eq!((waiting().await, shop.emails().len()), (json!([]), 4));
    assert_eq!(shop.get(&order).await["payment_status"], "refunded");
    assert_eq!(shop.backlog().refunds_to_send, 0);
}

#[tokio::test]
async fn no_email_says_that_a_manual_refund_from_before_version_9_was_sent() {
    let shop = Shop::with(&[(1000, 3)]).await;
    shop.harness.core.active_version.store(8, Ordering::Relaxed);
    let order = shop.placed(json!({})).await;
    shop.act(&order, "mark-paid", json!({})).await;
    shop.act(&order, "cancel", json!({})).await;
    assert_eq!(shop.get(&order).await["refunds"][0]["status"], "succeeded");
    shop.says("30.00 EUR of order 1001 to be refunded", &["We will refund €30.00", "!have refunded"]);
}

#[tokio::test]
async fn a_card_is_charged_and_refunded_by_the_amounts_of_each_step() {
    let shop = Shop::with(&[(1000, 3), (500, 1)]).await;
    let order = shop.placed(json!({"payment": card()})).await;
    shop.card_is(&order, PaymentStatus::Captured).await;
    shop.says("confirmed", &["We have charged €35.00 to your card.", "!is due"]);
    shop.act(&order, "cancel", units(1, 1)).await;
    shop.act(&order, "cancel", units(0, 1)).await;
    let second = ["Canceled 1 x S0 (S0) Your order now 2 x S0", "We will refund €10.00 to your card.", "!S1"];
    shop.says("partly canceled", &second);
    let refund = id(&shop.get(&order).await["refunds"][0]).to_owned();
    shop.send(&format!("POST /admin/v1/refunds/{refund}/mark-sent"), json!({})).await.expect(409);
    shop.refund_is(&order, 0, RefundStatus::Succeeded).await;
    shop.says("5.00 EUR of order 1001 refunded", &["We have refunded €5.00 to your card.", "!Total"]);

    // What went back before the cancellation is not promised again.
    shop.act(&order, "refunds", json!({})).await;
    shop.act(&order, "cancel", json!({})).await;
    shop.says("1001 canceled", &["!refund", "!get back", "!need to pay"]);
}

#[tokio::test]
async fn an_authorized_card_is_not_charged_yet() {
    let shop = Shop::with(&[(1000, 3)]).await;
    shop.change("PATCH /admin/v1/settings", json!({"automatic_capture": false})).await;
    let order = shop.placed(json!({"payment": card()})).await;
    shop.card_is(&order, PaymentStatus::Authorized).await;
    shop.says("confirmed", &["€30.00 is reserved on your card", "!is due", "!have charged"]);
    shop.act(&order, "cancel", units(0, 1)).await;
    shop.says("partly canceled", &["€30.00 is reserved on your card", "We will charge €20.00", "!refund"]);
    shop.act(&order, "cancel", json!({})).await;
    shop.says("1001 canceled", &["We have not charged your card", "!refund", "!will charge"]);
}

#[tokio::test]
async fn each_part_of_a_split_payment_is_named() {
    let shop = Shop::with(&[(1000, 3)]).await;
    shop.change("PATCH /admin/v1/invoice-settings", json!({"separate_test_orders": false})).await;
    let pay_rest = async |payment: Value| {
        let order = shop.placed(shop.gift_card(1000).await).await;
        shop.act(&order.replace("admin", "store"), "payment-attempts", payment).await;
        order
    };
    let order = pay_rest(card()).await;
    shop.card_is(&order, PaymentStatus::Captured).await;
    shop.says("confirmed", &["You paid €10.00 with your gift card ending in", "charged €20.00"]);
    shop.act(&order, "cancel", json!({})).await;
    shop.says("canceled", &["€10.00 is back on your gift card", "We will refund €20.00 to your card."]);
    shop.says("10.00 EUR of order 1001 refunded", &["back on your gift card", "!30.00", "!contact us"]);

    let order = pay_rest(json!({"provider": "manual"})).await;
    shop.says("1002 confirmed", &["You paid €10.00 with your gift card", "€20.00 is due"]);
    let card = shop.get(&order).await["payment_attempts"][0]["method"].take();
    shop.change(&format!("POST /admin/v1/gift-cards/{}/disable", card.as_str().unwrap()), json!({})).await;
    shop.act(&order, "cancel", json!({})).await;
    shop.says("10.00 EUR of order 1002 refunded", &["no longer valid", "!Keep its code"]);
}

#[tokio::test]
async fn a_refund_is_the_only_email_of_an_order_that_was_never_confirmed_and_says_why() {
    let shop = Shop::with(&[(1000, 3)]).await;
    let order = shop.placed(shop.gift_card(1000).await).await;
    shop.act(&order, "cancel", json!({})).await;
    shop.says("refunded", &["Order 1001 is canceled.", "€10.00 is back on your gift card"]);
    assert_eq!(shop.emails().len(), 1);
}

#[tokio::test]
async fn a_free_order_mentions_no_payment() {
    let shop = Shop::with(&[(0, 1)]).await;
    let order = shop.placed(json!({})).await;
    shop.says("confirmed", &["There is nothing to pay.", "!is due"]);
    shop.act(&order, "cancel", json!({})).await;
    shop.says("canceled", &["!pay", "!refund"]);
}

#[tokio::test]
async fn the_deadline_for_paying_is_named_before_and_after_it() {
    let shop = Shop::with(&[(1000, 1)]).await;
    shop.change("PATCH /admin/v1/settings", json!({"manual_payment_days": 1})).await;
    shop.harness.core.behind_ms.store(48 * 60 * 60 * 1_000, Ordering::Relaxed);
    let path = shop.placed(json!({})).await;
    shop.harness.core.behind_ms.store(0, Ordering::Relaxed);
    let order = shop.get(&path).await;
    let minute = &order["pay_by"].as_str().unwrap()[11..16];
    shop.says("confirmed", &["€10.00 is due", "has not arrived by", &format!(", {minute} UTC")]);
    shop.harness.run(TakeLease { queue: "payments".into(), holder: 1, after_epoch: 0 });
    let fence = Fence { queue: "payments".into(), epoch: 1 };
    shop.harness.run(ExpireOrder { fence, order: id(&order).parse().unwrap() });
    shop.says("canceled", &["your payment did not arrive in time", "If you have already sent the money"]);
}

#[tokio::test]
async fn a_refund_lists_what_it_is_for() {
    let shop = Shop::with(&[(1000, 3), (500, 1)]).await;
    shop.ship_for(490).await;
    let order = shop.placed(json!({"payment": card()})).await;
    shop.card_is(&order, PaymentStatus::Captured).await;
    shop.act(&order, "fulfilments", json!({})).await;
    let mut returned = units(0, 2);
    returned["shipping"] = eur(490);
    shop.act(&order, "refunds", returned).await;
    shop.refund_is(&order, 0, RefundStatus::Succeeded).await;
    shop.says("24.90 EUR of order 1001 refunded", &["€4.90 for shipping", "in this refund 2 x S0", "!S1"]);
    shop.act(&order, "refunds", json!({"amount": eur(100)})).await;
    shop.refund_is(&order, 1, RefundStatus::Succeeded).await;
    shop.says("1.00 EUR of order 1001 refunded", &["!shipping", "!S0"]);
}

#[tokio::test]
async fn no_refund_is_promised_during_a_chargeback() {
    let shop = Shop::with(&[(1000, 1)]).await;
    let order = shop.placed(json!({"payment": card()})).await;
    shop.card_is(&order, PaymentStatus::Captured).await;
    let payment = id(&shop.get(&order).await["payment_attempt"]).to_owned();
    shop.harness.run(ObserveDispute {
        provider: Provider::Sandbox,
        payment: Some(payment.parse().unwrap()),
        payment_object: format!("pi_{payment}"),
        dispute: Dispute {
            object: "dp_1".into(),
            status: DisputeStatus::NeedsResponse,
            amount: Money::new(1000, Currency::EUR),
            reason: "fraudulent".into(),
            respond_by: None,
        },
    });
    shop.act(&order, "cancel", json!({})).await;
    shop.says("canceled", &["We cannot refund €10.00 to your card while you dispute", "!will refund"]);
}

#[tokio::test]
async fn a_prepayment_names_its_account_and_ships_once_it_is_paid() {
    let shop = Shop::with(&[(1000, 3)]).await;
    let account = json!({"holder": "Tea House", "iban": "de02120300000000202051"});
    let method =
        json!({"id": "transfer", "kind": "prepayment", "title": "Bank transfer", "account": account});
    shop.change("PATCH /admin/v1/settings", json!({"offline_methods": [method]})).await;
    let order = shop.placed(json!({"payment": {"method": "transfer"}})).await;
    shop.change("PATCH /admin/v1/settings", json!({"offline_methods": []})).await;
    shop.says(
        "confirmed",
        &["€30.00 is due", "DE02 1203 0000 0000 2020 51", "Reference: 1001", "!contact us"],
    );
    let waiting = shop.get(&order).await;
    assert_eq!(waiting["awaits_prepayment"], true);
    assert_eq!(waiting["payment_attempt"]["offline"]["title"], "Bank transfer");
    let refused = shop.send(&format!("POST {order}/fulfilments"), json!({})).await.expect(409);
    assert!(refused["detail"].as_str().unwrap().contains("paid in advance"), "{refused}");
    shop.act(&order, "mark-paid", json!({})).await;
    shop.act(&order, "fulfilments", json!({})).await;
    shop.says("1001 shipped", &["!is due", "!IBAN"]);
}
