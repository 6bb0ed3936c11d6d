//! What staff do with orders every day: views, batches, notes, corrections and cancellations.

use serde_json::json;

use super::messages::units;
use super::{Shop, each};

#[tokio::test]
async fn a_batch_ships_what_it_can_and_can_be_repeated() {
    let shop = Shop::with(&[(1000, 3)]).await;
    let partly = shop.placed(json!({})).await;
    let canceled = shop.placed(json!({})).await;
    shop.placed(json!({})).await;
    shop.placed(json!({"payment": null})).await;
    shop.act(&partly, "fulfilments", units(0, 1)).await;
    shop.act(&canceled, "cancel", json!({})).await;
    let view =
        async |name| each(&shop.get(&format!("/admin/v1/orders?view={name}")).await["data"], "/number");
    assert_eq!(view("to_ship").await, json!([1003, 1001]));
    assert_eq!(view("unpaid").await, json!([1004, 1003, 1001]));
    let list = shop.get("/admin/v1/packing-list?orders=1001,1002,1003,1001").await;
    assert_eq!(list["picks"][0]["orders"], json!([[1001, 2], [1003, 3]]));
    assert_eq!((each(&list["slips"], "/number"), &list["skipped"]), (json!([1001, 1003]), &json!([1002])));

    let tracking = json!({"carrier": "DHL", "number": "JD01"});
    let batch =
        json!({"orders": [{"order": "1001", "tracking": tracking}, {"order": "1002"}, {"order": "9"}]});
    for _ in 0..2 {
        let sent = shop
            .harness
            .admin("POST /admin/v1/fulfilments", &["idempotency-key: batch"], &batch.to_string())
            .await;
        let results = sent.expect(200)["data"].take();
        let codes =
            Vec::from_iter(results.as_array().unwrap().iter().map(|result| result["error"]["code"].as_str()));
        assert_eq!(codes, [None, Some("conflict"), Some("not_found")]);
    }
    assert_eq!(shop.get(&partly).await["fulfilments"][1]["tracking"]["number"], "JD01");
    assert_eq!(view("to_ship").await, json!([1003]));
}

#[tokio::test]
async fn a_payment_cannot_be_booked_long_before_its_order() {
    let shop = Shop::with(&[(1000, 1)]).await;
    let path = format!("POST {}/mark-paid", shop.placed(json!({})).await);
    let problem = shop.send(&path, json!({"received_on": "2020-01-01"})).await.expect(422).to_string();
    assert!(problem.contains("/received_on") && problem.contains("90 days"), "{problem}");
}

#[tokio::test]
async fn the_customer_learns_nothing_of_notes_or_of_a_silent_cancellation() {
    let shop = Shop::with(&[(1000, 1)]).await;
    let order = shop.placed(json!({})).await;
    shop.act(&order, "notes", json!({"text": "Looks odd"})).await;
    shop.send(&format!("POST {order}/mark-paid"), json!({"received_on": "31.01.2025"})).await.expect(422);
    shop.act(&order, "mark-paid", json!({"reference": "Odd transfer"})).await;
    assert_eq!(
        each(&shop.get(&format!("{order}/notes")).await["data"], "/text"),
        json!(["Looks odd", "Odd transfer"])
    );

    let sent = shop.emails().len();
    shop.act(&order, "cancel", json!({"reason": "fraud", "notify": false})).await;
    shop.change("POST /admin/v1/refunds/1001/mark-sent", json!({})).await;
    assert_eq!(shop.emails().len(), sent);
    assert_eq!(shop.get(&order).await["cancel_reason"], "fraud");
    let public = shop.get(&order.replace("admin", "store")).await.to_string().to_lowercase();
    assert!(!public.contains("odd") && !public.contains("fraud"), "{public}");
}

#[tokio::test]
async fn corrections_reach_the_emails() {
    let shop = Shop::with(&[(1000, 1)]).await;
    shop.tax(json!({})).await;
    let order = shop.placed(json!({})).await;
    let contact = format!("PATCH {order}/contact");
    shop.send(&contact, json!({"email": "eve"})).await.expect(422);
    shop.send(&contact, json!({"shipping_address": {"country": "CH", "postal_code": "8001"}}))
        .await
        .expect(409);
    shop.change(&contact, json!({"email": "eve@example.com", "shipping_address": {"line1": "2 Side St"}}))
        .await;

    shop.act(&order, "resend", json!({})).await;
    let queued = shop.get("/admin/v1/notifications").await["data"][0]["cause_seq"].take();
    let email = shop.get(&format!("/admin/v1/notifications/{queued}/text")).await;
    assert!(
        email["to"] == "eve@example.com" && email["text"].as_str().unwrap().contains("2 Side St"),
        "{email}"
    );

    shop.act(&order, "fulfilments", json!({})).await;
    let sent = shop.emails().len();
    let tracking = json!({"carrier": "DHL", "number": "JD02"});
    shop.change("PUT /admin/v1/fulfilments/1001/tracking", json!({"tracking": tracking, "notify": true}))
        .await;
    assert!(shop.emails()[sent].text.contains("JD02"));
}
