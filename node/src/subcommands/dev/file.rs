//! `DIR/dev.json`: tells scripts where the shop is. Fields may be added, but never change.

use std::path::PathBuf;

use serde::{Deserialize, Serialize};

#[derive(Clone, Serialize, Deserialize)]
pub struct DevFile {
    /// An API key with all scopes. It never expires.
    pub admin_token: String,
    pub nodes: Vec<NodeEntry>,
    /// The sandbox card processor's base URL.
    pub sandbox: String,
    /// The base URL of the fake of PayPal.
    #[serde(default)]
    pub paypal: String,
    /// The URL of the fake extension.
    #[serde(default)]
    pub extension: String,
    /// The mail catcher's base URL.
    pub mail: String,
    /// The SMS catcher's base URL.
    pub sms: String,
    /// The base URL of the fake of Meta's Conversions API.
    #[serde(default)]
    pub meta: String,
    /// The base URL of the fake of Sendcloud.
    #[serde(default)]
    pub sendcloud: String,
    /// The `HOST:PORT` of the first node for Kafka consumers, which learn the others from it.
    #[serde(default)]
    pub kafka: String,
    /// A link that signs a browser in to the console.
    pub console_url: String,
    pub seeding: Seeding,
}

/// The state of the demo's images and orders, which are added after the shop has opened.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Seeding {
    Running,
    Done,
    Failed,
}

#[derive(Clone, Serialize, Deserialize)]
pub struct NodeEntry {
    /// The Raft node id.
    pub id: u64,
    pub http: String,
    pub cluster: String,
    #[serde(default)]
    pub kafka: String,
    pub pid: u32,
    pub data: PathBuf,
}
