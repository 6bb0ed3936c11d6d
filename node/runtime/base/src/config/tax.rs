//! `[tax]`: the external services that are asked before an order is taxed.

use reqwest::Url;
use serde::{Deserialize, Serialize};

use super::problems::Problems;
use super::server::check_url;
use super::unset;

/// The European Commission's service. A cluster has it unless it stores another.
pub const VIES_URL: &str = "https://ec.europa.eu/taxation_customs/vies/rest-api/check-vat-number";

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Tax {
    #[serde(with = "unset")]
    pub vies_url: Option<Url>,
    pub timeout_ms: u64,
}

impl Default for Tax {
    fn default() -> Self {
        Self { vies_url: None, timeout_ms: 4_000 }
    }
}

impl Tax {
    pub(super) fn check(&self, problems: &mut Problems<'_>) {
        check_url("tax.vies_url", self.vies_url.as_ref(), problems);
        problems.range("tax.timeout_ms", self.timeout_ms, 100..=30_000);
    }
}
