//! Applications for a business account.

use serde_json::{Value, json};

use super::large_order::submit;
use super::subscribers::{self, deliver, get, only};
use super::{Shop, has};
use crate::console_forms::owner;
use crate::pages::Browser;

const ADA: &str = "ada@example.com";
const PAGE: &str = "/account/business";
const CUSTOMER: &str = "customers/ada@example.com";
const FORM: [(&str, &str); 5] = [
    ("company", " Café <Ada> "),
    ("vat_id", "de 123.456.789"),
    ("phone", "+49 30 901820"),
    ("message", "Two shops.\r\nSince 1843."),
    ("language", "de"),
];

async fn switch_on(shop: &Shop) {
    shop.admin("PATCH /admin/v1/storefront", json!({"forms": {"business_account": true}})).await;
}

async fn apply(browser: &mut Browser<'_>, body: Value) -> u16 {
    let fields = ["content-type: application/json", "sec-fetch-site: same-origin"];
    browser
        .request("POST /store/v1/me/business-application", &fields, &body.to_string())
        .await
        .status
        .as_u16()
}

#[tokio::test]
async fn a_business_applies_and_staff_approve_it() {
    let shop = subscribers::open().await;
    let mut ada = Browser::signed_in(&shop.harness, ADA).await;
    assert_eq!(ada.open(PAGE).await.status, 404);
    assert_eq!(apply(&mut ada, json!({"company": "A"})).await, 409);
    assert!(!ada.page("/account").await.contains("Business account"));
    switch_on(&shop).await;
    has(&ada.page("/account").await, &["Business account"]);
    assert_eq!(apply(&mut Browser::new(&shop.harness), json!({"company": "A"})).await, 401);
    assert!((400..500).contains(&apply(&mut ada, json!({"company": "A", "group": "trade"})).await));
    let refused = ada.send(PAGE, &[("vat_id", "123"), ("message", "Kept")]).await;
    has(&refused.text, &["Enter a company name", "its country prefix", "Kept</textarea>"]);
    for _ in 0..2 {
        assert_eq!(ada.send(PAGE, &FORM).await.status, 303);
    }
    assert_eq!(apply(&mut ada, json!({"company": "Another"})).await, 409);
    has(&ada.page(PAGE).await, &["We have received your application. We will email"]);
    let mail = only(deliver(&shop, 0));
    let before = get(&shop, CUSTOMER).await;
    assert_eq!(
        (mail.to.as_str(), &before["terms"], &before["details"]["vat_id"]),
        ("shop@example.com", &Value::Null, &Value::Null)
    );
    has(&mail.content.text, &[ADA, "DE123456789", "Since 1843."]);

    let (mut staff, _) = owner(&shop.harness, "owner@example.com").await;
    let path = format!("/console/applications/{}", before["id"].as_str().unwrap());
    has(&staff.page("/console").await, &["View applications"]);
    has(&staff.page("/console/applications").await, &[&path, "Café &lt;Ada&gt;"]);
    let page = staff.page(&path).await;
    super::hidden::hide(&shop, "prices").await;
    has(&submit(&mut staff, &page, "approve", &[("group", "retail")]).await.text, &["group cannot order"]);
    assert_eq!(submit(&mut staff, &page, "approve", &[("group", "Trade")]).await.status, 303);
    has(&submit(&mut staff, &page, "decline", &[]).await.text, &["already been decided"]);
    let after = get(&shop, CUSTOMER).await;
    assert_eq!(after["terms"], json!({"group": "trade", "tax_exemptions": []}));
    assert_eq!([&after["details"]["company"], &after["details"]["vat_id"]], ["Café <Ada>", "DE123456789"]);
    let mail = only(deliver(&shop, 0));
    assert!(mail.to == ADA && mail.content.subject.ends_with("Ihr Geschäftskonto ist freigeschaltet"));
    has(&staff.page(&path.replace("applications", "customers")).await, &["approved an application"]);
    assert_eq!(get(&shop, "business-applications").await["data"], json!([]));
    has(&ada.page(PAGE).await, &["is approved"]);
    has(&ada.page("/account").await, &["Quick order"]);

    shop.admin(&format!("PATCH /admin/v1/{CUSTOMER}"), json!({"terms": {"group": null}})).await;
    assert!(!ada.page(PAGE).await.contains("is approved"));
}

#[tokio::test]
async fn a_declined_business_applies_again_and_is_erased() {
    let shop = subscribers::open().await;
    switch_on(&shop).await;
    let mut ada = Browser::signed_in(&shop.harness, ADA).await;
    assert_eq!(apply(&mut ada, json!({"company": "Lovelace"})).await, 204);
    deliver(&shop, 0);
    shop.admin(
        &format!("POST /admin/v1/{CUSTOMER}/business-application/decline"),
        json!({"reason": "No VAT ID."}),
    )
    .await;
    has(&only(deliver(&shop, 0)).content.text, &["declined", "No VAT ID."]);
    has(&ada.page(PAGE).await, &["declined", "No VAT ID.", "value=\"Lovelace\""]);
    assert_eq!(get(&shop, CUSTOMER).await["terms"], Value::Null);
    assert_eq!(apply(&mut ada, json!({"company": "Lovelace", "vat_id": "DE123456789"})).await, 204);
    assert_eq!(ada.open("/store/v1/me/business-application").await.json()["status"], "pending");
    assert_eq!(get(&shop, "business-applications?status=declined").await["data"], json!([]));
    let export = get(&shop, &format!("privacy/export?email={ADA}")).await;
    assert_eq!(export["customers"][0]["business_application"]["company"], "Lovelace");
    for (path, part) in
        [("events?limit=100", "business_application.declined.v1"), ("audit", "decline_application")]
    {
        let text = get(&shop, path).await.to_string();
        assert!(text.contains(part) && !text.contains("Lovelace") && !text.contains("No VAT ID"), "{text}");
    }

    shop.admin(&format!("PATCH /admin/v1/{CUSTOMER}"), json!({"email": "new@example.com"})).await;
    shop.admin("POST /admin/v1/privacy/erase", json!({"email": "new@example.com"})).await;
    let id = export["customers"][0]["customer"]["id"].as_str().unwrap().parse().unwrap();
    let left = shop
        .harness
        .app
        .read_now(|view| Ok(storage::Read::get::<shop::user::application::Applications>(view, &id)?));
    assert_eq!(left.unwrap().value, None);
    assert_eq!(get(&shop, "notices").await["data"], json!([]));
}
