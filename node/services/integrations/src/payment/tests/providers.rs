//! Starts each adapter with its fake, and acts there as the buyer, the staff or the network.

use std::sync::Arc;
use std::time::Duration;

use serde::Serialize;
use serde_json::json;
use shop::payment::Rules;
use shop::providers::{Account, Connection};
use shopnode_base::config::Config;
use shopnode_base::secrets::SealKey;
use shopnode_contract::payment::PaymentStatus;
use shopnode_contract::signature;
use shopnode_fakes::harness::Fault;
use shopnode_fakes::{extension, paypal};
use tokio::net::TcpListener;

use super::Page;
use crate::checked::Checked;
use crate::connections::Connections;
use crate::extension::{ADAPTER, SigningKeys, URL};
use crate::payment::{CaptureMode, HostedPayments, Operation};
use crate::stripe::against_sandbox::harness::{Harness, KEY, euro};

pub(super) struct Provider {
    pub adapter: Box<dyn HostedPayments>,
    /// `Manual` if no money moves until the shop captures it.
    pub capture: CaptureMode,
    pub can_close: bool,
    pub can_search: bool,
    fake: Fake,
}

enum Fake {
    Stripe(Box<Harness>),
    PayPal(paypal::Handle),
    Extension(extension::Handle),
}

impl Provider {
    pub async fn stripe(capture: CaptureMode) -> Self {
        let harness = Box::new(Harness::start().await);
        let adapter = Box::new(harness.adapter(KEY, Duration::from_secs(30)));
        Self { adapter, capture, can_close: true, can_search: true, fake: Fake::Stripe(harness) }
    }

    pub async fn paypal() -> Self {
        let fake = paypal::serve(TcpListener::bind("127.0.0.1:0").await.unwrap(), Vec::new()).unwrap();
        let mut config = Config::default();
        config.payments.paypal.base_url = Some(fake.server.base_url().parse().unwrap());
        let rules = crate::paypal::rules();
        let can_close = rules.can_close;
        let stored = connection(crate::paypal::NAME, paypal::CLIENT_ID, rules);
        let adapter = connect(&config, stored, &paypal::SECRET);
        Self { adapter, capture: CaptureMode::Manual, can_close, can_search: false, fake: Fake::PayPal(fake) }
    }

    /// The extension at which the shop captures can also close its pages.
    pub async fn extension(capture: CaptureMode) -> Self {
        let fake = extension::serve(TcpListener::bind("127.0.0.1:0").await.unwrap(), Vec::new()).unwrap();
        let shop_captures = capture == CaptureMode::Manual;
        let can_close = shop_captures;
        fake.fake().manifest.payments.as_mut().unwrap().shop_captures = shop_captures;
        fake.fake().manifest.payments.as_mut().unwrap().can_cancel = can_close;
        let mut config = Config::default();
        config.outbound.enabled = true;
        config.webhooks.allow_networks = vec!["127.0.0.0/8".parse().unwrap()];
        let rules = Rules { can_close, shop_captures, ..Rules::default() };
        let mut stored = connection(ADAPTER, &fake.fake().manifest.account, rules);
        stored.settings.insert(URL.to_owned(), fake.server.base_url());
        let keys = SigningKeys { current: signature::key(extension::SECRET).unwrap(), replaced: Vec::new() };
        let adapter = connect(&config, stored, &keys);
        Self { adapter, capture, can_close, can_search: true, fake: Fake::Extension(fake) }
    }

    /// Returns whether the buyer could still use the page.
    pub async fn approve(&self, page: &Page) -> bool {
        match &self.fake {
            Fake::Stripe(fake) => fake.bank_page(&page.url, "pay").await == 303,
            Fake::PayPal(fake) => fake.act(&page.id, paypal::Action::Approve),
            Fake::Extension(fake) => fake.fake().pay(&page.id),
        }
    }

    /// The next call is executed, but gets no response.
    pub async fn lose_response(&self, operation: Operation) {
        let (request, call) = match operation {
            Operation::Authorize => ("POST /orders", "payment.create"),
            Operation::Capture => ("POST /capture", "payment.capture"),
            Operation::Refund => ("POST /refund", "refund.create"),
            other => panic!("not every provider has the call {other:?}"),
        };
        match &self.fake {
            Fake::Stripe(fake) => fake.fault("drop_after").await,
            Fake::PayPal(fake) => fake.server.inject(request, Fault::LoseResponse),
            Fake::Extension(fake) => fake.server.inject(call, Fault::LoseResponse),
        }
    }

    pub async fn forget_keys(&self) {
        match &self.fake {
            Fake::Stripe(fake) => drop(fake.control(json!({"forget_keys": true})).await),
            Fake::PayPal(fake) => fake.set_key_lifetime(Duration::ZERO),
            Fake::Extension(fake) => fake.fake().set_key_lifetime(0),
        }
    }

    pub async fn refund_rest_in_dashboard(&self, id: &str) {
        let rest: i64 = self.ledger().await.iter().sum();
        match &self.fake {
            Fake::Stripe(fake) => {
                fake.control(json!({"dashboard_refund": {"payment_intent": id, "amount": rest}})).await;
            }
            Fake::PayPal(fake) => assert!(fake.act(id, paypal::Action::Refund)),
            Fake::Extension(fake) => assert!(fake.fake().refund_outside(id, euro(rest))),
        }
    }

    /// Returns the money that has moved, by the fake's own books. Refunds are negative.
    pub async fn ledger(&self) -> Vec<i64> {
        let mut moved = Vec::new();
        match &self.fake {
            Fake::Stripe(fake) => {
                for entry in fake.ledger_entries().await {
                    let amount = entry["amount"].as_i64().unwrap();
                    match entry["kind"].as_str().unwrap() {
                        "charge" | "capture" => moved.push(amount),
                        "refund" => moved.push(-amount),
                        other => assert_eq!(other, "authorization"),
                    }
                }
            }
            Fake::PayPal(fake) => {
                for order in fake.ledger() {
                    moved.extend(order.capture.is_some().then_some(order.amount.amount));
                    moved.extend(order.refunds.iter().map(|refund| -refund.amount.amount));
                }
            }
            Fake::Extension(fake) => {
                for payment in fake.fake().payments() {
                    moved.extend((payment.status == PaymentStatus::Paid).then_some(payment.amount.amount));
                    moved.extend(payment.refunds.iter().map(|refund| -refund.amount.amount));
                }
            }
        }
        moved
    }
}

fn connection(adapter: &str, account: &str, rules: Rules) -> Connection {
    let account = Account { id: account.to_owned(), ..Account::default() };
    Connection { payments: Some(rules), ..Connection::new("acme".parse().unwrap(), adapter, "Acme", account) }
}

/// Returns the adapter as the worker gets it.
fn connect(config: &Config, mut stored: Connection, credentials: &impl Serialize) -> Box<dyn HostedPayments> {
    let seal = SealKey::create(tempfile::tempdir().unwrap().path()).unwrap();
    let connections = Connections::new(config, Arc::new(seal)).unwrap();
    connections.seal(&mut stored, credentials).unwrap();
    Box::new(Checked { client: Ok(connections.hosted(&stored).unwrap()), attempt: None })
}
