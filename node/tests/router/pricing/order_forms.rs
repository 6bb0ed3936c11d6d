//! The console's forms for orders act on what they show, and say what else follows.

use serde_json::json;
use shop::payment::{DisputeStatus, PaymentStatus};

use super::messages::card;
use super::{Shop, each, eur, id};
use crate::console_controls::has;
use crate::pages::harness_with;
use crate::product_forms::{open, send, submit};

async fn shop() -> Shop {
    Shop::open(harness_with(|_| {}), "EUR", &[(1000, 3)]).await
}

fn console(path: &str) -> String {
    path.replace("/admin/v1", "/console")
}

#[tokio::test]
async fn a_withdrawn_order_is_not_picked() {
    let shop = shop().await;
    for _ in 0..2 {
        shop.placed(json!({})).await;
    }
    let declaration = json!({"name": "Ada", "email": "ada@example.com", "contract": "1001", "items": "One"});
    shop.change("POST /store/v1/withdrawals", declaration).await;
    let list = shop.get("/admin/v1/packing-list?orders=1001,1002").await;
    assert_eq!(each(&list["picks"], "/orders"), json!([[[1002, 3]]]));
    assert_eq!(list["skipped"], json!([1001]));
    let page = open(&shop.harness, "/console/orders/print?orders=1001,1002").await;
    has(&page, &["#1001: This order has an open withdrawal."]);
}

#[tokio::test]
async fn a_batch_neither_drops_nor_repeats_a_tracking_number_unasked() {
    let shop = shop().await;
    let first = shop.placed(json!({})).await;
    shop.placed(json!({})).await;
    let page = open(&shop.harness, "/console/orders/ship?orders=1001,1002").await;
    let typed =
        [("carrier", "DHL"), ("tracking/=1001", "JD1"), ("tracking/=1002", "jd 1"), ("orders", "1001")];
    let refused = submit(&shop.harness, &page, "ship", &typed).await.text;
    has(&refused, &["order is not selected", "value=\"jd 1\""]);

    let refused = submit(&shop.harness, &page, "ship", &typed[..3]).await.text;
    has(&refused, &["have the same tracking number", "name=\"one_parcel\""]);
    assert_eq!(shop.get(&first).await["fulfilments"], json!([]));
    send(&shop.harness, &refused, "ship", &[("one_parcel", "on")]).await;
    assert_eq!(shop.get(&first).await["fulfilments"][0]["tracking"]["number"], "JD1");
}

#[tokio::test]
async fn a_file_holds_back_a_disputed_order() {
    let shop = shop().await;
    let disputed = shop.placed(json!({"payment": card()})).await;
    shop.card_is(&disputed, PaymentStatus::Captured).await;
    shop.dispute_is(&disputed, DisputeStatus::NeedsResponse).await;
    shop.placed(json!({})).await;
    let body = "--b\r\nContent-Disposition: form-data; name=\"_key\"\r\n\r\n1\r\n\
        --b\r\nContent-Disposition: form-data; name=\"list\"; filename=\"list.csv\"\r\n\r\n\
        1001,JD1,DHL\n1002,JD2,DHL\r\n--b--\r\n";
    let headers = ["content-type: multipart/form-data; boundary=b", "sec-fetch-site: same-origin"];
    let page = shop.harness.admin("POST /console/orders/ship", &headers, body).await.text;
    has(&page, &["1 shipped, 1 not", "#1001: The customer disputes the payment.", "value=\"JD1\""]);
    assert!(!page.contains("#1001\" checked"), "{page}");
    assert_eq!(shop.get(&disputed).await["fulfilments"], json!([]));
}

#[tokio::test]
async fn a_draft_keeps_nothing_of_its_earlier_customer() {
    let shop = shop().await;
    let address = |name: &str| json!({"name": name, "line1": "Weg 1", "postal_code": "10115", "city": "Berlin", "country": "DE"});
    let bob = json!({"email": "bob@example.com", "addresses": [address("Bob")]});
    let bob = shop.send("POST /admin/v1/customers", bob).await.expect(201);
    let choice = format!("customer:{}", id(&bob));
    for (email, name) in [("ada@example.com", "Bob"), ("bob@example.com", "Typed")] {
        let draft = json!({
            "currency": "EUR", "email": email, "phone": "+4930901820", "details": {"company": "Old Ltd"},
            "shipping_address": address("Typed"), "billing_address": address("Typed"),
        });
        let draft = shop.send("POST /admin/v1/drafts", draft).await.expect(201);
        let page = open(&shop.harness, &format!("/console/drafts/{}", id(&draft))).await;
        has(&page, &["value=\"Old Ltd\""]);
        send(&shop.harness, &page, "draft", &[("_action", choice.as_str())]).await;
        let content = shop.get(&format!("/admin/v1/drafts/{}", id(&draft))).await["content"].take();
        assert_eq!(content["shipping_address"]["name"], name);
        for field in ["billing_address", "phone"] {
            assert_eq!(content[field].is_null(), name == "Bob", "{content}");
        }
    }
}

#[tokio::test]
async fn swapping_one_of_three_units_keeps_two() {
    let mut shop = Shop::open(harness_with(|_| {}), "EUR", &[]).await;
    let variant = |size: &str| json!({"sku": size, "options": {"size": size}, "prices": [eur(1000)], "details": {"tracks_stock": false}});
    let shirt = json!({"title": "Shirt", "status": "published", "variants": [variant("M"), variant("L")]});
    shop.change("POST /admin/v1/products", shirt).await;
    shop.lines.push(json!({"sku": "M", "quantity": 3}));
    let order = shop.placed(json!({})).await;
    let page = open(&shop.harness, &format!("{}/items", console(&order))).await;
    send(&shop.harness, &page, "items", &[("units/=0", "1"), ("swap/=0", "L"), ("_confirmed", "3000")]).await;
    let lines = shop.get(&order).await["lines"].take();
    assert_eq!(each(&lines, "/quantity"), json!([3, 1]));
    assert_eq!(each(&lines, "/canceled"), json!([1, 0]));
}

#[tokio::test]
async fn an_address_abroad_is_refused_only_if_its_tax_differs() {
    for (one_stop_shop, status) in [(false, 204), (true, 409)] {
        let shop = shop().await;
        shop.tax(json!({"one_stop_shop": one_stop_shop})).await;
        let order = shop.placed(json!({})).await;
        let vienna = json!({"shipping_address": {"country": "AT", "postal_code": "1010"}});
        let sent = shop.send(&format!("PATCH {order}/contact"), vienna).await;
        assert_eq!(sent.status, status, "{}", sent.text);
    }
}

#[tokio::test]
async fn a_corrected_email_address_gets_the_new_link() {
    let shop = shop().await;
    shop.change("PATCH /admin/v1/storefront", json!({"access": "open"})).await;
    let confirmed = shop.placed(json!({})).await;
    let page = open(&shop.harness, &console(&confirmed)).await;
    send(&shop.harness, &page, "contact", &[("email", "eve@example.com")]).await;
    assert_eq!(each(&shop.get("/admin/v1/notifications").await["data"], "/kind"), json!(["order_confirmed"]));

    let unpaid = shop.placed(json!({"payment": null})).await;
    shop.act(&unpaid, "payment-link", json!({"days": 7, "send_email": false})).await;
    let contact = format!("PATCH {unpaid}/contact");
    for (patch, requests) in [(json!({"phone": "+4930901820"}), 0), (json!({"email": "eve@example.com"}), 1)]
    {
        shop.change(&contact, patch).await;
        let timeline = shop.get(&format!("{unpaid}/timeline")).await.to_string();
        assert_eq!(timeline.matches("order.payment_requested").count(), requests, "{timeline}");
    }
}

#[tokio::test]
async fn an_invoice_with_a_corrected_address_is_pointed_out_until_it_is_replaced() {
    let shop = super::invoices::open("payment").await;
    let order = shop.placed(json!({})).await;
    shop.act(&order, "mark-paid", json!({})).await;
    let is_said =
        async || open(&shop.harness, &console(&order)).await.contains("still has the earlier address");
    let contact = format!("PATCH {order}/contact");
    shop.change(&contact, json!({"shipping_address": {"phone": "+4930901820"}})).await;
    assert!(!is_said().await);
    shop.change(&contact, json!({"shipping_address": {"line1": "2 Side St"}})).await;
    assert!(is_said().await);
    shop.act(&order, "invoices", json!({"replace": true})).await;
    assert!(!is_said().await);
}

#[tokio::test]
async fn staff_read_an_email_with_its_link_but_without_the_token() {
    let shop = shop().await;
    shop.change("PATCH /admin/v1/storefront", json!({"access": "open"})).await;
    let order = shop.placed(json!({})).await;
    shop.act(&order, "resend", json!({})).await;
    let seq = shop.get("/admin/v1/notifications").await["data"][0]["cause_seq"].take();
    let email = shop.get(&format!("/admin/v1/notifications/{seq}/text")).await;
    let link = order.replace("/admin/v1", "https://shop.example");
    has(email["text"].as_str().unwrap(), &[&format!("{link}/…\n")]);
}
