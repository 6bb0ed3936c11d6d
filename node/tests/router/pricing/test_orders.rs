//! What test money buys in a real shop, which has no sandbox.

use serde_json::json;
use shop::actor::Caller;
use shop::payment::{Choice, OpenAttempt, PaymentStatus, Provider};
use shopnode_base::config::SecretFile;

use super::Shop;
use crate::pages::harness_with;

impl Shop {
    /// Opens an empty shop without the sandbox, in the test mode of Stripe.
    pub(super) async fn with_test_key() -> Self {
        let key = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&key, "sk_test_1").unwrap();
        let harness = harness_with(|config| {
            config.payments.sandbox.base_url = "http://127.0.0.1:1".parse().ok();
            config.payments.stripe.base_url = "http://127.0.0.1:1".parse().ok();
            config.payments.stripe.key_file = key.path().to_str().map(SecretFile::new);
        });
        Shop::open(harness, "EUR", &[]).await
    }

    /// Returns the path of a paid test order.
    pub(super) async fn paid_with_test_money(&self) -> String {
        let path = self.placed(json!({"payment": null})).await;
        let order = path.rsplit('/').next().unwrap().parse().unwrap();
        let choice = Choice { provider: Provider::Sandbox, method: "card".into(), capture: None };
        self.harness.run(OpenAttempt { order, caller: Caller::Staff, choice });
        self.card_is(&path, PaymentStatus::Captured).await;
        path
    }
}

#[tokio::test]
async fn a_test_order_ships_only_on_request() {
    let mut shop = Shop::with_test_key().await;
    shop.add(600, 1, json!({})).await;
    let order = shop.paid_with_test_money().await;
    assert_eq!(shop.get("/admin/v1/orders?view=to_ship").await["data"], json!([]));
    let line = format!("POST {order}/fulfilments");
    let refused = shop.send(&line, json!({})).await.expect(422);
    assert_eq!(refused["errors"][0]["pointer"], "/allow_test_order");
    let batch = shop.send("POST /admin/v1/fulfilments", json!({"orders": [{"order": "1001"}]})).await;
    assert!(batch.text.contains("this is a test order"), "{}", batch.text);
    shop.send(&line, json!({"allow_test_order": true})).await.expect(201);
}
