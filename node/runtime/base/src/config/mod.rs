//! The configuration: one TOML file, environment variables that override it, and secrets in separate files.
//!
//! The defaults in this module are the only source. From them follow the keys, types and values of
//! `packaging/shopnode.toml`, the set of known keys, and how an environment variable is parsed.
//!
//! The cluster can supply the keys that must be equal on all nodes: see [`shared`].

mod acme;
mod alerts;
mod backup;
mod balance;
mod bucket_url;
mod cache;
mod cidr;
mod commerce;
mod document;
mod engine;
mod environment;
mod error;
mod file;
mod floating;
mod kafka;
mod listing;
mod marketing;
mod mirror;
pub mod nearest;
mod outbound;
mod problems;
mod rate_limit;
mod secret_file;
mod server;
pub mod shared;
mod shipped;
mod shipping;
mod sign_in;
mod tax;
mod telemetry;
mod tls;
mod unset;
mod upgrade;
mod upstream;
mod webhooks;

use std::collections::BTreeMap;
use std::io;
use std::path::Path;

use serde::{Deserialize, Serialize};
use shop::input::saved_text;

pub use acme::{Acme, ChallengeKind};
pub use alerts::{AlertFormat, Alerts};
pub use backup::{Backup, S3};
pub use balance::Balance;
pub use bucket_url::BucketUrl;
pub use cache::Cache;
pub use cidr::Cidr;
pub use commerce::{Mail, MailOAuth, Payments, ProviderAccount, Sandbox, Sms, SmtpTls};
pub use engine::{Raft, RaftProfile, Storage, Workers};
pub use error::ConfigError;
pub use file::ConfigFile;
pub use floating::Floating;
pub use kafka::Kafka;
pub use listing::{Listed, Listing, Source, Sources, default_texts, text_of};
pub use marketing::Marketing;
pub use mirror::Mirror;
pub use outbound::Outbound;
pub use rate_limit::{RateLimit, RateLimitClass};
pub use secret_file::{SecretFile, SecretFileError};
pub use server::{Cluster, Http, Node, is_loopback};
pub use shipped::{SHIPPED, text_with};
pub use shipping::Shipping;
pub use sign_in::{SignIn, StaffSignIn};
pub use tax::{Tax, VIES_URL};
pub use telemetry::{LogFormat, Telemetry};
pub use tls::Tls;
pub use upgrade::Upgrade;
pub use upstream::{Edge, Upstream, upstream_authority};
pub use webhooks::Webhooks;

use problems::Problems;

/// All settings of one node. The last word of a key is its unit.
///
/// Settings that every replica must share are in the replicated settings instead: retention, hold times, payment
/// outside the shop. Files could differ between nodes.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Config {
    pub node: Node,
    pub http: Http,
    pub cluster: Cluster,
    pub storage: Storage,
    pub backup: Backup,
    pub balance: Balance,
    pub floating: Floating,
    pub raft: Raft,
    pub upgrade: Upgrade,
    pub rate_limit: RateLimit,
    pub payments: Payments,
    pub mail: Mail,
    pub sms: Sms,
    pub tax: Tax,
    pub shipping: Shipping,
    pub marketing: Marketing,
    pub sign_in: SignIn,
    pub staff_sign_in: StaffSignIn,
    pub telemetry: Telemetry,
    pub alerts: Alerts,
    pub workers: Workers,
    pub cache: Cache,
    pub outbound: Outbound,
    pub webhooks: Webhooks,
    pub kafka: Kafka,
    pub mirror: Mirror,
    pub edge: Edge,
    #[serde(skip)]
    pub sources: Sources,
}

impl Config {
    /// Reads `file`, applies the variables in `environment`, and checks all values.
    ///
    /// A missing file is an error, because the operator has named it.
    ///
    /// # Errors
    /// All unknown keys, wrong types and values out of range together, each with its line or variable.
    pub fn load(
        file: &Path,
        environment: impl IntoIterator<Item = (String, String)>,
    ) -> Result<Config, ConfigError> {
        ConfigFile::load(file, environment)?.alone()
    }

    /// Does the same as [`Config::load`] with a text. `file` is only its name in errors.
    ///
    /// # Errors
    /// As [`Config::load`].
    pub fn parse(
        text: &str,
        file: &Path,
        environment: impl IntoIterator<Item = (String, String)>,
    ) -> Result<Config, ConfigError> {
        ConfigFile::parse(text, file, environment)?.alone()
    }

    /// Returns whether staff can sign in, and customers too if the shop sends email. Browsers keep the session cookie only
    /// for a shop with https. A shop with sandbox payments is for trials on this machine, and needs no https.
    pub fn staff_sign_in(&self) -> bool {
        let is_https = self.http.public_url.as_ref().is_some_and(|url| url.scheme() == "https");
        is_https || self.payments.sandbox.enabled
    }

    fn check(&self, problems: &mut Problems<'_>) {
        self.http.check(problems);
        self.cluster.check(problems);
        self.storage.check(problems);
        self.backup.check(problems);
        self.balance.check(problems);
        self.floating.check(problems);
        self.upgrade.check(problems);
        self.rate_limit.check(problems);
        self.payments.check(problems);
        self.mail.check(problems);
        self.sms.check(problems);
        self.tax.check(problems);
        self.shipping.check(problems);
        self.marketing.check(problems);
        self.sign_in.check(problems);
        self.staff_sign_in.check(problems);
        self.telemetry.check(problems);
        self.workers.check(problems);
        self.cache.check(problems);
        self.kafka.check(self.http.tls.is_on(), problems);
        self.mirror.check(problems);
        self.edge.upstream.check(problems);
    }
}

/// Returns the text of a file that an operator may have written, with any encoding and line ends that editors use.
///
/// # Errors
/// When the file cannot be read, or is not text.
pub fn read_text(file: &Path) -> io::Result<String> {
    let bytes = std::fs::read(file)?;
    let text = saved_text(&bytes).map_err(|error| io::Error::new(io::ErrorKind::InvalidData, error))?;
    Ok(text.into_owned())
}

/// Returns the known key that is most similar to `key`.
fn nearest_key<'a>(key: &str, known: &'a BTreeMap<String, toml::Value>) -> Option<&'a str> {
    crate::config::nearest::nearest(key, known.keys().map(String::as_str))
}

#[cfg(test)]
mod tests;
