//! The requests and responses of `/admin/v1/themes`.

use std::collections::BTreeMap;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use shop::Timestamp;
use utoipa::ToSchema;

/// The maximum size of a push, with its files in base64.
pub const MAX_PUSH_BYTES: usize = 8 << 20;

/// The content of a file, in base64 (RFC 4648, section 4).
#[derive(Debug, Clone, PartialEq, Eq, ToSchema)]
#[schema(value_type = String, format = Byte)]
pub struct FileContent(pub Vec<u8>);

impl Serialize for FileContent {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&STANDARD.encode(&self.0))
    }
}

impl<'de> Deserialize<'de> for FileContent {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let bytes = STANDARD.decode(String::deserialize(deserializer)?);
        bytes.map(Self).map_err(|_| serde::de::Error::custom("expected the file's content in base64"))
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ThemeInput {
    /// The files by path, such as `assets/custom.css`. Those that equal the built-in ones are not stored.
    pub files: BTreeMap<String, FileContent>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ThemeView {
    /// 0 is the built-in theme.
    pub number: u32,
    /// Whether shoppers see this theme.
    pub live: bool,
    /// The files that the theme adds to the built-in one, or replaces.
    pub paths: Vec<String>,
    /// Null for the built-in theme.
    pub created_at: Option<Timestamp>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ThemeFilesView {
    pub number: u32,
    /// The theme's own files by path. The built-in theme supplies all others.
    pub files: BTreeMap<String, FileContent>,
    /// For the built-in theme, the values that templates are tried with. Otherwise empty.
    pub examples: BTreeMap<String, FileContent>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ThemePreview {
    /// Anybody who opens this link sees the shop with the theme.
    pub url: String,
    pub expires_at: Timestamp,
}
