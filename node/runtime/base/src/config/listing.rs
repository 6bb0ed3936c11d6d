//! Lists the values of a configuration with their sources, and without secrets.

use std::collections::BTreeMap;
use std::path::PathBuf;

use serde::{Deserialize, Serialize};
use toml::Value;

use super::document::known_keys;
use super::shared::SECRETS;
use super::{Config, ConfigError, SecretFile};
use crate::secrets::{Purpose, SealKey};

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Source {
    Default,
    Cluster,
    File,
    Environment,
}

impl Source {
    pub fn as_str(self) -> &'static str {
        match self {
            Source::Default => "default",
            Source::Cluster => "cluster",
            Source::File => "file",
            Source::Environment => "environment",
        }
    }
}

/// Where a node's configuration came from.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Sources {
    pub file: Option<PathBuf>,
    /// Other keys have their defaults.
    pub keys: BTreeMap<String, Source>,
}

/// A value that a node reports to its peers.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Listed {
    /// For a secret, a fingerprint of its content.
    pub text: String,
    pub source: Source,
}

/// The values that do not come from the defaults, by key.
pub type Listing = BTreeMap<String, Listed>;

/// Returns every key with its default, as it would stand in an environment variable.
///
/// # Errors
/// When a default cannot be written as TOML.
pub fn default_texts() -> Result<BTreeMap<String, String>, ConfigError> {
    Ok(known_keys()?.into_iter().map(|(key, value)| (key, text_of(&value))).collect())
}

/// Returns a value as it would stand in an environment variable.
pub fn text_of(value: &Value) -> String {
    match value {
        Value::String(text) => text.clone(),
        Value::Array(items) => Vec::from_iter(items.iter().map(text_of)).join(","),
        other => other.to_string(),
    }
}

impl Config {
    /// Reads the secret files, so it blocks.
    ///
    /// # Errors
    /// When a value cannot be written as TOML.
    pub fn listing(&self, seal: &SealKey) -> Result<Listing, ConfigError> {
        let mut listing = Listing::new();
        let signer = seal.derive(Purpose::Setting).map_err(ConfigError::one)?;
        for (key, value) in self.values()? {
            if let Some(&source) = self.sources.keys.get(&key) {
                listing.insert(key, Listed { text: text_of(&masked(value)), source });
            }
        }
        if let (Some(listed), [program, _, ..]) =
            (listing.get_mut("floating.command"), &self.floating.command[..])
        {
            // Its arguments may have a token.
            listed.text = format!("{program},…");
        }
        for (key, file) in self.secrets() {
            let content = file.read().unwrap_or_default();
            // Editors and `shopctl` end the same secret differently.
            let text = shop::input::saved_text(&content).unwrap_or_default();
            let fingerprint = shop::cluster::hex(&signer.sign(text.trim().as_bytes()));
            listing.entry(key.to_owned()).and_modify(|listed| listed.text = fingerprint);
        }
        Ok(listing)
    }

    /// Returns this machine's settings that differ from their defaults, as TOML. Secrets are in files of their own, and URLs
    /// are masked.
    ///
    /// # Errors
    /// When a value cannot be written as TOML.
    pub fn changed_settings(&self) -> Result<String, ConfigError> {
        let own = self.changed()?.filter(|(key, _)| self.sources.keys.get(key) != Some(&Source::Cluster));
        Ok(own.map(|(key, value)| format!("{key} = {}\n", masked(value))).collect())
    }

    pub(super) fn changed_texts(&self) -> Result<BTreeMap<String, String>, ConfigError> {
        Ok(self.changed()?.map(|(key, value)| (key, text_of(&value))).collect())
    }

    fn changed(&self) -> Result<impl Iterator<Item = (String, Value)>, ConfigError> {
        let defaults = known_keys()?;
        Ok(self.values()?.into_iter().filter(move |(key, value)| defaults.get(key) != Some(value)))
    }

    /// Returns those secrets that are set, and that the cluster could store.
    pub(super) fn secrets(&self) -> Vec<(&'static str, SecretFile)> {
        let mut copy = self.clone();
        SECRETS.iter().filter_map(|(key, field)| Some((*key, field(&mut copy).take()?))).collect()
    }
}

/// Replaces a URL's user info and query, where services expect tokens. The mask shows what must be supplied again.
fn masked(value: Value) -> Value {
    const MASK: &str = "REDACTED";
    let Some(url) = value.as_str().and_then(|text| reqwest::Url::parse(text).ok()) else { return value };
    let mut masked = url.clone();
    if !url.username().is_empty() || url.password().is_some() {
        // These fail only for a URL that cannot have user info.
        let _ = masked.set_password(None);
        let _ = masked.set_username(MASK);
    }
    masked.set_query(url.query().map(|_| MASK));
    if masked == url { value } else { Value::String(masked.into()) }
}

#[cfg(test)]
mod tests {
    use super::Config;

    #[test]
    fn changed_settings_mask_user_info_and_queries() {
        let mut config = Config::default();
        config.mail.smtp_url = "smtps://SECRET:SECRET@h".parse().ok();
        config.telemetry.otlp_logs_endpoint = "http://h/v1/logs?token=SECRET".parse().ok();
        let text = config.changed_settings().unwrap();
        assert!(text.contains("smtps://REDACTED@h") && text.contains("http://h/v1/logs?REDACTED"), "{text}");
        assert!(!text.contains("SECRET"), "{text}");
    }
}
