//! The configuration of the cluster and of its nodes.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use shop::Private;
use utoipa::ToSchema;

/// Changes of the cluster's configuration, by dotted key. All of them are stored, or none.
#[derive(Debug, Clone, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, default)]
pub struct ConfigChangeInput {
    /// Each value as text, with commas between the items of a list. `null` or an empty text removes a key, a secret or a
    /// whole section.
    #[schema(example = json!({"backup.keep_days": "14"}))]
    pub values: BTreeMap<String, Option<String>>,
    /// For a key that ends in `_file`, the content of that file.
    #[schema(value_type = BTreeMap<String, String>)]
    pub secrets: BTreeMap<String, Private<String>>,
    /// Checks the changes and returns their result, but stores nothing.
    pub dry_run: bool,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, default)]
pub struct AdoptConfigInput {
    /// Checks the changes and returns their result, but stores nothing.
    pub dry_run: bool,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ConfigView {
    pub revision: u64,
    /// Every key, in alphabetical order.
    pub settings: Vec<ConfigSettingView>,
    pub nodes: Vec<ConfigNodeView>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ConfigSettingView {
    #[schema(example = "http.public_url")]
    pub key: String,
    /// Whether the cluster can store it.
    pub shareable: bool,
    /// The cluster's value; null if it has none. Here and below, a secret appears as `(secret)`.
    pub stored: Option<String>,
    /// What the nodes use from their next start on, or now if they could not start.
    pub values: Vec<ConfigValueView>,
    /// Whether those values differ, also if they are secrets.
    pub differs: bool,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ConfigValueView {
    pub value: String,
    /// `environment`, `file`, `cluster` or `default`. Later releases may add sources.
    pub source: String,
    pub nodes: Vec<u64>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ConfigNodeView {
    pub id: u64,
    /// Why the node did not report its configuration; null if it did.
    pub unanswered: Option<String>,
    /// Why the node could not start with this configuration; null if it found no reason.
    pub problem: Option<String>,
    /// The keys that a restart would change, each with the value that the node uses until then.
    pub pending_restart: BTreeMap<String, String>,
}
