//! Derives changes of the cluster's configuration: from an admin's edits, from a node's file, and in a restore.

use std::collections::BTreeMap;

use reqwest::Url;
use shop::cluster::{ConfigChanges, SharedConfig, SharedValue};

use super::keys::{ACCOUNTS, PLAIN, has_shareable, is_below, is_replaced, is_secret, seal_place};
use crate::config::document::known_keys;
use crate::config::{Config, ConfigError, nearest_key};
use crate::secrets::SealKey;

/// What an admin does with a key.
#[derive(Clone, Copy)]
pub enum Edit<'a> {
    Text(&'a str),
    Secret(&'a [u8]),
    /// Also removes a whole section.
    Remove,
}

#[derive(Debug, thiserror::Error)]
#[error("`{key}` {problem}")]
pub struct InvalidEdit {
    pub key: String,
    problem: String,
}

fn invalid(key: &str, problem: impl Into<String>) -> InvalidEdit {
    InvalidEdit { key: key.to_owned(), problem: problem.into() }
}

/// Returns the changes, with sealed secrets. The nodes still have to check the values.
///
/// # Errors
/// When the cluster cannot store a key, or a stored secret would go to a new destination.
pub fn changes(
    stored: &SharedConfig,
    edits: &BTreeMap<&str, Edit<'_>>,
    seal: &SealKey,
) -> Result<ConfigChanges, InvalidEdit> {
    let mut changes = ConfigChanges::new();
    // A section sorts before its keys, so one request can replace it.
    for (&key, &edit) in edits {
        check_key(key, edit)?;
        let value = match edit {
            Edit::Text(text) => plain(key, text)?,
            Edit::Secret(secret) => sealed(key, secret, seal)?,
            Edit::Remove => {
                changes.extend(removal(stored, |other| is_below(other, key)));
                continue;
            }
        };
        changes.insert(key.to_owned(), Some(value));
    }
    check_destinations(stored, &changes)?;
    Ok(changes)
}

fn check_key(key: &str, edit: Edit<'_>) -> Result<(), InvalidEdit> {
    let problem = match edit {
        Edit::Text(_) if PLAIN.contains(&key) => return Ok(()),
        Edit::Secret(_) if is_secret(key) => return Ok(()),
        Edit::Remove if has_shareable(key) => return Ok(()),
        _ if is_secret(key) => "is a secret: send its content in `secrets`".to_owned(),
        _ if PLAIN.contains(&key) => "is not a secret: send it in `values`".to_owned(),
        _ => {
            let known = known_keys().unwrap_or_default();
            let secret = Some(format!("{key}_file")).filter(|secret| is_secret(secret));
            match secret.as_deref().or_else(|| nearest_key(key, &known)) {
                _ if known.contains_key(key) => {
                    "belongs to one machine: set it in that node's file".to_owned()
                }
                Some(meant) => format!("is not a setting, did you mean `{meant}`?"),
                None => "is not a setting: `shopctl config list --all` shows them".to_owned(),
            }
        }
    };
    Err(invalid(key, problem))
}

fn plain(key: &str, text: &str) -> Result<SharedValue, InvalidEdit> {
    if text.contains(char::is_control) {
        return Err(invalid(key, "must be one line without control characters"));
    }
    // Plain values are in the audit trail.
    if Url::parse(text).is_ok_and(|url| !url.username().is_empty() || url.password().is_some()) {
        return Err(invalid(key, "must not contain a user name or password"));
    }
    Ok(SharedValue::Text(text.to_owned()))
}

fn sealed(key: &str, secret: &[u8], seal: &SealKey) -> Result<SharedValue, InvalidEdit> {
    if secret.is_empty() {
        return Err(invalid(key, "is empty"));
    }
    let sealed = seal.seal(&seal_place(key), secret);
    sealed.map(SharedValue::Sealed).map_err(|error| invalid(key, format!("cannot be sealed: {error}")))
}

fn removal(stored: &SharedConfig, is_removed: impl Fn(&str) -> bool) -> ConfigChanges {
    stored.settings.keys().filter(|key| is_removed(key)).map(|key| (key.clone(), None)).collect()
}

/// Otherwise, a secret could be read back at a server of one's own.
fn check_destinations(stored: &SharedConfig, changes: &ConfigChanges) -> Result<(), InvalidEdit> {
    let after = stored.with(changes);
    for account in ACCOUNTS.iter().filter(|account| after.settings.keys().any(|key| account.has(key))) {
        let moved = account.destinations.iter().find(|key| stored.get(key) != after.get(key));
        let kept =
            after.settings.keys().filter(|key| account.uses_secret(key) && !changes.contains_key(*key));
        let kept = Vec::from_iter(kept.map(String::as_str)).join(" and ");
        if let Some(key) = moved.filter(|_| !kept.is_empty()) {
            return Err(invalid(
                key,
                format!("changes a destination: set or unset {kept} in the same request"),
            ));
        }
    }
    Ok(())
}

/// Returns the changes that give the cluster the values of a node's own configuration.
///
/// # Errors
/// When a secret cannot be read, or a value cannot be stored.
pub fn adopted(stored: &SharedConfig, local: &Config, seal: &SealKey) -> Result<ConfigChanges, ConfigError> {
    let mut values = ConfigChanges::new();
    for (key, text) in local.changed_texts()?.into_iter().filter(|(key, _)| PLAIN.contains(&key.as_str())) {
        let value = plain(&key, &text).map_err(ConfigError::one)?;
        values.insert(key, Some(value));
    }
    for (key, file) in local.secrets() {
        let secret = file.read().map_err(|error| ConfigError::one(format!("`{key}`: {error}")))?;
        values.insert(key.to_owned(), Some(sealed(key, &secret, seal).map_err(ConfigError::one)?));
    }
    let mut changes = removal(stored, |key| values.keys().any(|local| is_replaced(key, local)));
    changes.extend(values);
    Ok(changes)
}

/// Returns what a restore to `then` must change. A secret or a destination that was replaced `later` may have leaked, and its
/// replacement may be an intruder's, so the shop goes without either.
pub fn withdrawn(then: &SharedConfig, later: &SharedConfig) -> ConfigChanges {
    let differs = |key: &str| then.get(key) != later.get(key);
    let mut changes = removal(then, |key| is_secret(key) && differs(key));
    for account in ACCOUNTS {
        let is_moved = account.destinations.iter().any(|key| differs(key));
        if is_moved || changes.keys().any(|key| account.uses_secret(key)) {
            changes.extend(removal(then, |key| account.has(key)));
        }
    }
    let only = "staff_sign_in.only";
    let on = SharedValue::Text(true.to_string());
    let has_provider = then.with(&changes).get("staff_sign_in.issuer").is_some();
    if has_provider && differs(only) && later.get(only) == Some(&on) {
        changes.insert(only.to_owned(), Some(on));
    }
    changes
}
