//! What buyers fill in when they order, such as an engraving.

use serde::{Deserialize, Serialize};

use crate::catalog::Slug;
use crate::money::Money;

/// A field that the buyer fills in.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct LineField {
    pub key: Slug,
    pub label: String,
    #[serde(rename = "type")]
    pub kind: LineFieldType,
    #[serde(default)]
    pub required: bool,
    /// The maximum number of characters of a text.
    #[serde(default)]
    pub max_length: Option<u32>,
    #[serde(default)]
    pub choices: Vec<String>,
    /// What each unit costs more if the field is filled in, once for each currency.
    #[serde(default)]
    pub surcharge: Vec<Money>,
}

/// The type of a line field.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum LineFieldType {
    Text,
    Choice,
    Checkbox,
}
