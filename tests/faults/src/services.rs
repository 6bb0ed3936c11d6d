//! The services that the shop connects to: PayPal, Sendcloud, and an extension with payments, labels and advice.

use std::time::Duration;

use anyhow::Result;
use net::sim::Random;
use serde_json::{Value, json};
use shop::ids::PaymentId;
use shop::label::ParcelStatus;
use shopnode_contract::payment::PaymentStatus;
use shopnode_fakes::harness::{Fault, Server};
use shopnode_fakes::{extension, paypal, sendcloud};
use tokio::net::TcpListener;

/// The name of the extension's connection.
pub const EXTENSION: &str = "acme";
/// The amount that the extension reports while it is wrong.
pub const WRONG_AMOUNT: i64 = 7_777_777;

/// A fake, and the words that name one of its calls.
type Call<'a> = (&'a Server, &'static str);

pub struct Services {
    pub paypal: paypal::Handle,
    pub extension: extension::Handle,
    pub sendcloud: sendcloud::Handle,
}

/// A label that a carrier has sold.
#[derive(Debug)]
pub struct Sold {
    /// The shop's ID of the label.
    pub reference: String,
    pub is_canceled: bool,
}

impl Services {
    /// Consecutive seeds take turns at the extension's rules, and at whether webhooks reach the `nodes`.
    pub async fn start(seed: u64, mut nodes: Vec<String>) -> Result<Services> {
        if seed % 7 < 3 {
            nodes.clear();
        }
        let any = || TcpListener::bind("127.0.0.1:0");
        let hooks = nodes.iter().map(|node| format!("{node}/hooks/paypal")).collect();
        let services = Services {
            paypal: paypal::serve(any().await?, hooks)?,
            extension: extension::serve(any().await?, nodes)?,
            sendcloud: sendcloud::serve(any().await?)?,
        };
        let mut fake = services.extension.fake();
        fake.set_key_lifetime([0, 700, 0, 3_600, 1][seed as usize % 5]);
        if let Some(rules) = &mut fake.manifest.payments {
            rules.can_cancel = seed % 13 % 4 == 2;
            rules.shop_captures = seed % 13 % 4 == 3;
        }
        if seed % 17 % 3 == 2 {
            let price = json!({"amount": 390, "currency": "EUR"});
            fake.set_advice(json!({"rates": [{"name": "live", "title": "Live", "price": price}]}));
            fake.manifest.only_rates = true;
        }
        drop(fake);
        Ok(services)
    }

    /// The calls that move money or postage, and then the others.
    fn calls(&self) -> ([Call<'_>; 6], [Call<'_>; 7]) {
        let paypal = &self.paypal.server;
        let extension = &self.extension.server;
        let sendcloud = &self.sendcloud.server;
        let effects = [
            (paypal, "POST /orders/ /capture"),
            (paypal, "POST /refund"),
            (extension, "payment.capture"),
            (extension, "refund.create"),
            (extension, "label.buy"),
            (sendcloud, "POST /announce"),
        ];
        let others = [
            (paypal, "POST"),
            (paypal, "GET"),
            (extension, "payment.create"),
            (extension, "payment."),
            (extension, "label."),
            (sendcloud, "GET"),
            (sendcloud, "POST /cancel"),
        ];
        (effects, others)
    }

    /// Loses the response to the next capture, refund and purchase at each service.
    pub fn lose_responses(&self) {
        self.calls().0.into_iter().for_each(|(server, call)| server.inject(call, Fault::LoseResponse));
    }

    /// Makes calls fail, and the extension slow or wrong.
    pub fn disturb(&self, random: &mut Random) {
        self.heal();
        let faults = [Fault::FailBefore, Fault::RateLimit, Fault::LoseResponse, Fault::Hold];
        let (effects, others) = self.calls();
        for (server, call) in effects.into_iter().chain(others) {
            if random.chance(600) {
                server.inject(call, faults[random.below(4) as usize]);
            }
        }
        let mut fake = self.extension.fake();
        fake.delay = Duration::from_millis([0, 500, 2_500, 40_000][random.below(4) as usize]);
        fake.wrong = vec![
            ("payment.get", "/data/amount/amount", json!(WRONG_AMOUNT)),
            ("payment.create", "/data/amount/currency", json!("USD")),
            ("payment.capture", "/data/id", json!("another")),
            ("refund.create", "/data/amount/amount", json!(WRONG_AMOUNT)),
            ("label.buy", "/data/key", json!("another")),
            ("checkout.advise", "/data/rates/0/price/amount", json!(-1)),
        ];
        fake.wrong.retain(|_| random.chance(500));
    }

    /// Ends the faults, and decides the pending captures.
    pub fn heal(&self) {
        [&self.paypal.server, &self.extension.server, &self.sendcloud.server]
            .into_iter()
            .for_each(Server::release);
        for (order, end) in self
            .paypal
            .ledger()
            .iter()
            .zip([paypal::Action::Settle, paypal::Action::Deny].into_iter().cycle())
        {
            self.paypal.act(&order.id, end);
        }
        let mut fake = self.extension.fake();
        fake.delay = Duration::ZERO;
        fake.wrong = Vec::new();
    }

    /// Pays or approves on a page, and closes the tab. Returns false if the page is over.
    pub fn pay(&self, url: &str) -> bool {
        self.paypal.act(url, paypal::Action::ApproveAndClose) || self.extension.fake().pay(url)
    }

    pub fn decline(&self, url: &str) -> bool {
        self.paypal.act(url, paypal::Action::Decline)
            || self.extension.fake().finish(url, PaymentStatus::Failed)
    }

    /// Delivers the parcel of the shop's label, unless the carrier has none that is valid.
    pub fn deliver(&self, label: &str) -> bool {
        if let Some(parcel) = self.sendcloud.parcels().iter().find(|parcel| parcel.reference == label) {
            return parcel.status == "READY_TO_SEND"
                && self.sendcloud.set_status(parcel.id, "DELIVERED").is_some();
        }
        let mut fake = self.extension.fake();
        fake.labels().iter().any(|sold| sold.key == label && fake.track(&sold.id, ParcelStatus::Delivered))
    }

    /// Changes the status of a label at Sendcloud. Returns whether it had the status `from`.
    pub fn move_parcel(&self, label: &str, from: &str, to: &str) -> bool {
        let parcel =
            self.sendcloud.parcels().into_iter().find(|it| it.reference == label && it.status == from);
        parcel.is_some_and(|parcel| self.sendcloud.set_status(parcel.id, to).is_some())
    }

    pub fn labels(&self) -> Vec<Sold> {
        let parcels = self.sendcloud.parcels().into_iter().filter(sendcloud::Parcel::is_bought);
        let labels = self.extension.fake().labels().into_iter();
        parcels
            .map(|parcel| Sold { is_canceled: parcel.status == "CANCELLED", reference: parcel.reference })
            .chain(
                labels.map(|label| Sold { is_canceled: label.cancellation.is_some(), reference: label.key }),
            )
            .collect()
    }

    /// Returns the approvals, charges and refunds in the form of the card processor's ledger. `shop_captures` tells them
    /// from its own entries.
    pub fn ledger(&self) -> Result<Vec<Value>> {
        let mut entries = Vec::new();
        let mut add = |kind: &str,
                       object: &str,
                       attempt: &str,
                       refund: Option<&str>,
                       amount: i64,
                       shop_captures: bool| {
            let order =
                attempt.parse::<PaymentId>().map_err(|_| anyhow::anyhow!("{attempt} is no payment"))?.order();
            let metadata = json!({"order": order, "attempt": attempt, "refund": refund});
            entries.push(json!({
                "kind": kind, "payment_intent": object, "amount": amount, "metadata": metadata, "shop_captures": shop_captures,
            }));
            anyhow::Ok(())
        };
        for order in self.paypal.ledger().iter().filter(|order| order.approval.is_some()) {
            let kind = if order.captured() > 0 { "charge" } else { "approval" };
            add(kind, &order.id, &order.invoice_id, None, order.amount.amount, true)?;
            for refund in &order.refunds {
                add(
                    "refund",
                    &order.id,
                    &order.invoice_id,
                    Some(&refund.custom_id),
                    refund.amount.amount,
                    true,
                )?;
            }
        }
        let fake = self.extension.fake();
        let shop_captures = fake.manifest.payments.as_ref().is_some_and(|rules| rules.shop_captures);
        for payment in fake.payments() {
            let kind = match payment.status {
                PaymentStatus::Paid => "charge",
                PaymentStatus::Approved => "approval",
                _ => continue,
            };
            add(kind, &payment.id, &payment.key, None, payment.amount.amount, shop_captures)?;
            for refund in &payment.refunds {
                let id = refund.key.as_deref().and_then(|key| key.split(':').next());
                add("refund", &payment.id, &payment.key, id, refund.amount.amount, shop_captures)?;
            }
        }
        Ok(entries)
    }
}
