//! An unpaid bank transfer, as its customer sees it.

use serde_json::json;
use shop::Timestamp;
use shopnode_languages::{Language, Texts};

use super::Shop;
use crate::pages::{Browser, harness_with};

const HOUR: u64 = 3_600_000;

#[tokio::test]
async fn an_unpaid_transfer_awaits_payment_in_the_shops_time_zone() {
    let shop = Shop::open(harness_with(|_| {}), "EUR", &[(1000, 1)]).await;
    shop.change("PATCH /admin/v1/storefront", json!({"access": "open"})).await;
    let method = json!({"id": "transfer", "kind": "prepayment", "title": "Bank transfer", "account": {"holder": "Tea", "iban": "DE02120300000000202051"}});
    shop.change("PATCH /admin/v1/settings", json!({"offline_methods": [method]})).await;
    let mut browser = Browser::signed_in(&shop.harness, "ada@example.com").await;
    let customer = shop.get("/admin/v1/customers").await["data"][0]["id"].take();
    let path = shop.placed(json!({"customer_id": customer, "payment": {"method": "transfer"}})).await;
    let order = shop.get(&path).await;

    // At any hour, one of these zones has another day than UTC.
    for (zone, name, ahead, behind) in
        [("Pacific/Kiritimati", "UTC+14", 14, 0), ("Pacific/Pago_Pago", "SST", 0, 11)]
    {
        shop.change("PATCH /admin/v1/settings", json!({"time_zone": zone})).await;
        let [placed, due] = ["created_at", "pay_by"].map(|field| {
            let at: Timestamp = order[field].as_str().unwrap().parse().unwrap();
            Timestamp::from_millis(at.millis() + ahead * HOUR - behind * HOUR).to_string()
        });
        let [placed_on, due_on] = [&placed, &due].map(|time| Texts::built_in(Language::ENGLISH).date(time));
        let deadline = format!("by {due_on}, {} {name}.", &due[11..16]);
        let account = browser.page("/account/orders").await.replace("&#x2f;", "/");
        for part in ["awaiting payment", deadline.as_str(), placed_on.as_str()] {
            assert!(account.contains(part), "no {part} in {account}");
        }
        assert!(shop.emails()[0].text.contains(&deadline), "{deadline}");
        let link = account.split('"').find(|part| part.starts_with("/orders/")).unwrap();
        assert!(browser.page(link).await.contains(&due_on), "{due_on}");
    }
    shop.act(&path, "mark-paid", json!({})).await;
    assert!(browser.page("/account/orders").await.contains("being prepared"));
}
