//! `[shipping]`: the built-in carrier. Its keys are in the shop's state.

use reqwest::Url;
use serde::{Deserialize, Serialize};

use super::problems::Problems;
use super::server::{check_url, is_loopback};
use super::unset;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Shipping {
    #[serde(with = "unset")]
    pub sendcloud_base_url: Option<Url>,
}

impl Default for Shipping {
    fn default() -> Self {
        Self { sendcloud_base_url: Url::parse("https://panel.sendcloud.sc").ok() }
    }
}

impl Shipping {
    pub(super) fn check(&self, problems: &mut Problems<'_>) {
        let key = "shipping.sendcloud_base_url";
        let url = self.sendcloud_base_url.as_ref();
        check_url(key, url, problems);
        if url.is_some_and(|url| url.scheme() != "https" && !is_loopback(url.authority())) {
            problems.value(key, "must be an https URL, or an address on this machine");
        }
    }
}
