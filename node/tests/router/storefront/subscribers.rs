//! Subscribers, back-in-stock notices, checkout reminders and the contact form.

use std::sync::atomic::Ordering;

use serde_json::{Value, json};
use shop::Private;
use shop::email::{Delivery, QUEUE};
use shop::lease::{AcquireLease, Fence};
use shop::subscriber::{ReleaseStockNotices, ReportNotices, Unsubscribe, queries};
use shopnode_integrations::email::Mail;
use shopnode_workers::email::testing::notices;

use super::hidden::{customer_in, hide};
use super::{Browser, Shop, between, has};
use crate::woocommerce::upload;

const ADA: &str = "ada@example.com";
const BASE: &str = "https://shop.example";
const MAIL_SERVER: &str = "smtp://127.0.0.1:1";

async fn switch_on(shop: &Shop) {
    let forms =
        json!({"newsletter": true, "back_in_stock": true, "checkout_reminder": true, "contact": true});
    shop.admin("PATCH /admin/v1/storefront", json!({"forms": forms})).await;
}

pub(super) async fn open() -> Shop {
    let shop = Shop::with(|config| {
        config.mail.smtp_url = MAIL_SERVER.parse().ok();
        config.rate_limit.enabled = false;
    })
    .await;
    shop.harness.run(AcquireLease { queue: QUEUE.into(), holder: 1 });
    switch_on(&shop).await;
    shop
}

fn fence() -> Fence {
    Fence { queue: QUEUE.into(), epoch: 1 }
}

fn release(shop: &Shop) {
    let now = shop.harness.app.clock.now();
    for variant in
        shop.harness.app.read_now(|view| Ok(queries::restocked(view, None, now)?)).unwrap().value.items
    {
        shop.harness.run(ReleaseStockNotices { fence: fence(), variant });
    }
}

/// Does what the worker would do in `hours` hours, and returns the emails.
pub(super) fn deliver(shop: &Shop, hours: u64) -> Vec<Mail> {
    release(shop);
    let app = &shop.harness.app;
    let now = app.clock.now().plus_millis(hours * 3_600_000);
    let links = &app.keys.account_mails.subscriptions;
    let due = app.read_now(|view| Ok(notices(view, now, links))).unwrap().value;
    let results = due.iter().map(|(id, mail)| (*id, mail.as_ref().map(|_| Delivery::Sent))).collect();
    shop.harness.run(ReportNotices { fence: fence(), results });
    due.into_iter().filter_map(|(_, mail)| mail).collect()
}

#[track_caller]
pub(super) fn only(mut mails: Vec<Mail>) -> Mail {
    assert_eq!(mails.len(), 1);
    mails.remove(0)
}

fn link(mail: &Mail) -> String {
    between(&mail.content.text, BASE, "\n").to_owned()
}

pub(super) async fn get(shop: &Shop, path: &str) -> Value {
    shop.harness.admin(&format!("GET /admin/v1/{path}"), &[], "").await.expect(200)
}

async fn newest(shop: &Shop) -> Value {
    get(shop, "subscribers").await["data"][0].clone()
}

/// Returns the link that has confirmed the subscription.
async fn subscribe(shop: &Shop, email: &str, wording: &str) -> String {
    shop.browser().post("/forms/subscribe", &[("email", email), ("newsletter", wording)]).await;
    let confirm = link(&only(deliver(shop, 0)));
    assert_eq!(shop.browser().post(&confirm, &[]).await.status, 200);
    confirm
}

async fn post(shop: &Shop, path: &str, body: Value) -> (u16, String) {
    let line = format!("POST /store/v1/{path}");
    let response = shop.harness.call(&line, &["content-type: application/json"], &body.to_string()).await;
    (response.status.as_u16(), response.text)
}

async fn leave_checkout<'a>(shop: &'a Shop, email: &str) -> Browser<'a> {
    let mut browser = shop.browser();
    browser.add_tea().await;
    browser.post("/checkout/save", &[("email", email), ("name", "Prize")]).await;
    browser
}

async fn buy(shop: &Shop, changes: &[(&str, &str)]) {
    let mut browser = shop.browser();
    browser.add_tea().await;
    let page = browser.page("/checkout").await;
    has(&page, &[r#"name="newsletter" value="consent_with_reminder">"#]);
    assert_eq!(browser.check_out("/checkout", &page, changes).await.status, 303);
}

#[tokio::test]
async fn no_page_offers_an_email_unless_the_shop_can_and_wants_to_send_it() {
    let without_mail = Shop::open().await;
    let off = Shop::with(|config| config.mail.smtp_url = MAIL_SERVER.parse().ok()).await;
    switch_on(&without_mail).await;
    for shop in [without_mail, off] {
        let mut browser = leave_checkout(&shop, ADA).await;
        for path in ["/", "/products/shirt", "/checkout"] {
            let page = browser.page(path).await;
            assert!(!page.contains("/forms/") && !page.contains("newsletter"), "{page}");
        }
        has(&browser.post("/forms/subscribe", &[("email", ADA)]).await.text, &["Nothing was sent"]);
        assert_eq!(
            post(&shop, "contact-messages", json!({"email": ADA, "name": "A", "message": "B"})).await.0,
            409
        );
        assert_eq!(post(&shop, "stock-notices", json!({"email": ADA, "sku": "Red-S"})).await.0, 409);
    }
}

#[tokio::test]
async fn only_a_post_confirms_and_the_wording_is_recorded() {
    let shop = open().await;
    let mut browser = shop.browser();
    let typed = [("email", " Ada@Example.com "), ("newsletter", "consent_with_reminder")];
    let first = browser.post("/de/forms/subscribe", &typed).await.text;
    browser.post("/de/forms/subscribe", &typed).await;
    let mail = only(deliver(&shop, 0));
    let question = browser.page(&link(&mail)).await;
    let pending = newest(&shop).await;
    assert_eq!(
        json!([mail.to, pending["status"], pending["consent"]["language"]]),
        json!([ADA, "pending", "de"])
    );
    for shown in [&browser.page("/de/forms/subscribe").await, &mail.content.html, &question] {
        has(shown, &[pending["consent"]["wording"].as_str().unwrap(), "Erinnerung"]);
    }
    assert_eq!(browser.post(&link(&mail).replace("/confirm", "/unsubscribe"), &[]).await.status, 404);
    has(&browser.post(&link(&mail), &[]).await.text, &["Sie sind angemeldet"]);
    assert_eq!(newest(&shop).await["status"], "subscribed");
    assert_eq!(
        browser.post("/de/forms/subscribe", &typed).await.text,
        first,
        "the page tells who is subscribed"
    );
    assert_eq!(post(&shop, "subscribers", json!({"email": ADA})).await.0, 204);
    assert!(deliver(&shop, 0).is_empty());
    let events = get(&shop, "events?limit=100").await.to_string();
    assert!(events.contains("shopnode.subscriber.subscribed.v1") && !events.contains(ADA), "{events}");
}

#[tokio::test]
async fn a_mail_provider_unsubscribes_with_one_post_while_the_shop_is_closed() {
    let multipart =
        "--b\r\nContent-Disposition: form-data; name=\"List-Unsubscribe\"\r\n\r\nOne-Click\r\n--b--\r\n";
    let cases = [
        ("password", "content-type: multipart/form-data; boundary=b", multipart),
        ("off", "content-type: application/x-www-form-urlencoded", "List-Unsubscribe=One-Click"),
    ];
    for (access, media, body) in cases {
        let shop = open().await;
        let confirm = subscribe(&shop, ADA, "consent").await;
        shop.admin("PATCH /admin/v1/storefront", json!({"access": access})).await;
        let path = newest(&shop).await["unsubscribe_url"].as_str().unwrap().replace(BASE, "");
        shop.browser().page(&path).await;
        assert_eq!(newest(&shop).await["status"], "subscribed");
        for _ in 0..2 {
            assert_eq!(shop.harness.call(&format!("POST {path}"), &[media], body).await.status, 200);
        }
        assert_eq!(shop.browser().post(&confirm, &[]).await.status, 404);
        assert_eq!(newest(&shop).await["status"], "unsubscribed");
    }
}

#[tokio::test]
async fn customers_subscribers_and_the_export_agree() {
    let shop = open().await;
    let consent = |email, is_given| json!({"email": email, "internal": {"marketing": {"email": is_given}}});
    subscribe(&shop, ADA, "consent").await;
    let ada = shop.admin("POST /admin/v1/customers", json!({"email": ADA})).await;
    let ada = format!("customers/{}", ada["id"].as_str().unwrap());
    assert_eq!(get(&shop, &ada).await["internal"]["marketing"]["email"], true);
    shop.admin("POST /admin/v1/customers", consent("bob@example.com", true)).await;
    post(&shop, "subscribers", json!({"email": "pending@example.com"})).await;
    let export = async |query| {
        shop.harness.admin(&format!("GET /admin/v1/exports/subscribers{query}"), &[], "").await.text
    };
    let file = export("").await;
    assert_eq!(file.lines().count(), 3, "{file}");
    has(&file, &["ada@example.com,subscribed,en,https://", ",form,", "Email me news", ",customer,"]);
    shop.browser().post(between(between(&file, "bob@", "\n"), BASE, ","), &[]).await;
    let patch = format!("PATCH /admin/v1/{ada}");
    shop.admin(&patch, consent(ADA, false)).await;
    assert_eq!(
        (export("").await.lines().count(), export("?status=unsubscribed").await.lines().count()),
        (1, 3)
    );
    shop.harness.admin(&patch, &["if-match: *"], &consent(ADA, true).to_string()).await.expect(422);
    deliver(&shop, 0);
    subscribe(&shop, ADA, "consent").await;
    assert_eq!(get(&shop, &ada).await["internal"]["marketing"]["email"], true);
    shop.admin(&patch, json!({"email": "new@example.com"})).await;
    assert!(!export("").await.contains("new@"), "nobody has confirmed the new address");
}

#[tokio::test]
async fn an_import_keeps_what_subscribers_have_decided_and_says_so() {
    let shop = open().await;
    subscribe(&shop, "bob@example.com", "consent").await;
    shop.harness.run(Unsubscribe { email: Private("bob@example.com".to_owned()) });
    subscribe(&shop, ADA, "consent").await;
    let file = "Email,Accepts Email Marketing\nada@example.com,no\nbob@example.com,yes\n";
    for _ in 0..2 {
        let job = upload(&shop.harness, "/admin/v1/imports?kind=customers", file).await;
        has(&job.to_string(), &["has subscribed in this shop", "has declined in this shop"]);
        let export = shop.harness.admin("GET /admin/v1/exports/subscribers", &[], "").await.text;
        assert!(export.contains(ADA) && !export.contains("bob@"), "{export}");
    }
}

#[tokio::test]
async fn the_checkout_signs_up_only_a_buyer_who_has_ticked_the_box() {
    let shop = open().await;
    let ticked = [("email", ADA), ("newsletter", "consent_with_reminder")];
    let mut browser = leave_checkout(&shop, ADA).await;
    browser.post("/checkout/save", &ticked).await;
    has(&browser.page("/checkout").await, &[r#"value="consent_with_reminder" checked"#]);
    buy(&shop, &[]).await;
    assert!(deliver(&shop, 5).is_empty());
    buy(&shop, &ticked).await;
    assert_eq!(only(deliver(&shop, 0)).to, ADA);
    assert_eq!(newest(&shop).await["consent"]["source"], "checkout");
}

#[tokio::test]
async fn a_stock_notice_goes_out_once_while_its_variant_can_be_ordered() {
    let shop = open().await;
    let mut browser = shop.browser();
    let [product, variant] = [&shop.shirt, &shop.shirt["variants"][0]].map(|it| it["id"].as_str().unwrap());
    let page = browser.page("/de/products/shirt").await;
    assert_eq!(between(between(&page, "data-restock", "</select>"), "<option value=\"", "\""), variant);
    let typed = [("product", product), ("variant", variant), ("email", ADA)];
    for _ in 0..2 {
        assert_eq!(browser.post("/de/forms/back-in-stock", &typed).await.status, 200);
    }
    shop.stock("Red-M", 9);
    assert!(deliver(&shop, 0).is_empty());
    shop.stock("Red-S", 1);
    release(&shop);
    shop.stock("Red-S", 0);
    assert!(deliver(&shop, 0).is_empty(), "it has sold out again");

    // No stock moves.
    let mut variants = Value::from_iter(
        shop.shirt["variants"]
            .as_array()
            .unwrap()
            .iter()
            .map(|it| json!({"sku": it["sku"], "options": it["options"], "prices": it["prices"]})),
    );
    variants[0]["backorder"] = "allow".into();
    shop.admin(&format!("PATCH /admin/v1/products/{product}"), json!({"variants": variants})).await;
    let mail = only(deliver(&shop, 0));
    has(&mail.content.text, &["\nHemd, Red / S (Red-S)", mail.headers.unsubscribe_url.as_ref().unwrap()]);
    assert_eq!(
        link(&mail),
        format!("/de/products/shirt?variant={variant}&utm_source=back_in_stock&utm_medium=email")
    );
    has(&browser.post("/forms/back-in-stock", &typed).await.text, &["available again"]);
    assert!(deliver(&shop, 0).is_empty() && newest(&shop).await.is_null());
}

#[tokio::test]
async fn one_reminder_restores_the_cart_on_another_device() {
    let shop = open().await;
    subscribe(&shop, ADA, "consent_with_reminder").await;
    leave_checkout(&shop, ADA).await.post("/checkout/save", &[("email", ADA), ("city", "Prize")]).await;
    assert!(deliver(&shop, 3).is_empty());
    let mail = only(deliver(&shop, 5));
    let mut phone = shop.browser();
    for _ in 0..2 {
        assert_eq!(phone.get(&link(&mail)).await.header("location"), "/cart");
    }
    let checkout = phone.page("/checkout").await;
    assert!(
        checkout.contains("12.90") && !checkout.contains("Prize") && !mail.content.text.contains("Prize")
    );
    leave_checkout(&shop, ADA).await;
    assert!(deliver(&shop, 5).is_empty());
}

#[tokio::test]
async fn nobody_is_reminded_who_has_not_agreed_or_has_ordered_or_left() {
    let shop = open().await;
    let [buyer, gone, earlier, pending] =
        [ADA, "gone@example.com", "earlier@example.com", "pending@example.com"];
    subscribe(&shop, buyer, "consent_with_reminder").await;
    subscribe(&shop, gone, "consent_with_reminder").await;
    subscribe(&shop, earlier, "consent").await;
    post(&shop, "subscribers", json!({"email": pending, "allows_reminders": true})).await;
    only(deliver(&shop, 0));
    for email in [buyer, gone, earlier, pending] {
        leave_checkout(&shop, email).await;
    }
    assert_eq!(get(&shop, "notices?kind=checkout_reminder").await["data"].as_array().unwrap().len(), 2);
    buy(&shop, &[]).await;
    shop.harness.admin("POST /admin/v1/unsubscriptions", &[], &json!({"email": gone}).to_string()).await;
    assert!(deliver(&shop, 5).is_empty());
}

#[tokio::test]
async fn a_message_goes_only_to_the_merchant_and_survives_an_error() {
    let shop = open().await;
    let mut browser = shop.browser();
    let typed = |email, topic| {
        [("name", "Ada\r\nByron"), ("message", "Is <b> in?\r\nThanks"), ("email", email), ("topic", topic)]
    };
    let refused = browser.post("/forms/contact", &typed("ada@example", "")).await;
    assert_eq!(refused.status, 422);
    has(&refused.text, &["Is &lt;b&gt; in?", r#"value="ada@example""#, "such as name@example.com"]);
    for (email, topic) in [("bot@example.com", "Offer"), (ADA, ""), (ADA, "")] {
        assert_eq!(browser.post("/de/forms/contact", &typed(email, topic)).await.status, 200);
    }
    let mail = only(deliver(&shop, 0));
    assert_eq!((mail.to.as_str(), mail.headers.reply_to.as_deref()), ("shop@example.com", Some(ADA)));
    has(&mail.content.html, &["Message from Ada Byron", "Is &lt;b&gt; in?<br>Thanks"]);
}

#[tokio::test]
async fn forms_flood_neither_a_mailbox_nor_the_merchant() {
    let shop = open().await;
    for number in 0..5 {
        assert_eq!(
            post(&shop, "subscribers", json!({"email": format!("a.da+{number}@example.com")})).await.0,
            204
        );
    }
    assert_eq!(deliver(&shop, 0).len(), 3);
    let write = async |number| {
        post(
            &shop,
            "contact-messages",
            json!({"email": format!("v{number}@example.com"), "name": "V", "message": "Hi"}),
        )
        .await
    };
    shop.harness.core.behind_ms.store(3_600_000, Ordering::Relaxed);
    for number in 0..30 {
        assert_eq!(write(number).await.0, 204);
    }
    has(&write(30).await.1, &["limit_reached"]);
    shop.harness.core.behind_ms.store(0, Ordering::Relaxed);
    assert_eq!(write(30).await.0, 204);
}

#[tokio::test]
async fn privacy_requests_cover_people_with_and_without_an_account() {
    let shop = open().await;
    let bob = "bob@example.com";
    let alike = "a.da@example.com";
    for email in [ADA, bob, alike] {
        subscribe(&shop, email, "consent").await;
        post(&shop, "stock-notices", json!({"email": email, "sku": "Red-S"})).await;
        post(&shop, "contact-messages", json!({"email": email, "name": "A", "message": "Any news?"})).await;
        deliver(&shop, 0);
    }
    let export = get(&shop, "privacy/export?email=ada@example.com").await.to_string();
    has(&export, &["Email me news", "Red-S", "Any news?"]);
    assert!(!export.contains(alike), "{export}");
    assert_eq!(shop.admin("POST /admin/v1/privacy/erase", json!({"email": ADA})).await["other_records"], 4);
    let customer = shop.admin("POST /admin/v1/customers", json!({"email": bob})).await;
    let customer = format!("customers/{}", customer["id"].as_str().unwrap());
    has(&get(&shop, &format!("{customer}/export")).await.to_string(), &["Any news?"]);
    shop.harness.admin(&format!("POST /admin/v1/{customer}/erase"), &[], "{}").await;
    for path in ["subscribers", "notices", "audit"] {
        let left = get(&shop, path).await.to_string();
        assert!(!left.contains(ADA) && !left.contains(bob), "{left}");
    }
    shop.stock("Red-S", 1);
    assert_eq!(only(deliver(&shop, 0)).to, alike);
}

#[tokio::test]
async fn only_members_get_emails_about_hidden_products() {
    let shop = open().await;
    customer_in(&shop, "trade").await;
    for email in [ADA, "trade@example.com"] {
        subscribe(&shop, email, "consent_with_reminder").await;
        leave_checkout(&shop, email).await;
        assert_eq!(post(&shop, "stock-notices", json!({"email": email, "sku": "Red-S"})).await.0, 204);
    }
    hide(&shop, "products").await;
    shop.stock("Red-S", 5);
    assert_eq!(Vec::from_iter(deliver(&shop, 5).into_iter().map(|mail| mail.to)), ["trade@example.com"; 2]);
}

#[tokio::test]
async fn a_stock_notice_waits_for_the_release_and_names_a_pre_order() {
    let shop = open().await;
    super::releases::set_tea(
        &shop,
        json!({"available_from": "2098-01-01T00:00:00Z", "ships_from": "2098-07-04"}),
    )
    .await;
    let typed = [("product", shop.tea["id"].as_str().unwrap()), ("email", ADA)];
    assert_eq!(shop.browser().post("/forms/back-in-stock", &typed).await.status, 200);
    assert!(deliver(&shop, 0).is_empty());
    super::releases::set_tea(&shop, json!({"available_from": null})).await;
    has(&only(deliver(&shop, 0)).content.text, &["Tea is a pre-order", "4 July 2098"]);
}
