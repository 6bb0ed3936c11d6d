//! Sales that go wrong. They share their orders with the other actions, so the steps come in any order.

use std::time::Duration;

use anyhow::Result;
use reqwest::Method;
use serde_json::{Value, json};
use tokio::time::sleep;

use super::actions::euros;
use super::tangles::{TANGLED, return_of_a_unit};
use super::{ADDED_BY_EDITS, Acknowledged, STOCK, Trade, text};
use crate::invariants::{each, number};

/// The rarer actions, with their weights.
pub const INCIDENTS: [(&str, u64); 14] = [
    ("price reduction", 3),
    ("tax correction", 2),
    ("part payment", 2),
    ("write-off", 1),
    ("lost dispute", 2),
    ("won dispute", 1),
    ("refund at the processor", 4),
    (TANGLED, 3),
    ("edit", 3),
    ("exchange", 3),
    ("withdrawal", 3),
    ("limited order", 6),
    ("limited edit", 2),
    ("limited exchange", 2),
];
/// What follows from some of them, and must also happen in a run.
pub const CONSEQUENCES: [&str; 12] = [
    "waiting money",
    "classification",
    "failed refund",
    "repeated refund",
    "return of an exchange",
    "withdrawn parcel",
    "separate test document",
    "limited order above the limit",
    "limited edit above the limit",
    "limited exchange above the limit",
    "canceled limited order",
    "expired limited order",
];

impl Trade {
    pub(super) async fn cause(&self, action: &'static str) -> Result<()> {
        let Some(placed) = self.recent(8, Acknowledged::is_order) else { return Ok(()) };
        let id = text(&placed.response, "id");
        let (verb, body) = match action {
            "price reduction" => {
                let amount = euros(self.between(1, 700));
                let line = self.chance(60).then_some(0);
                ("adjustments", json!({"reason": "price_reduction", "amount": amount, "line": line}))
            }
            "tax correction" => ("adjustments", json!({"reason": "tax_correction", "proof": "certificate"})),
            "edit" => {
                let remove = Vec::from_iter(self.chance(60).then(|| json!({"line": 0, "quantity": 1})));
                ("edits", json!({"add": [{"sku": ADDED_BY_EDITS, "quantity": 1}], "remove": remove}))
            }
            "part payment" | "write-off" => return self.sell_by_invoice(action == "write-off").await,
            TANGLED => return self.tangle().await,
            "limited order" => return self.order_limited().await,
            "limited edit" | "limited exchange" => return self.change_limited(action).await,
            "exchange" => return self.exchange(id).await,
            "withdrawal" => return self.withdraw(&placed).await,
            _ => return self.act_at_the_processor(action, id).await,
        };
        self.change(action, id, verb, body).await.map(drop)
    }

    async fn sell_by_invoice(&self, writes_off: bool) -> Result<()> {
        let order = self.order("company", json!({"provider": "manual"}));
        let Some(order) = self.post("order by invoice", "/store/v1/orders", order).await? else {
            return Ok(());
        };
        let id = text(&order, "id");
        let part = || json!({"amount": euros(self.between(1, 1_400))});
        self.change("part payment", id, "mark-paid", part()).await?;
        if writes_off {
            self.change("shipment", id, "fulfilments", json!({})).await?;
            self.change("write-off", id, "adjustments", json!({"reason": "write_off"})).await?;
        }
        // This one may be too much, or come after the write-off.
        if self.chance(40) {
            self.change("part payment", id, "mark-paid", part()).await?;
        }
        if self.chance(30) {
            let path = format!("/admin/v1/payments/{}/reverse", text(&order["payment_attempt"], "id"));
            self.post("reversal", &path, json!({"received": euros(self.between(0, 1))})).await?;
        }
        Ok(())
    }

    async fn exchange(&self, id: &str) -> Result<()> {
        if !self.reserve(id) {
            return Ok(());
        }
        self.change("shipment", id, "fulfilments", json!({})).await?;
        self.exchange_a_unit(id).await.map(drop)
    }

    /// Returns the return. The new item often comes back too.
    pub(super) async fn exchange_a_unit(&self, id: &str) -> Result<Option<Value>> {
        let lines = json!([{"sku": STOCK[self.between(0, 1) as usize].0, "quantity": 1}]);
        let body = return_of_a_unit(json!({"exchange": {"lines": lines, "payment": "later"}}));
        let Some(returned) = self.change("exchange", id, "returns", body).await? else { return Ok(None) };
        if let Some(new) = returned["settlement"]["exchange_order_id"].as_str().filter(|_| self.chance(70)) {
            self.change("shipment", new, "fulfilments", json!({})).await?;
            self.change("return of an exchange", new, "returns", return_of_a_unit(json!({}))).await?;
        }
        Ok(Some(returned))
    }

    async fn withdraw(&self, placed: &Acknowledged) -> Result<()> {
        let id = text(&placed.response, "id");
        if self.chance(50) {
            self.change("shipment", id, "fulfilments", json!({})).await?;
        }
        let body = json!({"name": "Ada", "email": placed.request.body["email"], "order_id": id});
        let Some(receipt) = self.post("withdrawal", "/store/v1/withdrawals", body).await? else {
            return Ok(());
        };
        let path = format!("/admin/v1/withdrawals/{}", text(&receipt, "id"));
        let withdrawal = self.look_at(&path).await?;
        if each(&withdrawal, "to_cancel").next().is_some() {
            self.post("withdrawn items", &format!("{path}/cancel-items"), json!({})).await?;
        }
        for parcel in each(&withdrawal, "return_ids").filter_map(Value::as_str) {
            let body = json!({"restock": true, "refund": {}});
            self.post("withdrawn parcel", &format!("/admin/v1/returns/{parcel}/receive"), body).await?;
        }
        Ok(())
    }

    /// Refunds or disputes a charge, so that only a webhook or a look-up tells the shop.
    async fn act_at_the_processor(&self, action: &str, id: &str) -> Result<()> {
        let order = self.look_at(&format!("/admin/v1/orders/{id}")).await?;
        let charged = each(&order, "payment_attempts")
            .find(|payment| payment["provider"] == "sandbox" && number(payment, "captured") > 0);
        let Some(payment) = charged.filter(|_| self.reserve(id)) else { return Ok(()) };
        let intent = text(payment, "provider_object");
        if action == "refund at the processor" {
            return self.refund_at_the_processor(intent).await;
        }
        self.open_dispute(intent).await?;
        sleep(Duration::from_millis(self.between(0, 600))).await;
        self.decide_dispute(intent, action == "lost dispute").await
    }

    pub(super) async fn refund_at_the_processor(&self, intent: &str) -> Result<()> {
        let body = json!({"dashboard_refund": {"payment_intent": intent, "amount": self.between(1, 700)}});
        // The processor refuses during a dispute, and more than the charge has left.
        let is_made = self.cards.post("/sandbox/control", &body).await?.status == 200;
        self.count("refund at the processor", is_made.into());
        Ok(())
    }

    pub(super) async fn open_dispute(&self, intent: &str) -> Result<()> {
        self.set_dispute(intent, "needs_response").await
    }

    pub(super) async fn decide_dispute(&self, intent: &str, is_lost: bool) -> Result<()> {
        let outcome = if is_lost { "lost" } else { "won" };
        self.set_dispute(intent, outcome).await?;
        self.history.borrow_mut().disputes.insert(intent.to_owned(), outcome);
        self.count(&format!("{outcome} dispute"), 1);
        Ok(())
    }

    async fn set_dispute(&self, intent: &str, status: &str) -> Result<()> {
        let body = json!({"dispute": {"payment_intent": intent, "status": status}});
        self.cards.post("/sandbox/control", &body).await?.expect(200).map(drop)
    }

    /// Returns false if the order has had an exchange, a dispute or a refund at the processor. Two of them can return more than
    /// a shared order costs. They meet on [tangled orders](super::tangles), whose credits are known.
    pub(super) fn reserve(&self, id: &str) -> bool {
        self.history.borrow_mut().reserved.insert(id.to_owned())
    }

    /// Returns null if the node does not serve the request.
    pub(super) async fn look_at(&self, path: &str) -> Result<Value> {
        Ok(self.try_get(path, &[]).await?.map(|response| response.json()).unwrap_or_default())
    }

    pub(super) async fn change(
        &self,
        action: &'static str,
        order: &str,
        verb: &str,
        body: Value,
    ) -> Result<Option<Value>> {
        self.post(action, &format!("/admin/v1/orders/{order}/{verb}"), body).await
    }

    pub(super) async fn post(&self, action: &'static str, path: &str, body: Value) -> Result<Option<Value>> {
        self.write(self.request(action, Method::POST, path, body)).await
    }
}
