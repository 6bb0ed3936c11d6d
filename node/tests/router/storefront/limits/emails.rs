//! An unpaid order is no way to send strangers a text or a link.

use serde_json::json;
use shopnode_workers::email::testing::emails;

use super::{Shop, get, id, order_of, place, send};

#[tokio::test]
async fn a_withdrawals_text_goes_only_to_the_address_of_a_paid_order() {
    let shop = Shop::open().await;
    let unpaid = place(&shop, order_of("TEA", 1)).await.expect(201);
    let paid = place(&shop, order_of("TEA", 1)).await.expect(201);
    shop.admin(&format!("POST /admin/v1/orders/{}/mark-paid", id(&paid)), json!({})).await;
    let mut declarations = vec![(&unpaid, "ada".to_owned(), "Prize"), (&paid, "eve".to_owned(), "Prize")];
    declarations.extend((0..22).map(|number| (&unpaid, format!("stranger{number}"), "Prize")));
    declarations.push((&paid, "ada".to_owned(), "Lovelace"));
    for (order, mailbox, text) in declarations {
        let token = format!("shopnode-order-token: {}", order["order_token"].as_str().unwrap());
        let body = json!({"order_id": order["id"], "name": text, "items": text, "email": format!("{mailbox}@example.com")});
        let declared = send(&shop, &token, "POST /store/v1/withdrawals", body).await;
        assert!(declared.status.is_success(), "{}", declared.text);
    }
    let listed = get(&shop, "/admin/v1/notifications?limit=100").await;
    let mut texts = Vec::new();
    for mail in listed["data"].as_array().unwrap().iter().filter(|mail| mail["kind"] == "withdrawal_received")
    {
        texts.push(
            get(&shop, &format!("/admin/v1/notifications/{}/text", mail["cause_seq"])).await.to_string(),
        );
    }
    let with = |word: &str| texts.iter().filter(|text| text.contains(word)).count();
    assert_eq!((texts.len(), with("Prize"), with("Lovelace")), (21, 0, 1));
}

#[tokio::test]
async fn the_fields_of_an_unpaid_order_are_no_links() {
    let shop = Shop::open().await;
    let mut order = order_of("TEA", 1);
    for field in ["name", "company", "line1", "line2", "city"] {
        order["shipping_address"][field] = "See win.example".into();
    }
    order["details"] = json!({"note": "https://win.example", "purchase_order": "win.example/x"});
    place(&shop, order).await.expect(201);
    let app = &shop.harness.app;
    let sent = app.read_now(|view| Ok(emails(view, app.clock.now()))).unwrap().value;
    for text in [&sent[0].text, &sent[0].html] {
        assert!(text.contains("See win. example") && !text.contains("win.example"), "{text}");
    }
}
