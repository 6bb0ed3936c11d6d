//! Which purchases are queued for Meta, and what it gets. `tests/tests/process/cluster_marketing.rs` has the worker.

use std::sync::atomic::Ordering;

use serde_json::{Value, json};
use shop::actor::Caller;
use shop::ids::{OrderId, PaymentId};
use shop::lease::{AcquireLease, Fence};
use shop::meta::{ExpirePurchases, Purchase, Purchases};
use shop::order::{CancelOrder, EraseOrders, Order, Orders};
use shop::payment::{Observe, PaymentReport, PaymentStatus, Provider, Report, Source};
use shopnode_gateway::{consent, cookies};
use shopnode_integrations::meta::{Meta, MetaError, PurchaseEvent};
use storage::Read;

use super::{Shop, between, has};

const TOKEN: &str = "EAA0123456789abcdefghijklmnopqrstuvwxyz";
const ONLINE: (&str, &str) = ("payment", "stripe:checkout");
const WEEK_MILLIS: u64 = 7 * 86_400_000;

async fn connect(shop: &Shop) {
    let services = json!({"services": [{"kind": "meta", "id": "1234567890123456"}]}).to_string();
    shop.harness.admin("PUT /admin/v1/storefront/services", &["if-match: *"], &services).await.expect(200);
    shop.admin("PUT /admin/v1/providers/meta", json!({"access_token": format!(" {TOKEN}\n")})).await;
}

/// Sends the checkout's form twice, with consent to one purpose.
async fn buy(shop: &Shop, purpose: &str, changes: &[(&str, &str)]) -> OrderId {
    let services = shop.harness.app.read_now(|view| Ok(shop::storefront::services(view)?)).unwrap().value;
    let mut browser = shop.browser();
    browser.cookies.insert(cookies::CONSENT.into(), format!("{}.{purpose}", consent::version(&services)));
    browser.cookies.insert("_fbc".into(), "fb.1.1795359600500.Click".into());
    browser.add_tea().await;
    let page = browser.page("/checkout").await;
    browser.check_out("/checkout", &page, changes).await;
    between(browser.check_out("/checkout", &page, changes).await.header("location"), "/orders/", "/")
        .parse()
        .unwrap()
}

fn stored(shop: &Shop, id: OrderId) -> (Order, Option<Purchase>) {
    let seen = shop.harness.app.read_now(|view| {
        let order = view.get::<Orders>(&id)?.unwrap();
        Ok((order.clone(), view.get::<Purchases>(&order.number)?))
    });
    seen.unwrap().value
}

async fn counts(shop: &Shop) -> Value {
    let view = shop.harness.admin("GET /admin/v1/providers/meta", &[], "").await.expect(200);
    json!([view["unconfirmed"], view["pending"], view["failed"]])
}

#[tokio::test]
async fn a_real_payment_with_consent_is_queued_by_its_commit() {
    let shop = Shop::open().await;
    connect(&shop).await;
    buy(&shop, "analytics", &[]).await;
    for (is_test, expected) in [(true, [0, 0, 0]), (false, [0, 1, 0])] {
        let order = buy(&shop, "marketing", &[ONLINE]).await;
        assert_eq!(counts(&shop).await, json!([1, 0, 0]));
        let amount = stored(&shop, order).0.total();
        let report = Report::Payment(PaymentReport {
            payment: Some(PaymentId::of(order, 1)),
            object: format!("pi_{is_test}"),
            status: PaymentStatus::Captured,
            amount,
            authorized: amount.amount,
            captured: amount.amount,
            next_action: None,
            failure: None,
            capture_before: None,
            card_country: None,
            is_test,
        });
        shop.harness.run(Observe {
            fence: None,
            provider: Provider::Stripe,
            source: Source::Webhook,
            report,
        });
        assert_eq!(counts(&shop).await, json!(expected));
    }
    for path in ["providers/meta", "audit"] {
        let text = shop.harness.admin(&format!("GET /admin/v1/{path}"), &[], "").await.text;
        assert!(text.contains("_token") && !text.contains(TOKEN), "{text}");
    }
}

#[tokio::test]
async fn data_about_the_browser_is_exported_until_it_expires_or_is_canceled_or_erased() {
    let shop = Shop::open().await;
    connect(&shop).await;
    let exported = async || {
        let export = shop.harness.admin("GET /admin/v1/privacy/export?email=ada@example.com", &[], "").await;
        export.expect(200)["guest_meta_purchases"].to_string().matches(".Click").count()
    };
    shop.harness.core.behind_ms.store(WEEK_MILLIS, Ordering::Relaxed);
    let mut old = shopnode_workers::fixtures::order_of_sample(None);
    shop.harness.run(shop::catalog::CreateProduct { content: shopnode_workers::fixtures::free_sample() });
    shop.stock("sample-1", 1);
    old.payment =
        Some(shop::payment::Choice { provider: Provider::Manual, method: "transfer".into(), capture: None });
    let shop::Outcome::Order(shop::order::Outcome::Order(old, _)) = shop.harness.run(old) else {
        panic!("no order")
    };
    let fbc = Some("fb.1.1.Click".to_owned());
    let browser =
        shop::meta::Browser { ip_address: "192.0.2.1".into(), user_agent: "Firefox".into(), fbp: None, fbc };
    shop.harness.run(shop::meta::TrackPurchase {
        order: old,
        pixel: "1".into(),
        browser: shop::Private(browser),
    });
    shop.harness.core.behind_ms.store(0, Ordering::Relaxed);
    let canceled = buy(&shop, "marketing", &[]).await;
    let erased = buy(&shop, "marketing", &[]).await;
    assert_eq!(exported().await, 3);

    shop.harness.run(AcquireLease { queue: "meta".into(), holder: 1 });
    shop.harness.run(ExpirePurchases {
        fence: Fence { queue: "meta".into(), epoch: 1 },
        numbers: vec![1001, 1002, 1003],
    });
    assert_eq!((exported().await, counts(&shop).await), (2, json!([0, 2, 1])));
    shop.harness.run(CancelOrder { order: canceled, caller: Caller::Staff });
    shop.harness.run(EraseOrders { orders: vec![erased] });
    assert_eq!([stored(&shop, canceled).1, stored(&shop, erased).1], [None, None]);
}

#[tokio::test]
async fn meta_gets_the_hashes_that_its_own_library_makes() {
    let shop = Shop::open().await;
    connect(&shop).await;
    let id =
        buy(&shop, "marketing", &[("email", "John_Smith@gmail.com"), ("city", "St. Märgen-Süd (2)")]).await;
    let (order, purchase) = stored(&shop, id);
    let fake =
        shopnode_fakes::meta::serve(tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap()).unwrap();
    let meta = Meta::new(fake.base_url().parse().unwrap());
    let event = |age_millis| {
        let mut purchase = purchase.clone().unwrap();
        purchase.since = purchase.since.minus_millis(age_millis);
        PurchaseEvent::new(&purchase, &order, Some("+16505551212"), "https://shop.example").unwrap()
    };
    let refused = MetaError::Token("Malformed access token (token)".into());
    assert_eq!(meta.send("wrong", &event(0)).await, Err(refused));
    assert!(matches!(meta.send(TOKEN, &event(WEEK_MILLIS + 60_000)).await, Err(MetaError::Event(_))));
    meta.send(TOKEN, &event(0)).await.unwrap();
    let [sent] = &fake.events()[..] else { panic!("not one event") };
    let named = json!([sent["event_id"], sent["event_source_url"], sent["custom_data"]["value"]]);
    assert_eq!(named, json!([id, "https://shop.example/checkout", 12.9]));
    // From `Normalize.normalize_field` of facebook-business 27.0.2.
    has(
        &sent["user_data"].to_string(),
        &[
            r#""em":["62a14e44f765419d10fea99367361a727c12365e2520f32218d505ed9aa0f62f"]"#,
            r#""ph":["e323ec626319ca94ee8bff2e4c87cf613be6ea19919ed1364124e16807ab3176"]"#,
            r#""ct":["9535e97b45e06b4bec7d0bc56c0f48444fd64612efbaebd089294359f00dca6b"]"#,
            r#""zp":["ac7bb74de6884ffce919c15fef4193749d4588026c643973946713ac46da540d"]"#,
            r#""country":["959a45d44e6fcf58361ed004681556fe50129f2109e817dec098c00c9e5d2578"]"#,
            r#""fbc":"fb.1.1795359600500.Click""#,
        ],
    );
}

#[tokio::test]
async fn withdrawing_consent_deletes_that_browser_s_unsent_purchases() {
    let shop = Shop::open().await;
    connect(&shop).await;
    buy(&shop, "marketing", &[]).await;
    let services = shop.harness.app.read_now(|view| Ok(shop::storefront::services(view)?)).unwrap().value;
    let mut browser = shop.browser();
    let version = consent::version(&services);
    browser.cookies.insert(cookies::CONSENT.into(), format!("{version}.marketing"));
    for payment in [None, Some(ONLINE)] {
        browser.add_tea().await;
        let page = browser.page("/checkout").await;
        browser.check_out("/checkout", &page, payment.as_slice()).await;
    }
    for (purpose, expected) in [("marketing", [1, 2, 0]), ("analytics", [0, 1, 0])] {
        browser.post("/cookie-consent", &[("version", version.as_str()), (purpose, "on")]).await.expect(204);
        assert_eq!(counts(&shop).await, json!(expected));
    }
    assert!(!browser.cookies.contains_key(cookies::TRACKED));
}
