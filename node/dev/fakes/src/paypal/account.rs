//! The fake's state, and what happens to an order outside the API.

use std::collections::BTreeMap;
use std::time::Duration;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use shop::Money;
use tokio::sync::mpsc;
use tokio::time::Instant;

use super::{SECRET, objects};
use crate::harness::Keys;

const HOUR: Duration = Duration::from_secs(3_600);

pub struct Account {
    pub secret: String,
    pub tokens: Keys<()>,
    /// Whether the app has the feature "Customer disputes".
    pub shows_disputes: bool,
    /// Whether the app has the feature "Transaction search".
    pub shows_transactions: bool,
    /// Whether an order can lose its address. The documents leave that open.
    pub removes_addresses: bool,
    /// After this time, an order that was not captured is not found.
    pub order_lifetime: Duration,
    pub orders: BTreeMap<String, Order>,
    pub webhooks: Vec<Value>,
    pub last_event: Value,
    /// The ID of what each request created.
    pub(super) order_keys: Keys<String>,
    pub(super) refund_keys: Keys<String>,
    pub(super) base_url: String,
    last_id: i64,
    outbox: mpsc::Sender<Value>,
}

#[derive(Clone, Serialize)]
pub struct Order {
    pub id: String,
    pub invoice_id: String,
    pub custom_id: String,
    pub amount: Money,
    /// The request that created it.
    pub request: Value,
    pub approval: Option<Action>,
    pub capture: Option<Capture>,
    pub refunds: Vec<Refund>,
    pub dispute: Option<Dispute>,
    #[serde(skip)]
    pub(super) created_at: Instant,
}

#[derive(Clone, Serialize)]
pub struct Capture {
    pub id: String,
    /// `COMPLETED`, `PENDING` or `DECLINED`.
    pub status: &'static str,
}

#[derive(Clone, Serialize)]
pub struct Refund {
    pub id: String,
    pub invoice_id: String,
    pub custom_id: String,
    pub amount: Money,
    /// `COMPLETED`, unless a test changes it.
    pub status: &'static str,
    pub created_s: i64,
}

#[derive(Clone, Serialize)]
pub struct Dispute {
    pub id: String,
    pub stage: &'static str,
    pub outcome: Option<&'static str>,
    pub amount: Money,
    /// Seconds since 1970.
    pub created_s: i64,
    pub updated_s: i64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Action {
    Approve,
    /// The buyer approves, and does not return to the shop.
    ApproveAndClose,
    /// The buyer approves, and the capture is refused with `INSTRUMENT_DECLINED`.
    Decline,
    /// The buyer approves, and the capture is pending until `Settle` or `Deny`.
    PayLater,
    /// As `PayLater`, but the merchant has to accept the payment.
    AwaitMerchant,
    /// The buyer approves, and the capture is refused with `SHIPPING_ADDRESS_INVALID` while the order has an address.
    RefuseAddress,
    Settle,
    Deny,
    /// The merchant refunds the rest on PayPal's website.
    Refund,
    /// The buyer opens an inquiry.
    Dispute,
    /// The inquiry becomes a claim.
    Escalate,
    Win,
    Lose,
}

impl Order {
    /// Returns the minor units that the buyer was charged.
    pub fn captured(&self) -> i64 {
        if self.capture.as_ref().is_some_and(|it| it.status == "COMPLETED") { self.amount.amount } else { 0 }
    }

    pub fn refunded(&self) -> i64 {
        let counted = self.refunds.iter().filter(|it| matches!(it.status, "COMPLETED" | "PENDING"));
        counted.map(|refund| refund.amount.amount).sum()
    }

    fn rest(&self) -> Money {
        Money::new(self.captured() - self.refunded(), self.amount.currency)
    }

    pub(super) fn actions(&self) -> &'static [Action] {
        match (self.capture.as_ref().map(|capture| capture.status), &self.dispute) {
            (None, _) => &[
                Action::Approve,
                Action::ApproveAndClose,
                Action::Decline,
                Action::PayLater,
                Action::AwaitMerchant,
                Action::RefuseAddress,
            ],
            (Some("PENDING"), _) => &[Action::Settle, Action::Deny],
            (_, Some(Dispute { stage: "INQUIRY", outcome: None, .. })) => {
                &[Action::Escalate, Action::Win, Action::Lose]
            }
            (_, Some(Dispute { outcome: None, .. })) => &[Action::Win, Action::Lose],
            (_, None) if self.captured() > self.refunded() => &[Action::Refund, Action::Dispute],
            _ => &[],
        }
    }
}

impl Account {
    pub(super) fn new(base_url: String, outbox: mpsc::Sender<Value>) -> Account {
        Account {
            secret: SECRET.to_owned(),
            tokens: Keys::new(9 * HOUR),
            shows_disputes: true,
            shows_transactions: true,
            removes_addresses: true,
            order_lifetime: 6 * HOUR,
            orders: BTreeMap::new(),
            webhooks: Vec::new(),
            last_event: Value::Null,
            order_keys: Keys::new(6 * HOUR),
            refund_keys: Keys::new(45 * 24 * HOUR),
            base_url,
            // A shop that keeps its data must not see an ID again after the fake restarts.
            last_id: Timestamp::now().as_microsecond(),
            outbox,
        }
    }

    pub(super) fn new_id(&mut self) -> String {
        self.last_id += 1;
        format!("FAKE{:013X}", self.last_id)
    }

    pub(super) fn order(&self, id: &str) -> Option<Order> {
        let is_kept = |it: &&Order| it.capture.is_some() || it.created_at.elapsed() < self.order_lifetime;
        self.orders.get(id).filter(is_kept).cloned()
    }

    /// Stores a changed order, and sends the event.
    pub(super) fn store(&mut self, order: &Order, event_type: &str, resource: &Value) {
        self.orders.insert(order.id.clone(), order.clone());
        self.last_event =
            json!({"id": format!("WH-{}", self.new_id()), "event_type": event_type, "resource": resource});
        let _ = self.outbox.try_send(self.last_event.clone());
    }

    pub(super) fn capture(&mut self, order: &mut Order, status: &'static str) {
        let id = order.capture.take().map_or_else(|| self.new_id(), |capture| capture.id);
        order.capture = Some(Capture { id, status });
        self.store(order, &format!("PAYMENT.CAPTURE.{status}"), &objects::capture(order));
    }

    /// A refund without references of its own shows those of the payment.
    pub(super) fn refund(&mut self, order: &mut Order, amount: Money, request: &Value) -> Refund {
        let refund = Refund {
            id: self.new_id(),
            invoice_id: request["invoice_id"].as_str().unwrap_or(&order.invoice_id).to_owned(),
            custom_id: request["custom_id"].as_str().unwrap_or(&order.custom_id).to_owned(),
            amount,
            status: "COMPLETED",
            created_s: Timestamp::now().as_second(),
        };
        order.refunds.push(refund.clone());
        self.store(order, "PAYMENT.CAPTURE.REFUNDED", &objects::refund(&refund));
        refund
    }

    fn dispute(
        &mut self,
        order: &mut Order,
        stage: &'static str,
        outcome: Option<&'static str>,
        event: &str,
    ) {
        let id = format!("PP-D-{}", order.id);
        let updated_s = Timestamp::now().as_second();
        let (amount, created_s) =
            order.dispute.as_ref().map_or((order.rest(), updated_s), |it| (it.amount, it.created_s));
        order.dispute = Some(Dispute { id, stage, outcome, amount, created_s, updated_s });
        self.store(order, &format!("CUSTOMER.DISPUTE.{event}"), &objects::dispute(order, true));
    }

    pub(super) fn act(&mut self, id: &str, action: Action) -> Option<Order> {
        let mut order = self.order(id).filter(|order| order.actions().contains(&action))?;
        let stage = order.dispute.as_ref().map_or("INQUIRY", |dispute| dispute.stage);
        match action {
            Action::Approve
            | Action::ApproveAndClose
            | Action::Decline
            | Action::PayLater
            | Action::AwaitMerchant
            | Action::RefuseAddress => {
                order.approval = Some(action);
                let resource = objects::order(&order, &self.base_url);
                self.store(&order, "CHECKOUT.ORDER.APPROVED", &resource);
            }
            Action::Settle => self.capture(&mut order, "COMPLETED"),
            Action::Deny => self.capture(&mut order, "DECLINED"),
            Action::Refund => {
                let rest = order.rest();
                self.refund(&mut order, rest, &Value::Null);
            }
            Action::Dispute => self.dispute(&mut order, stage, None, "CREATED"),
            Action::Escalate => self.dispute(&mut order, "CHARGEBACK", None, "UPDATED"),
            Action::Win => self.dispute(&mut order, stage, Some("RESOLVED_SELLER_FAVOUR"), "RESOLVED"),
            Action::Lose => self.dispute(&mut order, stage, Some("RESOLVED_BUYER_FAVOUR"), "RESOLVED"),
        }
        Some(order)
    }
}
