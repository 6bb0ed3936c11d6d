//! Who may download what they have bought, and how the books list it.

use std::sync::atomic::Ordering;

use serde_json::{Value, json};
use shop::payment::{
    Dispute, DisputeStatus, ObserveDispute, PaymentStatus, Provider, RefundReport, RefundStatus, Report,
};
use shop::{Currency, Money};

use super::{Shop, each, eur, id, to};
use crate::pages::harness_with;

impl Shop {
    /// Opens a shop whose cart has two e-books at 6.00, `S0`. Returns it with the product's path.
    async fn with_e_book() -> (Self, String) {
        // The default harness has a live Stripe. This one has only the sandbox.
        let harness = harness_with(|config| {
            config.payments.stripe.base_url = None;
            config.rate_limit.enabled = true;
        });
        let mut shop = Shop::open(harness, "EUR", &[]).await;
        shop.upload("guide", "first edition").await;
        let product = shop.add(600, 2, json!({"needs_shipping": false, "downloads": ["guide"]})).await;
        (shop, format!("/admin/v1/products/{}", id(&product)))
    }

    async fn upload(&self, key: &str, text: &str) {
        let line = format!("PUT /admin/v1/files/{key}?name={key}.txt");
        let length = format!("content-length: {}", text.len());
        self.harness.admin(&line, &[&length], text).await.expect(200);
    }

    async fn paid_by_card(&self) -> String {
        let order = self.placed(json!({"payment": {"provider": "sandbox", "method": "card"}})).await;
        self.card_is(&order, PaymentStatus::Captured).await;
        order
    }

    async fn access(&self, order: &str) -> Value {
        each(&self.get(&format!("{order}/downloads")).await["data"], "/access")
    }

    fn token_of(&self, order: &str) -> String {
        let id = order.rsplit('/').next().unwrap().parse().unwrap();
        format!("shopnode-order-token: {}", self.harness.app.keys.guests.for_order(id))
    }

    /// Returns the requests for the files of the first line, as the buyer gets them.
    async fn links(&self, order: &str) -> Vec<String> {
        let line = format!("GET {}/downloads", order.replace("admin", "store"));
        let list = self.harness.call(&line, &[&self.token_of(order)], "").await.expect(200);
        let urls =
            list["data"][0]["files"].as_array().unwrap().iter().filter_map(|file| file["url"].as_str());
        urls.map(|url| format!("GET {}", &url[url.find("/store/").unwrap()..])).collect()
    }

    /// Returns the file, or else the code of the error.
    async fn fetch(&self, link: &str) -> String {
        let response = self.harness.call(link, &[], "").await;
        if response.status == 200 {
            response.text
        } else {
            response.json()["code"].as_str().unwrap().to_owned()
        }
    }

    pub(super) async fn dispute_is(&self, order: &str, status: DisputeStatus) {
        let order = self.get(order).await;
        let payment = id(&order["payment_attempt"]);
        let amount = serde_json::from_value(order["total"].clone()).unwrap();
        self.harness.run(ObserveDispute {
            provider: Provider::Sandbox,
            payment: payment.parse().ok(),
            payment_object: format!("pi_{payment}"),
            dispute: Dispute {
                object: "du_1".into(),
                status,
                amount,
                reason: "general".into(),
                respond_by: None,
            },
        });
    }
}

fn units(line: u16, quantity: u32) -> Value {
    json!({"lines": [{"line": line, "quantity": quantity}]})
}

#[tokio::test]
async fn access_begins_with_the_last_cent() {
    let (mut shop, _) = Shop::with_e_book().await;
    let order = shop.placed(json!({})).await;
    shop.act(&order, "mark-paid", json!({"amount": eur(1_199)})).await;
    assert_eq!((shop.access(&order).await, shop.links(&order).await.len()), (json!(["unpaid"]), 0));
    assert_eq!(shop.send(&format!("POST {order}/fulfilments"), json!({})).await.status, 409);
    shop.act(&order, "mark-paid", json!({})).await;
    assert_eq!(shop.fetch(&shop.links(&order).await[0]).await, "first edition");
    assert_eq!(shop.get(&order).await["status"], "completed");
    assert_eq!(shop.get(&format!("{order}/downloads")).await["data"][0]["files"][0]["url"], Value::Null);

    let order =
        shop.placed(json!({"payment": {"provider": "sandbox", "method": "card", "capture": "manual"}})).await;
    shop.card_is(&order, PaymentStatus::Authorized).await;
    assert_eq!(shop.access(&order).await, json!(["unpaid"]));
    shop.card_is(&order, PaymentStatus::Captured).await;
    assert_eq!(shop.access(&order).await, json!(["granted"]));
    assert_eq!(shop.emails().pop().unwrap().subject, "Shop: payment for order 1002 received");

    let card = shop.send("POST /admin/v1/gift-cards", json!({"amount": eur(1_300)})).await.expect(201);
    for access in ["granted", "unpaid"] {
        let order = shop.placed(json!({"payment": {"provider": "gift_card", "method": card["code"]}})).await;
        assert_eq!(shop.access(&order).await, json!([access]));
    }

    shop.add(0, 1, json!({"needs_shipping": false, "downloads": ["guide"]})).await;
    let free = shop.placed(json!({"lines": [shop.lines[1]]})).await;
    assert_eq!(shop.access(&free).await, json!(["granted"]));
    assert_eq!(shop.get(&free).await["status"], "completed");

    shop.add(2_000, 1, json!({"downloads": ["guide"]})).await;
    let book = shop.placed(json!({"lines": [shop.lines[2]]})).await;
    shop.act(&book, "fulfilments", json!({})).await;
    shop.act(&book, "adjustments", json!({"reason": "write_off"})).await;
    assert_eq!(shop.access(&book).await, json!(["unpaid"]));
}

#[tokio::test]
async fn access_ends_with_the_last_unit_or_a_lost_dispute() {
    let (mut shop, _) = Shop::with_e_book().await;
    shop.add(2_000, 1, json!({"downloads": ["guide"]})).await;
    let order = shop.paid_by_card().await;
    assert_eq!(shop.get(&order).await["fulfilment_status"], "unfulfilled");
    let link = shop.links(&order).await.remove(0);
    for (refund, file) in [
        (json!({"amount": eur(100)}), "first edition"),
        (units(0, 1), "first edition"),
        (units(0, 1), "download_unavailable"),
    ] {
        shop.act(&order, "refunds", refund).await;
        assert_eq!(shop.fetch(&link).await, file);
    }
    assert!(
        shop.harness
            .call(&link, &["accept: text/html"], "")
            .await
            .text
            .contains("<h1>This download is not available")
    );
    assert_eq!(shop.access(&order).await, json!(["refunded", "granted"]));
    shop.refund_is(&order, 2, RefundStatus::Failed).await;
    // The buyer is still owed the money, not the file.
    assert_eq!(shop.fetch(&link).await, "download_unavailable");

    let order = shop.paid_by_card().await;
    for (status, access) in [
        (DisputeStatus::NeedsResponse, "granted"),
        (DisputeStatus::Lost, "dispute_lost"),
        (DisputeStatus::Won, "granted"),
    ] {
        shop.dispute_is(&order, status).await;
        assert_eq!(shop.access(&order).await, json!([access, access]));
    }
    let payment: shop::ids::PaymentId = id(&shop.get(&order).await["payment_attempt"]).parse().unwrap();
    for (object, amount, access) in [("re_1", 3_100, "granted"), ("re_2", 100, "refunded")] {
        shop.hear(Report::Refund(RefundReport {
            payment: Some((payment, format!("pi_{payment}"))),
            refund: None,
            object: object.into(),
            status: RefundStatus::Succeeded,
            amount: Money::new(amount, Currency::EUR),
            failure: None,
        }));
        assert_eq!(shop.access(&order).await, json!([access, access]));
    }
}

#[tokio::test]
async fn changes_of_the_order_concern_only_their_lines() {
    let (mut shop, _) = Shop::with_e_book().await;
    shop.add(2_000, 1, json!({"downloads": ["guide"]})).await;
    let book = shop.placed(json!({"lines": [shop.lines[1]]})).await;
    shop.act(&book, "mark-paid", json!({})).await;
    let cancel = format!("POST {}/cancel", book.replace("admin", "store"));
    let refused = shop
        .harness
        .call(&cancel, &[&shop.token_of(&book), "idempotency-key: the-buyer-cancels-the-order"], "{}")
        .await;
    assert!(refused.text.contains("are delivered"), "{}", refused.text);
    shop.act(&book, "edits", json!({"add": [shop.lines[0]]})).await;
    assert_eq!(shop.access(&book).await, json!(["granted", "unpaid"]));
    shop.act(&book, "cancel", units(0, 1)).await;
    assert_eq!(shop.access(&book).await, json!(["canceled", "granted"]));
    shop.harness.admin(&format!("POST {book}/erase"), &[], "").await;
    assert_eq!(shop.access(&book).await, json!(["erased", "erased"]));

    let first = shop.paid_by_card().await;
    let exchange = json!({"lines": [shop.lines[0]]});
    let body = json!({"lines": units(0, 2)["lines"], "receive": {}, "refund": {"exchange": exchange}});
    shop.act(&first, "returns", body).await;
    assert_eq!(shop.access(&first).await, json!(["refunded", "granted"]));
    assert_eq!(shop.access("/admin/v1/orders/1003").await, json!(["granted"]));
    shop.dispute_is(&first, DisputeStatus::Lost).await;
    assert_eq!(shop.access("/admin/v1/orders/1003").await, json!(["dispute_lost"]));
}

#[tokio::test]
async fn a_later_date_does_not_delay_a_paid_download() {
    let (shop, product) = Shop::with_e_book().await;
    let patch = format!("PATCH {product}");
    shop.change(&patch, json!({"details": {"ships_from": "2090-01-01"}})).await;
    let order = shop.paid_by_card().await;
    for (moved, expected) in [("2091-01-01", "2090-01-01"), ("2089-01-01", "2089-01-01")] {
        shop.change(&patch, json!({"details": {"ships_from": moved}})).await;
        assert_eq!(shop.get(&format!("{order}/downloads")).await["data"][0]["available_on"], expected);
    }
}

#[tokio::test]
async fn a_link_follows_the_catalog_and_opens_one_file() {
    let (shop, product) = Shop::with_e_book().await;
    let earlier = shop.paid_by_card().await;
    let patch = format!("PATCH {product}");
    shop.change(&patch, json!({"details": {"ships_from": "2090-01-01"}})).await;
    let order = shop.paid_by_card().await;
    let link = shop.links(&order).await.remove(0);
    assert_eq!(
        [shop.access(&earlier).await, shop.access(&order).await],
        [json!(["granted"]), json!(["pre_order"])]
    );
    assert_eq!(shop.fetch(&link).await, "download_unavailable");

    shop.upload("guide", "second edition").await;
    shop.upload("map", "a map").await;

    let details = json!({"needs_shipping": false, "tracks_stock": false, "downloads": ["map", "guide"]});
    let renamed = json!({"previous_sku": "S0", "sku": "NEW", "prices": [eur(600)], "details": details});
    shop.change(&patch, json!({"details": {"ships_from": null}, "variants": [renamed]})).await;
    assert_eq!(shop.fetch(&link).await, "second edition");
    assert_eq!(shop.fetch(&shop.links(&order).await[0]).await, "a map");

    let token = link.rsplit('/').nth(1).unwrap();
    let other = shop.links(&earlier).await.remove(0);
    let mixed = format!("{}{}", &other.rsplit('/').nth(1).unwrap()[..24], &token[24..]);
    for wrong in [mixed.as_str(), &token[..24], "x"] {
        assert_eq!(shop.fetch(&link.replace(token, wrong)).await, "not_found");
    }

    shop.change(&patch, json!({"status": "archived"})).await;
    assert!(shop.harness.admin(&format!("DELETE {product}"), &["if-match: *"], "").await.status.is_success());
    let version = format!("if-range: {}", shop.harness.call(&other, &[], "").await.header("etag"));
    assert_eq!(shop.harness.call(&other, &["range: bytes=7-", &version], "").await.text, "edition");
    shop.harness.admin("DELETE /admin/v1/files/guide", &[], "").await.expect(409);
    assert!(
        shop.harness
            .admin("DELETE /admin/v1/files/guide?revoke_access=true", &[], "")
            .await
            .status
            .is_success()
    );
    assert_eq!(shop.access(&earlier).await, json!(["no_file"]));
}

#[tokio::test]
async fn a_link_resumes_without_a_validator_only_if_it_has_had_one_edition() {
    let (shop, _) = Shop::with_e_book().await;
    let resume = async |order: &str, range: &str| {
        shop.harness.call(&shop.links(order).await[0], &[range], "").await.status.as_u16()
    };
    let earlier = shop.paid_by_card().await;
    assert_eq!(resume(&earlier, "range: bytes=6-").await, 206);
    assert_eq!(resume(&earlier, "range: bytes=13-").await, 416);

    shop.harness.core.ahead_ms.store(1_000, Ordering::Relaxed);
    shop.upload("guide", "second edition").await;
    let later = shop.paid_by_card().await;
    assert_eq!(resume(&earlier, "range: bytes=0-").await, 206);
    assert_eq!(resume(&earlier, "range: bytes=6-").await, 412);
    assert_eq!(resume(&later, "range: bytes=6-").await, 206);
}

#[tokio::test]
async fn buyers_keep_their_edition_when_the_variant_gets_another() {
    let (shop, product) = Shop::with_e_book().await;
    let order = shop.paid_by_card().await;
    let links = shop.links(&order).await;
    shop.upload("next", "second edition").await;
    let details = json!({"needs_shipping": false, "tracks_stock": false, "downloads": ["next"]});
    let variant = json!({"sku": "S0", "prices": [eur(600)], "details": details});
    shop.change(&format!("PATCH {product}"), json!({"variants": [variant]})).await;
    assert_eq!(shop.links(&order).await, links);
    assert_eq!(shop.fetch(&links[0]).await, "first edition");

    shop.harness.admin("DELETE /admin/v1/files/guide", &[], "").await.expect(409);
    let deleted = shop.harness.admin("DELETE /admin/v1/files/guide?revoke_access=true", &[], "").await;
    assert!(deleted.status.is_success());
    assert_eq!(shop.access(&order).await, json!(["no_file"]));
}

#[tokio::test]
async fn buyers_get_a_replacement_but_no_new_file_under_a_deleted_file_s_key() {
    let (shop, product) = Shop::with_e_book().await;
    let order = shop.paid_by_card().await;
    let link = shop.links(&order).await.remove(0);
    shop.change(&format!("PATCH {product}"), json!({"status": "archived"})).await;
    assert!(shop.harness.admin(&format!("DELETE {product}"), &["if-match: *"], "").await.status.is_success());
    // The log's time has milliseconds.
    tokio::time::sleep(std::time::Duration::from_millis(2)).await;
    shop.upload("guide", "second edition").await;
    assert_eq!(shop.fetch(&link).await, "second edition");

    assert!(
        shop.harness
            .admin("DELETE /admin/v1/files/guide?revoke_access=true", &[], "")
            .await
            .status
            .is_success()
    );
    shop.upload("guide", "another book").await;
    assert_eq!(shop.fetch(&link).await, "not_found");
    assert_eq!(shop.access(&order).await, json!(["no_file"]));
}

#[tokio::test]
async fn test_money_buys_nothing_once_the_shop_is_live() {
    let mut shop = Shop::with(&[]).await;
    shop.upload("guide", "text").await;
    shop.add(600, 1, json!({"downloads": ["guide"]})).await;
    assert_eq!(shop.access(&shop.paid_by_card().await).await, json!(["test_order"]));
}

#[tokio::test]
async fn test_money_buys_files_only_behind_the_password() {
    let mut shop = Shop::with_test_key().await;
    shop.upload("guide", "text").await;
    shop.add(600, 1, json!({"needs_shipping": false, "downloads": ["guide"]})).await;
    let of_stranger = shop.paid_with_test_money().await;
    assert_eq!(shop.access(&of_stranger).await, json!(["test_order"]));

    shop.change("PATCH /admin/v1/storefront", json!({"access": "password"})).await;
    tokio::time::sleep(std::time::Duration::from_millis(2)).await;
    let of_merchant = shop.paid_with_test_money().await;
    let link = shop.links(&of_merchant).await.remove(0);
    assert_eq!(shop.fetch(&link).await, "text");
    assert_eq!(shop.access(&of_stranger).await, json!(["test_order"]));

    shop.tax(json!({})).await;
    shop.change("PATCH /admin/v1/storefront", json!({"access": "open"})).await;
    assert_eq!(shop.fetch(&link).await, "download_unavailable");
}

#[tokio::test]
async fn a_link_allows_many_ranges_and_no_more() {
    let (shop, _) = Shop::with_e_book().await;
    let link = shop.links(&shop.paid_by_card().await).await.remove(0);
    let mut served = 0;
    // Staff have no limit for their address.
    while served < 1_000 && shop.harness.admin(&link, &["range: bytes=0-1"], "").await.status == 206 {
        served += 1;
    }
    assert!((300..1_000).contains(&served), "{served}");
    assert_eq!(shop.fetch(&shop.links(&shop.paid_by_card().await).await[0]).await, "first edition");
}

#[tokio::test]
async fn the_one_stop_shop_lists_services_apart() {
    for issue_on in ["never", "payment"] {
        let mut shop = super::books::open().await;
        shop.add(6_000, 1, json!({"needs_shipping": false})).await;
        shop.go_to("2025-03-10");
        shop.change("PATCH /admin/v1/invoice-settings", json!({"issue_on": issue_on})).await;
        let order = shop.placed(to("FR")).await;
        assert_eq!(shop.get(&order).await["location_evidence"]["billing_country"], "FR");
        for step in ["mark-paid", "fulfilments"] {
            shop.act(&order, step, json!({})).await;
        }
        let quarter = async |number: u8| {
            shop.file(&format!("reports/one-stop-shop?quarter=2025-Q{number}&format=csv")).await
        };
        assert_eq!(
            quarter(1).await,
            ["supply,2025-Q1,FR,standard,20,EUR,250.00,50.00,200.00,40.00,50.00,10.00"]
        );
        // Goodwill takes a tenth off both. When the service is refunded, the goods bear all of it.
        for (number, day, refund, amounts) in [
            (2, "2025-04-10", json!({"amount": eur(3_000)}), "-25.00,-5.00,-20.00,-4.00,-5.00,-1.00"),
            (3, "2025-07-10", units(1, 1), "-50.00,-10.00,-5.00,-1.00,-45.00,-9.00"),
            (4, "2025-10-10", json!({}), "-175.00,-35.00,-175.00,-35.00,0.00,0.00"),
        ] {
            shop.go_to(day);
            shop.act(&order, "refunds", refund).await;
            assert_eq!(
                quarter(number).await,
                [format!("correction,2025-Q1,FR,standard,20,EUR,{amounts}")],
                "{issue_on}"
            );
        }
    }
}

#[tokio::test]
async fn access_follows_the_money_of_its_own_line() {
    let (mut shop, _) = Shop::with_e_book().await;
    shop.add(2_000, 1, json!({})).await;
    shop.add(0, 1, json!({"needs_shipping": false, "downloads": ["guide"]})).await;
    let reduction = |amount| json!({"reason": "price_reduction", "line": 0, "amount": eur(amount)});
    let order = shop.paid_by_card().await;
    for (amount, access) in [(1_100, "granted"), (100, "refunded")] {
        shop.act(&order, "adjustments", reduction(amount)).await;
        assert_eq!(shop.access(&order).await, json!([access, "granted"]));
    }
    shop.act(&order, "fulfilments", json!({})).await;
    shop.act(&order, "refunds", units(1, 1)).await;
    assert_eq!(shop.access(&order).await, json!(["refunded", "granted"]));

    // Before the payment, the same reduction is a gift.
    let order = shop.placed(json!({})).await;
    shop.act(&order, "adjustments", reduction(1_200)).await;
    shop.act(&order, "mark-paid", json!({})).await;
    assert_eq!(shop.access(&order).await, json!(["granted", "granted"]));
}

#[tokio::test]
async fn canceling_all_goods_beside_a_download_refunds_the_shipping() {
    let (mut shop, _) = Shop::with_e_book().await;
    shop.add(2_000, 2, json!({})).await;
    let post = json!({"name": "post", "zone": ["*"], "price": eur(490)});
    shop.change("PUT /admin/v1/shipping", json!({"methods": [post]})).await;
    let order = shop.placed(to("DE")).await;
    shop.act(&order, "mark-paid", json!({})).await;
    for _ in 0..2 {
        shop.act(&order, "cancel", units(1, 1)).await;
    }
    assert_eq!(each(&shop.get(&order).await["refunds"], "/amount/amount"), json!([2_000, 2_490]));
    assert_eq!(shop.access(&order).await, json!(["granted"]));
}

#[tokio::test]
async fn a_download_that_a_cancellation_delivers_is_not_listed_as_canceled() {
    let (mut shop, _) = Shop::with_e_book().await;
    shop.add(2_000, 1, json!({})).await;
    let order = shop.placed(json!({})).await;
    shop.act(&order, "mark-paid", json!({"amount": eur(1_200)})).await;
    shop.act(&order, "cancel", units(1, 1)).await;
    let text = shop.emails().pop().unwrap().text;
    assert_eq!(["(S0)", "(S1)"].map(|sku| text.matches(sku).count()), [1, 1], "{text}");
}
