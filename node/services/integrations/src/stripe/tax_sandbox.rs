//! The sandbox as a shop's account at Stripe Tax, for the tests of routes and of the worker.

#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, reason = "test support")]

use serde_json::{Value, json};
use shopnode_base::config::{Config, SecretFile};
use shopnode_fakes::sandbox::{self, Handle, Options};
use tempfile::NamedTempFile;

const KEY: &str = "sk_test_1";

pub struct TaxSandbox {
    sandbox: Handle,
    key_file: NamedTempFile,
    http: reqwest::Client,
}

impl TaxSandbox {
    pub async fn start() -> Self {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let options =
            Options { webhook_urls: Vec::new(), webhook_secret: "whsec".into(), api_key: KEY.into() };
        let key_file = NamedTempFile::new().unwrap();
        std::fs::write(&key_file, KEY).unwrap();
        let http = reqwest::Client::builder().no_proxy().build().unwrap();
        Self { sandbox: sandbox::serve(listener, options).unwrap(), key_file, http }
    }

    pub fn configure(&self, config: &mut Config) {
        config.payments.stripe.base_url = Some(self.sandbox.base_url().parse().unwrap());
        config.payments.stripe.key_file = Some(SecretFile::new(self.key_file.path().to_str().unwrap()));
    }

    pub async fn control(&self, control: Value) {
        let request = self.http.post(format!("{}/sandbox/control", self.sandbox.base_url())).json(&control);
        assert_eq!(request.send().await.unwrap().status(), 200, "{control}");
    }

    /// Returns the account's webhook endpoints.
    pub async fn endpoints(&self) -> Vec<Value> {
        let request =
            self.http.get(format!("{}/v1/webhook_endpoints", self.sandbox.base_url())).bearer_auth(KEY);
        let list: Value = request.send().await.unwrap().json().await.unwrap();
        list["data"].as_array().unwrap().clone()
    }

    /// Makes the next requests about tax fail.
    pub async fn fail(&self, fault: &str, times: u32) {
        self.control(json!({"faults": [{"fault": fault, "on": "tax", "times": times}]})).await;
    }

    pub async fn report(&self) -> Value {
        let request = self.http.get(format!("{}/sandbox/tax", self.sandbox.base_url()));
        request.send().await.unwrap().json().await.unwrap()
    }

    pub async fn calculations(&self) -> u64 {
        self.report().await["calculations"].as_u64().unwrap()
    }
}
