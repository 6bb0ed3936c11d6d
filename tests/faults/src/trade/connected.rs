//! Payments and labels at the [connected services](crate::services). All other actions also happen to their orders.

use std::time::Duration;

use anyhow::Result;
use serde_json::{Value, json};
use shopnode_fakes::paypal::Action;
use shopnode_fakes::sendcloud;
use tokio::time::sleep;

use super::actions::euros;
use super::{Acknowledged, Trade, text};
use crate::services::EXTENSION;

/// The actions, with their weights.
pub const CONNECTED: [(&str, u64); 5] =
    [("connected order", 12), ("late payment", 5), ("label", 12), ("label cancellation", 3), ("delivery", 5)];
/// What the records must show in a run.
pub const CONNECTED_RESULTS: [&str; 11] = [
    "abandoned page",
    "captured payment at paypal",
    "captured payment at acme",
    "refund at paypal",
    "refund at acme",
    "bought label at sendcloud",
    "bought label at acme",
    "canceled label",
    "failed label",
    "delivered label",
    "live rate",
];

impl Trade {
    pub(super) async fn use_service(&self, action: &'static str) -> Result<()> {
        let label = self.recent(3, |write| write.request.action == "label");
        let (path, body) = match (action, label.as_ref().map(|label| text(&label.response, "id"))) {
            ("connected order" | "late payment", _) => {
                return self.buy_on_page(action == "late payment").await;
            }
            ("label cancellation", Some(id)) => {
                // A colleague has begun to cancel it on Sendcloud's website.
                if self.chance(40) && self.services.move_parcel(id, "READY_TO_SEND", "CANCELLING") {
                    let path = format!("/admin/v1/labels/{id}/refresh");
                    self.post("cancellation at the carrier", &path, Value::Null).await?;
                    sleep(Duration::from_millis(self.between(0, 400))).await;
                    self.services.move_parcel(id, "CANCELLING", "CANCELLED");
                }
                (format!("/admin/v1/labels/{id}/cancel"), json!({}))
            }
            ("delivery", Some(id)) if self.services.deliver(id) => {
                (format!("/admin/v1/labels/{id}/refresh"), Value::Null)
            }
            ("label", _) => {
                let Some(order) = self.recent(8, Acknowledged::is_order) else { return Ok(()) };
                // Two of the staff at once. Both carriers refuse 40 kg.
                let request = || {
                    let body = self.label(if self.chance(15) { 40_000 } else { 500 });
                    self.change(action, text(&order.response, "id"), "labels", body)
                };
                let (first, second) = tokio::join!(biased; request(), request());
                return first.and(second).map(drop);
            }
            _ => return Ok(()),
        };
        self.post(action, &path, body).await.map(drop)
    }

    pub fn connected_payment(&self) -> Value {
        json!({"provider": "connected", "method": self.pick(&["paypal", EXTENSION])})
    }

    pub fn label(&self, weight_grams: u32) -> Value {
        let (connection, service) =
            if self.chance(50) { ("sendcloud", sendcloud::HOME) } else { (EXTENSION, "home") };
        json!({
            "connection": connection, "service": service, "weight_grams": weight_grams,
            "street": "Main St", "house_number": "1", "allow_test_label": true,
        })
    }

    /// A late buyer pays on the page after the order was canceled, or paid by card.
    async fn buy_on_page(&self, is_late: bool) -> Result<()> {
        let order = self.order("buyer", self.connected_payment());
        let Some(order) = self.post("connected order", "/store/v1/orders", order).await? else {
            return Ok(());
        };
        let id = text(&order, "id");
        let Some(attempt) = self.await_attempt(id, "requires_action").await? else { return Ok(()) };
        let url = text(&attempt["next_action"], "url");
        if is_late {
            if self.chance(60) {
                self.change("cancellation", id, "cancel", json!({})).await?;
            } else {
                self.post("abandoned page", &format!("/store/v1/orders/{id}/cancel-payment"), json!({}))
                    .await?;
                self.await_attempt(id, "canceled").await?;
                self.post("payment", &format!("/store/v1/orders/{id}/payment-attempts"), self.card()).await?;
            }
            sleep(Duration::from_millis(self.between(0, 400))).await;
            self.count("late payment", self.services.pay(url).into());
        } else if self.chance(10) {
            self.services.decline(url);
        } else if self.chance(15) && self.services.paypal.act(url, Action::PayLater) {
            self.count("pending capture", 1);
        } else if self.chance(15) && self.services.paypal.act(url, Action::RefuseAddress) {
            self.count("refused address", 1);
        } else if self.services.pay(url) && self.await_attempt(id, "captured").await?.is_some() {
            self.change("goodwill", id, "refunds", json!({"amount": euros(self.between(1, 600))})).await?;
            let label = self.change("label", id, "labels", self.label(500)).await?;
            if let Some(label) = label.filter(|_| self.chance(40)) {
                self.refund_and_cancel(id, text(&label, "id")).await?;
            }
        }
        Ok(())
    }

    /// Staff refund one unit or everything, and only then remember the label.
    async fn refund_and_cancel(&self, order: &str, label: &str) -> Result<()> {
        sleep(Duration::from_millis(self.between(200, 800))).await;
        let refund = if self.chance(70) { json!({}) } else { json!({"lines": [{"line": 0, "quantity": 1}]}) };
        self.change("refund after a label", order, "refunds", refund).await?;
        self.post("label cancellation", &format!("/admin/v1/labels/{label}/cancel"), json!({}))
            .await
            .map(drop)
    }

    /// Returns the order's last attempt, unless it takes seconds to get this status.
    pub(super) async fn await_attempt(&self, order: &str, status: &str) -> Result<Option<Value>> {
        for pause_ms in [200, 400, 800, 1_200] {
            sleep(Duration::from_millis(pause_ms)).await;
            let attempt = self.look_at(&format!("/admin/v1/orders/{order}")).await?["payment_attempt"].take();
            if attempt["status"] == status {
                return Ok(Some(attempt));
            }
        }
        Ok(None)
    }
}
