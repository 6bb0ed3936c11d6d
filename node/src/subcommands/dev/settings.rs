//! The configuration of a development node: the shipped file with the addresses of this start.

use std::net::SocketAddr;
use std::path::Path;

use anyhow::{Context, Result};
use shopnode_base::config::{Config, SHIPPED, text_with};
use shopnode_base::data_dir::write_private;
use toml::Value;

use super::home::Secrets;

/// The account at the SMS catcher, and the number that sends the messages.
pub const SMS_ACCOUNT: &str = "ACdev";
const SMS_FROM: &str = "+15005550006";
const LOOPBACK: [&str; 2] = ["127.0.0.0/8", "::1"];

pub struct Settings<'a> {
    pub sandbox_url: String,
    pub paypal_url: String,
    pub smtp: SocketAddr,
    pub sms_url: String,
    pub sendcloud_url: String,
    pub meta_url: String,
    pub secrets: &'a Secrets,
}

impl Settings<'_> {
    /// Returns the configuration of a new node in `data`. All nodes run on one host, so each is named after its
    /// directory in logs and traces.
    pub fn of_new(&self, data: &Path, http: SocketAddr, cluster: SocketAddr) -> Result<String> {
        let mut settings = self.of_this_start(http)?;
        if let Some(name) = data.file_name() {
            settings.push(("node.name", path(Path::new(name))));
        }
        settings.push(("cluster.listen", Value::from(cluster.to_string())));
        settings.push(("cluster.name", Value::from("dev")));
        // Nobody looks at most of the demo's images.
        settings.push(("storage.prepare_images", Value::from(false)));
        settings.push(("payments.sandbox.enabled", Value::from(true)));
        settings.push(("payments.sandbox.key_file", path(&self.secrets.card_processor_file)));
        settings.push(("payments.sandbox.webhook_secret_file", path(&self.secrets.webhook_file)));
        settings.push(("mail.smtp_tls", Value::from("none")));
        settings.push(("sms.account", Value::from(SMS_ACCOUNT)));
        settings.push(("sms.token_file", path(&self.secrets.sms_file)));
        settings.push(("sms.from", Value::from(SMS_FROM)));
        settings.push(("webhooks.allow_networks", Value::from(LOOPBACK.to_vec())));
        text_with(SHIPPED, &settings).map_err(anyhow::Error::msg)
    }

    /// Sets the addresses of this start in an existing node's configuration. All other settings stay as the operator
    /// has set them.
    pub fn update(&self, data: &Path, http: SocketAddr) -> Result<()> {
        let file = data.join("config.toml");
        let mut text =
            std::fs::read_to_string(&file).with_context(|| format!("cannot read {}", file.display()))?;
        let mut settings = self.of_this_start(http)?;
        // The directory of an earlier version has no SMS section, and stays without one.
        if !text.lines().any(|line| line == "[sms]") {
            settings.retain(|(key, _)| !key.starts_with("sms."));
        }
        if !text.lines().any(|line| line == "[kafka]" || line == "[webhooks]") {
            text += &format!("\n[webhooks]\nallow_networks = {LOOPBACK:?}\n\n[kafka]\nlisten = \"\"\n");
        }
        if !text.lines().any(|line| line == "[payments.paypal]") {
            text += "\n[payments.paypal]\nbase_url = \"\"\n";
        }
        if !text.lines().any(|line| line == "[marketing]") {
            text += "\n[marketing]\nmeta_base_url = \"\"\n";
        }
        if !text.lines().any(|line| line == "[tax]") {
            text += "\n[tax]\nvies_url = \"\"\n";
        }
        // Stripe is the sandbox too, unless the operator has chosen the real one.
        if text.contains("https://api.stripe.com\"") {
            settings.retain(|(key, _)| *key != "payments.stripe.base_url");
        }
        let text = text_with(&text, &settings)
            .map_err(anyhow::Error::msg)
            .with_context(|| format!("cannot update the ports in {}", file.display()))?;
        Ok(write_private(&file, text.as_bytes())?)
    }

    fn of_this_start(&self, http: SocketAddr) -> Result<Vec<(&'static str, Value)>> {
        Ok(vec![
            ("kafka.listen", Value::from(super::ports::free_tcp()?.to_string())),
            ("http.listen", Value::from(http.to_string())),
            ("payments.sandbox.base_url", Value::from(self.sandbox_url.as_str())),
            ("payments.stripe.base_url", Value::from(self.sandbox_url.as_str())),
            ("payments.paypal.base_url", Value::from(self.paypal_url.as_str())),
            ("mail.smtp_url", Value::from(format!("smtp://{}", self.smtp))),
            ("sms.base_url", Value::from(self.sms_url.as_str())),
            ("shipping.sendcloud_base_url", Value::from(self.sendcloud_url.as_str())),
            // The sandbox has no such path, so a VAT ID stays unchecked and never reaches the real VIES.
            ("tax.vies_url", Value::from(format!("{}/vies", self.sandbox_url.trim_end_matches('/')))),
            ("marketing.meta_base_url", Value::from(self.meta_url.as_str())),
        ])
    }
}

/// Returns the address at which the node listens for other nodes.
pub fn cluster_address(data: &Path) -> Result<String> {
    let config = Config::load(&data.join("config.toml"), std::env::vars())?;
    Ok(config.cluster.listen.to_string())
}

/// Returns the address at which the node serves Kafka consumers.
pub fn kafka_address(data: &Path) -> Result<String> {
    Ok(Config::load(&data.join("config.toml"), std::env::vars())?.kafka.advertised().unwrap_or_default())
}

fn path(path: &Path) -> Value {
    Value::from(path.to_string_lossy().into_owned())
}
