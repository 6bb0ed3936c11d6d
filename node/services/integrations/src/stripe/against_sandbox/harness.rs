//! Starts a sandbox for one test and an adapter for it, and has the helpers that these tests share.

use std::time::Duration;

use secrecy::SecretString;
use serde_json::{Value, json};
use shop::{Currency, Money};
use shopnode_fakes::sandbox::{self, Handle, Options};
use tokio::net::TcpListener;

use crate::payment::{Authorize, CaptureMode, IdempotencyKey, Operation};
use crate::stripe::{Stripe, StripeConfig};

pub(crate) const KEY: &str = "sk_sandbox";
pub(crate) const WEBHOOK_SECRET: &str = "whsec_sandbox";

pub(crate) struct Harness {
    sandbox: Handle,
    pub stripe: Stripe,
    http: reqwest::Client,
}

impl Harness {
    pub(crate) async fn start() -> Harness {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let options = Options {
            webhook_urls: Vec::new(),
            webhook_secret: SecretString::from(WEBHOOK_SECRET),
            api_key: SecretString::from(KEY),
        };
        let sandbox = sandbox::serve(listener, options).unwrap();
        let stripe = adapter(&sandbox.base_url(), KEY, Duration::from_secs(10));
        // The hosted page redirects to a shop that does not exist here.
        let http = reqwest::Client::builder()
            .no_proxy()
            .redirect(reqwest::redirect::Policy::none())
            .build()
            .unwrap();
        Harness { sandbox, stripe, http }
    }

    /// Returns an adapter with another deadline or key.
    pub(crate) fn adapter(&self, key: &str, total_timeout: Duration) -> Stripe {
        adapter(&self.sandbox.base_url(), key, total_timeout)
    }

    /// Sets how the sandbox behaves.
    pub(crate) async fn control(&self, control: Value) -> Value {
        let response = self
            .http
            .post(format!("{}/sandbox/control", self.sandbox.base_url()))
            .json(&control)
            .send()
            .await
            .unwrap();
        assert_eq!(response.status(), 200, "{control}");
        response.json().await.unwrap()
    }

    pub(crate) async fn fault(&self, fault: &str) {
        self.control(json!({"faults": [{"fault": fault}]})).await;
    }

    /// Returns the ledger's entries, in short: `charge 1998`, `refund 500`…
    pub(crate) async fn ledger(&self) -> Vec<String> {
        let ledger = self.ledger_entries().await;
        let line = |entry: &Value| format!("{} {}", entry["kind"].as_str().unwrap(), entry["amount"]);
        ledger.iter().map(line).collect()
    }

    pub(crate) async fn ledger_entries(&self) -> Vec<Value> {
        let url = format!("{}/sandbox/ledger", self.sandbox.base_url());
        let ledger: Value = self.http.get(url).send().await.unwrap().json().await.unwrap();
        ledger["data"].as_array().unwrap().clone()
    }

    /// Answers on the bank's page, as the card's holder does.
    pub(crate) async fn bank_page(&self, url: &str, outcome: &str) -> u16 {
        let form = [("outcome", outcome)];
        self.http.post(url).form(&form).send().await.unwrap().status().as_u16()
    }

    pub(crate) async fn get(&self, url: &str) -> (u16, String) {
        let response = self.http.get(url).send().await.unwrap();
        (response.status().as_u16(), response.text().await.unwrap())
    }

    pub(crate) fn base_url(&self) -> String {
        self.sandbox.base_url()
    }
}

fn adapter(base_url: &str, key: &str, total_timeout: Duration) -> Stripe {
    let config = StripeConfig::new("sandbox", base_url, SecretString::from(key));
    Stripe::new(StripeConfig { total_timeout, ..config }).unwrap()
}

pub(crate) fn euro(amount: i64) -> Money {
    Money::new(amount, Currency::EUR)
}

pub(crate) fn key(operation: Operation) -> IdempotencyKey {
    IdempotencyKey::new("pay_1", operation, 1)
}

/// Charges 19.98 EUR to this card, with automatic capture.
pub(crate) fn authorize(method: &str) -> Authorize {
    Authorize {
        key: key(Operation::Authorize),
        attempt_id: "pay_1".to_owned(),
        order_id: "ord_1".to_owned(),
        amount: euro(1998),
        method: method.to_owned(),
        capture: CaptureMode::Automatic,
        confirm_key: None,
        return_path: None,
        traceparent: Some("00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01".to_owned()),
    }
}

pub(crate) fn reserve(method: &str) -> Authorize {
    Authorize { capture: CaptureMode::Manual, ..authorize(method) }
}
