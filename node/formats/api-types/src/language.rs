//! The requests and responses of `/admin/v1/languages`.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The maximum size of a request with a language's file.
pub const MAX_REQUEST_BYTES: usize = 1 << 20;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct LanguageFileInput {
    /// The texts as TOML. They replace all of your own texts in this language.
    #[schema(example = "[language]\nname = \"Svenska\"\n")]
    pub file: String,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct LanguageTextsInput {
    /// Your own texts by key, such as `cart.title`. Null restores the default.
    #[schema(example = json!({"cart.title": "Basket"}))]
    pub texts: BTreeMap<String, Option<String>>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LanguageSummary {
    /// Such as `de` or `fr-CA`.
    pub tag: String,
    /// In the language itself.
    pub name: String,
    pub built_in: bool,
    /// Whether it is among the storefront's `languages`.
    pub offered: bool,
    pub has_own_texts: bool,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LanguageView {
    #[serde(flatten)]
    pub summary: LanguageSummary,
    /// Your own texts by key.
    pub texts: BTreeMap<String, String>,
    /// The keys that lack a translation. Shoppers see these in English, or in another plural form.
    pub missing: Vec<String>,
    /// All texts as TOML, including those that are built in or still English.
    pub file: String,
}
