//! The values that every cluster has until an admin stores others.
//!
//! They cannot be the defaults of the keys. A package installs a file that lists each key with its default, and an upgrade
//! keeps that file, so a former default would look like a choice.

use shop::cluster::{ConfigChanges, SharedConfig, SharedValue};

use crate::config::VIES_URL;

const SAFE_DEFAULTS: [(&str, &str); 4] = [
    ("alerts.owners", "true"),
    ("alerts.urgent_only", "true"),
    ("tax.vies_url", VIES_URL),
    ("telemetry.notify_after_s", "30"),
];

/// Returns the cluster's configuration with the safe defaults for the keys that it lacks.
pub(in crate::config) fn with_safe_defaults(stored: &SharedConfig) -> SharedConfig {
    let missing = SAFE_DEFAULTS.into_iter().filter(|(key, _)| stored.get(key).is_none());
    let changes: ConfigChanges =
        missing.map(|(key, text)| (key.to_owned(), Some(SharedValue::Text(text.to_owned())))).collect();
    stored.with(&changes)
}
