//! The look-up at the provider before a gift card or an exchange. No webhook tells the shop of the dashboard's refunds.

use serde_json::{Value, json};
use shop::order::{Order, queries};
use shopnode_fakes::sandbox::Handle;

use super::payments::paid_at_the_sandbox_with;
use super::{Shop, eur, id};

/// A shipped order of two units at 10.00.
struct Sale {
    sandbox: Handle,
    shop: Shop,
    order: Value,
    path: String,
    intent: String,
}

impl Sale {
    async fn new() -> Sale {
        let (sandbox, shop, order, intent) = paid_at_the_sandbox_with(|config| {
            config.http.public_url = "https://shop.example".parse().ok();
            config.mail.smtp_url = "smtp://127.0.0.1:1".parse().ok();
        })
        .await;
        let path = format!("/admin/v1/orders/{}", id(&order));
        shop.act(&path, "fulfilments", json!({})).await;
        Sale { sandbox, shop, order, path, intent }
    }

    async fn control(&self, body: Value) {
        let http = reqwest::Client::builder().no_proxy().build().unwrap();
        let request = http.post(format!("{}/sandbox/control", self.sandbox.base_url())).json(&body);
        assert_eq!(request.send().await.unwrap().status(), 200);
    }

    fn stored(&self) -> Order {
        let order = id(&self.order).parse().unwrap();
        self.shop.harness.app.read_now(|view| Ok(queries::get(view, order)?)).unwrap().value.unwrap()
    }
}

fn one_back(refund: Value) -> Value {
    json!({"lines": [{"line": 0, "quantity": 1}], "receive": {}, "refund": refund})
}

/// Refunds one unit in the dashboard, and takes one back. The buyer must have only the dashboard's money.
async fn check_given_back_once(refund: Value) {
    let sale = Sale::new().await;
    sale.control(json!({"dashboard_refund": {"payment_intent": sale.intent, "amount": 1000}})).await;
    sale.shop.act(&sale.path, "returns", one_back(refund)).await;
    let order = sale.stored();
    let in_shop = order.refunds.iter().filter(|refund| refund.is_store_credit(&order));
    assert_eq!((order.refunding(), in_shop.map(|refund| refund.amount).sum::<i64>()), (1000, 0));
    assert_eq!(sale.shop.get("/admin/v1/gift-cards").await["data"], json!([]));
}

#[tokio::test]
async fn a_dashboard_refund_is_not_repeated_by_a_gift_card() {
    check_given_back_once(json!({"to": "gift_card"})).await;
}

#[tokio::test]
async fn a_dashboard_refund_is_not_repeated_by_an_exchange() {
    let exchange = json!({"lines": [{"sku": "S0", "quantity": 1}], "payment": "later"});
    check_given_back_once(json!({"exchange": exchange})).await;
}

#[tokio::test]
async fn a_change_of_an_exchange_looks_up_the_first_order() {
    let sale = Sale::new().await;
    let exchange =
        one_back(json!({"exchange": {"lines": [{"sku": "S0", "quantity": 1}], "payment": "later"}}));
    let made = sale.shop.send(&format!("POST {}/returns", sale.path), exchange).await.json();
    let new = format!("/admin/v1/orders/{}", made["settlement"]["exchange_order_id"].as_str().unwrap());
    sale.control(json!({"dispute": {"payment_intent": sale.intent, "status": "needs_response"}})).await;
    sale.shop.act(&new, "cancel", json!({})).await;
    assert_eq!(sale.stored().disputes().count(), 1);
}

#[tokio::test]
async fn while_the_provider_is_down_only_a_new_gift_card_is_refused() {
    let sale = Sale::new().await;
    let Sale { shop, path, .. } = &sale;
    let line = format!("POST {path}/returns");
    let body = one_back(json!({"to": "gift_card"}));
    let once = async || shop.harness.admin(&line, &["idempotency-key: once"], &body.to_string()).await;
    let first = once().await.expect(201);
    sale.control(json!({"faults": [{"fault": "error_before", "on": "read", "times": 1000}]})).await;

    assert_eq!(once().await.expect(201)["id"], first["id"]);
    let refused = shop.send(&line, body.clone()).await;
    assert_eq!(refused.verdict(), (503, "provider_unavailable".into()));
    assert!(refused.text.contains("nothing was given back or changed"), "{}", refused.text);
    assert_eq!(sale.stored().returns.len(), 1);
    shop.send(&format!("{line}/preview"), body.clone()).await.expect(200);
    // The worker looks this one up.
    shop.act(path, "refunds", json!({"amount": eur(100)})).await;
}
