//! `[alerts]`: who hears of findings, besides the addresses in `telemetry.notify`.

use serde::{Deserialize, Serialize};

use super::{SecretFile, unset};

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Alerts {
    pub owners: bool,
    pub urgent_only: bool,
    #[serde(with = "unset")]
    pub chat_url_file: Option<SecretFile>,
    pub chat_format: AlertFormat,
    #[serde(with = "unset")]
    pub pager_url_file: Option<SecretFile>,
    pub pager_format: AlertFormat,
    #[serde(with = "unset")]
    pub heartbeat_url_file: Option<SecretFile>,
}

/// The body that a URL expects.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum AlertFormat {
    /// The URL decides.
    #[default]
    Auto,
    Slack,
    Discord,
    Teams,
    PagerDuty,
    Text,
    Json,
}
