//! The part of the nodes' configuration that the cluster stores. Only the nodes know what its keys mean.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::table;

table!(
    /// One record, from active version 11 on.
    SharedConfigTable: () => SharedConfig,
    audit: Redacted(|()| "cluster/config".into(), |config| {
        for setting in config.settings.values_mut() {
            if let SharedValue::Sealed(bytes) = &mut setting.value {
                bytes.clear();
            }
        }
    }),
    secrets: Delete, files: None, personal: None;
);

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SharedConfig {
    pub revision: u64,
    /// By dotted key, such as `http.public_url`.
    pub settings: BTreeMap<String, SharedSetting>,
}

storage::versioned!(SharedConfig, 1);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SharedSetting {
    /// The revision that stored the value. By this, the audit trail shows that a secret was replaced.
    pub revision: u64,
    pub value: SharedValue,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum SharedValue {
    /// As it would stand in an environment variable.
    Text(String),
    Sealed(Vec<u8>),
}

/// New values by key. `None` removes the key.
pub type ConfigChanges = BTreeMap<String, Option<SharedValue>>;

impl SharedConfig {
    pub fn get(&self, key: &str) -> Option<&SharedValue> {
        self.settings.get(key).map(|setting| &setting.value)
    }

    /// Returns the configuration after the changes. Its revision rises only if a value differs.
    #[must_use]
    pub fn with(&self, changes: &ConfigChanges) -> SharedConfig {
        let mut changed = self.clone();
        let revision = self.revision + 1;
        for (key, value) in changes.iter().filter(|(key, value)| self.get(key) != value.as_ref()) {
            changed.revision = revision;
            match value.clone() {
                Some(value) => changed.settings.insert(key.clone(), SharedSetting { revision, value }),
                None => changed.settings.remove(key),
            };
        }
        changed
    }
}
