//! `[marketing]`: how sales are traced to their sources.

use reqwest::Url;
use serde::{Deserialize, Serialize};

use super::problems::Problems;
use super::server::{check_url, is_loopback};
use super::unset;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Marketing {
    pub count_traffic: bool,
    #[serde(with = "unset")]
    pub meta_base_url: Option<Url>,
}

impl Default for Marketing {
    fn default() -> Self {
        Self { count_traffic: true, meta_base_url: Url::parse("https://graph.facebook.com/v27.0").ok() }
    }
}

impl Marketing {
    pub(super) fn check(&self, problems: &mut Problems<'_>) {
        let key = "marketing.meta_base_url";
        let url = self.meta_base_url.as_ref();
        check_url(key, url, problems);
        if !url.is_some_and(|url| url.scheme() == "https" || is_loopback(url.authority())) {
            problems.value(key, "must be an https URL, or an address on this machine");
        }
    }
}
